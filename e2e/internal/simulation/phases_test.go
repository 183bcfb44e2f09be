// Phases: what a schedule consists of. Each starts with a settled system, and ends with one.

package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/group"
)

// run runs the schedule of the world's seed.
func (w *world) run() {
	w.form()
	if w.grows && !w.failed() {
		w.phase(w.grow)
	}
	for range 1 + w.rand.IntN(2) {
		if w.failed() {
			break
		}
		if w.rand.IntN(3) == 0 {
			w.snapshot(w.primary(0))
		}
		time.Sleep(w.between(0, 500*time.Millisecond))
		w.phase(pick(w.rand, w.chaos, w.chaos, w.chaos, w.chaos, w.loss, w.loss, w.loss, w.planned, w.planned, w.planned, w.replaceDisk, w.disaster,
			w.lossAfterMigration, w.sickness))
	}
	close(w.done)
	w.checkOnePrimary()
}

// phase runs one phase, and checks the data when the system has settled.
func (w *world) phase(run func() (planned bool)) {
	planned := run()
	if w.settle(); !w.failed() {
		w.checkData(planned)
	}
	if !w.failed() {
		w.checkFeatures()
	}
	w.dismissStrangers()
	w.mu.Lock()
	w.forced = false
	w.mu.Unlock()
}

// grow adds the last shard to a cluster, and moves a slot to it during a fault.
func (w *world) grow() (planned bool) {
	last := w.shards - 1
	for _, n := range w.members {
		if n.shard == last {
			w.join(n)
		}
	}
	w.mu.Lock()
	w.formed = time.Now()
	w.mu.Unlock()
	time.Sleep(w.gap())
	w.migrateKey(last, 0, last)
	time.Sleep(w.between(0, 50*time.Millisecond))
	end := w.anyFault()
	time.Sleep(w.gap())
	end()
	w.settle()
	w.await(4, 15*time.Second, func() string {
		list, err := w.command(w.primary(0), "CLUSTER", "GETSLOTMIGRATIONS")
		ended := strings.Count(list, "state success") + strings.Count(list, "state failed") + strings.Count(list, "state cancelled")
		if err != nil || ended < strings.Count(list, " state ") {
			return fmt.Sprintf("the migration has not ended: %s, %v", list, err)
		}
		return ""
	})
	w.serving++
	since := time.Now()
	w.migrateKey(last, 0, last) // the fault may have cancelled the first attempt
	w.await(4, 15*time.Second, func() string { return w.unwritable(since, nil) })
	return false
}

// lossAfterMigration is invariant 6: a slot migrates to a shard whose replicas lag, and that shard loses its primary.
func (w *world) lossAfterMigration() (planned bool) {
	if !w.cluster {
		return w.chaos()
	}
	source := w.owner(w.shards)
	target := (source + 1 + w.rand.IntN(w.shards-1)) % w.shards
	primary := w.primary(target)
	var active []undo
	for _, n := range w.servers(target) {
		if n != primary {
			active = append(active, pick(w.rand, w.pause, w.terminate, w.kill,
				func(n *node) undo { return w.cutLink(primary, n, drop) },
				func(n *node) undo { return w.slowDown(n, 400*time.Millisecond) })(n))
		}
	}
	time.Sleep(w.gap())
	w.migrateKey(w.shards, source, target)
	time.Sleep(w.between(10*time.Millisecond, 100*time.Millisecond) + w.gap())
	active = append(active, w.crash(primary, w.rand.IntN(2) == 0))
	for _, end := range active {
		end()
		time.Sleep(w.gap())
	}
	return false
}

// sickness is invariant 5 for a node that runs but cannot serve: it says so, and its shard goes on without it.
func (w *world) sickness() (planned bool) {
	n := w.primary(0)
	var end undo
	switch {
	case w.tiered:
		w.restoreCold()
		n = pick(w.rand, w.servers(0)...)
		if end = w.breakTier(n); w.engine == config.Memcached && n != w.primary(0) {
			n = nil // its replicas serve no reads, so they have not noticed
		}
	case w.engine == config.Redis:
		end = w.stick(n)
	default:
		return w.chaos()
	}
	if n != nil {
		w.awaitReplaced(n)
	}
	since := time.Now()
	w.await(4, 6*time.Second, func() string { return w.unwritable(since, nil) })
	if w.rand.IntN(2) == 0 {
		w.failOver(pick(w.rand, w.members...))
		time.Sleep(w.gap())
	}
	end()
	return false
}

