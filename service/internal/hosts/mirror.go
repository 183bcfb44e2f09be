//go:build linux

// Mirroring: every host copies the snapshots, events, audit log and metrics, which are not in the Raft log but must
// survive the leader.

package hosts

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/metrics"
)

const mirrorPeriod = 5 * time.Second

// journalFiles are the files that the leader keeps writing, apart from the directory of metrics.
var journalFiles = []string{"events", "alarms", "alarms-history", "activities"}

const (
	// After new metrics, which arrive once a minute; listing a file per node and day is expensive.
	metricsPause = 50 * time.Second
)

// mirror runs until Close.
func (h *Hosts) mirror() {
	var measured, expired time.Time // when metrics were last copied, and last expired
	for {
		h.pause(mirrorPeriod)
		if h.ctx.Err() != nil {
			return
		}
		if err := h.copySnapshots(); err != nil {
			h.log.Warn("cannot copy snapshots from other hosts: retrying", "error", err)
		}
		if leader := h.member.Leader(); leader != "" && !h.member.Leads() {
			from := &remoteHost{h: h, ctx: h.ctx, id: leader, lost: h.replaced(leader)}
			_, err := h.copyJournals(from, append([]string{filepath.Join(datadir.AuditDir, leader)}, journalFiles...)...)
			if err == nil && time.Since(measured) > metricsPause {
				var news int
				if news, err = h.copyJournals(from, datadir.MetricsDir); news > 0 {
					measured = time.Now()
				}
			}
			if err != nil {
				h.log.Debug("cannot copy events and metrics", "error", err)
			}
		}
		if time.Since(expired) > 24*time.Hour {
			expired = time.Now()
			if err := h.writeJournal(h.expireMetrics); err != nil && !errors.Is(err, errIsLeader) {
				h.log.Warn("cannot remove old metrics", "error", err)
			}
		}
	}
}

// copySnapshots fetches the snapshots that this host lacks, and removes those that have been deleted.
func (h *Hosts) copySnapshots() (err error) {
	a, dir := h.state(), filepath.Join(h.o.Dir, "backups")
	stored, lost := a.Rows[records.TableSnapshots], map[string]bool{} // an unreachable host is tried only once
	for name, text := range stored {
		var r records.Snapshot
		if err := json.Unmarshal(text, &r); err != nil || r.Status != records.StatusAvailable || r.IsComplete(filepath.Join(dir, name)) {
			continue
		}
		var failed error
		for _, m := range a.Hosts.Members {
			if m.ID == h.member.ID() {
				continue
			}
			whole, why := false, machine.ErrUnreachable
			if !lost[m.ID] {
				whole, why = (&remoteHost{h: h, ctx: h.ctx, id: m.ID}).snapshot(&r, dir)
			}
			if whole || why != nil {
				failed = why
			}
			if whole {
				break
			}
			lost[m.ID] = errors.Is(why, machine.ErrUnreachable)
		}
		err = errors.Join(err, failed)
	}
	list, none := os.ReadDir(dir)
	// The leader removes its files itself.
	if stored = h.state().Rows[records.TableSnapshots]; stored == nil || none != nil || !h.member.InTouch() || h.member.Leads() {
		return err
	}
	for _, d := range list {
		if stored[d.Name()] == nil {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, d.Name())))
		}
	}
	return err
}

// snapshot copies all files of a snapshot if the remote host has them, and replaces any partial local copy.
func (o *remoteHost) snapshot(r *records.Snapshot, dir string) (whole bool, err error) {
	from := filepath.Join("backups", r.Name)
	list, err := o.List(from)
	if err != nil || len(list) == 0 {
		return false, err
	}
	part := filepath.Join(dir, ".coming")
	defer os.RemoveAll(part)
	for _, f := range list {
		if err := o.copy(filepath.Join(from, f.Name), filepath.Join(part, f.Name)); err != nil {
			return false, err
		}
	}
	if !r.IsComplete(part) {
		return false, nil
	}
	to := filepath.Join(dir, r.Name)
	return true, errors.Join(os.RemoveAll(to), os.Rename(part, to))
}

// copyJournals updates the local copies of some journals, and returns how many files have changed.
func (h *Hosts) copyJournals(from *remoteHost, names ...string) (news int, err error) {
	for _, name := range names {
		list, err := from.List(name)
		if err != nil {
			return news, err
		}
		for _, f := range list {
			f.Name = filepath.Join(name, f.Name)
			own, err := os.Stat(filepath.Join(h.o.Dir, f.Name))
			if err == nil && own.Size() == f.Size && own.ModTime().Equal(f.Time) {
				continue
			}
			// A day's file may have expired meanwhile.
			if err := h.copyJournal(from, f); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return news, err
			}
			news++
		}
	}
	return news, nil
}

// copyJournal fetches only the new end of a file if the local copy is a prefix of it, as is usual.
func (h *Hosts) copyJournal(from *remoteHost, f machine.FileInfo) error {
	path := filepath.Join(h.o.Dir, f.Name)
	own, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var header []string
	if n := len(own); n > 0 && int64(n) <= f.Size {
		sum, err := sumOf(bytes.NewReader(own))
		if err != nil {
			return err
		}
		header = []string{"Range", fmt.Sprintf("bytes=%d-", n), "If-Range", sum}
	}
	touch := func() error { return os.Chtimes(path, f.Time, f.Time) }
	resp, err := from.get(f.Name, header...)
	if errors.Is(err, errNoMore) {
		return h.writeJournal(touch)
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusPartialContent {
		more, err := io.ReadAll(resp.Body)
		if err != nil {
			return err
		}
		return h.writeJournal(func() error { return errors.Join(datadir.AppendTo(path, more), touch()) })
	}
	whole := filepath.Join(h.o.Dir, ".diary")
	if err := datadir.WriteFrom(resp.Body, resp.ContentLength, whole); err != nil {
		return err
	}
	return h.writeJournal(func() error {
		return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.Rename(whole, path), touch())
	})
}

var errIsLeader = errors.New("this host has become the leader of the service")

// writeJournal calls f unless this host is the leader, whose service owns the journals.
func (h *Hosts) writeJournal(f func() error) error {
	if !h.journals.TryLock() {
		return errIsLeader
	}
	defer h.journals.Unlock()
	return f()
}

func (h *Hosts) expireMetrics() error {
	_, err := metrics.Expire(filepath.Join(h.o.Dir, datadir.MetricsDir), time.Now())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
