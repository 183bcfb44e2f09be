// Replies to requests that name the same key or field several times.

package command

// Repeats bounds what a request adds to its reply by naming a key or field more than once. Names that occur once are
// not limited, because their reply cannot exceed the stored data.
type Repeats struct {
	Start int                 // where the reply begins
	seen  map[string]struct{} // names so far; nil while the reply is short
	bytes int                 // reply bytes for repeated names
}

// Over records the reply to names[i], which begins at mark, and reports whether the repeats exceed the limit.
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
		if i > 0 { // assume that the repeats so far have the average length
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