// awaitReplaced waits until a node that cannot serve is not the primary of the first shard.
func (w *world) awaitReplaced(n *node) {
	w.await(5, stallTimeout+5*time.Second, func() string {
		if w.primary(0) == n {
			return n.name + " cannot serve, but is still the primary"
		}
		return ""
	})
}

// victim picks a node, the primary of a shard as often as all others together.
func (w *world) victim() *node {
	if w.rand.IntN(2) == 0 {
		return w.primary(w.rand.IntN(w.shards))
	}
	return pick(w.rand, w.members...)
}

func (w *world) shuffled() []*node {
	list := slices.Clone(w.members)
	w.rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

func (w *world) zone(name string) []*node {
	return slices.DeleteFunc(slices.Clone(w.members), func(n *node) bool { return n.zone != name })
}

// gap is the time between two steps of a phase: often within a failover, sometimes after it.
func (w *world) gap() time.Duration {
	return w.between(0, pick(w.rand, 20*time.Millisecond, 700*time.Millisecond, 3*time.Second))
}

// chaos overlaps faults of any kind and number. Safety must hold throughout, and the system recover when they end.
func (w *world) chaos() (planned bool) {
	var active []undo
	for range 2 + w.rand.IntN(4) {
		active = append(active, w.anyFault())
		time.Sleep(w.gap())
		if i := w.rand.IntN(len(active)); w.rand.IntN(3) == 0 && len(active) > 1 {
			active[i]()
			active = slices.Delete(active, i, i+1)
		}
	}
	switch w.rand.IntN(4) {
	case 0:
		time.Sleep(4 * time.Second)
		w.checkStatus(6 * time.Second)
	case 1, 2:
		time.Sleep(w.between(time.Second, 4*time.Second))
	}
	w.rand.Shuffle(len(active), func(i, j int) { active[i], active[j] = active[j], active[i] })
	for _, end := range active {
		end()
	}
	return false
}

func (w *world) anyFault() undo {
	n := w.victim()
	switch w.rand.IntN(22) {
	case 0, 1:
		return w.crash(n, false)
	case 2:
		return w.crash(n, !w.oneHost)
	case 3, 4:
		return w.terminate(n)
	case 5, 6:
		return w.pause(n)
	case 7:
		return w.partition([]*node{n}, drop, true, true)
	case 8:
		return w.partition([]*node{n}, reject, w.rand.IntN(4) == 0, true) // a firewall on its host
	case 9:
		out := w.rand.IntN(2) == 0
		return w.partition([]*node{n}, pick(w.rand, drop, reject), out, !out)
	case 10:
		return w.partition(w.shuffled()[:len(w.members)/2], pick(w.rand, drop, reject), true, true)
	case 11:
		return w.cutLink(n, pick(w.rand, w.members...), pick(w.rand, drop, reject))
	case 12:
		return w.slowDown(n, 400*time.Millisecond)
	case 13:
		return w.fillDisk(n)
	case 14:
		w.stepClock(n)
		return nothing
	case 15, 16:
		return w.reuseAddress(n)
	case 17:
		return w.stick(n)
	case 18:
		return w.breakTier(n)
	}
	w.anyOperation(n)
	return nothing
}

// anyOperation does something that must neither lose writes nor stop them for long.
func (w *world) anyOperation(n *node) {
	switch w.rand.IntN(6) {
	case 0:
		w.stepClock(n)
	case 1:
		w.snapshot(n)
	case 2:
		w.rotate(true)
	case 3:
		w.failOver(pick(w.rand, w.members...))
	default:
		if w.cluster {
			w.migrate()
		} else {
			w.failOver(n)
		}
	}
}

// loss is invariant 4: a host, a zone or two of five nodes are lost, and every shard with a copy left recovers in time.
func (w *world) loss() (planned bool) {
	powerCut := !w.oneHost && w.rand.IntN(2) == 0
	lost, limit := []*node{w.victim()}, 3*time.Second
	if w.oneHost || w.sync && !w.wasSlow() {
		limit = time.Second
	}
	var active []undo
	var lagging *node
	idle := false
	switch kind := w.rand.IntN(6); {
	case kind <= 1 && !w.oneHost:
		lost, powerCut = w.zone(lost[0].zone), true
	case kind == 2 && len(w.members) >= 5:
		if second := pick(w.rand, w.members...); second != lost[0] {
			lost = append(lost, second)
		}
		limit = 6 * time.Second
	case kind == 3 && len(w.members) >= 5: // the second is the successor of the first
		first := w.primary(0)
		active = append(active, w.crash(first, powerCut))
		for begin := time.Now(); w.primary(0) == first && time.Since(begin) < 10*time.Second; {
			time.Sleep(5 * time.Millisecond)
		}
		time.Sleep(w.between(0, 20*time.Millisecond))
		lost, limit = []*node{w.primary(0)}, 6*time.Second
	case kind == 4: // a replica has just been paused
		lost, limit = []*node{w.primary(0)}, 10*time.Second
		lagging = pick(w.rand, slices.DeleteFunc(w.servers(0), func(n *node) bool { return n == lost[0] })...)
		if idle = w.rand.IntN(2) == 0; idle {
			w.note("the clients are idle")
			w.idle.Store(true)
			time.Sleep(50 * time.Millisecond)
		}
		resume := w.pause(lagging)
		time.Sleep(w.between(time.Second, 3*time.Second))
		active = append(active, w.crash(lost[0], powerCut))
		resume()
		w.idle.Store(false)
	}
	if powerCut {
		limit = max(limit, 6*time.Second)
	}
	since, orphaned := time.Now(), map[int]bool{}
	for _, n := range lost {
		orphaned[n.shard] = orphaned[n.shard] || w.primary(n.shard) == n
		if n.live() != nil {
			active = append(active, w.crash(n, powerCut))
		}
	}
	reused := !w.oneHost && w.rand.IntN(4) == 0
	if reused { // connections to the address are no longer refused
		w.occupy(lost[0].ip)
		limit = max(limit, 6*time.Second)
	}
	// In sync mode a replica does not qualify if writes may have been acknowledged without it.
	recovers := func(shard int) bool {
		return slices.ContainsFunc(w.servers(shard), func(n *node) bool { return !w.sync || n != lagging || idle })
	}
	if w.await(4, limit, func() string {
		return w.unwritable(since, func(shard int) bool { return orphaned[shard] && recovers(shard) })
	}) &&
		lagging == nil && !reused && len(lost) == len(active) && (powerCut || len(lost) == 1) && orphaned[0] && recovers(0) {
		w.measure(powerCut, w.longestGap(0, since))
	}
	// The shards whose primaries are left must go on too, when the leases from before have expired.
	time.Sleep(time.Until(since.Add(2500 * time.Millisecond)))
	later := time.Now()
	w.await(4, max(limit, 6*time.Second)-time.Since(since), func() string { return w.unwritable(later, recovers) })
	if !recovers(0) && len(w.servers(0)) > 0 {
		w.checkStatus(8 * time.Second)
	}
	for _, end := range active {
		end()
	}
	return false
}

// wasSlow reports whether a fault has ended so recently that a replica may still honour a long lease from it.
func (w *world) wasSlow() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.members, func(n *node) bool { return time.Since(n.disturbed) < group.Expiry(group.Lease) })
}

