//go:build linux

// Subscriptions. They live on links of their own, and follow their channels from node to node.

package gateway

import (
	"bytes"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/internal/replies"
)

// The kinds of subscription.
const (
	toChannel = iota
	toPattern
	toShardChannel
)

// commandPrefixes distinguish the commands of each kind.
var commandPrefixes = [...]string{toChannel: "", toPattern: "p", toShardChannel: "s"}

type subscriptions struct {
	links [len(commandPrefixes)]map[string]*link // by kind and name
	moved atomic.Bool                            // a node has ended a subscription, because its slot has moved

	epoch    uint64 // of the topology that resubscribe last checked them against
	lostLink bool   // a link for messages has been dropped since then
}

func (s *subscriptions) any() bool { return s.count(toChannel)+s.count(toShardChannel) > 0 }

func (s *subscriptions) clear() { clear(s.links[:]) }

// count returns the number in the confirmations of a kind.
func (s *subscriptions) count(kind int) int {
	if kind == toShardChannel {
		return len(s.links[kind])
	}
	return len(s.links[toChannel]) + len(s.links[toPattern])
}

// receiver returns the function that passes the messages of a link on. It drops the node's confirmations, whose counts
// cover only that link.
func (s *subscriptions) receiver(c *Client, v3 bool) func(*link, []byte) {
	return func(l *link, frame []byte) {
		list, _ := replies.ReadHeader(frame)
		first, _ := replies.ReadHeader(frame[list.Size:])
		switch {
		case bytes.HasSuffix(first.Text, []byte("message")):
			if !v3 {
				frame[0] = '*'
			}
			c.g.meter.charged.Add(int64(max(len(frame), ecpuBytes)))
			c.push(l, frame)
		case string(first.Text) == "sunsubscribe" && !l.leaving.Load():
			s.moved.Store(true)
			c.wake()
		}
	}
}

