// The requests that a server in a secondary region sends to its upstream, in addition to the handshake.

package psync

import "github.com/cachesrv/cachesrv/internal/replies"

// Login authenticates a connection that is not used for a sync.
func (c *Conn) Login(h *Hello) error { return c.login(h) }

// Exchange sends REPLCONF GLOBAL with a request, and returns the response.
func (c *Conn) Exchange(request []byte) ([]byte, error) {
	if err := c.send("REPLCONF", "GLOBAL", string(request)); err != nil {
		return nil, err
	}
	text, err := c.line()
	if err != nil {
		return nil, err
	}
	if text[0] != '$' {
		return nil, refusal("REPLCONF GLOBAL", text)
	}
	r := replies.Reader{In: c.in, Budget: longestInfo}
	body, err := r.Finish(text)
	return []byte(body.Text), err
}
