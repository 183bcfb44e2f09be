//go:build linux

// readBuffer: bytes that have been read and not yet consumed.

package gateway

import "io"

const (
	smallBuffer = 2 << 10  // the size that an idle connection keeps
	batchBuffer = 64 << 10 // a buffer grows beyond this only for a single request or reply
)

// readBuffer grows with the bytes that arrive, never with an announced length.
type readBuffer struct {
	data   []byte
	start  int
	filled bool // the last read used all the space
}

// bytes returns the unconsumed bytes, which are valid until the next fill or trim.
func (b *readBuffer) bytes() []byte { return b.data[b.start:] }

func (b *readBuffer) consume(n int) { b.start += n }

// add appends bytes that were read elsewhere. The consumed bytes are released when the buffer next grows.
func (b *readBuffer) add(p []byte) { b.data, b.start = append(b.bytes(), p...), 0 }

// fill reads once.
func (b *readBuffer) fill(from io.Reader) error {
	rest := b.bytes()
	switch size := cap(b.data); {
	case len(rest) == size || b.filled && size < batchBuffer:
		b.data = append(make([]byte, 0, max(2*size, smallBuffer)), rest...)
	case b.start > 0:
		b.data = b.data[:copy(b.data, rest)]
	}
	b.start = 0
	n, err := from.Read(b.data[len(b.data):cap(b.data)])
	b.data = b.data[:len(b.data)+n]
	b.filled = len(b.data) == cap(b.data)
	if n > 0 {
		return nil // the next read reports the error again
	}
	return err
}

// trim releases an empty buffer that has grown.
func (b *readBuffer) trim() {
	if len(b.bytes()) == 0 && cap(b.data) > smallBuffer {
		*b = readBuffer{}
	}
}
