// The invariants of docs/failover.md, checked against what the clients saw and what the stores held.

package simulation

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// observations are guarded by the world's mu.
type observations struct {
	operations []*operation
	writes     map[string]*operation // the acknowledged ones, by token
	read       map[string]*operation // by token: a read in sync mode that returned it
	coldWrites map[string]*operation // by token
	lastWrite  map[int]*operation    // by shard
	promotions []promotion
	elected    chan *process // for observe
}

type promotion struct {
	process *process
	at      time.Time
}

func newObservations() observations {
	return observations{writes: map[string]*operation{}, lastWrite: map[int]*operation{}, elected: make(chan *process, 1000),
		read: map[string]*operation{}, coldWrites: map[string]*operation{}}
}

func tokens(value string) (list []string) {
	for ; len(value) >= tokenSize; value = value[tokenSize:] {
		list = append(list, value[:tokenSize])
	}
	return list
}

// logged receives a line of a server's log.
func (w *world) logged(p *process, line string) {
	w.net.mu.Lock()
	dead := p.dead
	w.net.mu.Unlock()
	if strings.Contains(line, "caught a panic") {
		w.violate(5, "%s: %s", p.node, line)
	}
	if dead {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.log = append(w.log, w.stamp(p.node.name+" "+line))
	switch {
	case p.node.foreign:
	case strings.Contains(line, "This server is the primary of its group") && !p.node.gone:
		w.promotions = append(w.promotions, promotion{p, time.Now()})
		select {
		case p.node.promoted <- struct{}{}:
		default:
		}
	case strings.Contains(line, "The group has a new primary"): // the elected server itself may learn of it much later
		for _, n := range w.members {
			if n.process != nil && !n.gone && strings.Contains(line, "primary="+n.process.address+" ") {
				w.elected <- n.process
			}
		}
	case strings.Contains(line, "This member is not ready"):
		p.warned = true
	case strings.Contains(line, "This member is ready again"):
		p.warned = false
	}
}

func (w *world) record(op *operation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.operations = append(w.operations, op)
	if op.token == "" {
		for _, token := range tokens(op.value) {
			if w.writes[token] == nil {
				w.read[token] = op
			}
		}
	}
	if shard := op.process.node.shard; op.token != "" && !op.acknowledged.IsZero() {
		if w.writes[op.token] = op; w.lastWrite[shard] == nil || op.acknowledged.After(w.lastWrite[shard].acknowledged) {
			w.lastWrite[shard] = op
		}
	}
}

// primary returns the node of a shard that was promoted last, or nil.
func (w *world) primary(shard int) *node {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range slices.Backward(w.promotions) {
		if p.process.node.shard == shard && (!w.cluster || p.at.After(w.formed) || p.process.node == w.members[shard]) {
			return p.process.node
		}
	}
	return nil
}

// settledReplica reports whether a node follows a primary that works. Its client then tries less often.
func (w *world) settledReplica(n *node) bool {
	primary := w.primary(n.shard)
	w.mu.Lock()
	defer w.mu.Unlock()
	last := w.lastWrite[n.shard]
	return last != nil && last.process.node == primary && primary != n && primary.faults == 0 && n.faults == 0
}

// unwritable names a shard that has acknowledged no write since a time. only limits that to some shards.
func (w *world) unwritable(since time.Time, only func(shard int) bool) string {
	for shard := range w.serving {
		w.mu.Lock()
		last := w.lastWrite[shard]
		w.mu.Unlock()
		if (only == nil || only(shard)) && (last == nil || !last.call.After(since)) {
			return "shard " + string(rune('0'+shard)) + " has no writable primary"
		}
	}
	return ""
}

// observe samples all stores, and checks every election.
func (w *world) observe() {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-w.done:
			return
		case p := <-w.elected:
			w.checkElection(p)
		case <-tick.C:
			w.sampleAll()
		}
	}
}

// checkElection is the first half of invariant 2: no server that the election could reach has all that the new primary
// has, and acknowledged writes of the last primary beyond that.
func (w *world) checkElection(p *process) {
	if p.node.live() != p {
		return
	}
	own := w.sample(p)
	for _, n := range w.servers(p.node.shard) {
		other := n.live()
		if other == nil || other == p {
			continue
		}
		data := w.sample(other)
		w.mu.Lock()
		last := w.lastWrite[n.shard]
		reachable := n.faults == 0 && !other.stopping && time.Since(n.disturbed) > time.Second && time.Since(w.filtered) > 2*time.Second && w.filters == 0
		more := ""
		if key := n.shard; reachable && !w.forced && last != nil && own != nil && data != nil && strings.HasPrefix(data[key], own[key]) {
			for _, token := range tokens(data[key][len(own[key]):]) {
				if op := w.writes[token]; op != nil && op.process == last.process {
					more = token
				}
			}
		}
		w.mu.Unlock()
		if more != "" {
			w.violate(2, "%s is promoted although %s has more of the same history (%s)", p.node, n, more)
		}
	}
}