func errSubscribed(name string) error {
	return replyError("ERR Can't execute '" + name + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context")
}

func subscribeTo(kind int) handler {
	return func(s *redisSession, args [][]byte) error { return cmdSUBSCRIBE(s, kind, texts(args[1:])) }
}

func unsubscribeFrom(kind int) handler {
	return func(s *redisSession, args [][]byte) error { return cmdUNSUBSCRIBE(s, kind, texts(args[1:])) }
}

// homeSlot returns the slot whose primary holds a subscription. PUBLISH goes to slot 0 too.
func homeSlot(kind int, name string) int {
	if kind == toShardChannel {
		return core.Slot([]byte(name))
	}
	return 0
}

// SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE name [name ...]
func cmdSUBSCRIBE(s *redisSession, kind int, names []string) error {
	slot := homeSlot(kind, names[0])
	if slices.ContainsFunc(names, func(name string) bool { return homeSlot(kind, name) != slot }) {
		return errCrossSlot
	}
	s.run()
	if err := s.resubscribe(); err != nil { // so that no name is on two links
		s.quit = err
		return err
	}
	l, err := s.subscribe(kind, slot, names)
	if err != nil {
		return err
	}
	if s.subscriptions.links[kind] == nil {
		s.subscriptions.links[kind] = map[string]*link{}
	}
	var reply []byte
	for _, name := range names {
		s.subscriptions.links[kind][name] = l
		reply = s.appendConfirmation(reply, kind, resp.AppendBulkString(nil, name))
	}
	return s.answer(reply)
}

func texts(args [][]byte) []string {
	list := make([]string, len(args))
	for i, a := range args {
		list[i] = string(a)
	}
	return list
}

func (s *redisSession) appendConfirmation(b []byte, kind int, encodedName []byte) []byte {
	head := "*3\r\n"
	if s.v3 {
		head = ">3\r\n"
	}
	b = append(resp.AppendBulkString(append(b, head...), s.route.Name), encodedName...)
	return resp.AppendInt(b, int64(s.subscriptions.count(kind)))
}

// subscribe subscribes on the primary of a slot, and returns the link.
func (s *redisSession) subscribe(kind, slot int, names []string) (*link, error) {
	for wait := (backoff{}); ; {
		if n := s.c.g.topology.Load().owner(slot); n != nil {
			s.c.rounds++
			l, err := s.c.linkTo(n, forMessages, time.Now())
			if err == nil {
				err = l.changeSubscriptions(commandPrefixes[kind]+"subscribe", names)
			}
			if err == nil || rejected(err) || l != nil && hasCode(err, "ERR", "NOPERM") {
				return l, err
			}
		}
		if !s.c.hold(&wait) {
			return nil, errUnavailable
		}
	}
}

// changeSubscriptions sends a command whose only reply, if any, is an error. RESUME marks the end, and is never refused.
func (l *link) changeSubscriptions(command string, names []string) (result error) {
	l.leaving.Store(command == "sunsubscribe")
	defer l.leaving.Store(false)
	_, err := l.conn.Write(changelog.AppendText(changelog.AppendText(nil, append([]string{command}, names...)...), "RESUME"))
	for err == nil {
		var reply []byte
		if reply, err = l.read(); err == nil {
			if errorOf(reply) == nil {
				return result
			}
			result = errorOf(reply)
		}
	}
	l.close()
	return err
}

// unsubscribe ends a subscription. A node that has lost the channel's slot has done so already. After any other error
// the link is closed, which wakes the client to restore its other subscriptions.
func (l *link) unsubscribe(kind int, name string) {
	if err := l.changeSubscriptions(commandPrefixes[kind]+"unsubscribe", []string{name}); err != nil && !hasCode(err, "MOVED") {
		l.close()
	}
}

// UNSUBSCRIBE, PUNSUBSCRIBE, SUNSUBSCRIBE [name ...]
func cmdUNSUBSCRIBE(s *redisSession, kind int, names []string) error {
	links := s.subscriptions.links[kind]
	if len(names) == 0 {
		names = slices.Sorted(maps.Keys(links))
	}
	if len(names) == 0 {
		return s.answer(s.appendConfirmation(nil, kind, resp.AppendNull(nil, s.v3)))
	}
	s.run()
	var reply []byte
	for _, name := range names {
		if l := links[name]; l != nil {
			l.unsubscribe(kind, name)
		}
		delete(links, name)
		reply = s.appendConfirmation(reply, kind, resp.AppendBulkString(nil, name))
	}
	s.c.writeDeferred() // no message may follow the confirmation
	return s.answer(reply)
}

// resubscribe restores the subscriptions whose link has closed or whose node no longer serves them. It ends the old
// subscription first, so a message may be lost but is never delivered twice. The batch must be empty.
func (s *redisSession) resubscribe() error {
	if !s.subscriptions.any() {
		return nil
	}
	t := s.c.g.topology.Load()
	moved := s.subscriptions.moved.Swap(false)
	if moved {
		t = s.c.g.refresh()
	}
	// Every SUBSCRIBE comes here, and must not take time in proportion to the existing subscriptions.
	closed := slices.ContainsFunc(s.c.links, func(l *link) bool { return l.mode == forMessages && l.closed.Load() })
	if !moved && !closed && !s.subscriptions.lostLink && t.epoch == s.subscriptions.epoch {
		return nil
	}
	s.subscriptions.epoch, s.subscriptions.lostLink = t.epoch, false
	for kind, links := range s.subscriptions.links {
		for name, l := range links {
			if owner := t.owner(homeSlot(kind, name)); owner != nil && owner != l.node && kind != toShardChannel {
				l.close()
			}
		}
	}
	for kind, links := range s.subscriptions.links {
		for name, l := range links {
			// A node ends the subscriptions of a slot that it has lost, and repeating one that it has kept does no harm.
			slot := homeSlot(kind, name)
			if owner := t.owner(slot); l.closed.Load() || kind == toShardChannel && (moved || owner != nil && owner != l.node) {
				if owner != l.node {
					l.unsubscribe(kind, name)
				}
				restored, err := s.subscribe(kind, slot, []string{name})
				if err != nil {
					return err
				}
				links[name] = restored
			}
		}
	}
	return nil
}
