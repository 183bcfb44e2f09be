//go:build linux

// flush_all, at once or after a delay.

package memcache

import (
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/gateway"
)

// flushKey holds the time of a delayed flush, for the next gateway. It is longer than any key of a client.
var flushKey = []byte("cachesrv:flush_all:" + strings.Repeat("_", 250))

// flushEarly is how long before its stated time a delayed flush takes effect, as in memcached, whose clock counts
// whole seconds.
const flushEarly = time.Second

// delayedFlush is carried out before the first request after its time. So, as in memcached, the memory is reclaimed
// lazily, but no client sees an item that should be gone, and no item stored after that time is lost.
type delayedFlush struct {
	mu     sync.Mutex // held to change the fields, and across the commands that do the same on the nodes
	loaded atomic.Bool
	at     atomic.Int64 // Unix ms, 0 for none
}

// flushIfDue reads the time of a delayed flush at the gateway's first request, and flushes once it has come.
func (s *session) flushIfDue(now time.Time) error {
	f := &s.flush
	due := func() bool {
		at := f.at.Load()
		return at != 0 && at <= now.UnixMilli()
	}
	if f.loaded.Load() && !due() {
		return nil
	}
	s.run()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.loaded.Load() {
		reply, err := s.execute([]byte("GETEX"), flushKey) // GET might be sent to a replica
		if err != nil {
			return err
		}
		at, _ := strconv.ParseInt(string(reply.Text), 10, 64) // 0 if there is no such key
		f.at.Store(at)
		f.loaded.Store(true)
	}
	if !due() {
		return nil
	}
	return s.flushNow()
}

// flushNow empties all shards, which also deletes flushKey. The batch is empty, and delayedFlush.mu is held.
func (s *session) flushNow() error {
	_, err := s.broadcast([]byte("FLUSHALL"), []byte("ASYNC"))
	if err == nil {
		s.flush.at.Store(0)
	}
	return err
}

// flush_all [<delay>]
func flushAll(s *session, r *request) {
	s.run()
	s.stats.add(cmdFlush)
	err := s.scheduleFlush(min(r.Expiry.Deadline(r.time.UnixMilli()), maxDeadline)-flushEarly.Milliseconds(), r.time)
	s.replyAtOnce(r, "OK", err)
}

// scheduleFlush replaces any delayed flush by one at a time in Unix ms, which may have passed.
func (s *session) scheduleFlush(at int64, now time.Time) error {
	s.flush.mu.Lock()
	defer s.flush.mu.Unlock()
	if at <= now.UnixMilli() {
		return s.flushNow()
	}
	_, err := s.execute([]byte("SET"), flushKey, strconv.AppendInt(nil, at, 10))
	if err == nil {
		s.flush.at.Store(at)
	}
	return err
}

// replyAtOnce answers and charges a request that has run outside a batch.
func (s *session) replyAtOnce(r *request, reply string, err error) {
	if err != nil {
		reply = serverError(err.Error())
	}
	s.client.Charge(gateway.Other, r.size+len(reply), err == nil)
	s.reply(r, reply)
}

// execute runs one command, whose reply must not be an array. The batch is empty.
func (s *session) execute(command ...[]byte) (gateway.Reply, error) {
	var raw []byte
	s.client.Queue(command...)
	s.client.Run(func(_ int, reply []byte) { raw = append(raw, reply...) })
	return checkReply(raw)
}

// broadcast runs one command on every primary. The batch is empty.
func (s *session) broadcast(command ...[]byte) ([]gateway.Reply, error) {
	raws, err := s.client.Broadcast(command...)
	if err != nil {
		return nil, err
	}
	replies := make([]gateway.Reply, len(raws))
	for i, raw := range raws {
		if replies[i], err = checkReply(raw); err != nil {
			return nil, err
		}
	}
	return replies, nil
}

func checkReply(raw []byte) (gateway.Reply, error) {
	reply, err := gateway.ParseReply(raw)
	if err == nil && reply.Type == '-' {
		err = errors.New(string(reply.Text))
	}
	return reply, err
}
