// Package audit writes the audit log: one JSON object per line, in one file per month. It never deletes a file.
package audit

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/api"
)

// Log is safe for concurrent use. It keeps no file open, so the operator may move or remove files at any time.
type Log struct {
	Dir      string
	Fallback hclog.Logger // receives the entries that cannot be written, and warnings

	mu      sync.Mutex         // serializes appends, and guards denials
	denials map[string]denials // by access key; only configured keys can be denied
}

// deniedPerHour bounds the entries that an access key can cause without being allowed to change anything.
const deniedPerHour = 20

type denials struct {
	hour    time.Time
	logged  int // in that hour
	omitted int // since the last one that was logged
}

// admit reports whether a denial is logged, and enters how many were not.
func (l *Log) admit(e *api.AuditEntry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.denials == nil {
		l.denials = map[string]denials{}
	}
	d := l.denials[e.Key]
	if hour := e.Time.Truncate(time.Hour); hour.After(d.hour) {
		d.hour, d.logged = hour, 0
	}
	admitted := d.logged < deniedPerHour
	if admitted {
		e.Omitted, d.omitted = d.omitted, 0
		d.logged++
	} else if d.omitted++; d.omitted == 1 {
		l.Fallback.Warn("further denied requests of an access key are left out of the audit log for this hour", "key", e.Key)
	}
	l.denials[e.Key] = d
	return admitted
}

// Append makes an entry durable. A failure does not stop the change, because deleting a cache must remain possible on a
// full disk.
func (l *Log) Append(e api.AuditEntry) {
	if e.Result == "denied" && !l.admit(&e) {
		return
	}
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
