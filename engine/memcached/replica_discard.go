// Saving items that may exist nowhere else before a full sync replaces them.

package memcached

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
)

const discardedCopies = "repl-discarded-copies"

// discards writes copies named discarded-<port>-<number>-<time>.txt. The number orders them, because the wall clock can
// step back. Only the goroutine of the current link uses it.
type discards struct {
	files   vfs.FS
	savedAt changelog.Stretch // the position of the latest copy, so that a retried full sync saves it only once
}

// SetFiles replaces the file system, which is vfs.OS by default. Call it before Load.
func (e *Engine) SetFiles(files vfs.FS) { e.group.discards.files = files }

// saveUnique saves the items of a group's member unless the primary's history contains them. After an error the items
// must not be replaced, and the replica reports a fault.
func (r *replica) saveUnique(ctx context.Context, primary lineage) error {
	g := &r.e.group
	err := r.trySaveUnique(ctx, primary)
	if err == nil || ctx.Err() != nil {
		g.faults.setRefusal("")
		return err
	}
	reason := fmt.Sprintf("full sync refused: this replica has items that the primary may lack, and saving a copy failed (%v). "+
		"Free disk space, or discard the items by setting %s to 0", err, discardedCopies)
	if g.faults.setRefusal(reason) {
		r.e.log.Error("the replica is not ready: "+reason, "primary", r.primary)
	}
	return errFault
}

func (r *replica) trySaveUnique(ctx context.Context, primary lineage) error {
	e, d, at := r.e, &r.e.group.discards, r.position()
	items := e.store.Len(0)
	if items == 0 || at.ID == "" || at == d.savedAt || primary.contains(at) { // no id: a part of an incomplete full sync
		return nil
	}
	keep := int(e.conf.Int(discardedCopies))
	if keep == 0 {
		e.log.Warn("a full sync will discard items that the primary may lack. No copy is saved, because "+discardedCopies+" is 0", "items", items)
		d.savedAt = at
		return nil
	}
	dir, prefix := filepath.Clean(e.conf.Get("dir")), "discarded-"+e.conf.Get("port")+"-"
	older, err := d.list(dir, prefix)
	if err != nil {
		return err
	}
	number := 1
	if len(older) > 0 {
		number = older[len(older)-1].number + 1
	}
	now := e.server.Load().System().Now().UTC().Format("20060102-150405")
	name := filepath.Join(dir, fmt.Sprintf("%s%04d-%s.txt", prefix, number, now))
	if err := d.save(ctx, e, filepath.Join(dir, "temp-"+prefix+"items.txt"), name); err != nil {
		return err
	}
	d.savedAt = at
	e.log.Warn("saved a copy of items that the primary may lack, before a full sync replaces them. Remove the file if it is not needed",
		"file", name, "items", items, "id", at.ID, "offset", at.End)
	for _, old := range older[:max(len(older)+1-keep, 0)] {
		if err := d.files.Remove(old.path); err != nil {
			e.log.Warn("cannot remove an old copy of discarded items", "file", old.path, "error", err)
			continue
		}
		e.log.Warn("removed the oldest copy of discarded items", "file", old.path, discardedCopies, keep)
	}
	return nil
}

type discardedFile struct {
	path   string
	number int
}

// list returns this server's copies, oldest first.
func (d *discards) list(dir, prefix string) (copies []discardedFile, err error) {
	entries, err := d.files.ReadDir(dir)
	for _, entry := range entries {
		rest, found := strings.CutPrefix(entry.Name(), prefix)
		digits, _, _ := strings.Cut(rest, "-")
		if number, bad := strconv.Atoi(digits); found && bad == nil && strings.HasSuffix(rest, ".txt") {
			copies = append(copies, discardedFile{filepath.Join(dir, entry.Name()), number})
		}
	}
	slices.SortFunc(copies, func(a, b discardedFile) int { return cmp.Compare(a.number, b.number) })
	return copies, err
}

// save writes all items durably. The temporary file always has the same name, so a crash leaves at most one.
func (d *discards) save(ctx context.Context, e *Engine, temp, name string) error {
	f, err := d.files.Open(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|vfs.Passing, 0o600)
	if err != nil {
		return err
	}
	if err = e.writeItems(ctx, f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = d.files.Rename(temp, name)
	}
	if err != nil {
		_ = d.files.Remove(temp) // the next attempt truncates it otherwise
		return err
	}
	if err := d.files.SyncDir(filepath.Dir(name)); err != nil {
		_ = d.files.Remove(name) // retries must not pile up copies
		return err
	}
	return nil
}

// writeItems writes every item and its tags as commands of the text protocol. It never writes under a lock of the store.
func (e *Engine) writeItems(ctx context.Context, to io.Writer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var mu sync.Mutex // guards out
	var out []byte
	var tags *invalidation.Capture
	walk, err := e.store.Snapshot(func() { tags = e.invalidator.tags.Capture(nil) }, func(_ int, it core.Item) error {
		mu.Lock()
		defer mu.Unlock()
		out = appendSet(out, it)
		for _, tag := range tags.Take(0, it.Name()) { // a line for each, since all of them may exceed the limit of one
			out = fmt.Appendf(out, "tag %s %s noreply\r\n", it.Name(), tag)
		}
		return nil
	})
	if err != nil {
		return err
	}
	defer tags.Release()
	write := func(atLeast int) {
		var b []byte
		mu.Lock()
		if len(out) >= atLeast {
			b, out = out, nil
		}
		mu.Unlock()
		if len(b) > 0 && ctx.Err() == nil {
			if _, err := to.Write(b); err != nil {
				cancel(err)
			}
		}
	}
	walk.Between = func() { write(readAtOnce) }
	if err = walk.Run(ctx); err == nil {
		write(0)
	}
	return cmp.Or(context.Cause(ctx), err)
}

// appendSet appends the command that stores an item without a reply: set, or ms for a key that set cannot express.
func appendSet(b []byte, it core.Item) []byte {
	expiry := it.ExpireAt()
	if expiry != 0 { // a Unix time, in the range that memcached reads as one
		expiry = min(max((expiry-1)/1000+1, relativeMax+1), math.MaxInt32)
	}
	if isPlain(it.Name()) {
		b = fmt.Appendf(b, "set %s %d %d %d noreply\r\n", it.Name(), it.Flags(), expiry, len(it.Value()))
	} else {
		b = fmt.Appendf(b, "ms %s %d b F%d T%d q\r\n", base64.StdEncoding.EncodeToString(it.Name()), len(it.Value()), it.Flags(), expiry)
	}
	return append(append(b, it.Value()...), "\r\n"...)
}
