// A world is one group or cluster with its network and its clients.

package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
)

// topology lists nodes as a zone, then the number of a shard or "v" for an arbiter, which only votes.
type topology struct {
	name    string
	nodes   string
	engine  config.Engines
	cluster bool
	oneHost bool
	grows   bool // the last shard joins a cluster that has data
}

var topologies = []topology{
	{name: "two servers and an arbiter", nodes: "a0 b0 cv", engine: config.Redis},
	{name: "three servers", nodes: "a0 b0 c0", engine: config.Redis},
	{name: "three servers on one host", nodes: "a0 a0 a0", engine: config.Redis, oneHost: true},
	{name: "five servers", nodes: "a0 b0 c0 a0 b0", engine: config.Redis},
	{name: "three servers and two arbiters", nodes: "a0 b0 c0 av bv", engine: config.Redis},
	{name: "two memcached and an arbiter", nodes: "a0 b0 cv", engine: config.Memcached},
	{name: "three memcached", nodes: "a0 b0 c0", engine: config.Memcached},
	{name: "a cluster of two shards", nodes: "a0 b1 b0 c1", engine: config.Redis, cluster: true},
	{name: "a cluster with its primaries in one zone", nodes: "a0 a1 a2 b0 c1 b2 c0", engine: config.Redis, cluster: true},
	{name: "a cluster that gets a second shard", nodes: "a0 b1 b0 c1 c0", engine: config.Redis, cluster: true, grows: true},
}

// stallTimeout is the setting failover-stall-timeout. It is short, so that handovers overlap with other faults.
const stallTimeout = 3 * time.Second

type world struct {
	topology
	sync        bool
	persistence string // none, snapshot, everysec or always
	saveDelay   time.Duration
	features    bool       // the clients also use functions, an index, tags and several types
	tiered      bool       // every server has a disk tier, and every key a cold value beside it
	rand        *rand.Rand // belongs to the goroutine that runs the schedule
	net         *network
	members     []*node
	strangers   []*node // servers of other groups; see strangers_test.go
	shards      int
	serving     int      // the shards that have slots
	keys        []string // one for each shard, and one more
	began       time.Time
	tokens      atomic.Int64
	idle        atomic.Bool   // the clients send nothing
	done        chan struct{} // ends the clients and the observer
	running     sync.WaitGroup
	outages     map[string][]time.Duration // see measure

	mu        sync.Mutex // guards what follows, and most fields of nodes
	settings  map[string]string
	processes []*process // all that were started
	schedule  []string
	log       []string
	violation string    // the first
	formed    time.Time // when the setup was finished
	filters   int       // network faults in force
	filtered  time.Time // when the last one ended
	forced    bool      // an operator has accepted a loss of data
	observations
	holdings
}

func newWorld(seed uint64) *world {
	r := rand.New(rand.NewPCG(seed, 0))
	w := &world{topology: topologies[r.IntN(len(topologies))], sync: r.IntN(2) == 0, persistence: "none", rand: r,
		net: newNetwork(seed), began: time.Now(), done: make(chan struct{}), observations: newObservations(), holdings: newHoldings(),
		outages: map[string][]time.Duration{}}
	w.settings = map[string]string{"replication-durability": map[bool]string{false: "async", true: "sync"}[w.sync]}
	w.settings["failover-stall-timeout"] = strconv.FormatInt(stallTimeout.Milliseconds(), 10)
	if w.settings["maxmemory"] = "16mb"; w.engine == config.Redis {
		w.persistence = pick(r, "none", "snapshot", "snapshot", "everysec", "always")
		w.saveDelay = pick(r, 0, 20*time.Millisecond, time.Second, 5*time.Second)
		w.settings["save"], w.settings["rdbcompression"], w.settings["repl-backlog-size"] = "", "no", "64kb"
		w.settings["databases"] = "1"
		w.features = r.IntN(3) == 0 || w.grows
	}
	if w.tiered = r.IntN(6) == 0; w.tiered {
		w.settings["maxmemory-policy"] = pick(r, "noeviction", "allkeys-lru")
	}
	switch w.persistence {
	case "snapshot":
		w.settings["save"] = "3600 1"
	case "everysec", "always":
		w.settings["appendonly"], w.settings["appendfsync"] = "yes", w.persistence
	}
	if w.cluster { // the password is also the secret of the control port
		w.settings["cluster-enabled"], w.settings["cluster-allow-replica-migration"] = "yes", "no"
		w.settings["requirepass"], w.settings["masterauth"] = "secret0", "secret0"
	} else {
		w.settings["group"], w.settings["group-secret"] = "g", "secret0"
	}
	for i, word := range strings.Fields(w.nodes) {
		n := &node{w: w, name: "n" + strconv.Itoa(i), zone: word[:1], arbiter: word[1] == 'v', ip: "127.0.1." + strconv.Itoa(i+1), port: 7000, disk: newDisk(),
			promoted: make(chan struct{}, 1)}
		if n.settings = map[string]string{"availability-zone": n.zone}; !n.arbiter {
			n.shard = int(word[1] - '0')
		}
		if w.oneHost {
			n.ip, n.port = "127.0.1.1", 7000+i
		}
		w.members, w.shards = append(w.members, n), max(w.shards, n.shard+1)
	}
	for i := 0; len(w.keys) <= w.shards; i++ { // the last key starts in the first shard
		if key := "k" + strconv.Itoa(i); core.Slot([]byte(key))*w.shards/core.SlotCount == len(w.keys)%w.shards {
			w.keys = append(w.keys, key)
		}
	}
	if w.serving = w.shards; w.grows {
		w.serving--
	}
	w.note("%s, %s, persistence %s, snapshots take %v, features %t, tier %q", w.name, w.settings["replication-durability"], w.persistence,
		w.saveDelay, w.features, w.settings["maxmemory-policy"])
	return w
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// between returns a random duration, in whole milliseconds.
func (w *world) between(least, most time.Duration) time.Duration {
	return (least + time.Duration(w.rand.Int64N(int64(most-least)+1))).Round(time.Millisecond)
}

func (w *world) stamp(text string) string {
	return fmt.Sprintf("%7.3f %s", time.Since(w.began).Seconds(), text)
}

// note adds a line to the schedule.
func (w *world) note(format string, args ...any) {
	line := w.stamp(fmt.Sprintf(format, args...))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.schedule, w.log = append(w.schedule, line), append(w.log, line+"  <<<<<<<<")
}

// violate records the violation of an invariant. The schedule ends at its next wait.
func (w *world) violate(invariant int, format string, args ...any) {
	text := w.stamp(fmt.Sprintf("invariant %d: ", invariant) + fmt.Sprintf(format, args...))
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.log = append(w.log, text+"  <<<<<<<<"); w.violation == "" {
		w.violation = text
	}
}

func (w *world) failed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.violation != ""
}

