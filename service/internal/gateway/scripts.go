//go:build linux

// Keeping scripts and function libraries on all nodes, including those that are added later.

package gateway

import (
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"sync"
)

// scriptOrigin says why a script is in the list. Each origin has its own limit.
type scriptOrigin int

const (
	fromLoad scriptOrigin = iota // SCRIPT LOAD
	fromEval                     // see redisSession.share
)

var maxScriptBytes = [...]int{fromLoad: 64 << 20, fromEval: 4 << 20}

const errScriptsFull replyError = "OOM the loaded scripts exceed 64 MB; use EVAL, or remove them with SCRIPT FLUSH"

// scriptList has the scripts that all nodes get. Probes load them.
type scriptList struct {
	mu         sync.RWMutex // guards the fields below
	generation int          // the number of flushes
	bodies     []string     // only appended to
	positions  map[digest]int
	bytes      [len(maxScriptBytes)]int
}

// scriptProgress stands for the first count scripts of a generation.
type scriptProgress struct{ generation, count int }

// covers reports whether a node with p has the scripts of other, unless they have been flushed.
func (p scriptProgress) covers(other scriptProgress) bool {
	return other.count == 0 || p.generation > other.generation || p.generation == other.generation && p.count >= other.count
}

func (s *scriptList) progress() scriptProgress {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return scriptProgress{s.generation, len(s.bodies)}
}

// find returns the progress with which a node has a script. The count is 0 if the script is not in the list.
func (s *scriptList) find(d digest) scriptProgress {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if position, known := s.positions[d]; known {
		return scriptProgress{s.generation, position + 1}
	}
	return scriptProgress{generation: s.generation}
}

func (s *scriptList) hasRoom(size int, origin scriptOrigin) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.bytes[origin]+size <= maxScriptBytes[origin]
}

// addScript returns once all available nodes have a script.
func (g *Gateway) addScript(body string, origin scriptOrigin) (sha string, err error) {
	s, d := &g.scripts, digest(sha1.Sum([]byte(body)))
	sha = hex.EncodeToString(d[:])
	s.mu.Lock()
	position, known := s.positions[d]
	if !known {
		if s.bytes[origin]+len(body) > maxScriptBytes[origin] {
			s.mu.Unlock()
			return sha, errScriptsFull
		}
		if s.positions == nil {
			s.positions = map[digest]int{}
		}
		position = len(s.bodies)
		s.positions[d], s.bodies = position, append(s.bodies, body)
		s.bytes[origin] += len(body)
	}
	needs := scriptProgress{s.generation, position + 1}
	s.mu.Unlock()
	if !g.topology.Load().scripts.covers(needs) {
		g.refresh()
	}
	return sha, nil
}

func (g *Gateway) flushScripts() {
	s := &g.scripts
	s.mu.Lock()
	s.generation++
	s.bodies, s.positions = nil, nil
	clear(s.bytes[:])
	s.mu.Unlock()
	g.refresh()
}

// loadScripts brings the node's scripts up to date. n.mu is held.
func (n *node) loadScripts(runID string) error {
	s := &n.g.scripts
	s.mu.RLock()
	generation, bodies := s.generation, s.bodies
	s.mu.RUnlock()
	if n.scriptsOf == runID && n.scripts.generation != generation {
		if _, err := n.doLocked("SCRIPT", "FLUSH"); err != nil {
			return err
		}
	}
	if n.scriptsOf != runID || n.scripts.generation != generation {
		n.scripts, n.scriptsOf = scriptProgress{generation: generation}, runID
	}
	for ; n.scripts.count < len(bodies); n.scripts.count++ {
		// A script that this node cannot take must not take the node out of service.
		switch _, err := n.doLocked("SCRIPT", "LOAD", bodies[n.scripts.count]); {
		case hasCode(err, "OOM"):
			return nil // the next probe tries again
		case err != nil && !hasCode(err, "ERR"):
			return err
		}
	}
	return nil
}

// spreadFunctions gives the function libraries to new shards, before t routes requests to them. Slot migration does not
// copy them. It only adds libraries, from the primary that has the most. refresher.mu is held.
func (g *Gateway) spreadFunctions(t, old *topology) {
	r := &g.refresher
	if !t.cluster || !t.complete || slices.Equal(t.primaries, r.haveFunction) {
		return
	}
	sizes, largest := map[*node]int{}, ""
	for _, n := range slices.Concat(t.primaries, old.primaries) {
		if _, asked := sizes[n]; asked || !n.state.Load().primary {
			continue
		}
		dump, err := n.do("FUNCTION", "DUMP")
		if err != nil {
			return // the next refresh tries again
		}
		if sizes[n] = len(dump.Text); len(dump.Text) > len(largest) {
			largest = string(dump.Text)
		}
	}
	for _, n := range t.primaries {
		if sizes[n] < len(largest) {
			if _, err := n.do("FUNCTION", "RESTORE", largest, "REPLACE"); err != nil {
				g.log.Warn("cannot copy the functions to a shard", "node", n.Address, "error", err)
				return
			}
		}
	}
	r.haveFunction = t.primaries
}

const errFunctionsPartial replyError = "ERR the change has not reached all shards; repeat the command"

// copyFunctions makes the libraries of all shards equal to those of one node. g.functionsMu is held.
func (c *Client) copyFunctions(from *node) error {
	t := c.g.refresh()
	if t.complete && !t.cluster {
		return nil
	}
	dump, err := from.do("FUNCTION", "DUMP")
	if err != nil {
		return errFunctionsPartial
	}
	for wait := (backoff{}); ; t = c.g.topology.Load() {
		done := t.complete
		for _, n := range t.primaries {
			if n != from {
				_, err := n.do("FUNCTION", "RESTORE", string(dump.Text), "FLUSH")
				done = done && err == nil
			}
		}
		if done {
			return nil
		}
		if !c.hold(&wait) {
			return errFunctionsPartial
		}
	}
}
