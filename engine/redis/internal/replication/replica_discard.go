// Saving data that may exist nowhere else before a full sync replaces it.

package replication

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
	DiscardedName   = "discarded"
	DiscardedCopies = "repl-discarded-copies"
)

// managed reports whether a group, a cluster or the service chooses this server's primary. No operator has then asked
// for the data to be replaced.
func (f *Replica) managed() bool {
	return f.mgr.Group.On || f.mgr.Group.Leases.Load() || f.mgr.settings.Get("sockets-from") != "" || f.mgr.Global.Member()
}

// saveUnique saves the data to a file unless the primary is known to have all of it. After an error the data must not
// be replaced, and the replica reports a fault. The caller must not hold the store or Replica.Step.
func (l *primaryLink) saveUnique(hello *psync.Hello, a *psync.Answer) error {
	err := l.trySaveUnique(hello, a)
	if err == nil || l.over() {
		l.refusal.Store(nil)
		return err
	}
	reason := oneLine(fmt.Sprintf("full sync refused: this replica has data that the primary may lack, and saving a copy failed (%v). "+
		"Free disk space, or discard the data with CONFIG SET %s 0", err, DiscardedCopies))
	if l.refusal.Swap(&reason) == nil {
		l.mgr.log.Error("Replica is not ready: "+reason, "primary", l.address())
	}
	return fmt.Errorf("%w: %w", errReplicaFault, err)
}

func (l *primaryLink) trySaveUnique(hello *psync.Hello, a *psync.Answer) error {
	mgr, f := l.mgr, l.f
	at := changelog.Stretch{ID: mgr.Changes.History().ID, End: mgr.Changes.End()}
	f.mu.Lock()
	precious, saved := f.unique, f.savedAt == at
	f.mu.Unlock()
	if saved || !precious && (!f.managed() || !mgr.HasKeys() || a.Contains(hello)) {
		return nil
	}
	keep, keys := int(mgr.settings.Int(DiscardedCopies)), mgr.store.Items()
	if keep == 0 {
		mgr.log.Warn("A full sync will discard data that the primary may lack. No copy is saved, because "+DiscardedCopies+" is 0", "keys", keys)
		f.clearUnique()
		return nil
	}
	var name string
	var err error
	message := "Saved a copy of data that the primary may lack, before a full sync replaces it. Remove the file if it is not needed"
	if precious {
		message = "This server had data before it became a replica. That data is saved in a separate snapshot file; remove the file if it is not needed"
		name, err = mgr.saveBeforeReplication()
	} else {
		name, err = mgr.SaveDiscarded(keep)
	}
	if err != nil {
		return err
	}
	mgr.log.Warn(message, "file", name, "keys", keys, "id", at.ID, "offset", at.End)
	if l.upstream != nil {
		mgr.Global.savedCopy.Store(&name)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unique, f.savedAt, f.savedFile = false, at, name
	return nil
}

func fileTime() string { return time.Now().UTC().Format("20060102-150405") }

// saveBeforeReplication saves data that the server had before it first became a replica. That happens once, so the
// file is never removed automatically.
func (mgr *Manager) saveBeforeReplication() (name string, err error) {
	name = mgr.data.DataFile(mgr.settings.Get("dbfilename") + ".before-replication-" + fileTime())
	return name, mgr.data.SaveAs(name)
}

// SaveDiscarded writes a new copy and then removes the oldest ones beyond keep.
func (mgr *Manager) SaveDiscarded(keep int) (name string, err error) {
	copies, incomplete, err := mgr.discardedFiles()
	if err != nil {
		return "", err
	}
	for _, path := range incomplete {
		if mgr.data.Files.Remove(path) == nil {
			mgr.log.Info("Removed the temporary file of an incomplete copy", "file", path)
		}
	}
	number := 1
	if len(copies) > 0 {
		number = copies[len(copies)-1].number + 1
	}
	name = fmt.Sprintf("%s-%04d-%s.rdb", mgr.data.OwnFile(DiscardedName), number, fileTime())
	if err := mgr.data.SaveAs(name); err != nil {
		return "", err
	}
	for _, old := range copies[:max(len(copies)+1-keep, 0)] {
		if err := mgr.data.Files.Remove(old.path); err != nil {
			mgr.log.Warn("Cannot remove an old copy of discarded data", "file", old.path, "error", err)
			continue
		}
		mgr.log.Warn("Removed the oldest copy of discarded data", "file", old.path, DiscardedCopies, keep)
	}
	return name, nil
}

type discardedFile struct {
	path   string
	number int
}

// discardedFiles lists this server's copies, oldest first, and the temporary files of copies interrupted by a crash.
func (mgr *Manager) discardedFiles() (copies []discardedFile, incomplete []string, err error) {
	own := mgr.data.OwnFile(DiscardedName)
	dir, prefix := filepath.Dir(own), filepath.Base(own)+"-"
	entries, err := mgr.data.Files.ReadDir(dir)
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

// FindDiscarded makes INFO show the latest copy of an earlier run.
func (f *Replica) FindDiscarded() {
	if !f.managed() {
		return
	}
	copies, _, _ := f.mgr.discardedFiles() // a directory that cannot be read has none to show
	if len(copies) > 0 {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.savedFile = copies[len(copies)-1].path
	}
}

// latestCopy is the file that was last saved before a full sync, "" if there is none.
func (f *Replica) latestCopy() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.savedFile
}
