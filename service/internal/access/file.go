// File: follows the edits of the file while the service runs.

package access

import (
	"crypto/rand"
	"errors"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
)

// settleTime is how long new content must stay the same before it takes effect. An editor may remove or truncate the
// file while it saves, which must not close connections.
const settleTime = 300 * time.Millisecond

// NoGrants is the summary of a file without grants.
const NoGrants = "-"

// File is safe for concurrent use.
type File struct {
	dir     string
	log     hclog.Logger
	current atomic.Pointer[Version]

	mu        sync.Mutex // guards the fields below
	accepted  *Keys      // the content from which current was made
	candidate *Keys      // different content that has yet to settle, or nil
	since     time.Time  // when candidate was first read
	problem   string     // the last error that was logged
}

// Version is the state of the file at one time. It is immutable, and replaced only by a change.
type Version struct {
	Keys
	// Summary has the fingerprints of the grants, separated by blanks. It is empty if the file has never been read.
	Summary string
}

// Open reads the file in a directory. If it is invalid, nothing is allowed until it is corrected.
func Open(dir string, log hclog.Logger) *File {
	f := &File{dir: dir, log: log}
	keys, err := Read(dir)
	if err != nil {
		f.accepted = &Keys{}
		f.current.Store(&Version{Keys: Keys{Full: unusableKey()}})
		return f
	}
	f.current.Store(&Version{})
	f.accept(keys)
	return f
}

// Current returns the version in effect. It does no I/O.
func (f *File) Current() *Version { return f.current.Load() }

// Refresh reads the file. While it is invalid, the previous version stays in effect. An empty file revokes all keys.
func (f *File) Refresh() {
	f.mu.Lock()
	defer f.mu.Unlock()
	keys, err := Read(f.dir)
	if errors.Is(err, errNoKeys) {
		keys, err = &Keys{}, nil
	}
	if err != nil {
		if f.candidate = nil; err.Error() != f.problem {
			f.problem = err.Error()
			f.log.Error("cannot read the access keys: the previous ones stay in effect, and none is revoked", "error", err)
		}
		return
	}
	f.problem = ""
	switch {
	case reflect.DeepEqual(keys, f.accepted):
		f.candidate = nil
	case !reflect.DeepEqual(keys, f.candidate):
		f.candidate, f.since = keys, time.Now()
	case time.Since(f.since) >= settleTime:
		f.accept(keys)
		f.log.Info("the access keys have changed", "full", len(keys.Full), "read-only", len(keys.ReadOnly), "grants", len(keys.Grants))
	}
}

// accept puts content into effect. f.mu is held, or f is not shared yet.
func (f *File) accept(keys *Keys) {
	previous, next := f.Current(), &Version{Keys: *keys}
	if previous.GuardsAPI() && !keys.GuardsAPI() { // revoking the last key must not open the API to local callers
		next.Full = unusableKey()
		f.log.Warn("no access key may call the API: it refuses all requests until one is added, or the service is restarted")
	}
	var list []string
	for _, g := range keys.Grants {
		list = append(list, g.Fingerprint())
	}
	if next.Summary = strings.Join(list, " "); len(list) == 0 && (keys.Full != nil || previous.Summary != "") {
		next.Summary = NoGrants
	}
	f.accepted, f.candidate = keys, nil
	f.current.Store(next)
}

// unusableKey makes the API demand a signature that no caller can give.
func unusableKey() map[string]string { return map[string]string{rand.Text(): rand.Text()} }
