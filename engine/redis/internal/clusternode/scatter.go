// Running a command on the primaries of all shards, through their control ports.
//
// Messages on a control port are small and must be answered quickly. A shard therefore runs the command as a job, and the
// caller fetches its reply in pieces.

package clusternode

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const (
	maxCallBytes = 640 << 10 // of a command's words, or a piece of a reply; in base64 they have to fit a message
	jobWait      = time.Second
	jobIdle      = 10 * time.Second // a job whose caller has not asked for so long is forgotten
)

// callRequest starts a job, or with Job asks for more of its reply.
type callRequest struct {
	User   string   `json:",omitempty"`
	Origin [][]byte `json:",omitempty"`
	Words  [][]byte `json:",omitempty"`
	Slots  uint64   `json:",omitempty"` // the digest of the slots that the shard must own; 0: any
	Job    uint64   `json:",omitempty"`
}

type callResponse struct {
	Piece []byte `json:",omitempty"`
	Job   uint64 `json:",omitempty"` // there is more to fetch
	Done  bool   `json:",omitempty"`
	Error []byte `json:",omitempty"` // the command's error reply
}

// job is a command that runs for another node.
type job struct {
	done  chan struct{}
	reply []byte // what has not been fetched; the goroutine that has taken the job owns it once done is closed
	err   error
	timer *time.Timer
}

// jobs holds the jobs between two requests.
type jobs struct {
	mu   sync.Mutex // a leaf
	byID map[uint64]*job
}

func (js *jobs) keep(j *job) uint64 {
	js.mu.Lock()
	defer js.mu.Unlock()
	if js.byID == nil {
		js.byID = map[uint64]*job{}
	}
	id := rand.Uint64() | 1
	js.byID[id], j.timer = j, time.AfterFunc(jobIdle, func() { js.take(id) })
	return id
}

func (js *jobs) take(id uint64) *job {
	js.mu.Lock()
	defer js.mu.Unlock()
	j := js.byID[id]
	if j != nil {
		delete(js.byID, id)
		j.timer.Stop()
	}
	return j
}

// digest identifies a set of slots. It is not 0.
func digest(slots *core.Slots) uint64 {
	h := uint64(1)
	for _, word := range slots {
		h = (h ^ word) * 0x9e3779b97f4a7c15
		h ^= h >> 29
	}
	return h | 1
}

func (r *Routes) ownDigest() uint64 {
	if r.Shard == nil {
		return digest(&core.Slots{})
	}
	return digest(&r.Shard.Slots)
}

// served returns the slots of a shard, with those that it imports key by key.
func (r *Routes) served(sh *cluster.Shard) (slots core.Slots) {
	if sh == nil {
		return slots
	}
	slots = sh.Slots
	for _, o := range r.state.Open {
		if o.Import && o.Shard == sh.ID {
			slots.Add(o.Slot, o.Slot)
		}
	}
	return slots
}

// Others implements command.Shards.
func (n shard) Others() bool {
	r := n.Routes.Load()
	return len(r.state.Shards) > command.FlagOf(r.Shard != nil)
}

// Served implements command.Shards.
func (n shard) Served() *core.Slots {
	r := n.Routes.Load()
	return new(r.served(r.Shard))
}

// Migrating implements command.Shards.
func (n shard) Migrating() bool {
	r := n.Routes.Load()
	return r.Shard != nil && slices.ContainsFunc(r.state.Moves, func(m cluster.Move) bool {
		moving := m.Slots.Set()
		return m.State == cluster.Moving && r.Shard.Slots.Meets(&moving)
	})
}

