//go:build linux

// node: a server of the cache, and what it has last reported about itself.

package gateway

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

type node struct {
	Node
	g       *Gateway
	state   atomic.Pointer[nodeState] // never nil
	probing atomic.Bool

	mu        sync.Mutex // guards the fields below, and is held during requests on control
	control   *link      // the gateway's own connection
	verified  bool       // control is the connection of the last probe, so the process is the same
	answered  nodeState  // the result of the last successful probe
	scripts   scriptProgress
	scriptsOf string // the run ID of the process that has scripts

	linksMu sync.Mutex // guards links
	links   map[*link]struct{}
}

// nodeState is immutable.
type nodeState struct {
	up        bool          // it serves requests
	hungSince time.Time     // since when probes have timed out; zero if the last one did not
	hungFor   time.Duration // from the first of these timeouts to the last
	runID     string
	cluster   bool
	primary   bool
	follows   string   // the address of its primary, if it is an in-sync replica
	claims    [][2]int // the slot ranges that it serves as a primary
	peers     []string // the primaries that it knows in cluster mode
	scripts   scriptProgress
}

func newNode(g *Gateway, at Node) *node {
	n := &node{Node: at, g: g, links: map[*link]struct{}{}}
	n.state.Store(&nodeState{})
	return n
}

func (n *node) track(l *link, open bool) {
	n.linksMu.Lock()
	defer n.linksMu.Unlock()
	if open {
		n.links[l] = struct{}{}
	} else {
		delete(n.links, l)
	}
}

// closeLinks fails all requests that wait for the node.
func (n *node) closeLinks() {
	n.linksMu.Lock()
	links := slices.Collect(maps.Keys(n.links))
	n.linksMu.Unlock()
	for _, l := range links {
		l.close()
	}
}

// do runs a command as the service. The caller owns the reply.
func (n *node) do(words ...string) (Reply, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.doLocked(words...)
}

func (n *node) doLocked(words ...string) (Reply, error) {
	if n.control != nil && n.control.stale() {
		n.dropControl()
	}
	if n.control == nil {
		l, err := n.g.dial(n, toReplica)
		if err != nil {
			return Reply{}, dialError{err}
		}
		n.control = l
	}
	raw, err := n.control.exchange(changelog.AppendText(nil, words...))
	if err != nil {
		if answered := replyError(""); !errors.As(err, &answered) || temporary(err) {
			n.dropControl()
		}
		return Reply{}, err
	}
	defer n.control.in.trim()
	return ParseReply(bytes.Clone(raw))
}

// dialError keeps an error reply to the gateway's own login from being taken for the reply to a command.
type dialError struct{ cause error }

func (e dialError) Error() string        { return e.cause.Error() }
func (e dialError) Is(target error) bool { return errors.Is(e.cause, target) }

func (n *node) dropControl() {
	n.control.close()
	n.control, n.verified = nil, false
}

// mayHaveRestarted reports whether the node's process may be another than at the last probe.
func (n *node) mayHaveRestarted() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.verified || n.control.stale()
}

// probe updates the node's state, and gives it the scripts that it lacks.
func (n *node) probe() {
	n.mu.Lock()
	defer n.mu.Unlock()
	before := n.state.Load()
	state, err := n.describe()
	if err == nil && state.up {
		err = n.loadScripts(state.runID)
	}
	switch {
	case err == nil:
		n.answered, n.verified = state, true
	case hasCode(err, "BUSY"): // a script is running, and SCRIPT KILL has to reach it
		state, n.verified = n.answered, true
	case errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, net.ErrClosed):
		if state = (nodeState{hungSince: time.Now()}); !before.hungSince.IsZero() {
			state.hungSince, state.hungFor = before.hungSince, time.Since(before.hungSince)
		}
	default:
		state = nodeState{}
	}
	if before.up && !state.up {
		n.g.log.Info("a node is not available", "node", n.Address, "error", err)
	}
	if state.up && state.runID == n.scriptsOf {
		state.scripts = n.scripts
	}
	n.state.Store(&state)
}

// describe asks the node for its role and slots. n.mu is held.
func (n *node) describe() (s nodeState, err error) {
	reply, err := n.doLocked("INFO", "server", "replication", "persistence")
	if err != nil {
		return s, err
	}
	info := infoFields(reply.Text)
	s = nodeState{up: info["loading"] != "1", runID: info["run_id"], cluster: info["redis_mode"] == "cluster", primary: info["role"] == "master"}
	switch {
	case !s.up:
	case !s.primary:
		if info["master_link_status"] == "up" {
			s.follows = net.JoinHostPort(info["master_host"], info["master_port"])
		}
	case !s.cluster:
		s.claims = [][2]int{{0, core.SlotCount - 1}}
	default:
		err = n.describeSlots(&s)
	}
	return s, err
}

func (n *node) describeSlots(s *nodeState) error {
	id, err := n.doLocked("CLUSTER", "MYID")
	if err != nil {
		return err
	}
	ranges, err := n.doLocked("CLUSTER", "SLOTS")
	if err != nil {
		return err
	}
	for _, r := range ranges.Elements {
		if len(r.Elements) < 3 || len(r.Elements[2].Elements) < 3 {
			return errMalformed
		}
		first, last, owner := r.Elements[0].Int, r.Elements[1].Int, r.Elements[2].Elements
		switch {
		case first < 0 || last >= core.SlotCount:
			return errMalformed
		case bytes.Equal(owner[2].Text, id.Text):
			s.claims = append(s.claims, [2]int{int(first), int(last)})
		case len(owner[0].Text) > 0:
			s.peers = append(s.peers, net.JoinHostPort(string(owner[0].Text), strconv.FormatInt(owner[1].Int, 10)))
		}
	}
	return nil
}

func infoFields(text []byte) map[string]string {
	fields := map[string]string{}
	for line := range strings.SplitSeq(string(text), "\r\n") {
		if name, value, ok := strings.Cut(line, ":"); ok {
			fields[name] = value
		}
	}
	return fields
}
