//go:build linux

// Keeping scripts and function libraries on all nodes, including those that are added later.

package gateway

import (
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"sync"
)

const maxScriptBytes = 64 << 20

const errScriptsFull replyError = "OOM the loaded scripts exceed 64 MB; use EVAL, or remove them with SCRIPT FLUSH"

// scriptList has the scripts of SCRIPT LOAD. Probes load them into the nodes.
type scriptList struct {
	mu         sync.Mutex // guards the fields below
	generation int        // the number of flushes
	bodies     []string   // only appended to
	index      map[string]loadedScript
	bytes      int
}

type loadedScript struct {
	sha      string
	position int
}

// scriptProgress says that the first count scripts of a generation have been loaded.
type scriptProgress struct {
	generation, count int
	runID             string // of the process that has them
}

func (s *scriptList) progress() scriptProgress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return scriptProgress{generation: s.generation, count: len(s.bodies)}
}

// addScript returns once all available nodes have a script.
func (g *Gateway) addScript(body string) (sha string, err error) {
	s := &g.scripts
	s.mu.Lock()
	script, known := s.index[body]
	if !known {
		sum := sha1.Sum([]byte(body))
		script = loadedScript{hex.EncodeToString(sum[:]), len(s.bodies)}
		if s.bytes+len(body) > maxScriptBytes {
			s.mu.Unlock()
			return script.sha, errScriptsFull
		}
		if s.index == nil {
			s.index = map[string]loadedScript{}
		}
		s.index[body], s.bodies, s.bytes = script, append(s.bodies, body), s.bytes+len(body)
	}
	generation := s.generation
	s.mu.Unlock()
	if loaded := g.topology.Load().scripts; loaded.generation != generation || loaded.count <= script.position {
		g.refresh()
	}
	return script.sha, nil
}

func (g *Gateway) flushScripts() {
	s := &g.scripts
	s.mu.Lock()
	s.generation++
	s.bodies, s.index, s.bytes = nil, nil, 0
	s.mu.Unlock()
	g.refresh()
}

// loadScripts brings the node's scripts up to date. n.mu is held.
func (n *node) loadScripts(runID string) error {
	s := &n.g.scripts
	s.mu.Lock()
	generation, bodies := s.generation, s.bodies
	s.mu.Unlock()
	if n.scripts.runID == runID && n.scripts.generation != generation {
		if _, err := n.doLocked("SCRIPT", "FLUSH"); err != nil {
			return err
		}
	}
	if n.scripts.runID != runID || n.scripts.generation != generation {
		n.scripts = scriptProgress{generation: generation, runID: runID}
	}
	for ; n.scripts.count < len(bodies); n.scripts.count++ {
		// A script that this node cannot compile must not take the node out of service.
		if _, err := n.doLocked("SCRIPT", "LOAD", bodies[n.scripts.count]); err != nil && !hasCode(err, "ERR", "OOM") {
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
