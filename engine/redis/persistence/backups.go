// backups: copies of the data that the server makes by a schedule, and what is known of the last one.

package persistence

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
)

// backups belongs to one goroutine, which makes them, but for what the mutex guards.
type backups struct {
	changed chan struct{} // the settings
	draft   *backup.Draft // the transfer that has failed: the next turn goes on with it
	tried   time.Time     // when the last one was begun, by this process and under these settings
	again   time.Duration // after which one that has failed is tried again; 0: the last one has not

	mu     sync.Mutex // guards what follows; a leaf
	began  time.Time  // the one that is being made, zero if none is
	next   time.Time
	ended  time.Time // the last one that was made or failed
	took   time.Duration
	failed bool
	good   int64 // since the start
	bad    int64
	size   int64 // of the last good one
	last   string
}

const (
	backupSpool = "backup-spool" // see OwnFile
	backupStall = time.Minute
	// backupStale is how old a failed transfer may be that the next turn goes on with; then a new snapshot is worth more.
	backupStale = time.Hour

	// A failed one is tried again after so long, each time after twice that, if the schedule does not come first.
	backupAgain     = time.Minute
	backupAgainMost = 30 * time.Minute
)

// keepBackups makes backups until the engine closes. Nothing that fails here disturbs who is served.
func (e *Engine) keepBackups() {
	b := &e.backups
	b.changed = make(chan struct{}, 1)
	for _, name := range []string{"backup-schedule", "backup-target"} {
		e.settings.OnChange(name, func(string) {
			select {
			case b.changed <- struct{}{}:
			default:
			}
		})
	}
	for {
		due := e.NextBackup(time.Now())
		b.mu.Lock()
		b.next = due
		b.mu.Unlock()
		var timer <-chan time.Time
		if !due.IsZero() {
			timer = time.After(time.Until(due))
		}
		select {
		case <-e.background.stop:
			return
		case <-b.changed:
			b.tried, b.again = time.Time{}, 0
		case <-timer:
			e.BackUp()
		}
	}
}

// NextBackup is when one is due after a moment; zero: never. An interval is counted from the last backup, whoever made it, so restarts do not
// put it off; one that is overdue is made at once.
func (e *Engine) NextBackup(now time.Time) time.Time {
	due := e.scheduledBackup(now)
	if b := &e.backups; b.again > 0 && !due.IsZero() {
		if again := b.tried.Add(b.again); again.Before(due) {
			return again
		}
	}
	return due
}

func (e *Engine) scheduledBackup(now time.Time) time.Time {
	s, err := config.ParseSchedule(e.settings.Get("backup-schedule"))
	if err != nil || s == nil || e.settings.Get("backup-target") == "" {
		return time.Time{}
	}
	every, is := s.(config.Interval)
	if !is {
		return s.Next(now)
	}
	last := e.backups.tried
	if last.IsZero() {
		last = e.youngestBackup()
	}
	due := every.Next(last)
	switch {
	case last.IsZero() || last.After(now): // a clock that was set
		return every.Next(now)
	case due.Before(now):
		return now
	}
	return due
}

// youngestBackup asks the target; zero if it has none, or does not say.
func (e *Engine) youngestBackup() time.Time {
	ctx, cancel := e.context()
	defer cancel()
	ctx, done := context.WithTimeout(ctx, backupStall)
	defer done()
	var last time.Time
	store, err := e.backupStore()
	if err == nil {
		last, err = backup.Youngest(ctx, store)
	}
	if err != nil {
		e.log.Warn("Cannot get the time of the last backup from the target: the backup interval starts now", "target", e.settings.Get("backup-target"), "error", err)
	}
	return last
}

func (e *Engine) backupStore() (backup.Store, error) {
	s := e.settings
	return backup.OpenStore(s.Get("backup-target"), backup.AccountFrom(backup.Account{Endpoint: s.Get("backup-s3-endpoint"), Region: s.Get("backup-s3-region"),
		Instance: s.Get("backup-s3-credentials") == "instance"}, os.Getenv))
}

