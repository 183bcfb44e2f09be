//go:build linux

// Host leases. A primary accepts writes only while its host has a lease, because a replica may be promoted afterwards.

package hosts

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/lease"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	hostLease        = 3 * time.Second
	heartbeatPeriod  = hostLease / 8
	heartbeatTimeout = hostLease / 4
	// How long leadership is certain after a quorum has confirmed it, which happens two to five times a second.
	leadershipWindow = hostLease / 6
)

func (h *Hosts) leasePath() string { return filepath.Join(h.o.Dir, datadir.LeaseFile) }

// renew sends heartbeats to the leader and writes the lease file. newID means that an unexpired lease was granted to
// this host under another ID.
func (h *Hosts) renew(newID bool) {
	t := time.NewTicker(heartbeatPeriod)
	defer t.Stop()
	was := false
	met := sync.OnceFunc(func() { close(h.leased) })
	for {
		h.local.Access.Refresh()
		self, requested := heartbeat{h.member.ID(), h.describe()}, lease.Now()
		primaries, err := h.requestLease(&self)
		if err == nil && (newID || lease.Read(h.leasePath()) == 0) && !h.leaseEnding() {
			err = h.fenceDeposed(primaries)
			newID = newID && err != nil
		}
		if err == nil {
			err = h.writeLease(requested + hostLease)
		}
		if is := err == nil; is != was {
			was = is
			if is {
				met()
				h.log.Info("this host has a lease from the leader")
			} else {
				h.log.Warn("the leader of the service does not respond: this host's primaries may fail over in a few seconds", "error", err)
			}
		}
		select {
		case <-t.C:
		case <-h.quit:
			return
		}
	}
}

func (h *Hosts) leaseEnding() bool {
	h.leaseMu.Lock()
	defer h.leaseMu.Unlock()
	return h.leaseEnds
}

func (h *Hosts) writeLease(until time.Duration) error {
	h.leaseMu.Lock()
	defer h.leaseMu.Unlock()
	if h.leaseEnds {
		return nil
	}
	return lease.Write(h.leasePath(), until)
}

// fenceDeposed fences the local servers that are not listed as primaries. Replicas may have been promoted while the
// lease was expired.
func (h *Hosts) fenceDeposed(primaries []string) error {
	nodes, err := h.local.Nodes()
	if err != nil {
		return err
	}
	for _, node := range nodes {
		settings, _ := h.local.Read(node, datadir.SettingsFile)
		if slices.Contains(primaries, node) || !bytes.Contains(settings, []byte("lease-file:")) {
			continue
		}
		p, err := h.local.Find(node)
		if err != nil {
			return err
		}
		if p == nil {
			continue
		}
		if err := h.fence(node); err != nil {
			h.log.Warn("stopping a server that may have been a primary before the host was disconnected", "node", node, "error", err)
			p.Kill()
		}
	}
	return nil
}

// fence makes a primary a replica of its own address. Unlike killing it, that keeps its unsaved writes, which it can
// save before its next full sync.
func (h *Hosts) fence(node string) error {
	if c, n := findNode(h.caches(), node); n != nil {
		return machine.FenceNode(h.local, c, n)
	}
	return errors.New("the node belongs to no cache")
}

// heartbeat is the request for a lease.
type heartbeat struct {
	ID   string
	Host records.Host
}

var errNotLeading = errors.New("the service currently has no leader")

// requestLease sends a heartbeat and returns the primaries on this host.
func (h *Hosts) requestLease(self *heartbeat) (primaries []string, err error) {
	if h.member.Leads() {
		return h.grant(self)
	}
	leader := h.member.Leader()
	if leader == "" {
		return nil, errNotLeading
	}
	text, err := json.Marshal(self)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), heartbeatTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+leader+"/renew", bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	resp, err := h.rpc.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, errNotLeading
	}
	return primaries, json.NewDecoder(resp.Body).Decode(&primaries)
}

// grant handles a heartbeat on the leader. It grants a lease, even to this host, only if a quorum has just confirmed
// the leadership. The next leader relies on that.
func (h *Hosts) grant(of *heartbeat) ([]string, error) {
	h.mu.Lock()
	r := h.term
	h.mu.Unlock()
	if r == nil || r.failed.Load() || time.Since(h.member.Confirmed()) > leadershipWindow {
		return nil, errNotLeading
	}
	return r.leader.Heartbeat(of.ID, of.Host)
}

// agentRoutes returns the RPC handlers for other hosts.
func (h *Hosts) agentRoutes() http.Handler {
	m := http.NewServeMux()
	agent := h.agent.routes()
	m.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if agent.ServeHTTP(w, r); r.Method == http.MethodPut && filepath.Base(r.URL.Path) == datadir.BehindFile {
			select {
			case h.markedBehind <- struct{}{}:
			default:
			}
		}
	})
	m.HandleFunc("POST /renew", func(w http.ResponseWriter, r *http.Request) {
		of := &heartbeat{}
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<16)).Decode(of)
		primaries := []string(nil)
		if err == nil {
			primaries, err = h.grant(of)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(primaries) // a caller that has disconnected retries
	})
	return m
}
