// Spill: the past of a server without an append-only file, on the disk for as long as a reader needs it.

package changelog

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// Spill writes what the ring is about to drop to files, while a reader lags behind. They are removed as soon as they are open, where the system allows that, so that nothing is left
// of them if the process ends; else when they are closed.
type Spill struct {
	log   *Log
	files vfs.FS
	dir   func() string
	most  int64 // bytes on the disk; the oldest go first
	spawn func(name string, run func())

	in     *Reader       // guarded by the log's mu: nil while nobody lags behind
	closed bool          // the same
	failed bool          // the same: the disk did not take it; not tried again before all who lag behind have gone
	done   chan struct{} // the same: closed when the goroutine has ended

	stalled  bool          // the same: a change has waited for spillPatience, and nothing was written since
	progress chan struct{} // the same: closed after the next write; nil if no change waits

	kick chan struct{}

	mu    sync.RWMutex // guards parts; held for reading while one is read
	parts []*part
}

// part is one file.
type part struct {
	file    vfs.File
	path    string
	from    uint64
	size    int64
	removed bool
}

const (
	spillParts  = 8        // a spill goes by eighths
	spillMemory = 64 << 20 // how far behind it may be itself
)

// SetSpill has readers that fall behind go on from files of at most so many bytes in dir, which is asked for when they are made. spawn starts a goroutine, which Close ends.
// It is called before anybody reads.
func (l *Log) SetSpill(files vfs.FS, dir func() string, most int64, spawn func(name string, run func())) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spill = &Spill{log: l, files: files, dir: dir, most: most, spawn: spawn, kick: make(chan struct{}, 1)}
}

// Close ends the spill, if there is one.
func (l *Log) Close() {
	l.mu.Lock()
	if l.spill != nil {
		l.spill.closed = true
	}
	l.mu.Unlock()
	l.spill.rest()
}

// rest waits for the end of a spill that nobody needs any more.
func (s *Spill) rest() {
	if s == nil || s.needed() {
		return
	}
	s.log.mu.Lock()
	done := s.done
	s.log.mu.Unlock()
	if done != nil {
		s.look()
		<-done
	}
}

// look has the goroutine see whether it is still needed.
func (s *Spill) look() {
	if s == nil {
		return
	}
	select {
	case s.kick <- struct{}{}:
	default:
	}
}

// begin has everything from the oldest block on written, and gives the offset from which on the ring is needed for that. The log's mu is held.
func (s *Spill) begin() uint64 {
	l := s.log
	if s.in != nil || s.failed || s.closed {
		s.look()
		return l.ring.tail.end() // the reader, if there is one, holds by itself
	}
	r := l.hold(spilling, l.ring.first(), nil)
	r.HoldMost(s.holdLimit())
	done := make(chan struct{})
	s.in, s.done = r, done
	s.spawn("change log spill", func() {
		defer close(done)
		s.run(r)
	})
	return r.written.Load()
}

// run is the goroutine.
func (s *Spill) run(in *Reader) {
	for s.needed() {
		b, err := in.Next(s.full())
		if err == nil && b == nil {
			<-s.kick
			continue
		}
		if err == nil {
			err = s.write(b, in.written.Load())
		}
		if err != nil {
			s.log.mu.Lock()
			s.failed = true
			s.log.mu.Unlock()
			break
		}
		in.SetWritten(in.written.Load() + uint64(len(b)))
		s.log.mu.Lock()
		s.advanced()
		s.log.mu.Unlock()
	}
	s.mu.Lock()
	for _, p := range s.parts {
		s.drop(p)
	}
	s.parts = nil
	s.mu.Unlock()
	s.log.mu.Lock()
	s.in = nil // first: should somebody lag behind by now, the next spill begins before the ring is let go
	s.advanced()
	s.log.mu.Unlock()
	in.Close()
}

// full is the end of the blocks that get no more changes. The last one stays in memory until then: to be woken, and to write, for each change would cost the clients' loops more than the
// changes themselves.
func (s *Spill) full() uint64 {
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	return s.log.ring.tail.from
}

// needed tells whether somebody lags behind. The last half of the backlog is near enough.
func (s *Spill) needed() bool {
	l := s.log
	l.mu.Lock()
	defer l.mu.Unlock()
	end := l.end.Load()
	return !s.closed && l.slowest() < end-min(end, l.ring.keep/2)
}

// write appends bytes of the stream, which begin at an offset.
func (s *Spill) write(b []byte, from uint64) error {
	p, err := s.last(from)
	if err != nil {
		return err
	}
	n, err := p.file.Write(b)
	if err == nil && n < len(b) {
		err = io.ErrShortWrite
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	p.size += int64(n)
	s.mu.Unlock()
	return nil
}

// last is the part to write to. The oldest one goes where there are enough.
func (s *Spill) last(from uint64) (*part, error) {
	n := len(s.parts) // only this goroutine changes it
	if n > 0 && s.parts[n-1].size < s.most/spillParts {
		return s.parts[n-1], nil
	}
	path := filepath.Join(s.dir(), "changes-"+newID()[:16]+"."+strconv.FormatUint(from, 10)+".spill")
	file, err := s.files.Open(path, os.O_RDWR|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	p := &part{file: file, path: path, from: from, removed: s.files.Remove(path) == nil}
	s.mu.Lock()
	defer s.mu.Unlock()
	if n >= spillParts {
		s.drop(s.parts[0])
		s.parts = append(s.parts[:0], s.parts[1:]...)
	}
	s.parts = append(s.parts, p)
	return p, nil
}

// drop closes a part. mu is held.
func (s *Spill) drop(p *part) {
	_ = p.file.Close()
	if !p.removed {
		_ = s.files.Remove(p.path)
	}
}

// Open implements Past.
func (s *Spill) Open(from uint64) (io.ReadCloser, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if len(s.parts) == 0 || from < s.parts[0].from {
		return nil, ErrBehind
	}
	return &spillReader{s, from}, nil
}

// spillReader reads on from an offset.
type spillReader struct {
	s   *Spill
	pos uint64
}

// Read implements io.Reader.
func (r *spillReader) Read(b []byte) (int, error) {
	r.s.mu.RLock()
	defer r.s.mu.RUnlock()
	for _, p := range r.s.parts {
		if r.pos < p.from {
			return 0, ErrBehind // it was overtaken here too
		}
		at := int64(r.pos - p.from)
		if at >= p.size {
			continue
		}
		n, err := p.file.ReadAt(b[:min(int64(len(b)), p.size-at)], at)
		if n > 0 {
			err = nil
		}
		r.pos += uint64(n)
		return n, err
	}
	return 0, io.EOF
}

// Close implements io.Closer.
func (r *spillReader) Close() error { return nil }
