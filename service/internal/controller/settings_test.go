//go:build linux

// Settings that change while servers run.

package controller

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// reloadCounter is a process that counts reload requests.
type reloadCounter struct {
	machine.Handle
	told int
}

func (r *reloadCounter) Reload() { r.told++ }

// TestSettingsAwaitReload: a change is complete when the server confirms the reload. Servers of an earlier release do not
// confirm it.
func TestSettingsAwaitReload(t *testing.T) {
	for _, loads := range []int64{0, 3} {
		c, process := statetest.Group(0), &reloadCounter{}
		s := statetest.New(t, c)
		ctl, n := newController(s, c), c.Shards[0].Nodes[0]
		m := &member{id: n.ID, machine: &failingHost{}, dir: t.TempDir(), log: s.Log, process: &machine.Server{PID: 1, Handle: process}, info: machine.Info{Responding: true, Loads: loads}}
		var err error
		if _, m.users, err = renderFiles(s, c, n); err != nil {
			t.Fatal(err)
		}
		if ctl.syncNodeSettings(c, n, m) || process.told != 1 {
			t.Errorf("it was told %d times", process.told)
		}
		if done := ctl.syncNodeSettings(c, n, m); done != (loads == 0) {
			t.Errorf("done before it has read anything: %t, of %d times", done, loads)
		}
		if m.info.Loads++; !ctl.syncNodeSettings(c, n, m) || process.told != 1 {
			t.Errorf("not done afterwards; told %d times", process.told)
		}
	}
}
