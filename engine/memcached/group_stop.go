// Graceful shutdown of a group member, and the replication position that a memory file keeps for the next start.

package memcached

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

// PrepareStop implements engine.Engine. A primary hands its role over, if a replica can take it or soon will.
func (e *Engine) PrepareStop(string) error {
	m := e.group.Present()
	if m == nil {
		return nil
	}
	m.Stopping(true)
	if !m.AwaitSuccessor(time.Duration(e.conf.Int("shutdown-timeout")) * time.Second) {
		return nil
	}
	m.StopsIn(2 * handoverTimeout)
	if err := e.group.HandOver(""); err != nil {
		e.log.Warn("stopping without a handover: no replica took over", "reason", err)
	} else {
		m.Retire()
	}
	return nil
}

// askStop handles a client's shutdown request. Like a signal, it hands over the primary role first.
func (e *Engine) askStop(why string) {
	server := e.server.Load()
	switch {
	case server == nil:
	case !e.group.on:
		server.AskStop(why)
	default:
		e.group.start("stop", func() {
			_ = e.PrepareStop(why) // it never fails
			server.AskStop(why)
		})
	}
}

// end leaves the group and waits for pending role changes. Clients are no longer served.
func (g *membership) end() {
	if g.on {
		g.freeze(changelog.Stopping, true)
	}
	if m := g.Present(); m != nil && g.e.conf.Get("memory-file") != "" { // otherwise there are no items to wait for
		m.Stopped()
	}
	g.Leave()
	g.tasks.Wait()
	if g.changed != nil {
		<-g.changed
	}
}

// positionMark precedes a member's position at the end of a memo. JSON never contains these bytes.
const positionMark = "\x00\xffposition\x00"

type keptPosition struct {
	ID     string
	Offset uint64
	Was    []changelog.Stretch
}

// appendPosition appends the position of a member's items to a memo, if they have one.
func (g *membership) appendPosition(memo []byte) []byte {
	h, offset, known := g.position()
	text, err := json.Marshal(keptPosition{h.ID, offset, h.Was})
	if !known || err != nil {
		return memo
	}
	return append(append(memo, positionMark...), text...)
}

// recallPosition restores what appendPosition has kept, and returns the rest of the memo.
func (g *membership) recallPosition(memo []byte) []byte {
	var p keptPosition
	at := bytes.LastIndex(memo, []byte(positionMark))
	if at < 0 || json.Unmarshal(memo[at+len(positionMark):], &p) != nil {
		return memo
	}
	if g.on {
		_ = g.e.replicas.log.Adopt(changelog.History{ID: p.ID, Was: p.Was, Foreign: true}, p.Offset, -1) // a new log has no readers
	}
	return memo[:at]
}
