// trie: finds the quota with the longest prefix of a key.

package quota

// trie is a node of an immutable radix tree.
type trie struct {
	shared string  // the bytes that follow the one that led here
	quota  *Quota  // whose prefix ends after them
	first  byte    // the byte that leads to next[0]
	next   []*trie // nil entries are gaps
}

// newTrie builds the tree of quotas that are sorted by their distinct prefixes, of which depth bytes are consumed.
func newTrie(list []*Quota, depth int) *trie {
	low, high := list[0].Prefix, list[len(list)-1].Prefix
	end := depth
	for end < len(low) && low[end] == high[end] {
		end++
	}
	t := &trie{shared: low[depth:end]}
	if end == len(low) {
		if t.quota, list = list[0], list[1:]; len(list) == 0 {
			return t
		}
	}
	t.first = list[0].Prefix[end]
	t.next = make([]*trie, int(high[end]-t.first)+1)
	return t
}

// buildTrie links the nodes level by level.
func buildTrie(sorted []*Quota) (root *trie) {
	type subtree struct {
		at    **trie
		list  []*Quota
		depth int
	}
	for work := []subtree{{&root, sorted, 0}}; len(work) > 0; work = work[1:] {
		w := work[0]
		t := newTrie(w.list, w.depth)
		*w.at = t
		list, end := w.list, w.depth+len(t.shared)
		if t.quota != nil {
			list = list[1:]
		}
		for len(list) > 0 {
			b, n := list[0].Prefix[end], 1
			for n < len(list) && list[n].Prefix[end] == b {
				n++
			}
			work, list = append(work, subtree{&t.next[b-t.first], list[:n], end + 1}), list[n:]
		}
	}
	return root
}

// find returns the quota of a key, or nil. t may be nil.
func (t *trie) find(name []byte) (q *Quota) {
	for t != nil {
		if n := len(t.shared); n > 0 {
			if len(name) < n || string(name[:n]) != t.shared {
				break
			}
			name = name[n:]
		}
		if t.quota != nil {
			q = t.quota
		}
		if len(name) == 0 || int(name[0]-t.first) >= len(t.next) {
			break
		}
		t, name = t.next[name[0]-t.first], name[1:]
	}
	return q
}
