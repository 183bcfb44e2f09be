// Received: a copy of all data that comes from elsewhere, and is the append-only file's base as soon as it is served.

package persistence

import (
	"errors"
	"os"
	"strconv"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
)

// Received is an io.Writer for the copy's file as it comes: there is no time in which the data is here, but not on the disk, and no rewrite is needed behind it. Where that does not work
// the append-only file is written anew as soon as it is no longer at rest. Its methods are called in their order, by one goroutine, between Rest and the end of that; Write before as well.
type Received struct {
	a    *appendOnly
	temp string
	file vfs.File // nil: there is no append-only file, or no room for the copy
	size int64
}

// Receive begins one.
func (e *Engine) Receive() *Received {
	r := &Received{a: &e.aof, temp: "temp-rewriteaof-copy-" + strconv.Itoa(os.Getpid()) + ".aof"}
	if !e.settings.Bool("appendonly") {
		return r
	}
	file, err := r.a.openFile(r.temp, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		r.failed(err)
		return r
	}
	r.file = file
	return r
}

func (r *Received) failed(err error) {
	r.a.e.log.Warn("Cannot write the full sync to disk as it arrives: the append-only file will be rewritten afterwards", "error", err)
	r.Drop()
}

// Drop removes what has come.
func (r *Received) Drop() {
	if r.file != nil {
		_ = r.file.Close()
		_ = r.a.e.Files.Remove(r.a.path(r.temp))
		r.file = nil
	}
}

// Write never fails: whoever loads the copy does not depend on it.
func (r *Received) Write(b []byte) (int, error) {
	if r.file != nil {
		n, err := r.file.Write(b)
		if r.size += int64(n); err == nil && n < len(b) {
			err = errors.New("short write to disk")
		}
		if err != nil {
			r.failed(err)
		}
	}
	return len(b), nil
}

// Settle makes the copy safe, and claims the place of the one job until release is called. The store must not be held.
func (r *Received) Settle() (release func(), err error) {
	if r.file != nil {
		if err := r.file.Sync(); err != nil {
			r.failed(err)
		}
	}
	ctx, cancel := r.a.e.context()
	defer cancel()
	if err := r.a.e.Await(ctx, RewriteJob); err != nil {
		return nil, err
	}
	return r.a.e.Finish, nil
}

// Begin has the append-only file begin with the copy. The change log is where the copy lies, and nobody reads it.
func (r *Received) Begin() {
	if r.file == nil {
		return
	}
	if err := r.begin(); err != nil {
		r.failed(err)
	}
}

func (r *Received) begin() error {
	a, fs := r.a, r.a.e.Files
	if err := r.file.Close(); err != nil {
		return err
	}
	m, err := a.known()
	if err != nil {
		return err
	}
	base, incr := m.NextBase(), m.NextIncr()
	next := &aof.Manifest{
		Base:  &aof.Entry{Name: aof.BaseName(a.name(), base, true), Seq: base, Type: aof.Base},
		Incrs: []aof.Entry{{Name: aof.IncrName(a.name(), incr), Seq: incr, Type: aof.Incr}},
	}
	for _, f := range m.Files() {
		f.Type = aof.History
		next.History = append(next.History, f)
	}
	file, err := a.openFile(next.Incrs[0].Name, os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND)
	if err != nil {
		return err
	}
	if err = fs.Rename(a.path(r.temp), a.path(next.Base.Name)); err == nil {
		err = next.Save(fs, a.dir(), a.name())
	}
	var l *aof.Log
	if err == nil {
		l, err = aof.Open(a.e.changes, file, next.Incrs[0].Name, 0, a.policy(), a.hooks())
	}
	if err != nil {
		return errors.Join(err, file.Close())
	}
	l.SetStamps(a.stamps())
	a.keepSize(next.Base.Name, r.size)
	a.keepManifest(next)
	a.use(l)
	a.mu.Lock()
	a.base = a.sizeHeld()
	a.mu.Unlock()
	r.file = nil
	return nil
}
