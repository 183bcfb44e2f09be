// replication-durability sync: replies wait until every replica that could take over has what they tell of.

package memcached

import (
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
)

// durability knows how far the replicas are on which replies depend. It is an engine.Gate.
type durability struct {
	g    *membership
	sync *config.Value // replication-durability: 1 for sync

	counting sync.Mutex // held while safe is computed and stored, so that a stale result cannot replace a newer one

	needed atomic.Pointer[[]string] // replicas that have to have a change before it is safe
	safe   atomic.Uint64            // up to where they do
	asked  atomic.Uint64            // up to where they were asked to say so at once
}

var (
	errNoHeirs = errors.New("sync needs a group, whose replicas can take over")
	errNoWait  = errors.New("UDP replies cannot wait for replicas: leave udp-port at 0")
)

func (d *durability) init(g *membership) error {
	conf := g.e.conf
	d.g, d.sync = g, conf.Value("replication-durability")
	vet := func(get func(name string) string) (func(), error) {
		switch {
		case get("replication-durability") != "sync":
		case !g.on:
			return nil, errNoHeirs
		case get("udp-port") != "0":
			return nil, errNoWait
		}
		return nil, nil
	}
	conf.Vet([]string{"replication-durability"}, vet)
	if _, err := vet(conf.Get); err != nil {
		return &config.Error{Where: conf.Source("replication-durability"), Setting: "replication-durability", Err: err}
	}
	conf.OnChange("replication-durability", func(string) { d.count() })
	return nil
}

// on tells whether replies wait.
func (d *durability) on() bool { return d.g.on && d.sync.Int() != 0 }

// Need implements member.Server.
func (g *membership) Need(replicas []string) {
	if old := g.waits.needed.Load(); old != nil && slices.Equal(*old, replicas) {
		return
	}
	g.waits.needed.Store(&replicas)
	g.waits.count()
}

// count finds out up to where all replicas that are needed have the changes. One without a connection has nothing new.
func (d *durability) count() {
	if !d.on() {
		return
	}
	d.counting.Lock()
	safe := uint64(math.MaxUint64)
	if needed := d.needed.Load(); needed != nil {
		for _, name := range *needed {
			safe = min(safe, d.g.e.replicas.has(name))
		}
	}
	changed := d.safe.Swap(safe) != safe
	d.counting.Unlock()
	if changed {
		d.moved()
	}
}

// moved has replies looked at that wait.
func (d *durability) moved() {
	if s := d.g.e.server.Load(); s != nil && d.on() {
		s.GateMoved()
	}
}

// Reach implements engine.Gate. Who has lost the lease may not even say what he has read.
func (d *durability) Reach(pos uint64) engine.Reached {
	switch {
	case !d.g.serves():
		return engine.Never
	case !d.on() || pos <= d.safe.Load() && d.g.Fresh():
		return engine.Open
	}
	d.g.Hold(pos)
	d.Settle(pos)
	return engine.Shut
}

// Settle implements engine.Gate: it has the replicas say at once what they have, unless they were asked behind the position.
func (d *durability) Settle(pos uint64) {
	for log := d.g.e.replicas.log; d.on() && pos > d.safe.Load(); {
		asked := d.asked.Load()
		if pos <= asked {
			return
		}
		if d.asked.CompareAndSwap(asked, log.End()) {
			log.Say(wordReplconf, []byte("GETACK"), []byte("*"))
			return
		}
	}
}

// hold has the replies of a turn wait that looked at items: it has changed some, or may have seen changes that are not safe.
func (d *durability) hold(c *engine.Conn) {
	if d.on() {
		if end := d.g.e.replicas.log.End(); end > d.safe.Load() || !d.g.Fresh() {
			c.HoldFor(max(end, 1))
		}
	}
}
