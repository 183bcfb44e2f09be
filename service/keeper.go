//go:build linux

// keeper: one goroutine for each cache that makes what runs fit the record.

package service

import (
	"context"
	"os"
	"runtime/debug"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
)

const (
	calm  = 3 * time.Second        // between two looks while nothing changes; a server that ends is noticed at once
	eager = 5 * time.Millisecond   // while something changes
	slow  = 200 * time.Millisecond // while it has been changing for long
	long  = 5 * time.Second

	mostBackOff = 30 * time.Second // between two starts of a server that ends again and again
)

// keeper has all that concerns the processes of one cache. Only its goroutine touches the fields.
type keeper struct {
	s       *Service
	id      string
	group   bool
	log     hclog.Logger
	wake    chan struct{}
	members map[string]*member
	busy    time.Time // since when something is to be done
	told    told
	job     *job      // nil: none runs
	counted time.Time // when the slots were counted last, while they move
	waits   bool      // for a snapshot that another host has, which callers were told
	halves  time.Time // since when all servers are up without being one cluster; zero: they are one, or on their way
	ended   chan struct{}
	first   bool            // the cache is new: what runs under the names of its nodes is a leftover
	after   <-chan struct{} // the end of the keeper that had the servers before; nil: none had

	progress      stallWatch
	faultSince    time.Time  // see watchHealth; zero: the cache serves
	impaired      bool       // written by the keeper with Service.mu held, so that requests can read it
	ghostsChecked *cache     // the record with which forgetGhosts last found nothing to do
	stopped       bool       // see stopRejected
	finalSave     chan error // gets the outcome of the final snapshot; nil: none is being made
}

func (s *Service) newKeeper(c *cache) *keeper {
	return &keeper{s: s, id: c.ID, group: c.Group, log: s.log.Named(c.ID), wake: make(chan struct{}, 1), members: map[string]*member{}, ended: make(chan struct{})}
}

// stir has the keeper look at once.
func (k *keeper) stir() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// run ends with the cache or with the service. The processes stay where it is the service.
func (k *keeper) run(ctx context.Context) {
	defer close(k.ended)
	defer k.letGo()
	if k.after != nil {
		<-k.after
	}
	for ctx.Err() == nil {
		c := k.record()
		if c == nil {
			return
		}
		settled, over := k.step(c)
		if over {
			return
		}
		if settled {
			k.busy = time.Time{}
		} else if k.busy.IsZero() {
			k.busy = time.Now()
		}
		k.sleep(ctx, settled)
	}
}

// step looks at the cache once. over: there is none any more. A panic is logged, and the next step tries again: the cache must not be left alone.
func (k *keeper) step(c *cache) (settled, over bool) {
	defer func() {
		if r := recover(); r != nil {
			k.log.Error("caught a panic", "reason", r, "stack", string(debug.Stack()))
		}
	}()
	if c.Status == statusDeleting {
		return false, k.dissolve(c)
	}
	if c.Rejected {
		return k.stopRejected(c), false
	}
	settled = k.pass(c)
	k.watchProgress(k.record())
	k.watchHealth(k.record(), time.Now())
	return settled, false
}

func (k *keeper) record() *cache {
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	if now := k.s.keepers[place{k.group, k.id}]; now != nil && now != k { // the name is another cache's by now
		return nil
	}
	return k.s.tableOf(k.group).rows[k.id]
}

// change records what f makes of the cache. When the disk refuses, the next pass tries again.
func (k *keeper) change(f func(c *cache)) *cache {
	return k.changeIf(func() bool { return true }, f)
}

// changeIf does so only if that is still right when nobody else can change anything.
func (k *keeper) changeIf(right func() bool, f func(c *cache)) *cache {
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	if !right() {
		return nil
	}
	c, err := k.s.change(k.group, k.id, func(c *cache) error {
		f(c)
		return nil
	})
	if err != nil {
		k.log.Error("cannot save a state change", "error", err)
		return nil
	}
	return c
}

// sleep waits for the next look. The end of any process is a reason to look at once.
func (k *keeper) sleep(ctx context.Context, settled bool) {
	wait := calm
	if !settled {
		if wait = eager; time.Since(k.busy) > long {
			wait = slow
		}
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-k.wake:
	case <-timer.C:
	}
}

