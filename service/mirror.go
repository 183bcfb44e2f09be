//go:build linux

// mirror: what is no record and must outlive the host that leads. Each host copies snapshots, events and metrics from the others.

package service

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
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/metrics"
)

const mirrorPeriod = 5 * time.Second

// diaries are what the leading host writes all the time. So are metrics, which is a directory.
var diaries = []string{"events", "alarms", "alarms-history", "activities"}

const (
	metricsDir   = "metrics"
	metricsPause = 50 * time.Second // after new metrics, which come each minute: there is a file for each node and day, and their list is long
)

// mirror runs until the host's part ends.
func (h *Hosts) mirror() {
	var measured, expired time.Time // when metrics came, and old ones were removed
	for {
		h.pause(mirrorPeriod)
		if h.ctx.Err() != nil {
			return
		}
		if err := h.copySnapshots(); err != nil {
			h.log.Warn("cannot copy snapshots from other hosts: retrying", "error", err)
		}
		if leader := h.member.Leader(); leader != "" && !h.member.Leads() {
			from := &remoteHost{h: h, ctx: h.ctx, id: leader, lost: h.succeeded(leader)}
			_, err := h.copyDiaries(from, diaries...)
			if err == nil && time.Since(measured) > metricsPause {
				var news int
				if news, err = h.copyDiaries(from, metricsDir); news > 0 {
					measured = time.Now()
				}
			}
			if err != nil {
				h.log.Debug("cannot copy events and metrics", "error", err)
			}
		}
		if time.Since(expired) > 24*time.Hour {
			expired = time.Now()
			if err := h.writeDiary(h.expireMetrics); err != nil && !errors.Is(err, errLeads) {
				h.log.Warn("cannot remove old metrics", "error", err)
			}
		}
	}
}

// copySnapshots brings those that this host has not, and removes those that are on record no more.
func (h *Hosts) copySnapshots() (err error) {
	a, dir := h.state(), filepath.Join(h.o.Dir, "backups")
	records, lost := a.Rows["snapshots"], map[string]bool{} // who does not answer is not waited for again
	for name, text := range records {
		var r snapshot
		if err := json.Unmarshal(text, &r); err != nil || r.Status != statusAvailable || r.isWhole(filepath.Join(dir, name)) {
			continue
		}
		var failed error
		for _, m := range a.Hosts.Members {
			if m.ID == h.member.ID() {
				continue
			}
			whole, why := false, errNoAnswer
			if !lost[m.ID] {
				whole, why = (&remoteHost{h: h, ctx: h.ctx, id: m.ID}).snapshot(&r, dir)
			}
			if whole || why != nil {
				failed = why
			}
			if whole {
				break
			}
			lost[m.ID] = errors.Is(why, errNoAnswer)
		}
		err = errors.Join(err, failed)
	}
	list, none := os.ReadDir(dir)
	if records = h.state().Rows["snapshots"]; records == nil || none != nil || !h.member.InTouch() || h.member.Leads() { // who leads removes them himself
		return err
	}
	for _, d := range list {
		if records[d.Name()] == nil {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, d.Name())))
		}
	}
	return err
}

// snapshot copies all files of one, if that host has them. What there is of it here is half done.
func (o *remoteHost) snapshot(r *snapshot, dir string) (whole bool, err error) {
	from := filepath.Join("backups", r.Name)
	list, err := o.list(from)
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
	if !r.isWhole(part) {
		return false, nil
	}
	to := filepath.Join(dir, r.Name)
	return true, errors.Join(os.RemoveAll(to), os.Rename(part, to))
}

// copyDiaries brings what is new of some. news is how many files had anything.
func (h *Hosts) copyDiaries(from *remoteHost, names ...string) (news int, err error) {
	for _, name := range names {
		list, err := from.list(name)
		if err != nil {
			return news, err
		}
		for _, f := range list {
			f.Name = filepath.Join(name, f.Name)
			own, err := os.Stat(filepath.Join(h.o.Dir, f.Name))
			if err == nil && own.Size() == f.Size && own.ModTime().Equal(f.Time) {
				continue
			}
			if err := h.copyDiary(from, f); err != nil && !errors.Is(err, fs.ErrNotExist) { // a day's file may have gone meanwhile
				return news, err
			}
			news++
		}
	}
	return news, nil
}

// copyDiary brings only what is new of a file whose beginning this host has: nearly all of them just grow.
func (h *Hosts) copyDiary(from *remoteHost, f file) error {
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
	answer, err := from.get(f.Name, header...)
	if errors.Is(err, errNoMore) {
		return h.writeDiary(touch)
	}
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusPartialContent {
		more, err := io.ReadAll(answer.Body)
		if err != nil {
			return err
		}
		return h.writeDiary(func() error { return errors.Join(appendTo(path, more), touch()) })
	}
	whole := filepath.Join(h.o.Dir, ".diary")
	if err := writeFrom(answer.Body, answer.ContentLength, whole); err != nil {
		return err
	}
	return h.writeDiary(func() error {
		return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.Rename(whole, path), touch())
	})
}

var errLeads = errors.New("this host has become the leader of the service")

// writeDiary has f change diaries, unless this host leads: then its Service writes them.
func (h *Hosts) writeDiary(f func() error) error {
	if !h.diaries.TryLock() {
		return errLeads
	}
	defer h.diaries.Unlock()
	return f()
}

func (h *Hosts) expireMetrics() error {
	_, err := metrics.Expire(filepath.Join(h.o.Dir, metricsDir), time.Now())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// filesFrom gives a directory with a shard's data, which is a copy if no server of this host has it. done removes that.
func (s *Service) filesFrom(c *cache, sh *shard) (dir string, done func(), err error) {
	n := sh.node(sh.Primary)
	far, is := s.machineOf(n.Host).(*remoteHost)
	if !is {
		return s.nodeDir(n.ID), func() {}, nil
	}
	if dir, err = os.MkdirTemp(filepath.Join(s.options.Dir, "moments"), "copy-"); err != nil {
		return "", nil, err
	}
	done = func() { os.RemoveAll(dir) }
	for range saveAttempts { // a file may go while another one comes
		var list []file
		if list, err = far.list(filepath.Join("nodes", n.ID)); err != nil {
			break
		}
		for _, f := range list {
			if strings.HasSuffix(f.Name, ".pem") || f.Name == "log" {
				continue
			}
			if err = far.fetch(n.ID, f.Name, filepath.Join(dir, f.Name)); err != nil {
				break
			}
		}
		if err == nil {
			return dir, done, nil
		}
	}
	done()
	return "", nil, err
}