// Scatter implements command.Shards.
func (n shard) Scatter(call command.ShardCall) func() ([][]byte, error) {
	r, size := n.Routes.Load(), 0
	request := callRequest{User: call.User, Origin: call.Origin, Words: call.Words}
	for _, word := range slices.Concat(call.Origin, call.Words) {
		size += len(word) + 4
	}
	if size > maxCallBytes {
		return func() ([][]byte, error) {
			return nil, command.Errorf("ERR a command for all shards is limited to %d bytes", maxCallBytes)
		}
	}
	if call.BySlots && !r.Up {
		return func() ([][]byte, error) { return nil, command.ErrClusterDown }
	}
	var wait sync.WaitGroup
	replies, errs := make([][]byte, len(r.state.Shards)), make([]error, len(r.state.Shards))
	asked := 0
	for _, sh := range r.state.Shards {
		// A shard without slots has no keys, so it does not matter if it is down.
		empty := r.served(sh) == core.Slots{}
		if sh == r.Shard && !call.Self || empty && call.BySlots {
			continue
		}
		i, request := asked, request
		if asked++; call.BySlots {
			request.Slots = digest(&sh.Slots)
		}
		errs[i] = errors.New("the call has failed") // stays after a panic
		wait.Add(1)
		engine.Go("call to another shard", n.log, func() {
			defer wait.Done()
			if replies[i], errs[i] = n.callShard(r, sh, request, call.Deadline); empty && errs[i] != nil && sh != r.Shard {
				replies[i], errs[i] = nil, nil
			}
		})
	}
	return func() (all [][]byte, err error) {
		wait.Wait()
		for i, reply := range replies[:asked] {
			if reply != nil {
				all = append(all, reply)
			}
			if errors.Is(errs[i], command.ErrSlotsMoved) || err == nil {
				err = cmp.Or(errs[i], err)
			}
		}
		if err == nil && call.BySlots && n.Routes.Load().ownDigest() != r.ownDigest() {
			err = command.ErrSlotsMoved
		}
		return all, err
	}
}

func (n *Node) callShard(r *Routes, sh *cluster.Shard, request callRequest, deadline time.Time) (reply []byte, err error) {
	if sh == r.Shard && r.IsPrimary {
		return n.shared.Engine.Call(request.User, request.Origin, request.Words)
	}
	down := func(why any) error { return command.Errorf("CLUSTERDOWN shard %s does not answer: %v", sh.ID, why) }
	m, primary := n.repl.Group.Present(), sh.Lead()
	if m == nil || primary == nil {
		return nil, down("it has no primary")
	}
	for time.Now().Before(deadline) && !n.host.Stopping() {
		var response callResponse
		if err := m.AskMember(primary, nodeRequest{Call: &request}, &response); err != nil {
			return nil, down(err)
		}
		switch reply = append(reply, response.Piece...); {
		case response.Error != nil:
			return nil, command.ReplyError(response.Error)
		case response.Done:
			return reply, nil
		case response.Job == 0:
			return nil, down(errOldShard)
		}
		request = callRequest{Job: response.Job}
	}
	return nil, down("timeout")
}

var (
	errOldShard        = errors.New("it runs an older version")
	errOpenControlPort = errors.New("its clients need a password but its control port does not; set group-secret on all nodes")
)

// controlPortOpen reports whether a call could bypass the password of this node.
func (n *Node) controlPortOpen() bool {
	secret, _ := clusterSecret(n.settings.Get)
	return secret == "" && !n.settings.Bool("tls-cluster") && n.host.HasPassword()
}

// serveCall answers a callRequest.
func (n *Node) serveCall(q *callRequest) (response callResponse, err error) {
	if len(q.Words) > 0 && !isDefinitionsCall(q.Words) && n.controlPortOpen() {
		return response, errOpenControlPort
	}
	j := n.jobs.take(q.Job)
	if len(q.Words) > 0 {
		j = n.startJob(q)
	}
	if j == nil {
		return response, fmt.Errorf("job %d has expired", q.Job)
	}
	timer := time.NewTimer(jobWait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return callResponse{Job: n.jobs.keep(j)}, nil
	case <-j.done:
	}
	if j.err != nil {
		return callResponse{Error: []byte(j.err.Error())}, nil
	}
	size := min(len(j.reply), maxCallBytes)
	response.Piece, j.reply = j.reply[:size], j.reply[size:]
	if response.Done = len(j.reply) == 0; !response.Done {
		response.Job = n.jobs.keep(j)
	}
	return response, nil
}

func (n *Node) startJob(q *callRequest) *job {
	j := &job{done: make(chan struct{}), err: errors.New("ERR the command has failed on another shard")}
	inCharge := func() bool {
		r := n.Routes.Load()
		return r.IsPrimary && (q.Slots == 0 || r.ownDigest() == q.Slots)
	}
	started := n.data.Start("call from another shard", func() {
		defer close(j.done)
		if !inCharge() {
			j.err = command.ErrSlotsMoved
			return
		}
		if isDefinitionsCall(q.Words) {
			j.reply, j.err = n.serveDefinitions(q.Words)
			return
		}
		if j.reply, j.err = n.shared.Engine.Call(q.User, q.Origin, q.Words); q.Slots != 0 && !inCharge() {
			j.err = command.ErrSlotsMoved
		}
	})
	if !started {
		j.err = command.ErrClusterDown
		close(j.done)
	}
	return j
}
