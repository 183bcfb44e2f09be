// Faults and operations. Each begins at once, and returns a function that ends it.

package simulation

import (
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
)

type undo func()

func nothing() {}

// affect marks nodes as affected by a fault until end has run.
func (w *world) affect(end undo, nodes ...*node) undo {
	count := func(by int) {
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, n := range nodes {
			n.faults, n.disturbed, w.affected[n] = n.faults+by, time.Now(), true
		}
	}
	count(1)
	return func() {
		end()
		count(-1)
	}
}

// restart starts a node that is down, sometimes at a new address.
func (w *world) restart(n *node, mayMove bool) {
	if n.live() != nil {
		return
	}
	if !w.oneHost && (w.occupied(n.ip) || mayMove && w.rand.IntN(4) == 0) {
		ip := w.newIP()
		if other := pick(w.rand, w.members...); mayMove && other != n && !w.occupied(other.ip) {
			ip = other.ip
		}
		w.move(n, ip)
	}
	w.note("start %s", n)
	n.start()
}

// move gives a node that is down another address.
func (w *world) move(n *node, ip string) {
	w.note("%s moves from %s to %s", n, n.ip, ip)
	w.mu.Lock()
	defer w.mu.Unlock()
	if n.ip = ip; !w.cluster { // group-join names the members, as DNS names would
		w.settings["group-join"] += " " + n.address()
	}
}

// newIP returns an address that no process has had.
func (w *world) newIP() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return "127.0.2." + strconv.Itoa(len(w.processes))
}

// occupied reports whether a process runs at an address.
func (w *world) occupied(ip string) bool {
	return slices.ContainsFunc(slices.Concat(w.members, w.strangers), func(n *node) bool { return n.ip == ip && n.live() != nil })
}

func (w *world) crash(n *node, powerCut bool) undo {
	w.note(map[bool]string{false: "kill %s", true: "cut the power of %s"}[powerCut], n)
	end := w.affect(func() { w.restart(n, true) }, n)
	n.kill(powerCut)
	return end
}

func (w *world) kill(n *node) undo { return w.crash(n, false) }

// terminate sends SIGTERM. Its end waits for the process to exit.
func (w *world) terminate(n *node) undo {
	w.note("stop %s", n)
	var exited sync.WaitGroup
	exited.Go(n.stop)
	return w.affect(func() {
		exited.Wait()
		w.restart(n, false)
	}, n)
}

func (w *world) pause(n *node) undo {
	p := n.live()
	if p == nil {
		return nothing
	}
	w.note("pause %s", n)
	w.net.change(func() { p.paused, p.pausedAt = !p.dead, time.Now() })
	return w.affect(func() {
		w.note("resume %s", n)
		w.net.change(func() { p.paused = false })
	}, n)
}

// partition filters the packets from some nodes to all others, those in the other direction, or both.
func (w *world) partition(inside []*node, f filter, out, in bool) undo {
	w.note("%s packets of %v: outbound %t, inbound %t", map[filter]string{drop: "drop", reject: "reject"}[f], inside, out, in)
	var routes []route
	for _, a := range inside {
		for _, b := range w.members {
			if out && !slices.Contains(inside, b) {
				routes = append(routes, route{a, b})
			}
			if in && !slices.Contains(inside, b) {
				routes = append(routes, route{b, a})
			}
		}
	}
	return w.filter(routes, f, 0, inside...)
}

// filter sets a filter and a delay on routes.
func (w *world) filter(routes []route, f filter, delay time.Duration, nodes ...*node) undo {
	set := func(f filter, delay time.Duration, count int) {
		w.mu.Lock()
		w.filters, w.filtered = w.filters+count, time.Now()
		w.mu.Unlock()
		w.net.change(func() {
			for _, r := range routes {
				w.net.filters[r], w.net.delays[r] = f, delay
			}
		})
	}
	set(f, delay, 1)
	return w.affect(func() {
		w.note("repair the network of %v", nodes)
		set(pass, 0, -1)
	}, nodes...)
}

func (w *world) cutLink(a, b *node, f filter) undo {
	w.note("cut the link between %s and %s, with resets %t", a, b, f == reject)
	return w.filter([]route{{a, b}, {b, a}}, f, 0, a, b)
}

func (w *world) slowDown(n *node, most time.Duration) undo {
	delay := w.between(5*time.Millisecond, most)
	w.note("delay the packets of %s by %v", n, delay)
	var routes []route
	for _, o := range w.members {
		routes = append(routes, route{n, o}, route{o, n})
	}
	return w.filter(routes, pass, delay, n)
}

// stepClock is never undone: the clock has been corrected.
func (w *world) stepClock(n *node) {
	step := pick(w.rand, 3*time.Second, time.Minute, time.Hour, -3*time.Second, -time.Hour)
	w.note("step the clock of %s by %v", n, step)
	n.step.Add(int64(step))
}

func (w *world) fillDisk(n *node) undo {
	p, reserve := n.live(), w.rand.IntN(2) == 0
	if p == nil {
		return nothing
	}
	w.note("fill the disk of %s, Raft's reserve too: %t", n, reserve)
	w.mu.Lock()
	store := p.disk.store
	w.mu.Unlock()
	p.disk.full.Store(true)
	store.full.Store(reserve)
	return w.affect(func() {
		w.note("free the disk of %s", n)
		p.disk.full.Store(false)
		store.full.Store(false)
	}, n)
}