// measure records the time without a writable primary after a loss.
func (w *world) measure(powerCut bool, gap time.Duration) {
	kind := "kill -9, async"
	switch {
	case powerCut:
		kind = "a host or a zone vanishes"
	case w.oneHost:
		kind = "kill -9 on one host"
	case w.sync:
		kind = "kill -9, sync"
	}
	w.outages[kind] = append(w.outages[kind], gap)
}

// planned is invariant 3: nothing is lost, and with a quorum running the shards keep serving.
func (w *world) planned() (planned bool) {
	since := time.Now()
	switch kind := w.rand.IntN(5); {
	case kind <= 1 && w.persistence != "none":
		w.stopMany()
		return true
	case kind <= 2:
		w.rollingRestart()
	case kind == 3 && !w.cluster && len(w.members) == 5:
		w.scaleIn()
	default:
		for range 1 + w.rand.IntN(4) {
			w.anyOperation(w.victim())
			time.Sleep(w.gap())
		}
		time.Sleep(3 * time.Second)
	}
	for shard := range w.shards {
		if gap := w.longestGap(shard, since); gap > 3*time.Second {
			w.violate(3, "planned operations have left shard %d without writes for %v", shard, gap)
		}
	}
	return true
}

// stopMany stops several nodes or all, in any order or at once, and starts them in any order.
func (w *world) stopMany() {
	nodes, atOnce := w.shuffled(), w.rand.IntN(3) == 0
	if w.rand.IntN(2) == 0 {
		nodes = nodes[:2+w.rand.IntN(len(nodes)-1)]
	}
	var stopped []undo
	for _, n := range nodes {
		if stopped = append(stopped, w.terminate(n)); !atOnce {
			time.Sleep(w.gap())
		}
	}
	w.rand.Shuffle(len(stopped), func(i, j int) { stopped[i], stopped[j] = stopped[j], stopped[i] })
	for _, start := range stopped {
		start()
		time.Sleep(2 * w.gap())
	}
}

