// Schedules that are written out, because random ones reach them too rarely.

package simulation

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/config"
)

// direct runs a schedule in the first world that suits it, once that has formed.
func direct(t *testing.T, suits func(*world) bool, schedule func(*world)) *world {
	t.Helper()
	dataDir = t.TempDir()
	seed := uint64(1)
	for !suits(newWorld(seed)) {
		seed++
	}
	w := simulate(t, seed, func(w *world) {
		defer close(w.done)
		w.form()
		schedule(w)
	})
	if w.failed() {
		t.Errorf("%s\n%s", strings.Join(w.log, "\n"), w.violation)
	}
	return w
}

func TestFormerPrimaryFollowsAnEmptySuccessor(t *testing.T) {
	w := direct(t, func(w *world) bool { return w.engine == config.Redis && !w.cluster && !w.sync }, func(w *world) {
		w.idle.Store(true)
		time.Sleep(time.Second)
		former := w.primary(0)
		w.must(former, "FLUSHALL")
		time.Sleep(time.Second)
		repair := w.partition([]*node{former}, reject, true, true)
		w.must(former, "SET", "only", "unreplicated")
		w.await(4, 10*time.Second, func() string {
			if w.primary(0) == former {
				return "no replica has been promoted"
			}
			return ""
		})
		repair()
		w.await(4, 20*time.Second, w.unready)
	})
	if !bytes.Contains(w.copies, []byte("unreplicated")) {
		t.Errorf("the former primary has not rejoined after saving a copy:\n%s", strings.Join(w.log, "\n"))
	}
}

// A primary that has lost its data must not look like a copy after it has written files of its own.
func TestEmptyFilesDoNotWinAnElection(t *testing.T) {
	for _, c := range []struct {
		name, persistence string
		cluster           bool
		command           string // sent before the empty process is killed; "": it gets SIGTERM
	}{
		{name: "final snapshot", persistence: "snapshot"},
		{name: "SAVE", persistence: "snapshot", command: "SAVE"},
		{name: "BGSAVE", persistence: "snapshot", command: "BGSAVE"},
		{name: "append-only file", persistence: "everysec"},
		{name: "append-only file with appendfsync always", persistence: "always"},
		{name: "final snapshot in a cluster", persistence: "snapshot", cluster: true},
		{name: "append-only file in a cluster", persistence: "always", cluster: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			direct(t, func(w *world) bool {
				return w.persistence == c.persistence && w.cluster == c.cluster && w.sync && w.saveDelay == 0 && !w.features && !w.tiered &&
					(w.nodes == "a0 b0 cv" || w.nodes == "a0 b1 b0 c1")
			}, func(w *world) {
				first := w.primary(0)
				startFirst := w.terminate(first)
				time.Sleep(2 * time.Second)
				second := w.primary(0)
				if second == first {
					w.violate(3, "%s has not handed over", first)
				}
				repair := w.partition([]*node{second}, drop, true, true)
				w.destroy(second.live(), true)
				second.kill(false)
				w.mu.Lock()
				store := second.disk.store
				second.disk = newDisk()
				second.disk.store = store
				w.mu.Unlock()
				w.restart(second, false)
				if c.command == "" {
					second.stop()
				} else {
					w.must(second, c.command)
					time.Sleep(time.Second)
					second.kill(false)
				}
				repair()
				startFirst()
				w.restart(second, false)
				if w.settle(); w.primary(0) != first {
					w.violate(2, "%s is promoted without data", second)
				}
				w.checkData(false)
			})
		})
	}
}

// A full sync does not replace the snapshot on disk, so a crash brings back the writes that it has discarded.
func TestDiscardedSnapshotDoesNotWinAnElection(t *testing.T) {
	direct(t, func(w *world) bool {
		return w.persistence == "snapshot" && w.sync && w.saveDelay == 0 && w.nodes == "a0 b0 cv"
	}, func(w *world) {
		first := w.primary(0)
		w.phase(func() bool {
			defer w.partition([]*node{first}, drop, true, true)()
			w.running.Go(func() { _, _ = w.command(first, "SET", "only", "unreplicated") }) // it gets no reply
			time.Sleep(500 * time.Millisecond)
			w.must(first, "SAVE")
			time.Sleep(5 * time.Second)
			return false
		})
		second := w.primary(0)
		w.phase(func() bool {
			defer w.terminate(second)()
			time.Sleep(2 * time.Second)
			w.crash(first, true)()
			return false
		})
		if first == second || w.primary(0) != second {
			w.violate(2, "the primaries were %s, %s and %s", first, second, w.primary(0))
		}
	})
}

func TestUnreadableTierAfterAllDataWasLost(t *testing.T) {
	direct(t, func(w *world) bool { return w.engine == config.Memcached && w.tiered }, func(w *world) {
		w.phase(func() bool {
			var crashed []undo
			for _, n := range w.servers(0) {
				crashed = append(crashed, w.kill(n))
			}
			for _, restart := range crashed {
				restart()
			}
			return false
		})
		if n := w.primary(0); w.hasCold(n) {
			w.violate(2, "%s has kept its cold value", n)
		}
		w.restoreCold()
		n := w.primary(0)
		w.phase(func() bool {
			defer w.breakTier(n)()
			w.awaitReplaced(n)
			return false
		})
	})
}

func TestIsolatedMemberStopsAtOnce(t *testing.T) {
	for _, engine := range []config.Engines{config.Redis, config.Memcached} {
		direct(t, func(w *world) bool { return w.engine == engine && w.nodes == "a0 b0 c0" && w.persistence == "none" }, func(w *world) {
			n := w.members[1]
			defer w.partition([]*node{n}, drop, true, true)()
			w.kill(n)
			w.restart(n, false)
			time.Sleep(100 * time.Millisecond) // it is trying to join
			p, began := n.live(), time.Now()
			if n.stop(); time.Since(began) > 100*time.Millisecond {
				w.violate(3, "%s took %v to stop", n, time.Since(began))
			}
			if status := p.engine.NotReady(); !strings.Contains(status, "stopping") {
				w.violate(5, "%s reports %q while it exits", n, status)
			}
		})
	}
}
