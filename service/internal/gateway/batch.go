//go:build linux

// batch: a client's pipelined calls, and their retries.

package gateway

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	maxBatchCalls = 256
	maxBatchBytes = 32 << 10

	defaultHoldLimit = 30 * time.Second
	maxHoldStep      = 50 * time.Millisecond

	// A link that has been unused for this long is checked before a request is sent on it. Otherwise a write to a node
	// that has exited meanwhile would have an unknown outcome.
	checkAfter = 2 * time.Millisecond
)

const (
	errUnavailable    replyError = "TRYAGAIN the cache is not available; the request was not executed"
	errUnknownOutcome replyError = "ERR the connection to a cache node was lost; the request may or may not have been executed"
	errLinkChanged    replyError = "ERR the connection to a cache node has changed; the request was not executed"
)

func (e replyError) reply() []byte { return resp.AppendError(nil, string(e)) }

// call is what is sent, and retried, as a unit: a command, or a whole transaction.
type call struct {
	slot        int
	node        *node // if set, the destination instead of the slot's owner
	pinned      *link // if set, the call is answered with errLinkChanged unless this link serves it at once
	replies     int   // the number of commands; the last one's reply is the call's
	repeatable  bool  // it changes nothing, so it can be sent again when its outcome is unknown
	fromReplica bool
	blocks      bool
	needs       scriptProgress // it is held until its node has these scripts

	kind Kind // kind and size are for the session's accounting
	size int

	request [2]int // its range in batch.requests
	link    *link  // where it is in flight
	served  *link  // where it was last sent
	ask     *node  // the importing node that it was redirected to
	reply   []byte // the reply, if it is known and earlier calls are not complete
}

type batch struct {
	calls     []call
	requests  []byte
	answered  int // the bytes passed to addReply
	delivered int // the number of calls whose replies have been passed on
}

// add appends a call. requests is b.requests with the call's commands appended.
func (b *batch) add(requests []byte, k call) {
	k.request = [2]int{len(b.requests), len(requests)}
	b.requests, b.calls = requests, append(b.calls, k)
}

// addReply appends a call that needs no node. It keeps reply.
func (b *batch) addReply(reply []byte, k call) {
	k.reply = reply
	b.calls, b.answered = append(b.calls, k), b.answered+len(reply)
}

func (b *batch) reset() {
	clear(b.calls)
	b.calls, b.requests, b.answered, b.delivered = b.calls[:0], b.requests[:0], 0, 0
}

// Run runs the batch as a pipeline, and passes each command's reply to each, in order. Commands on one slot run in
// order too. A failure is an error reply. The reply is valid until each returns, which may call Write but not Queue.
func (c *Client) Run(each func(i int, reply []byte)) {
	b := &c.batch
	for wait := (backoff{}); b.delivered < len(b.calls); {
		before, began := b.delivered, time.Now()
		if c.round(c.g.topology.Load(), each); b.delivered == len(b.calls) {
			break
		}
		if b.delivered > before || b.calls[before].blocks && time.Since(began) > 2*c.g.probeTimeout {
			wait = backoff{}
		}
		if wait.began.IsZero() {
			c.g.meter.retried.Add(1)
		}
		if !c.hold(&wait) {
			for i := b.delivered; i < len(b.calls); i++ {
				if b.calls[i].reply == nil {
					b.calls[i].reply = errUnavailable.reply()
				}
			}
		}
	}
	b.reset()
}

// backoff is the state of a retry loop.
type backoff struct {
	began time.Time
	step  time.Duration
}

// hold waits before a retry, and refreshes the topology. It returns false if the request has been held for too long.
func (c *Client) hold(b *backoff) bool {
	if b.began.IsZero() {
		b.began = time.Now()
	}
	if c.ending.Load() || time.Since(b.began) > c.g.holdLimit {
		return false
	}
	time.Sleep(b.step)
	b.step = min(2*b.step+time.Millisecond, maxHoldStep)
	c.g.refresh()
	return true
}

// round sends every call that has no reply yet, and reads the replies.
func (c *Client) round(t *topology, each func(i int, reply []byte)) {
	b := &c.batch
	c.send(t)
	for i := b.delivered; i < len(b.calls); i++ {
		k := &b.calls[i]
		reply := k.reply
		if k.link != nil {
			reply = c.receive(t, i)
		}
		if reply == nil && k.pinned != nil {
			reply = errLinkChanged.reply()
		}
		switch {
		case reply == nil:
		case i == b.delivered:
			b.delivered++
			each(i, reply)
		case k.reply == nil:
			k.reply = bytes.Clone(reply)
		}
	}
	c.blockedOn.Store(nil)
}

