// Backpressure: sending much to one connection no faster than it reads.

package engine

import (
	"errors"
	"time"
)

// Errors of AwaitRoom.
var (
	ErrGone    = errors.New("the client disconnected")
	ErrSlow    = errors.New("the client is not reading its replies")
	ErrStopped = errors.New("the server is stopping")
)

const lookForRoom = time.Millisecond

// AwaitRoom waits until fewer than most bytes are waiting to be sent to the connection. It gives up when the client has read nothing for patience, and when stop is closed.
// Goroutines call it that Push more than should be in memory at once.
func (c *Conn) AwaitRoom(most int, patience time.Duration, stop <-chan struct{}) error {
	since, was := time.Now(), int64(-1)
	for {
		st := c.Stats()
		switch {
		case c.Killed():
			return ErrGone
		case st.OutPending < most:
			return nil
		case st.BytesOut != was:
			since, was = time.Now(), st.BytesOut
		case time.Since(since) > patience:
			return ErrSlow
		}
		select {
		case <-stop:
			return ErrStopped
		case <-time.After(lookForRoom):
		}
	}
}
