// trie: finds the quota with the longest prefix of a key.

package quota

// trie is a node of an immutable Patricia tree.
type trie struct {
	end       int     // length of the start that all prefixes from here on share; the byte at this position selects from next
	first     byte    // the byte that leads to next[0]
	next      []*trie // nil entries are gaps
	candidate *trie   // the last node with a quota on the way here, this one included

	quota   *Quota // whose prefix ends here, or nil
	prefix  string // of quota, without a further cache miss
	shorter *trie  // the parent's candidate
}

// newTrie builds the node of quotas that are sorted by their distinct prefixes, of which depth bytes are consumed.
func newTrie(list []*Quota, depth int, shorter *trie) *trie {
	low, high := list[0].Prefix, list[len(list)-1].Prefix
	end := depth
	for end < len(low) && low[end] == high[end] {
		end++
	}
	t := &trie{end: end, candidate: shorter, shorter: shorter}
	if end == len(low) {
		t.candidate, t.prefix = t, low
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
		at      **trie
		list    []*Quota
		depth   int
		shorter *trie
	}
	for work := []subtree{{&root, sorted, 0, nil}}; len(work) > 0; work = work[1:] {
		w := work[0]
		t := newTrie(w.list, w.depth, w.shorter)
		*w.at = t
		list, end := w.list, t.end
		if t.quota != nil {
			list = list[1:]
		}
		for len(list) > 0 {
			b, n := list[0].Prefix[end], 1
			for n < len(list) && list[n].Prefix[end] == b {
				n++
			}
			work, list = append(work, subtree{&t.next[b-t.first], list[:n], end + 1, t.candidate}), list[n:]
		}
	}
	return root
}

// find returns the quota of a key, or nil. t may be nil. The descent looks only at the bytes in which prefixes differ, so
// its result has to be compared with the key.
func (t *trie) find(name []byte) *Quota {
	var last *trie // with a quota
	for t != nil {
		if last = t.candidate; uint(t.end) >= uint(len(name)) || int(name[t.end]-t.first) >= len(t.next) {
			break
		}
		t = t.next[name[t.end]-t.first]
	}
	for ; last != nil; last = last.shorter {
		if n := len(last.prefix); n <= len(name) && string(name[:n]) == last.prefix {
			return last.quota
		}
	}
	return nil
}