// send writes the open calls to their links. Within a round, all calls of a slot use one link, or none is sent.
func (c *Client) send(t *topology) {
	b, now := &c.batch, time.Now()
	c.rounds++
	var (
		space       [4]*link
		used        = space[:0]
		unreachable []*node
		asked       []int // slots with a call that goes to the importing node; those behind it wait for its outcome
		blocks      bool
	)
	for i := b.delivered; i < len(b.calls); i++ {
		k := &b.calls[i]
		if k.reply != nil || slices.Contains(asked, k.slot) {
			continue
		}
		if k.ask != nil {
			asked = append(asked, k.slot)
		}
		n, mode := c.destination(t, k, now)
		if n == nil || slices.Contains(unreachable, n) {
			k.ask, k.fromReplica = nil, false
			continue
		}
		l, err := c.linkTo(n, mode, now)
		if err == nil && k.needs.count > 0 && !n.state.Load().scripts.covers(k.needs) { // as when it was busy during the last probe
			err = errUnavailable
		}
		if err != nil {
			if k.ask, k.fromReplica = nil, false; rejected(err) {
				k.reply = resp.AppendError(nil, err.Error())
			} else {
				unreachable = append(unreachable, n)
			}
			continue
		}
		if k.pinned != nil && k.pinned != l {
			continue
		}
		if len(l.out) == 0 {
			used = append(used, l)
			if l.halted {
				l.out, l.halted, l.resuming = changelog.AppendText(l.out, "RESUME"), false, true
			}
		}
		if k.ask != nil {
			l.out = changelog.AppendText(l.out, "ASKING")
		}
		if request := b.requests[k.request[0]:k.request[1]:k.request[1]]; len(l.out) == 0 && len(request) > batchBuffer {
			l.out = request // not copied; flush does not keep a buffer of this size
		} else {
			l.out = append(l.out, request...)
		}
		k.link, k.served, blocks = l, l, blocks || k.blocks
	}
	for _, l := range used {
		if sent, err := l.flush(now, blocks); err != nil && !sent {
			c.linkFailed(l, len(b.calls))
		} else if err != nil {
			l.close() // receive decides what can be repeated
		}
		if blocks {
			if c.blockedOn.Store(l); c.ending.Load() {
				l.hangUp()
			}
		}
	}
}

func (c *Client) destination(t *topology, k *call, now time.Time) (*node, linkMode) {
	switch {
	case k.ask != nil:
		return k.ask, toPrimary
	case k.node != nil:
		return k.node, toPrimary
	}
	n := t.owner(k.slot)
	if k.fromReplica && c.readsReplicas {
		if now.Sub(t.made) > replicaCheck {
			c.g.refreshInBackground()
		}
		if replicas := t.replicas[n]; len(replicas) > 0 {
			return replicas[c.id%uint64(len(replicas))], toReplica
		}
	}
	return n, toPrimary
}

// receive reads the replies of the call at index i. It returns nil if the call has not run and is to be sent again.
func (c *Client) receive(t *topology, i int) (reply []byte) {
	k := &c.batch.calls[i]
	l, count := k.link, k.replies
	if k.ask != nil {
		count++
	}
	if l.resuming {
		l.resuming = false
		count++
	}
	k.ask, k.fromReplica = nil, false // a retry goes to the primary
	defer func() { k.link = nil }()
	var refusal, first error
	for range count {
		if l.failed {
			return l.lost
		}
		var err error
		if reply, err = l.read(); err != nil {
			c.linkFailed(l, i)
			return l.lost
		}
		switch {
		case reply[0] == '!':
			if l.halted = true; refusal == nil {
				refusal = errorOf(reply)
			}
		case reply[0] == '-' && first == nil:
			first = errorOf(reply)
		}
	}
	if refusal == nil && first == nil {
		return reply
	}
	if k.blocks && refusal == nil && (temporary(first) || hasCode(first, "UNBLOCKED") && strings.Contains(first.Error(), "instance state changed")) {
		refusal = errUnavailable // it has stopped waiting, because its keys have moved or the node was demoted
		l.close()
	}
	switch {
	case refusal == nil && hasCode(first, "NOPERM") && bytes.HasPrefix(reply, []byte("-EXECABORT ")):
		return resp.AppendError(nil, "EXECABORT Transaction discarded because of: "+first.Error())
	case refusal == nil:
		return reply
	case !temporary(refusal):
		return resp.AppendError(nil, refusal.Error())
	case hasCode(refusal, "ASK"):
		text := refusal.Error()
		k.ask = t.nodeAt(bracketed(text[strings.LastIndexByte(text, ' ')+1:]))
	}
	return nil
}

// bracketed converts the address of a redirection, which has no brackets around an IPv6 host, to host:port.
func bracketed(address string) string {
	if i := strings.LastIndexByte(address, ':'); i > 0 && strings.Contains(address[:i], ":") {
		return "[" + address[:i] + "]" + address[i:]
	}
	return address
}

// linkFailed closes a link, and decides about its unanswered calls, which are those from index from on. If one of them
// may have changed something, none is repeated: a read would see the write that followed it.
func (c *Client) linkFailed(l *link, from int) {
	l.close()
	l.failed = true
	for _, k := range c.batch.calls[from:] {
		if k.link == l && !k.repeatable && !l.halted {
			l.lost = errUnknownOutcome.reply()
			c.g.refreshInBackground()
		}
	}
}