// checkOnePrimary is invariant 1: once a primary has acknowledged a write, none that was promoted before it does.
func (w *world) checkOnePrimary() {
	w.mu.Lock()
	writes, promotions := slices.Collect(maps.Values(w.writes)), slices.Clone(w.promotions)
	w.mu.Unlock()
	slices.SortFunc(writes, func(a, b *operation) int { return a.acknowledged.Compare(b.acknowledged) })
	newest, by := map[int]int{}, map[int]*operation{}
	for _, op := range writes {
		tenure, n := -1, op.process.node
		for i, p := range promotions {
			if p.process == op.process && !p.at.After(op.acknowledged) {
				tenure = i
			}
		}
		switch {
		case tenure < 0:
			w.violate(1, "%s acknowledged %s without having been promoted", n, op.token)
		case tenure < newest[n.shard]:
			w.violate(1, "%s acknowledged %s at %.3f, after %s had acknowledged %s", n, op.token, op.acknowledged.Sub(w.began).Seconds(),
				by[n.shard].process.node, by[n.shard].token)
		case tenure > newest[n.shard]:
			newest[n.shard], by[n.shard] = tenure, op
		}
	}
}

// appends is the model of one key. Its input is an *operation.
var appends = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(*operation)
		if op.token == "" {
			return op.value == state, state
		}
		return true, state.(string) + op.token
	},
}

// checkLinearizable checks the history of a run in sync mode, and returns the number of operations in it. The writes
// whose loss checkData has accepted are taken out of it, and out of the values that were read.
func (w *world) checkLinearizable() (checked int) {
	lost := func(token string) bool { return w.everLost[token] }
	for key := range w.keys {
		var history []porcupine.Operation
		seen := map[string]time.Time{} // when a read first returned a token
		answered := func(op *operation) bool { return op.key == key && !op.acknowledged.IsZero() && !lost(op.token) }
		for _, op := range w.operations {
			if answered(op) && op.token == "" {
				op.value = strings.Join(slices.DeleteFunc(tokens(op.value), lost), "")
				for _, token := range tokens(op.value) {
					if first, ok := seen[token]; !ok || op.ret.Before(first) {
						seen[token] = op.ret
					}
				}
			}
		}
		for _, op := range w.operations {
			// A write with an unknown outcome matters only if it was read, and has then happened before that.
			ret, read := seen[op.token]
			if answered(op) {
				ret = op.ret
			} else if !read {
				continue
			}
			history = append(history, porcupine.Operation{Input: op, Call: op.call.UnixNano(), Return: max(ret.UnixNano(), op.call.UnixNano())})
		}
		if checked += len(history); !porcupine.CheckOperations(appends, history) {
			w.violate(4, "the history of %s is not linearizable", w.keys[key])
		}
	}
	return checked
}

// checkStatus is invariant 5, for a system whose faults have not changed for a while. A server that reports ready
// accepts writes, or follows a primary that it can reach. Any other says why not, and has logged that.
func (w *world) checkStatus(steady time.Duration) {
	unready := map[*process]string{}
	code := func(p *process) string { return strings.SplitN(p.engine.NotReady(), ":", 2)[0] }
	for _, n := range w.members {
		if p := n.live(); p != nil {
			unready[p] = code(p)
		}
	}
	since := time.Now()
	for time.Since(since) < steady {
		time.Sleep(250 * time.Millisecond)
		maps.DeleteFunc(unready, func(p *process, before string) bool { return p.node.live() != p || code(p) != before })
	}
	for p, code := range unready {
		n, primary := p.node, w.primary(p.node.shard)
		w.mu.Lock()
		warned, followed := p.warned, primary.process
		w.mu.Unlock()
		w.net.mu.Lock()
		paused, reaches := p.paused, followed != nil && !followed.paused && w.net.open(route{primary, n})
		w.net.mu.Unlock()
		switch {
		case paused || n.arbiter && code == "":
		case code != "" && !warned:
			w.violate(5, "%s has not logged why it is not ready (%s)", n, p.engine.NotReady())
		case code == "" && followed == p && w.unwritable(since, func(shard int) bool { return shard == n.shard }) != "":
			w.violate(5, "the primary %s reports ready, but accepts no writes", n)
		case code == "" && followed != p && !reaches:
			w.violate(5, "the replica %s reports ready, but has no primary", n)
		}
	}
}

// longestGap returns the longest time since a moment in which a shard has acknowledged no write.
func (w *world) longestGap(shard int, since time.Time) (gap time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	times := []time.Time{since, time.Now()}
	for _, op := range w.writes {
		if op.process.node.shard == shard && op.acknowledged.After(since) {
			times = append(times, op.acknowledged)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	for i := range times[1:] {
		gap = max(gap, times[i+1].Sub(times[i]))
	}
	return gap
}
