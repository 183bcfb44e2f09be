//go:build !linux

// Without event loops there are no direct sends.

package engine

func (c *Conn) sendDirect(*Worker, []byte, string) int { return 0 }