// BackUp makes one backup and takes note of the outcome.
func (e *Engine) BackUp() {
	b := &e.backups
	began := time.Now()
	b.tried = began
	b.mu.Lock()
	b.began = began
	b.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	ended := make(chan struct{})
	defer close(ended)
	e.Start("end of a backup", func() {
		select {
		case <-e.background.stop:
			cancel()
		case <-ended:
		}
	})
	err := errors.New("a panic, see above")
	var m *backup.Manifest
	defer func() {
		b.mu.Lock()
		b.began, b.ended, b.took, b.failed = time.Time{}, time.Now(), time.Since(began), err != nil
		if err != nil {
			b.bad++
		} else {
			b.good, b.size, b.last = b.good+1, m.Size, m.ID
		}
		b.mu.Unlock()
	}()
	m, err = e.backUpNow(ctx, began)
	switch {
	case err == nil:
		b.again = 0
		e.log.Info("Backup finished", "id", m.ID, "target", e.settings.Get("backup-target"), "bytes", m.Size, "took", time.Since(began).Round(time.Millisecond).String())
	case ctx.Err() != nil:
		err = engine.ErrStopped
		e.log.Warn("Backup aborted because the server is stopping")
	default:
		b.again = min(max(2*b.again, backupAgain), backupAgainMost)
		e.log.Error("Backup failed; the server continues to serve clients", "target", e.settings.Get("backup-target"), "error", err, "next try", e.NextBackup(time.Now()).Format(time.RFC3339))
	}
}

func (e *Engine) backUpNow(ctx context.Context, now time.Time) (*backup.Manifest, error) {
	s := e.settings
	store, err := e.backupStore()
	if err != nil {
		return nil, err
	}
	keep, err := config.ParseKeep(s.Get("backup-keep"))
	if err != nil {
		return nil, err
	}
	meter := &backup.Meter{Rate: s.Int("backup-rate"), Stall: backupStall}
	d := e.backups.draft
	e.backups.draft = nil
	if d != nil && (d.Target != store.String() || now.Sub(d.Manifest.Created) > backupStale) {
		_ = d.Discard()
		d = nil
	}
	if d == nil {
		if d, err = e.backupDraft(ctx, store.String(), now); err != nil {
			return nil, err
		}
	}
	if _, err := d.Upload(ctx, store, meter); err != nil {
		e.backups.draft = d
		return nil, err
	}
	if err := d.Discard(); err != nil {
		e.log.Warn("cannot remove the leftover files of a backup", "error", err)
	}
	gone, err := backup.Prune(ctx, store, keep, now)
	for _, id := range gone {
		e.log.Info("Removed an old backup", "id", id)
	}
	if err != nil {
		e.log.Warn("cannot remove old backups", "target", store.String(), "error", err)
	}
	return d.Manifest, nil
}

// backupDraft takes a snapshot into the spool, and reads it back.
func (e *Engine) backupDraft(ctx context.Context, target string, now time.Time) (*backup.Draft, error) {
	spool := &backup.Spool{Dir: e.OwnFile(backupSpool), Files: e.Files}
	if err := spool.Sweep(ctx, now, 0); err != nil { // nobody goes on with what another process began
		return nil, err
	}
	m := &backup.Manifest{ID: backup.NewID(now), Created: now.UTC().Truncate(time.Second), Tool: "cachesrv " + config.Version,
		Server: "cachesrv " + config.Version, Source: fmt.Sprintf("port %d", e.settings.Int("port"))}
	return spool.Fill(m, backup.PartSize, true, target, func(w io.Writer) error {
		if err := e.Await(ctx, CopyJob); err != nil {
			return err
		}
		defer e.Finish()
		return e.server.WriteSnapshot(ctx, w, false, nil)
	})
}
