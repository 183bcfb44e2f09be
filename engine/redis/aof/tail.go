// Tail: the last bytes of the stream before the present files, for replicas that were away when those were begun.

package aof

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// Tail is a file beside those of the log. It says where it begins in the stream, and which histories ended before the present files; a bare mark and the bytes of the stream follow.
type Tail struct {
	Was []changelog.Stretch

	name     string
	from, to uint64
	offset   int64 // of the stream's bytes in the file
}

const (
	wasMark  = "#WAS:"
	tailHead = 8 << 10 // what stands before the stream is shorter
)

// TailName is what the tail of the log name is called.
func TailName(name string) string { return name + ".tail" }

var errNoTail = errors.New("invalid append-only file tail")

// SaveTail keeps the last bytes of the stream that the present file does not have, most at most: call it before the files are removed that have them. The caller does nothing else
// with the files of the log meanwhile.
func (l *Log) SaveTail(files vfs.FS, dir, name string, most uint64) error {
	l.mu.Lock()
	to := l.parts[len(l.parts)-1].from
	l.mu.Unlock()
	from := max(to-min(to, most), l.reach())
	if from >= to {
		return l.dropTail(files, dir, name)
	}
	in, err := l.changes.Follow(changelog.Observer, from, nil)
	if err != nil {
		return err
	}
	defer in.Close()
	history := l.changes.History()
	head := appendPlace(nil, Place{ID: history.ID, Pos: from})
	t := &Tail{name: TailName(name), from: from, to: to}
	for _, s := range history.Was {
		if s.End <= to {
			t.Was = append(t.Was, s)
			head = strconv.AppendUint(append(append(append(head, wasMark...), s.ID...), ' '), s.End, 10)
			head = append(head, "\r\n"...)
		}
	}
	head = append(head, mark...)
	t.offset = int64(len(head))
	path := filepath.Join(dir, t.name)
	temp := filepath.Join(dir, "temp-"+t.name)
	f, err := files.Open(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(head)
	for pos := from; pos < to && err == nil; {
		var b []byte
		if b, err = in.Next(to); err == nil && len(b) == 0 {
			err = changelog.ErrBehind
		}
		if err == nil {
			_, err = f.Write(b)
		}
		pos += uint64(len(b))
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = files.Rename(temp, path)
	}
	if err != nil {
		return errors.Join(err, files.Remove(temp))
	}
	l.mu.Lock()
	l.tail = t
	l.mu.Unlock()
	return files.SyncDir(dir)
}

// reach is the offset from which on the stream is there, in memory or in files.
func (l *Log) reach() uint64 {
	from := l.changes.End() - l.changes.Backlog()
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := l.parts[0]; len(p.places) > 0 {
		from = min(from, p.places[0].pos)
	}
	if l.tail != nil && l.tail.to >= from {
		from = min(from, l.tail.from)
	}
	return from
}

func (l *Log) dropTail(files vfs.FS, dir, name string) error {
	l.mu.Lock()
	had := l.tail != nil
	l.tail = nil
	l.mu.Unlock()
	if !had {
		return nil
	}
	return files.Remove(filepath.Join(dir, TailName(name)))
}

// LoadTail finds the tail of the files that the tracker has seen; nil: there is none that fits.
func LoadTail(files vfs.FS, dir, name string, of *Tracker) *Tail {
	path := filepath.Join(dir, TailName(name))
	f, err := files.Open(path, os.O_RDONLY, 0)
	if err != nil {
		return nil
	}
	t, err := readTail(f, TailName(name))
	_ = f.Close()
	if begin, ok := of.Begin(); err == nil && ok && begin == t.to {
		return t
	}
	_ = files.Remove(path) // another program has gone on with the log, or a rewrite did not come to its end
	return nil
}

// readTail reads what stands before the stream.
func readTail(f vfs.File, name string) (*Tail, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	b := make([]byte, min(size, tailHead))
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return nil, err
	}
	t := &Tail{name: name}
	for first := true; ; first = false {
		line, rest, ended := bytes.Cut(b, []byte("\r\n"))
		if !ended {
			return nil, errNoTail
		}
		b, t.offset = rest, t.offset+int64(len(line))+2
		if len(line) == 1 && !first {
			t.to = t.from + uint64(size-t.offset)
			return t, nil
		}
		if first {
			at, ok := parsePlace(line)
			if !ok {
				return nil, errNoTail
			}
			t.from = at.Pos
			continue
		}
		id, end, _ := strings.Cut(strings.TrimPrefix(string(line), wasMark), " ")
		pos, err := strconv.ParseUint(end, 10, 63)
		if err != nil || len(id) != idBytes {
			return nil, errNoTail
		}
		t.Was = append(t.Was, changelog.Stretch{ID: id, End: pos})
	}
}

// openTail gives the stream from a position on, if the tail has that.
func (p *past) openTail(pos uint64) (io.ReadCloser, error) {
	p.log.mu.Lock()
	t := p.log.tail
	p.log.mu.Unlock()
	if t == nil || pos < t.from || pos >= t.to {
		return nil, changelog.ErrBehind
	}
	f, err := p.open(t.name)
	if err != nil {
		return nil, err
	}
	if t, err = readTail(f, t.name); err != nil || pos < t.from || pos >= t.to { // it may be a newer one
		return nil, errors.Join(changelog.ErrBehind, f.Close())
	}
	return &tailReader{io.NewSectionReader(f, t.offset+int64(pos-t.from), int64(t.to-pos)), f}, nil
}

type tailReader struct {
	io.Reader
	io.Closer
}
