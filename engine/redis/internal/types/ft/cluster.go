// Running a command on all shards of a cluster.
//
// The node that receives a command is its coordinator. Other shards run it with Context.Internal set, and then reply with
// their part in MessagePack. Every shard keeps the definitions. A query carries the fingerprint of its definition; if a
// shard has another or none, for example because it has just joined, the coordinator reconciles them and tries again.

package ft

import (
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

const (
	// shardPatience is how much longer than a query's timeout the coordinator waits for a shard.
	shardPatience = 5 * time.Second
	// changePatience is how long it waits for any other command.
	changePatience = time.Minute
	// droppedTime is for how long a dropped name is not restored from shards that the drop has yet to reach.
	droppedTime = 15 * time.Second
)

var messagePack = &codec.MsgpackHandle{}

// coordinates reports whether other shards take part in the request.
func (r *request) coordinates() bool {
	return r.Server.Shards != nil && !r.Internal && !r.Tx.Replays() && r.Server.Shards.Others()
}

// answer replies to the coordinator.
func (r *request) answer(part any) error {
	var out []byte
	err := codec.NewEncoderBytes(&out, messagePack).Encode(part)
	r.W.Out = append(r.W.Out, out...)
	return err
}

func decodeAll[T any](replies [][]byte) ([]T, error) {
	parts := make([]T, len(replies))
	for i, reply := range replies {
		if err := codec.NewDecoderBytes(reply, messagePack).Decode(&parts[i]); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// call starts a command on the other shards. wait leaves the store until all have replied.
func (r *request) call(c command.ShardCall) (wait func() ([][]byte, error)) {
	if r.Tx.Alone() { // two nodes could wait for each other
		return func() ([][]byte, error) { return nil, errInTransaction }
	}
	if c.User, _ = r.client().KeyRights(r.Cmd.Flags&command.Write != 0); c.User != "" {
		c.Origin = command.Words(r.Cmd.Full, string(r.Args[min(1, len(r.Args)-1)]))
	}
	gather := r.Server.Shards.Scatter(c)
	return func() (replies [][]byte, err error) {
		r.outside(func() { replies, err = gather() })
		return replies, err
	}
}

// broadcast repeats a change on all other shards.
func (r *request) broadcast(words [][]byte) ([][]byte, error) {
	replies, err := r.call(command.ShardCall{Words: words, Deadline: time.Now().Add(changePatience)})()
	if errors.Is(err, errUnknownIndex) { // that shard gets the current definition with its first query
		return replies, nil
	}
	if err != nil {
		return nil, command.Errorf("%v (this shard has applied the change)", replyError(err))
	}
	return replies, nil
}

// askAll runs a command that only reads on all other shards.
func askAll[T any](r *request, words [][]byte) ([]T, error) {
	replies, err := r.call(command.ShardCall{Words: words, Deadline: time.Now().Add(shardPatience)})()
	if err != nil {
		return nil, err
	}
	return decodeAll[T](replies)
}

// gather computes this shard's part of a query, and has the other shards that own slots compute theirs. words are the
// arguments after the index. local may be called twice.
func gather[T any](r *request, e *entry, name string, words [][]byte, deadline time.Time, local func() (T, error)) ([]T, error) {
	if !r.coordinates() {
		own, err := local()
		return []T{own}, err
	}
	wait := r.call(queryCall(name, e.target(), words, deadline))
	r.awaitsShards = true
	own, ownErr := local()
	r.awaitsShards = false
	replies, err := wait()
	if errors.Is(ownErr, errAwaitsShards) {
		if ownErr = err; err == nil {
			own, ownErr = local()
		}
	}
	if err := cmp.Or(ownErr, err); err != nil {
		return nil, err
	}
	for _, reply := range replies {
		if err := r.Reserve(decodedFactor * int64(len(reply))); err != nil {
			return nil, err
		}
	}
	parts, err := decodeAll[T](replies)
	return append(parts, own), err
}

// decodedFactor is the memory of a shard's reply and its decoded form, as a multiple of its length.
const decodedFactor = 3

var errAwaitsShards = errors.New("working memory has to wait until the other shards have replied")

// Reserve takes nothing of the budget while other shards work on the request. They may need their own budgets for that,
// and so two coordinators could wait for each other.
func (r *request) Reserve(n int64) error {
	if r.awaitsShards && r.Working.Heap+r.Working.Reply+n > budget.Free {
		return errAwaitsShards
	}
	return r.Context.Reserve(n)
}

// target names an index to other shards: the fingerprint, and then the name.
func (e *entry) target() []byte {
	return append(binary.BigEndian.AppendUint64(nil, e.fingerprint), e.def.Name...)
}

// queryCall is a query for the shards that own slots. deadline may be zero.
func queryCall(name string, target []byte, words [][]byte, deadline time.Time) command.ShardCall {
	if deadline.IsZero() {
		deadline = time.Now().Add(24 * time.Hour)
	}
	return command.ShardCall{Words: append([][]byte{[]byte(name), target}, words...), BySlots: true, Deadline: deadline.Add(shardPatience)}
}

// forwarded returns the arguments of a query for other shards, whose defaults may differ.
func (r *request) forwarded(q *queryArguments) [][]byte {
	if !r.coordinates() {
		return nil
	}
	return append(slices.Clone(q.words), command.Words("DIALECT", strconv.Itoa(q.options.Dialect), "SCORER", index.Scorers[q.scorer],
		"TIMEOUT", strconv.FormatInt(q.timeout.Milliseconds(), 10))...)
}

// findForQuery returns the index of a query. A coordinator puts the fingerprint before the name.
func (r *request) findForQuery() (*entry, error) {
	name := r.Args[1]
	if !r.Internal {
		return r.find(name, errNoIndex(name))
	}
	if len(name) >= 8 {
		if e := r.catalog.Load().entries[string(name[8:])]; e != nil && e.fingerprint == binary.BigEndian.Uint64(name) {
			return r.lookup(e.def.Name, errDiffers)
		}
	}
	return nil, errDiffers
}

// noteDropped records whether a name was dropped or created last.
func (s *state) noteDropped(name string, dropped bool) {
	if !s.server.Cluster {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.dropped, func(other string, at time.Time) bool { return other == name || time.Since(at) > droppedTime })
	if dropped {
		s.dropped[name] = time.Now()
	}
}

func (s *state) droppedLately() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, at := range s.dropped {
		if time.Since(at) <= droppedTime {
			names = append(names, name)
		}
	}
	return names
}

// reconcile gives all shards the most complete definition that any has under a name, unless it is being dropped.
func (r *request) reconcile(name string) error {
	if e := r.catalog.Load().find(name); e != nil {
		name = e.def.Name
	}
	reports, err := askAll[report](r, command.Words("FT.INFO", name))
	if err != nil {
		return err
	}
	var best report
	var dropped []string
	reports = append(reports, r.report(name))
	for _, one := range reports {
		if dropped = append(dropped, one.Dropped...); len(one.Words) > len(best.Words) {
			best = one
		}
	}
	if best.Words == nil {
		return nil
	}
	if slices.Contains(dropped, name) || slices.Contains(dropped, best.Words[0]) {
		if r.catalog.Load().find(name) == nil {
			return nil
		}
		return command.ReplyError("TRYAGAIN the index is being dropped, or a shard has missed its FT.DROPINDEX")
	}
	changes := [][][]byte{command.Words(append([]string{"FT._CREATEIFNX"}, best.Words...)...)}
	for _, alias := range best.Aliases {
		if !slices.Contains(dropped, alias) {
			changes = append(changes, command.Words("FT._ALIASADDIFNX", alias, best.Words[0]))
		}
	}
	for _, words := range changes {
		gather := r.Server.Shards.Scatter(command.ShardCall{Words: words, Self: true, Deadline: time.Now().Add(shardPatience)})
		if r.outside(func() { _, err = gather() }); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(reports, func(one report) bool { return one.HasSynonyms }) {
		return r.reconcileSynonyms(best.Words[0])
	}
	return nil
}
