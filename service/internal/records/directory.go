//go:build linux

// FileBackend: the records of a single-host service, one JSON file each.

package records

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// FileBackend keeps each table in a subdirectory of Dir.
type FileBackend struct {
	Dir string
	Log hclog.Logger
}

func (b FileBackend) table(name string) directory { return directory(filepath.Join(b.Dir, name)) }

// Load implements Backend.
func (b FileBackend) Load(table string) (map[string][]byte, error) { return b.table(table).read() }

// Commit implements Backend. Each file is replaced atomically. If one fails, the earlier ones are restored. A crash
// can leave a prefix of the writes, which the service repairs when it starts.
func (b FileBackend) Commit(writes []Write) (applied int, err error) {
	for _, w := range writes {
		if err = b.table(w.Table).write(w.ID, w.Text); err != nil && w.BestEffort {
			b.Log.Error("cannot save a record: its change is lost when the service restarts", "record", w.Table+"/"+w.ID, "error", err)
		} else if err != nil {
			return b.undo(writes[:applied], err)
		}
		applied++
	}
	return applied, nil
}

func (b FileBackend) undo(writes []Write, cause error) (applied int, err error) {
	for i, w := range slices.Backward(writes) {
		if err := b.table(w.Table).write(w.ID, w.Previous); err != nil && !w.BestEffort {
			return i + 1, errors.Join(cause, err)
		}
	}
	return 0, cause
}

// directory holds a table. Each record is a file that is replaced atomically.
type directory string

const RecordSuffix = ".json"

// maxFileName is also the API's limit for some IDs. The file of an ID that leaves no room for RecordSuffix has none.
const maxFileName = 255

func fileName(id string) string {
	if len(id)+len(RecordSuffix) > maxFileName {
		return id
	}
	return id + RecordSuffix
}

func (d directory) read() (map[string][]byte, error) {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return nil, err
	}
	list, err := os.ReadDir(string(d))
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	for _, f := range list {
		id, is := strings.CutSuffix(f.Name(), RecordSuffix)
		// IDs that long have no dot, unlike the names of temporary files.
		if !is && (fileName(id) != id || strings.Contains(id, ".")) {
			continue // a temporary file left by a crash
		}
		if all[id], err = os.ReadFile(filepath.Join(string(d), f.Name())); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (d directory) write(id string, text []byte) error {
	path := filepath.Join(string(d), fileName(id))
	if text != nil {
		return d.replace(path, string(text))
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return vfs.OS.SyncDir(string(d))
}
