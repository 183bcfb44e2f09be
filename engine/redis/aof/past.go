// The change log's past: older parts of the stream, read from the files that they were written to.

package aof

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"sort"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// part is a piece of the stream that lies in one file. There are several in one that was gone on with after a restart: between them stands what is not of the stream.
type part struct {
	name     string
	from, to uint64 // to is known of parts that were there at the start
	size     int64  // up to where the part goes in the file; that of the last one is the log's length
	places   []place
}

// place is a position of the stream, and where in the file that is. There is one for about every megabyte; the rest is counted from there.
type place struct {
	pos    uint64
	offset int64
}

const placeStep = 1 << 20

// begun takes note of a new file, which begins at a position. mu is held.
func (l *Log) begun(name string, from uint64) {
	if n := len(l.parts); n > 0 {
		l.parts[n-1].size = l.length.Load()
	}
	l.parts = append(l.parts, &part{name: name, from: from})
}

// Recall has the log serve also what it has found at the start, up to where it has gone on. The tracker has seen all files; tail may be nil.
func (l *Log) Recall(t *Tracker, tail *Tail) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(t.parts); n > 0 && t.parts[n-1].to == l.parts[0].from {
		l.parts, l.tail = append(t.parts, l.parts...), tail
	}
}

// RecallEarlier is Recall for files of the history, which the tracker has seen in order. It returns false
// unless they end where the known files begin.
func (l *Log) RecallEarlier(t *Tracker) bool {
	history := l.changes.History()
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(t.parts); n > 0 && t.parts[n-1].to == l.parts[0].from && history.Has(t.id, l.parts[0].from) {
		l.parts = append(t.parts, l.parts...)
		return true
	}
	return false
}

// remember takes note of where a group has gone, if that is far enough from the last. out is held.
func (l *Log) remember(pos uint64, offset int64) {
	if l.noted >= 0 && offset < l.noted+l.step {
		return
	}
	l.noted = offset
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.parts[len(l.parts)-1]
	p.places = append(p.places, place{pos, offset})
}

// Forget is told of a file that is removed.
func (l *Log) Forget(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.parts = slices.DeleteFunc(l.parts, func(p *part) bool { return p.name == name })
}

// Needed tells whether somebody who follows the change log has still to read what is in a file.
func (l *Log) Needed(name string) bool {
	slowest := l.changes.Slowest()
	l.mu.Lock()
	defer l.mu.Unlock()
	for n := len(l.parts) - 2; n >= 0; n-- {
		if l.parts[n].name == name {
			return slowest >= l.parts[0].from && slowest < l.parts[n+1].from
		}
	}
	return false
}

// find tells which file has what comes behind a position, from where on it is to be read, and how far.
func (l *Log) find(pos uint64) (name string, from place, size int64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n := len(l.parts) - 1; n >= 0; n-- {
		p := l.parts[n]
		if k := sort.Search(len(p.places), func(k int) bool { return p.places[k].pos > pos }); k > 0 {
			if size = p.size; n == len(l.parts)-1 {
				size = l.length.Load()
			}
			return p.name, p.places[k-1], size, true
		}
	}
	return "", place{}, 0, false
}

// Past serves readers of the change log that were overtaken, from the files that open opens.
func (l *Log) Past(open func(name string) (vfs.File, error)) changelog.Past { return &past{l, open} }

type past struct {
	log  *Log
	open func(name string) (vfs.File, error)
}

// Open implements changelog.Past.
func (p *past) Open(pos uint64) (io.ReadCloser, error) {
	name, from, size, ok := p.log.find(pos)
	if !ok {
		return p.openTail(pos)
	}
	file, err := p.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, changelog.ErrBehind
	}
	if err != nil {
		return nil, err
	}
	return &pastReader{file: file, in: NewReader(file, name, from.offset, size), skip: pos - from.pos}, nil
}

// pastReader gives the records of a file without the annotations. Where the file has a gap there are empty lines, which servers pass over wherever they begin.
type pastReader struct {
	file vfs.File
	in   *Reader
	skip uint64 // bytes of the stream before the position that was asked for
	rest []byte // of the last record
	gap  uint64 // of the last gap
}

// Read implements io.Reader.
func (p *pastReader) Read(b []byte) (n int, err error) {
	for n < len(b) {
		if p.gap > 0 {
			b[n] = '\n'
			p.gap--
			n++
			continue
		}
		if len(p.rest) == 0 {
			if err := p.next(); err != nil {
				if n > 0 {
					err = nil // it comes again
				}
				return n, err
			}
		}
		k := copy(b[n:], p.rest)
		p.rest = p.rest[k:]
		n += k
	}
	return n, nil
}

// next goes on to the next record or gap.
func (p *pastReader) next() error {
	kind, err := p.in.Next()
	if err != nil {
		return err
	}
	switch kind {
	case Record:
		skip := min(p.skip, uint64(len(p.in.Raw)))
		p.skip -= skip
		p.rest = p.in.Raw[skip:]
	case Annotation:
		p.gap = parseGap(p.in.Raw)
		skip := min(p.skip, p.gap)
		p.skip -= skip
		p.gap -= skip
	}
	return nil
}

// Close implements io.Closer.
func (p *pastReader) Close() error { return p.file.Close() }
