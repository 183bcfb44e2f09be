// Package audit writes the audit log: one JSON object per line, in one file per month. It never deletes a file.
package audit

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/api"
)

// Log is safe for concurrent use. It keeps no file open, so the operator may move or remove files at any time.
type Log struct {
	Dir      string
	Fallback hclog.Logger // receives the entries that cannot be written

	mu sync.Mutex // serializes appends
}

// Append makes an entry durable. A failure does not stop the change, because deleting a cache must remain possible on a
// full disk.
func (l *Log) Append(e api.AuditEntry) {
	line, err := json.Marshal(e)
	if err == nil {
		err = l.write(e.Time.Format("2006-01")+".log", line)
	}
	if err != nil {
		l.Fallback.Error("cannot write to the audit log", "entry", string(line), "error", err)
	}
}

func (l *Log) write(name string, line []byte) (err error) {
	if err := os.MkdirAll(l.Dir, 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(l.Dir, name), os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Sync(), f.Close()) }()
	l.mu.Lock()
	defer l.mu.Unlock()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	last := []byte{'\n'}
	if info.Size() > 0 {
		if _, err := f.ReadAt(last, info.Size()-1); err != nil {
			return err
		}
	}
	if last[0] != '\n' { // a crash or a full disk has torn the previous line
		line = append([]byte{'\n'}, line...)
	}
	_, err = f.Write(append(line, '\n'))
	return err
}
