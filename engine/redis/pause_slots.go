// slotHold: pauses requests for slots during a migration handover until their owner is decided.

package redis

import (
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// slotHold is one of the reasons for a pause.
type slotHold struct {
	slots  *core.Slots
	reads  bool // pauses read-only requests too
	drains bool // lets background writes pass
}

// holdSlots pauses requests for slots until letGo is called. When it returns, no such request is still running.
func (e *Engine) holdSlots(slots *core.Slots, reads bool) (letGo func()) {
	return e.addSlotHold(&slotHold{slots: slots, reads: reads})
}

func (e *Engine) addSlotHold(h *slotHold) (letGo func()) {
	p := &e.pause
	p.mu.Lock()
	p.moving = append(p.moving, h)
	e.freezeHeldSlots()
	e.alert.Or(command.AlertPause)
	p.mu.Unlock()
	e.shared.Drain()
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.moving = slices.DeleteFunc(p.moving, func(o *slotHold) bool { return o == h })
		e.freezeHeldSlots()
		e.reconsider()
	})
}

// freezeHeldSlots suspends expiry and eviction in the paused slots. The target of a handover would not learn of such a
// removal: it would keep the key, and report its removal a second time. pause.mu is held.
func (e *Engine) freezeHeldSlots() {
	if len(e.pause.moving) == 0 {
		e.store.Freeze(nil)
		return
	}
	var held core.Slots
	for _, h := range e.pause.moving {
		held.Join(h.slots)
	}
	e.store.Freeze(&held)
}

// holds reports whether a request must wait: it has a key in the slots, or it may write without naming its keys.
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
	if h.drains && cmd == anyWrite || !h.reads && !c.mayChange(cmd, args) {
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