// rollingRestart restarts one node after the other, each when the one before is ready. It may roll out a new secret.
func (w *world) rollingRestart() {
	if w.rand.IntN(2) == 0 {
		w.rotate(w.cluster || w.rand.IntN(2) == 0) // a replica needs the password of its primary
	}
	for _, n := range w.shuffled() {
		w.terminate(n)()
		if !w.await(3, 20*time.Second, w.unready) {
			return
		}
	}
}

// scaleIn removes two of five members, and later adds them again.
func (w *world) scaleIn() {
	var stopped []undo
	for _, n := range w.shuffled()[:2] {
		if err := w.order(n, "leave"); err != nil {
			w.violate(3, "%s cannot leave: %v", n, err)
		}
		stopped = append(stopped, w.terminate(n))
		time.Sleep(w.gap())
	}
	w.await(3, 10*time.Second, func() string {
		n := w.primary(0)
		if info, err := w.command(n, "INFO", "replication"); w.engine == config.Redis && (err != nil || !strings.Contains(info, "group_voters:3\r")) {
			return n.name + " does not report three voters"
		}
		return ""
	})
	for _, start := range stopped {
		start()
	}
}

// replaceDisk restarts a node with an empty disk, or with the disk that it had at an earlier start.
func (w *world) replaceDisk() (planned bool) {
	n, empty, id := w.victim(), w.rand.IntN(2) == 0, ""
	if !empty {
		pick(w.rand, w.terminate, w.kill)(n)()
		w.settle()
		w.checkData(false)
	} else if w.cluster {
		id = w.must(n, "CLUSTER", "MYID")
	}
	end := w.affect(nothing, n)
	defer end()
	defer w.slowDown(pick(w.rand, w.members...), 80*time.Millisecond)()
	w.destroy(n.live(), true)
	n.kill(false)
	w.note("kill %s, and replace its disk: empty %t", n, empty)
	w.mu.Lock()
	if n.disk = n.older; empty {
		n.disk = newDisk()
	}
	w.mu.Unlock()
	time.Sleep(w.gap())
	if id == "" {
		w.restart(n, false)
		return false
	}
	// The new node of a cluster is added by hand, when the old one has been replaced as a primary.
	since := time.Now()
	w.await(4, 15*time.Second, func() string { return w.unwritable(since, nil) })
	primary := w.primary(n.shard)
	w.mu.Lock()
	n.gone = true
	w.mu.Unlock()
	w.restart(n, false)
	w.await(4, 10*time.Second, w.unready)
	w.must(n, "CLUSTER", "MEET", primary.ip, strconv.Itoa(primary.port))
	w.must(n, "CLUSTER", "REPLICATE", w.must(primary, "CLUSTER", "MYID"))
	w.must(primary, "CLUSTER", "FORGET", id)
	w.mu.Lock()
	n.gone = false
	w.mu.Unlock()
	return false
}

// disaster is invariant 5: a group loses its quorum, says so, and one command recovers it. The lost members come back
// later, and join the recovered group.
func (w *world) disaster() (planned bool) {
	if w.cluster {
		return w.loss()
	}
	survivor := pick(w.rand, w.servers(0)...)
	var lost []undo
	for _, n := range w.shuffled() {
		if n != survivor && len(lost) <= len(w.members)/2 {
			lost = append(lost, w.crash(n, !w.oneHost))
		}
	}
	if w.rand.IntN(2) == 0 {
		time.Sleep(4 * time.Second)
		w.checkStatus(6 * time.Second)
	}
	w.mu.Lock()
	w.forced = true
	w.mu.Unlock()
	if primary := w.primary(0); primary != survivor && primary.live() != nil {
		if err := w.order(survivor, "takeover"); err == nil || !strings.Contains(err.Error(), "the primary is running") {
			w.violate(2, "a takeover beside the running primary %s was not refused: %v", primary, err)
		}
		survivor = primary
	}
	if err := w.order(survivor, "takeover"); err != nil {
		w.violate(5, "the takeover has failed: %v", err)
	}
	since := time.Now()
	w.await(5, 10*time.Second, func() string { return w.unwritable(since, nil) })
	for _, end := range lost {
		end()
		time.Sleep(w.gap())
	}
	return false
}
