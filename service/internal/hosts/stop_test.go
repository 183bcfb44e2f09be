//go:build linux

package hosts

import (
	"bufio"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// stoppingShard is a primary "p" and its replica "r", each on a host of that name. It is every host's Machine.
type stoppingShard struct {
	machine.Machine
	lag          time.Duration // until the replica has the primary's last write
	replicaDown  bool
	refusesPause bool
	began        time.Time

	mu          sync.Mutex // guards the fields below
	pausedUntil time.Time
	leaseUntil  time.Time // zero while it is renewed
	behind      map[string]machine.Behind
}

func (s *stoppingShard) machineOf(string) machine.Machine     { return s }
func (s *stoppingShard) Find(string) (*machine.Server, error) { return &machine.Server{}, nil }

func (s *stoppingShard) expireLease() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leaseUntil.IsZero() {
		s.leaseUntil = time.Now().Add(hostLease)
	}
	return time.Until(s.leaseUntil)
}

func (s *stoppingShard) markBehind(n *records.Node, b machine.Behind) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.behind[n.ID] = b
	return nil
}

func (s *stoppingShard) Dial(node string) (net.Conn, error) {
	if node == "r" && s.replicaDown {
		return nil, machine.ErrUnreachable
	}
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		for in := bufio.NewReader(theirs); ; {
			request, err := resp.ReadReply(in)
			if err != nil {
				return
			}
			fmt.Fprint(theirs, s.execute(node, strings.Fields(strings.Trim(fmt.Sprint(request), "[]"))))
		}
	}()
	return ours, nil
}

func (s *stoppingShard) execute(node string, words []string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case words[0] == "INFO":
		role, offset := "master", 100
		if node == "r" {
			if role = "slave\r\nmaster_link_status:up\r\nmaster_host:10.0.0.1\r\nmaster_port:6379"; time.Since(s.began) < s.lag {
				offset = 50
			}
		}
		text := fmt.Sprintf("role:%s\r\nmaster_replid:h\r\nmaster_repl_offset:%d", role, offset)
		return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)
	case words[0] != "CLIENT":
	case s.refusesPause:
		return "-BUSY\r\n"
	case words[1] == "PAUSE":
		ms, _ := strconv.Atoi(words[2])
		s.pausedUntil = time.Now().Add(time.Duration(ms) * time.Millisecond)
	default:
		s.pausedUntil = time.Time{}
	}
	return "+OK\r\n"
}

// writableWithin reports whether the node could acknowledge a write during the next d.
func (s *stoppingShard) writableWithin(d time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pausedUntil.Before(time.Now().Add(d)) && (s.leaseUntil.IsZero() || s.leaseUntil.After(time.Now()))
}

func (s *stoppingShard) nodesOn(host string, spec records.CacheSpec) []localNode {
	s.began, s.behind, spec.Port = time.Now(), map[string]machine.Behind{}, 6379
	nodes := []*records.Node{{ID: "p", Host: "p", Address: "10.0.0.1"}, {ID: "r", Host: "r", Address: "10.0.0.2"}}
	return localNodes(host, []*records.Cache{{CacheSpec: spec, Shards: []*records.Shard{{Primary: "p", Nodes: nodes}}}})
}

func TestStopFencesNodes(t *testing.T) {
	for name, test := range map[string]struct {
		shard  *stoppingShard
		host   string
		spec   records.CacheSpec
		takes  time.Duration
		behind string
	}{
		"replica in sync":          {shard: &stoppingShard{}, host: "p"},
		"replica lags":             {shard: &stoppingShard{lag: 4500 * time.Millisecond}, host: "p", takes: 4500 * time.Millisecond},
		"cluster mode":             {shard: &stoppingShard{lag: time.Second}, host: "p", spec: records.CacheSpec{Cluster: true}, takes: time.Second},
		"replica stays back":       {shard: &stoppingShard{lag: time.Hour}, host: "p", takes: catchUpLimit, behind: "r:{h 100}"},
		"replica unreachable":      {shard: &stoppingShard{replicaDown: true}, host: "p", behind: "r:{h 100}"},
		"no pause":                 {shard: &stoppingShard{refusesPause: true}, host: "p", takes: pauseLimit + hostLease},
		"memcached":                {shard: &stoppingShard{}, host: "p", spec: records.CacheSpec{Engine: records.EngineMemcached}, takes: hostLease},
		"a cluster replica's host": {shard: &stoppingShard{}, host: "r", spec: records.CacheSpec{Cluster: true}, takes: stopSkew, behind: "r:{ 0}"},
		"the replica's host":       {shard: &stoppingShard{}, host: "r", behind: "r:{ 0}"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := test.shard
				f, _ := fenceNodes(s, s.nodesOn(test.host, test.spec), hclog.NewNullLogger())
				if took := time.Since(s.began); took < test.takes || took > test.takes+2*catchUpPoll {
					t.Errorf("took %s, want %s", took, test.takes)
				}
				if got := fmt.Sprint(s.behind); got != "map["+test.behind+"]" {
					t.Errorf("notes: %s, want %q", got, test.behind)
				}
				if s.writableWithin(0) {
					t.Error("the node is not fenced")
				}
				time.Sleep(time.Minute) // the service is slow to close
				if f.release(); s.writableWithin(hostLease) {
					t.Error("the pause ends before the lease")
				}
			})
		})
	}
}

func TestRestartEndsThePauseOnceAReplicaFollows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &stoppingShard{}
		nodes := s.nodesOn("p", records.CacheSpec{})
		f, paused := fenceNodes(s, nodes, hclog.NewNullLogger())
		f.release()
		s.replicaDown = true
		if paused = resumeNodes(s, nodes, paused); len(paused) != 1 || s.writableWithin(0) {
			t.Error("the primary takes writes that no replica receives")
		}
		s.replicaDown = false
		if paused = resumeNodes(s, nodes, paused); len(paused) != 0 || !s.writableWithin(0) {
			t.Error("the primary is still paused")
		}
	})
}