// pass looks at everything once and takes the next steps. settled: nothing is left to be done.
func (k *keeper) pass(c *cache) (settled bool) {
	k.forget(c)
	k.look(c)
	if c.Fresh && !k.canBegin(c) || (c.Fresh || c.Formed) && k.replaceLost(c) {
		return false
	}
	if c.Rewrite {
		return k.rewrite(c)
	}
	if !k.restoreFits(c) {
		return false
	}
	if c.Compatible && k.renounce(c) {
		return false
	}
	if settled = true; c.Cluster {
		settled = k.keepCluster(c)
	} else {
		for _, sh := range c.Shards {
			settled = k.keepShard(c, sh) && settled
		}
	}
	settled = k.renew(c) && settled
	if settled && c.Standby && !c.Fenceable && k.allFenceable() {
		k.change(func(c *cache) { c.Fenceable = true })
	} else if settled && c.Leased != k.s.leased(c) {
		k.change(func(c *cache) { c.Leased = k.s.leased(c) })
	}
	k.relocate(c, settled)
	if now := k.record(); now != c { // a step has changed it, or a caller has
		return false
	}
	settled = k.handOut(c) && settled
	if settled && c.Strings != nil && !c.Strings.Copied {
		return k.fill(c)
	}
	if c.Enabling {
		k.enableCluster(c, settled)
		return false
	}
	if settled && (c.Status == statusCreating || c.Status == statusModifying || c.Status == statusFailed) {
		k.finish(c)
	} else if settled {
		k.upgrade(c)
	}
	return settled
}

// finish says that everything is as the record has it, unless that is another one by now.
func (k *keeper) finish(c *cache) {
	k.s.mu.Lock()
	defer k.s.mu.Unlock()
	if k.s.tableOf(k.group).rows[k.id] != c {
		return
	}
	if _, err := k.s.change(k.group, k.id, func(c *cache) error {
		c.Status, c.Changes, c.Tested = statusAvailable, nil, "" // the primary to be killed may have ended by itself before
		c.Added, c.RollingBack = nil, false
		c.Fresh, c.From, c.Files, c.Moment, c.Strings, c.Data, c.DataOn = false, "", nil, nil, nil, "", ""
		return nil
	}); err != nil {
		k.log.Error("cannot save a state change", "error", err)
		return
	}
	if c.Data != "" {
		if err := os.RemoveAll(c.Data); err != nil { // the servers have it
			k.log.Warn("cannot remove staged data", "error", err)
		}
	}
	for _, text := range c.Changes {
		k.s.tell(c, "%s", text)
	}
	if c.Status != statusModifying {
		k.s.tell(c, "%s created", c.title())
		k.s.tellFailover(c, false)
	}
}

// look brings all members up to date, at the same time: one that does not answer delays nobody.
func (k *keeper) look(c *cache) {
	var all sync.WaitGroup
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			m := k.members[n.ID]
			first := k.first && (m == nil || c.Fresh)                                          // a host that has joined again keeps its nodes: see adopt
			if m != nil && m.host != n.Host && (m.away || k.s.silent(m.host) || k.remove(m)) { // it has moved to another host
				m.drop()
				m = nil
			}
			if m == nil {
				on := k.s.machineOf(n.Host)
				m = &member{id: n.ID, host: n.Host, on: on, dir: on.stagingDir(n.ID), log: k.log.With("node", n.ID), stir: k.stir, ctx: k.s.ctx, first: first}
				k.members[n.ID] = m
			}
			all.Add(1)
			engine.Go("look at a node", k.log, func() {
				defer all.Done()
				m.look(c, k.s.silent(n.Host), k.s.late(n.Host))
			})
		}
	}
	all.Wait()
	k.mark()
	for _, m := range k.members {
		if m.away && !m.missed {
			k.s.tellNode(c, m.id, "The host of cache node %s does not respond", m.id)
		}
		if m.missed = m.away; m.back { // it may not have heard of other settings
			m.back, k.told = false, told{}
		}
		if m.hung() {
			m.log.Error("the server does not respond: killing it", "pid", m.process.PID)
			m.process.Kill()
			m.gone()
		}
	}
}

// mark notes which servers do not serve, for the answers to callers.
func (k *keeper) mark() {
	for _, m := range k.members {
		if down := !m.serves(); down != m.down {
			m.down = down
			k.s.mu.Lock()
			k.s.down[m.id] = down
			k.s.mu.Unlock()
		}
	}
}

// letGo closes the keeper's connections. The servers keep their sockets, and the next keeper finds out whether they serve.
func (k *keeper) letGo() {
	k.s.mu.Lock()
	for id := range k.members {
		delete(k.s.down, id)
	}
	k.s.mu.Unlock()
	for _, m := range k.members {
		if m.desk != nil {
			m.desk.Close()
			m.desk = nil
		}
		m.drop()
	}
}

func (k *keeper) changeNode(id string, f func(n *node)) {
	k.change(func(c *cache) {
		if _, n := c.find(id); n != nil {
			f(n)
		}
	})
}