// stick runs a script on a primary that writes, and then does not end before the fault does.
func (w *world) stick(n *node) undo {
	p := n.live()
	if p == nil || w.engine != config.Redis || n != w.primary(n.shard) || p.stuck.Swap(true) {
		return nothing
	}
	w.note("a script gets stuck on %s", n)
	// The built key name makes it run alone. Each round lets the interpreter look at the clock.
	const script = `local key = KEYS[1] .. '' redis.call('APPEND', key, ARGV[1])
		repeat local began = redis.call('TIME')[2] redis.log(redis.LOG_DEBUG, '') for _ = 1, 1000 do end until redis.call('TIME')[2] == began`
	op := &operation{process: p, key: n.shard, token: w.newToken(scriptToken), call: time.Now()}
	w.record(op) // its outcome stays unknown
	w.running.Go(func() { _, _ = w.command(n, "EVAL", strconv.Quote(script), "1", w.keys[op.key], op.token) })
	return w.affect(func() {
		w.note("the script on %s may end", n)
		p.stuck.Store(false)
	}, n)
}

// breakTier makes a node's cold values unreadable, and has a client run into that.
func (w *world) breakTier(n *node) undo {
	p := n.live()
	if p == nil || p.tierDisk == nil || p.unreadable.Load() {
		return nothing
	}
	tx := p.store.NewTx()
	if !tx.TryEnter() {
		return nothing
	}
	w.note("reads of the tier of %s fail", n)
	tx.DemoteAll()
	tx.Leave()
	rule := &faults.Rule{Op: faults.Read, Err: syscall.EIO}
	p.tierDisk.Add(rule)
	w.destroyCold(p)
	w.running.Go(func() {
		if s, err := w.connect(n); err == nil {
			defer s.conn.Close()
			if w.cluster {
				_, _ = s.do(time.Second, "READONLY") // the read then fails too
			}
			_, _ = s.request(coldKey(w.keys[n.shard]), "") // checkData reads it again
		}
	})
	return w.affect(func() {
		w.note("repair the tier of %s", n)
		p.tierDisk.Drop(rule)
		p.unreadable.Store(false)
	}, n)
}

// snapshot has a node save its data, so that it later restarts with something old.
func (w *world) snapshot(n *node) {
	if w.engine == config.Redis && !n.arbiter {
		w.note("BGSAVE on %s", n)
		w.running.Go(func() { _, _ = w.command(n, "BGSAVE") }) // other faults may prevent it
	}
}

// rotate changes the secret in the configuration of all nodes. If live, running ones get it at once.
func (w *world) rotate(live bool) {
	names := []string{"group-secret"}
	if w.cluster {
		names = []string{"masterauth", "requirepass"}
	}
	w.mu.Lock()
	old := w.settings[names[0]]
	next := "secret" + string(old[len(old)-1]+1)
	for _, name := range names {
		w.settings[name] = next
	}
	w.mu.Unlock()
	w.note("change %v to %s, live %t", names, next, live)
	for _, n := range w.members {
		for _, name := range names {
			if p := n.live(); p != nil && live {
				if err := p.settings.Set(name, next); err != nil {
					w.violate(3, "setting %s on %s: %v", name, n, err)
				}
			}
		}
	}
}

// failOver asks for a planned failover. It may be refused while there are faults.
func (w *world) failOver(n *node) {
	w.note("planned failover through %s", n)
	words := []string{"SENTINEL", "FAILOVER", "g"}
	if w.cluster {
		words = []string{"CLUSTER", "FAILOVER"}
	}
	if w.engine == config.Redis || n.arbiter {
		w.running.Go(func() { _, _ = w.command(n, words...) })
	}
}

// migrate starts to move the slot of the last key to another shard. It may be refused while there are faults.
func (w *world) migrate() {
	if !w.cluster {
		return
	}
	step := 1 + w.rand.IntN(w.shards-1)
	for shard := range w.shards { // only its owner accepts
		w.migrateKey(w.shards, shard, (shard+step)%w.shards)
	}
}

// migrateKey starts to move the slot of a key from one shard to another.
func (w *world) migrateKey(key, source, target int) {
	slot, from, to := strconv.Itoa(core.Slot([]byte(w.keys[key]))), w.primary(source), w.primary(target)
	w.note("migrate the slot of %s from %s to %s", w.keys[key], from, to)
	w.running.Go(func() {
		if id, err := w.command(to, "CLUSTER", "MYID"); err == nil {
			_, _ = w.command(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id)
		}
	})
}

// order runs SENTINEL LEAVE or TAKEOVER, or what the topology has for it.
func (w *world) order(n *node, what string) error {
	w.note("%s on %s", what, n)
	words := []string{"SENTINEL", what, "g"}
	if w.cluster {
		words = []string{"CLUSTER", "FAILOVER", what}
	} else if w.engine == config.Memcached && !n.arbiter {
		words = []string{"group", what}
	}
	_, err := w.command(n, words...)
	return err
}