// await waits until lacks returns "", and otherwise records what it last returned as a violation.
func (w *world) await(invariant int, most time.Duration, lacks func() string) bool {
	for begin := time.Now(); !w.failed(); time.Sleep(50 * time.Millisecond) {
		what := lacks()
		if what == "" {
			return true
		}
		if time.Since(begin) > most {
			w.violate(invariant, "after %v %s (%s)", most, what, w.statuses())
		}
	}
	return false
}

func (w *world) statuses() string {
	var list []string
	for _, n := range w.members {
		status := "down"
		if p := n.live(); p != nil {
			status = p.engine.NotReady()
		}
		list = append(list, strings.TrimSpace(n.name+" "+status))
	}
	return strings.Join(list, "; ")
}

// unready names a running node that is not ready.
func (w *world) unready() string {
	for _, n := range w.members {
		if p := n.live(); p != nil && p.engine.NotReady() != "" {
			return n.name + " is not ready"
		}
	}
	return ""
}

// must runs a command of the setup or of a planned operation.
func (w *world) must(n *node, words ...string) string {
	reply, err := w.command(n, words...)
	if err != nil {
		w.violate(3, "%s on %s: %v", strings.Join(words, " "), n, err)
	}
	return reply
}

// form starts the nodes and the clients.
func (w *world) form() {
	if w.cluster {
		w.formCluster()
	} else {
		for _, n := range w.members {
			n.start()
			w.mu.Lock()
			w.settings["group-join"] = strings.TrimSpace(w.settings["group-join"] + " " + n.address())
			w.mu.Unlock()
		}
	}
	w.mu.Lock()
	w.formed = time.Now()
	w.mu.Unlock()
	for i, n := range w.members {
		if r := rand.New(rand.NewPCG(w.rand.Uint64(), uint64(i))); !n.arbiter {
			w.running.Go(func() { w.client(n, r) })
		}
	}
	w.running.Go(w.observe)
	w.settle()
	w.populate()
}

func (w *world) formCluster() {
	for _, n := range w.members {
		n.start()
	}
	w.await(4, 10*time.Second, w.unready)
	for i, n := range w.members {
		if n.shard < w.serving {
			w.join(n)
		}
		if i < w.serving {
			from, to := (i*core.SlotCount+w.serving-1)/w.serving, ((i+1)*core.SlotCount+w.serving-1)/w.serving
			w.must(n, "CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(from), strconv.Itoa(to-1))
		}
	}
}

// join adds a node to a cluster that has had no failover. The first member of each shard is its primary.
func (w *world) join(n *node) {
	if first := w.members[0]; n != first {
		w.must(n, "CLUSTER", "MEET", first.ip, strconv.Itoa(first.port))
	}
	if primary := w.members[n.shard]; n != primary {
		w.must(n, "CLUSTER", "REPLICATE", w.must(primary, "CLUSTER", "MYID"))
	}
}

// settle waits until every node is ready and every shard has acknowledged a write, and lets the voters be rearranged.
func (w *world) settle() {
	unready := func() string {
		for _, n := range w.members { // after a failed snapshot, writes are refused until one succeeds, as in Redis
			if p := n.live(); p != nil && strings.HasSuffix(p.engine.NotReady(), "run BGSAVE") {
				_, _ = w.command(n, "BGSAVE") // one may be in progress
			}
		}
		return w.unready()
	}
	w.await(4, 45*time.Second, unready)
	time.Sleep(600 * time.Millisecond)
	since := time.Now()
	w.await(4, 15*time.Second, func() string { return unready() + w.unwritable(since, nil) })
}

// servers returns the running servers of a shard.
func (w *world) servers(shard int) []*node {
	return slices.DeleteFunc(slices.Clone(w.members), func(n *node) bool { return n.arbiter || n.shard != shard || n.live() == nil })
}

// end stops the clients and all processes.
func (w *world) end() {
	for _, n := range slices.Concat(w.members, w.strangers) {
		if p := n.live(); p != nil && n.exit(p, false) && !p.stopping {
			go p.close()
		}
	}
	w.running.Wait()
	for _, p := range w.processes {
		<-p.closed
		p.store.Close()
	}
	time.Sleep(time.Minute) // goroutines that only wait for a timeout
}
