// Replies that end with a large value, which is sent from where it is stored.

package engine

// Values from DirectFrom to directMax bytes are sent directly. Shorter ones are cheaper to copy and send together with
// other replies. Longer ones do not fit into a socket buffer, and would keep their shard locked for too long.
const (
	DirectFrom = 32 << 10
	directMax  = 2 << 20
)

// FinishReply (owner) appends value and tail, the last bytes of a reply, to w.Out. If possible, it sends all output
// right away, and copies only what the kernel did not take. It keeps no reference to value, so a handler may pass the
// bytes of an item whose shard it has locked.
//
// w.Out grows by the full length either way, but what was sent is left unwritten. The session must therefore neither
// read nor retract the output so far, and HoldFor and Kill come too late for it. Where that matters, use append.
func (c *Conn) FinishReply(w *Worker, value []byte, tail string) {
	sent := 0
	if len(value) >= DirectFrom && c.sendsDirectly(w, len(value)) {
		unsent := len(w.Out) - w.sent
		n := c.sendDirect(w, value, tail)
		w.sent += n
		sent = min(max(n-unsent, 0), len(value))
	}
	w.Out = append(append(w.Out[:len(w.Out)+sent], value[sent:]...), tail...)
}

// sendsDirectly reports whether the worker's output is next in line for the socket, and nothing can hold it back.
func (c *Conn) sendsDirectly(w *Worker, size int) bool {
	switch {
	case size > directMax || !w.area.has(w.Out) || len(w.Out)+size > areaTide: // skipped bytes must not include the tide mark
		return false
	case c.place == nil || c.tls != nil:
		return false
	case c.out != nil || c.posted || c.after != 0 || c.has(flagsBlocked):
		return false
	}
	return w.Tx == nil || w.Tx.Uncontended()
}
