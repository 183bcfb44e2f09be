// slotHold: requests for slots that are being handed over wait until it is decided whose they are.

package redis

import (
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// slotHold is one of the things that a pause is made of.
type slotHold struct {
	slots *core.Slots
	reads bool // those that only read wait too
}

// holdSlots holds requests for some slots back until letGo. When it returns, nobody is at one any more.
func (e *Engine) holdSlots(slots *core.Slots, reads bool) (letGo func()) {
	h, p := &slotHold{slots, reads}, &e.pause
	p.mu.Lock()
	p.moving = append(p.moving, h)
	e.alert.Or(command.AlertPause)
	p.mu.Unlock()
	e.shared.Drain()
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.moving = slices.DeleteFunc(p.moving, func(o *slotHold) bool { return o == h })
		e.reconsider()
	})
}

// holds tells whether a request waits: its keys say so, and of what changes data without naming keys nobody knows.
func (h *slotHold) holds(c *client, cmd *command.Row, args [][]byte) bool {
	if cmd == c.e.table.Exec && c.multi != nil {
		rest := c.multi.Words
		for _, q := range c.multi.Requests {
			if h.holds(c, q.Cmd, rest[:q.Words]) {
				return true
			}
			rest = rest[q.Words:]
		}
		return false
	}
	if !h.reads && !c.mayChange(cmd, args) {
		return false
	}
	named := false
	for walk := cmd.WalkKeys(args); walk.Next(); named = true {
		if h.slots.Has(core.Slot(args[walk.Arg])) {
			return true
		}
	}
	return !named && !h.reads && cmd.Flags&command.PubSub == 0
}
