//go:build linux

// The files that an orderly stop leaves, and how the next service process undoes its effects. See stop.go.

package hosts

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/lease"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// pausedFile lists the nodes that the last stop has paused. It is in hostsDir.
const pausedFile = "paused"

const (
	resumePoll = 20 * time.Millisecond
	behindPoll = 250 * time.Millisecond
)

func (h *Hosts) startRecovery() {
	var ctx context.Context
	ctx, h.endRecovery = context.WithCancel(h.ctx)
	spawn(&h.recovery, "end of pauses", h.log, func() { h.resume(ctx) })
	spawn(&h.recovery, "notes of replicas", h.log, func() { h.watchBehind(ctx) })
}

// fenceForStop is the first step of Close. The returned function is its last.
func (h *Hosts) fenceForStop() (release func()) {
	h.endRecovery()
	h.recovery.Wait()
	f, paused := fenceNodes(h, localNodes(h.member.ID(), h.caches()), h.log)
	if len(paused) > 0 {
		// Without the file, the pauses merely run out.
		_ = os.WriteFile(filepath.Join(h.o.Dir, hostsDir, pausedFile), []byte(strings.Join(paused, "\n")), 0o600)
	}
	return f.release
}

// machineOf implements stopHost.
func (h *Hosts) machineOf(id string) machine.Machine {
	if id == h.member.ID() {
		return h.local
	}
	return &remoteHost{h: h, ctx: h.ctx, id: id}
}

// expireLease implements stopHost.
func (h *Hosts) expireLease() time.Duration {
	h.leaseMu.Lock()
	defer h.leaseMu.Unlock()
	h.leaseEnds = true
	return lease.Read(h.leasePath())
}

// markBehind implements stopHost.
func (h *Hosts) markBehind(n *records.Node, b machine.Behind) error {
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	if n.Host == h.member.ID() {
		return datadir.WriteFrom(bytes.NewReader(text), -1, filepath.Join(h.local.NodeDir(n.ID), datadir.BehindFile))
	}
	ctx, cancel := context.WithTimeout(h.ctx, machine.PollTimeout)
	defer cancel()
	resp, err := (&remoteHost{h: h, ctx: ctx, id: n.Host}).request(ctx, http.MethodPut, filePath("nodes", n.ID, datadir.BehindFile), bytes.NewReader(text))
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// resume ends the pauses of the last stop early, so that a restart of the service delays writes only briefly.
func (h *Hosts) resume(ctx context.Context) {
	path := filepath.Join(h.o.Dir, hostsDir, pausedFile)
	text, err := os.ReadFile(path)
	if err != nil || os.Remove(path) != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, pauseTime) // they have run out by then
	defer cancel()
	select {
	case <-h.leased: // so no replica is about to be promoted
	case <-ctx.Done():
	}
	for paused := strings.Fields(string(text)); len(paused) > 0 && ctx.Err() == nil; time.Sleep(resumePoll) {
		paused = resumeNodes(h, localNodes(h.member.ID(), h.caches()), paused)
	}
}

// watchBehind removes the notes of local replicas once they have caught up.
func (h *Hosts) watchBehind(ctx context.Context) {
	for {
		var again <-chan time.Time
		if h.clearBehind() {
			again = time.After(behindPoll)
		}
		select {
		case <-again:
		case <-h.markedBehind:
		case <-ctx.Done():
			return
		}
	}
}

// clearBehind removes the obsolete notes, and reports whether others remain.
func (h *Hosts) clearBehind() (remain bool) {
	nodes, err := h.local.Nodes()
	if err != nil {
		return true
	}
	var caches []*records.Cache
	for _, node := range nodes {
		b, err := machine.ReadBehind(h.local, node)
		if b == nil {
			continue
		}
		if caches == nil {
			caches = h.caches()
		}
		if c, _ := findNode(caches, node); c != nil && err == nil {
			if info, err := inspect(h.local, c, node); err == nil && b.Obsolete(&info) {
				if err := os.Remove(filepath.Join(h.local.NodeDir(node), datadir.BehindFile)); err == nil || errors.Is(err, fs.ErrNotExist) {
					continue
				}
			}
		}
		remain = true
	}
	return remain
}

// caches decodes this host's copy of the caches' records. Unlike Proxy.Caches, any goroutine may call it.
func (h *Hosts) caches() (list []*records.Cache) {
	rows := h.state().Rows
	for _, table := range []string{records.TableGroups, records.TableClusters, records.TableServerless} {
		for _, text := range rows[table] {
			if c := (&records.Cache{}); json.Unmarshal(text, c) == nil { // the proxy logs a failure
				list = append(list, c)
			}
		}
	}
	return list
}

func findNode(caches []*records.Cache, id string) (*records.Cache, *records.Node) {
	for _, c := range caches {
		if _, n := c.Find(id); n != nil {
			return c, n
		}
	}
	return nil, nil
}
