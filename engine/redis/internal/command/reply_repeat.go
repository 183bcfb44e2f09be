// Replies that name the same thing several times.

package command

// Repeats bounds what a request adds to its reply by naming a key or field more than once. What is named once is replied however long that makes
// the reply: it is no more than there is.
type Repeats struct {
	Start int                 // where the reply begins
	seen  map[string]struct{} // names so far; nil while the reply is short
	bytes int                 // of the reply, for names that had been seen
}

// Over takes note of the reply to names[i], which begins at mark, and tells whether there is too much that repeats.
func (r *Repeats) Over(c *Context, names [][]byte, i, mark int) bool {
	size := len(c.W.Out) - r.Start
	if size <= c.Server.MaxReply {
		return false
	}
	if r.seen == nil {
		r.seen = make(map[string]struct{}, len(names))
		for _, name := range names[:i] {
			r.seen[string(name)] = struct{}{}
		}
		if i > 0 { // repeats so far are taken to be as long as the others
			r.bytes = (mark - r.Start) / i * (i - len(r.seen))
		}
	}
	if _, again := r.seen[string(names[i])]; again {
		r.bytes += len(c.W.Out) - mark
	} else {
		r.seen[string(names[i])] = struct{}{}
	}
	return r.bytes > c.Server.MaxReply
}
