// Moving keys for a copy: DUMP and PTTL on the source, RESTORE on the target.

package datacopy

import (
	"errors"
	"fmt"
	"hash/maphash"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Limits of one round trip.
const (
	batchKeys   = 256
	batchValues = 8 << 20  // bytes; a goal, since sizes are known only afterwards
	batchNames  = 16 << 10 // bytes: a server may stop reading requests while its replies are unread
)

// dumpedKey is a key as one side had it when it was read.
type dumpedKey struct {
	payload string    // "" if the key does not exist
	expires time.Time // on our clock, so the clocks of the servers need not agree; zero: never
	state   []redis.StateEntry
}

// dump reads keys.
func (e *endpoint) dump(db int, names []string) ([]dumpedKey, error) {
	requests := make([][]string, 0, 2*len(names))
	for _, name := range names {
		requests = append(requests, []string{"DUMP", name}, []string{"PTTL", name})
	}
	asked := time.Now()
	replies, err := e.exchange(db, requests)
	if err != nil {
		return nil, err
	}
	for i, reply := range replies {
		if refused, is := reply.(resp.Refusal); is {
			return nil, fmt.Errorf("%s: %s %.100q: %w", e.address, requests[i][0], requests[i][1], refused)
		}
	}
	states, err := e.keyStates(db, names)
	if err != nil {
		return nil, err
	}
	keys := make([]dumpedKey, len(names))
	for i := range keys {
		ttl, is := replies[2*i+1].(int64)
		if !is {
			return nil, fmt.Errorf("%s: unexpected reply to PTTL", e.address)
		}
		if ttl != -2 {
			keys[i].payload, _ = replies[2*i].(string)
			keys[i].state = states[i]
		}
		if ttl >= 0 { // in milliseconds throughout: a TTL can exceed the range of a Duration
			keys[i].expires = time.UnixMilli(asked.UnixMilli() + ttl)
		}
	}
	return keys, nil
}

// inBatches reads keys from the source and passes them to f, as many at a time as fit a round trip.
func (j *copyJob) inBatches(db int, names []string, f func(names []string, keys []dumpedKey) error) error {
	for len(names) > 0 {
		n := 1
		for size := len(names[0]); n < min(j.batch, len(names)) && size+len(names[n]) <= batchNames; n++ {
			size += len(names[n])
		}
		keys, err := j.from.dump(db, names[:n])
		if err != nil {
			return err
		}
		size := 1
		for _, k := range keys {
			size += len(k.payload)
		}
		j.batch = max(min(n*batchValues/size, 2*j.batch, batchKeys), 1)
		if err := f(names[:n], keys); err != nil {
			return err
		}
		names = names[n:]
	}
	return nil
}

var copySeed = maphash.MakeSeed()

// transfer copies the current state of keys to the target, and returns the number written or deleted.
func (j *copyJob) transfer(db int, names []string) (changed int, err error) {
	err = j.inBatches(db, names, func(names []string, keys []dumpedKey) error {
		var requests [][]string
		var states [][]redis.StateEntry // of each request's key
		var restored []redis.StateEntry
		for i, name := range names {
			if words := j.request(db, name, keys[i]); words != nil {
				requests, states = append(requests, words), append(states, keys[i].state)
			}
		}
		replies, err := j.to.exchange(db, requests)
		if err != nil {
			return err
		}
		for i, reply := range replies {
			refused, is := reply.(resp.Refusal)
			switch {
			case reply == "OK":
				j.copied++
				changed++
				restored = append(restored, states[i]...)
			case reply == int64(1):
				changed++
			case !is:
			case strings.HasPrefix(string(refused), "BUSYKEY"):
				j.kept++
			default:
				err := fmt.Errorf("the target has rejected %s: %w", copyKey{db, requests[i][1]}, refused)
				if !strings.HasPrefix(string(refused), "ERR") { // OOM, READONLY, NOPERM, MOVED: other keys would fare no better
					return err
				}
				if j.firstError == nil { // a type that it does not know, say; the comparison counts such keys
					j.firstError = err
					j.report(Warning, "%v", err)
				}
			}
		}
		return j.state.copyKeyStates(db, restored)
	})
	return changed, err
}

// request returns the command that applies a key to the target, or nil.
func (j *copyJob) request(db int, name string, k dumpedKey) []string {
	ttl := int64(0)
	if !k.expires.IsZero() {
		ttl = max(k.expires.UnixMilli()-time.Now().UnixMilli(), 1)
	}
	id := maphash.Comparable(copySeed, copyKey{db, name})
	if k.payload == "" {
		if _, ours := j.written[id]; ours || j.wasEmpty && j.existing != Keep {
			return []string{"DEL", name}
		}
		return nil
	}
	if j.written != nil {
		j.written[id] = struct{}{}
	}
	words := []string{"RESTORE", name, strconv.FormatInt(ttl, 10), k.payload}
	if j.existing != Keep {
		words = append(words, "REPLACE")
	}
	return words
}

// catchUp copies the keys that have changed on the source since the last call, and returns their number.
func (j *copyJob) catchUp() (changed int, err error) {
	evictions, err := j.to.counter("stats", "evicted_keys")
	if err != nil {
		return 0, err
	}
	if evictions > j.evictions {
		return 0, errors.New("the target has begun to evict keys, so the data does not fit: raise its maxmemory")
	}
	if j.changes == nil {
		return 0, nil
	}
	names, err := j.changes.take()
	if err != nil || len(names) == 0 {
		return 0, err
	}
	if _, err := j.survey(); err != nil {
		return 0, err
	}
	copied := j.copied
	defer func() { j.copied = copied }()    // it counts keys, not their versions
	for _, db := range j.used.Databases() { // tracking does not report the database
		n, err := j.transfer(db, names)
		if changed += n; err != nil {
			return changed, err
		}
	}
	return changed, nil
}
