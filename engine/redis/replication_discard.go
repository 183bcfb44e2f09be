// Saving data that may exist nowhere else before a full sync replaces it.

package redis

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
)

// Copies are named discarded-<port>-<number>-<time>.rdb. The number orders them, because the wall clock can step back.
const (
	discardedName   = "discarded"
	discardedCopies = "repl-discarded-copies"
)

// managed reports whether a group, a cluster or the service chooses this server's primary. No operator has then asked
// for the data to be replaced.
func (f *follower) managed() bool {
	return f.e.group.on || f.e.group.leases.Load() || f.e.settings.Get("sockets-from") != ""
}

// saveUnique saves the data to a file unless the primary is known to have all of it. After an error the data must not
// be replaced, and the replica reports a fault. The caller must not hold the store or follower.step.
func (l *link) saveUnique(hello *psync.Hello, a *psync.Answer) error {
	err := l.trySaveUnique(hello, a)
	if err == nil || l.over() {
		l.refusal.Store(nil)
		return err
	}
	reason := oneLine(fmt.Sprintf("full sync refused: this replica has data that the primary may lack, and saving a copy failed (%v). "+
		"Free disk space, or discard the data with CONFIG SET %s 0", err, discardedCopies))
	if l.refusal.Swap(&reason) == nil {
		l.e.log.Error("Replica is not ready: "+reason, "primary", l.address())
	}
	return fmt.Errorf("%w: %w", errReplicaFault, err)
}

func (l *link) trySaveUnique(hello *psync.Hello, a *psync.Answer) error {
	e, f := l.e, l.f
	at := changelog.Stretch{ID: e.changelog.History().ID, End: e.changelog.End()}
	f.mu.Lock()
	precious, saved := f.precious, f.savedAt == at
	f.mu.Unlock()
	if saved || !precious && (!f.managed() || !e.anyKeys() || a.Contains(hello)) {
		return nil
	}
	keep, keys := int(e.settings.Int(discardedCopies)), e.store.Items()
	if keep == 0 {
		e.log.Warn("A full sync will discard data that the primary may lack. No copy is saved, because "+discardedCopies+" is 0", "keys", keys)
		f.shares()
		return nil
	}
	var name string
	var err error
	message := "Saved a copy of data that the primary may lack, before a full sync replaces it. Remove the file if it is not needed"
	if precious {
		message = "This server had data before it became a replica. That data is saved in a separate snapshot file; remove the file if it is not needed"
		name, err = e.saveBeforeReplication()
	} else {
		name, err = e.saveDiscarded(keep)
	}
	if err != nil {
		return err
	}
	e.log.Warn(message, "file", name, "keys", keys, "id", at.ID, "offset", at.End)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.precious, f.savedAt, f.savedFile = false, at, name
	return nil
}

func fileTime() string { return time.Now().UTC().Format("20060102-150405") }

// saveBeforeReplication saves data that the server had before it first became a replica. That happens once, so the
// file is never removed automatically.
func (e *Engine) saveBeforeReplication() (name string, err error) {
	name = e.data.DataFile(e.settings.Get("dbfilename") + ".before-replication-" + fileTime())
	return name, e.data.SaveAs(name)
}

// saveDiscarded writes a new copy and then removes the oldest ones beyond keep.
func (e *Engine) saveDiscarded(keep int) (name string, err error) {
	copies, incomplete, err := e.discardedFiles()
	if err != nil {
		return "", err
	}
	for _, path := range incomplete {
		if e.data.Files.Remove(path) == nil {
			e.log.Info("Removed the temporary file of an incomplete copy", "file", path)
		}
	}
	number := 1
	if len(copies) > 0 {
		number = copies[len(copies)-1].number + 1
	}
	name = fmt.Sprintf("%s-%04d-%s.rdb", e.data.OwnFile(discardedName), number, fileTime())
	if err := e.data.SaveAs(name); err != nil {
		return "", err
	}
	for _, old := range copies[:max(len(copies)+1-keep, 0)] {
		if err := e.data.Files.Remove(old.path); err != nil {
			e.log.Warn("Cannot remove an old copy of discarded data", "file", old.path, "error", err)
			continue
		}
		e.log.Warn("Removed the oldest copy of discarded data", "file", old.path, discardedCopies, keep)
	}
	return name, nil
}

type discardedFile struct {
	path   string
	number int
}

// discardedFiles lists this server's copies, oldest first, and the temporary files that a crash has left of others.
func (e *Engine) discardedFiles() (copies []discardedFile, incomplete []string, err error) {
	own := e.data.OwnFile(discardedName)
	dir, prefix := filepath.Dir(own), filepath.Base(own)+"-"
	entries, err := e.data.Files.ReadDir(dir)
	for _, entry := range entries {
		before, rest, found := strings.Cut(entry.Name(), prefix)
		digits, _, _ := strings.Cut(rest, "-")
		number, bad := strconv.Atoi(digits)
		switch path := filepath.Join(dir, entry.Name()); {
		case !found || bad != nil || !strings.HasSuffix(rest, ".rdb"):
		case before == "":
			copies = append(copies, discardedFile{path, number})
		case strings.HasPrefix(before, "temp-"):
			incomplete = append(incomplete, path)
		}
	}
	slices.SortFunc(copies, func(a, b discardedFile) int { return cmp.Compare(a.number, b.number) })
	return copies, incomplete, err
}

// findDiscarded makes INFO show the latest copy of an earlier run.
func (f *follower) findDiscarded() {
	if !f.managed() {
		return
	}
	copies, _, _ := f.e.discardedFiles() // a directory that cannot be read has none to show
	if len(copies) > 0 {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.savedFile = copies[len(copies)-1].path
	}
}

// latestCopy is the file that was last saved before a full sync, "" if there is none.
func (f *follower) latestCopy() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.savedFile
}
