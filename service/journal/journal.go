// Package journal is an append-only log of timestamped entries, kept in memory and in a file with one entry per line.
package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
)

// Entry has a timestamp.
type Entry interface{ When() time.Time }

// Journal keeps its unexpired entries in memory too. A nil Journal stores nothing.
type Journal[E Entry] struct {
	path string
	kept time.Duration

	mu   sync.Mutex // guards the fields below
	list []E
	old  int // expired entries that are still in the file
	file *os.File
}

// Open loads or creates a journal. It skips a partial last line.
func Open[E Entry](path string, kept time.Duration) (*Journal[E], error) {
	j := &Journal[E]{path: path, kept: kept}
	if err := j.clear(time.Now()); err != nil {
		return nil, err
	}
	return j, nil
}

// clear reads the file and removes expired entries. After an error the journal is unchanged.
func (j *Journal[E]) clear(now time.Time) error {
	text, err := os.ReadFile(j.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var list []E
	if err == nil {
		var young []byte
		for line := range bytes.SplitSeq(text, []byte("\n")) {
			var e E
			if json.Unmarshal(line, &e) == nil && now.Sub(e.When()) < j.kept {
				list = append(list, e)
				young = append(append(young, line...), '\n')
			}
		}
		if err := replacing.File(j.path, string(young), 0o600); err != nil {
			return err
		}
	}
	file, err := os.OpenFile(j.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if j.file != nil {
		j.file.Close()
	}
	j.list, j.old, j.file = list, 0, file
	return nil
}

// Add appends an entry. The file is compacted when most of its entries have expired.
func (j *Journal[E]) Add(e E) error {
	if j == nil {
		return nil
	}
	line, err := json.Marshal(e)
	if err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	old := 0
	for old < len(j.list) && e.When().Sub(j.list[old].When()) > j.kept {
		old++
	}
	j.list, j.old = append(slices.Delete(j.list, 0, old), e), j.old+old
	if _, err = j.file.Write(append(line, '\n')); err != nil || j.old <= len(j.list) {
		return err
	}
	j.old = 0 // a failure is retried after as many entries again
	return j.clear(e.When())
}

// Those returns the entries that match f, oldest first.
func (j *Journal[E]) Those(f func(e *E) bool) (list []E) {
	if j == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range j.list {
		if f(&j.list[i]) {
			list = append(list, j.list[i])
		}
	}
	return slices.Clip(list)
}

// Close closes the file.
func (j *Journal[E]) Close() error {
	if j == nil {
		return nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.file.Close()
}
