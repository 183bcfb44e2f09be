//go:build linux

// The Redis front end: parsing requests, forwarding them, and delivering the replies.

package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	maxBulk    = 512 << 20
	maxRequest = 1 << 30 // also of a whole transaction
	keepArgs   = 1024
)

const (
	errThrottled replyError = "THROTTLED the cache has reached its limit of ECPUs per second; the request was not executed"
	errSyntax    replyError = "ERR syntax error"
	errTooLarge  replyError = "ERR the request exceeds 1 GB"
	errCrossSlot replyError = "CROSSSLOT Keys in request don't hash to the same slot"
)

// These are shared, and never modified.
var (
	replyOK     = []byte("+OK\r\n")
	replyPong   = []byte("+PONG\r\n")
	replyQueued = []byte("+QUEUED\r\n")
)

// Redis returns the front end for Redis and Valkey clients.
func Redis() Frontend {
	return Frontend{Open: openRedis, Refusal: "-ERR max number of clients reached\r\n"}
}

type redisSession struct {
	c       *Client
	deliver func(i int, reply []byte) // s.deliverReply, bound once
	parser  resp.Parser
	args    [][]byte
	ahead   []byte // input that was read during a blocking command
	quit    error  // why the connection ends after this request

	// The current request.
	route  redis.Route
	size   int
	behind int            // the bytes of input that follow it
	needs  scriptProgress // see call

	created               time.Time
	v3                    bool
	name, lib, libVersion string
	readOnly              bool // READONLY, or the reader endpoint
	login                 login
	multi                 *transaction
	watch                 watch
	subscriptions         subscriptions
	tracking              tracking
	scripts               sentScripts
}

func openRedis(c *Client) Session {
	s := &redisSession{c: c, created: time.Now(), readOnly: c.reader}
	s.deliver, c.hooks = s.deliverReply, s
	s.expireLoginAfter(loginTimeout)
	return s
}

// Feed implements Session.
func (s *redisSession) Feed(in []byte) (taken int, err error) {
	for taken < len(in) && s.quit == nil && s.ahead == nil && !s.c.ending.Load() {
		args, n, err := s.next(in[taken:])
		if err != nil {
			_ = s.answer(resp.AppendError(nil, "ERR Protocol error: "+err.Error()))
			s.quit = err
		} else if n == 0 && len(in)-taken > maxRequest {
			_ = s.answer(errTooLarge.reply())
			s.quit = errTooLarge
		}
		if n == 0 {
			break
		}
		if taken += n; len(args) > 0 {
			s.size, s.behind = n, len(in)-taken
			s.request(args)
		}
		if clear(args); cap(args) <= keepArgs {
			s.args = args
		}
	}
	s.run()
	if s.ahead != nil {
		s.c.in.add(s.ahead)
		s.ahead = nil
	}
	return taken, s.quit
}

// next parses a request. A client that has not logged in may send only small ones.
func (s *redisSession) next(in []byte) ([][]byte, int, error) {
	args, n, err := s.parser.Next(in, s.args, &resp.Limits{MaxBulk: maxBulk, Unauthent: s.login.user == ""})
	if err != nil && (errors.Is(err, resp.ErrCountUnauth) || errors.Is(err, resp.ErrBulkUnauth)) && s.authenticated() == nil {
		s.parser = resp.Parser{}
		return s.parser.Next(in, s.args, &resp.Limits{MaxBulk: maxBulk})
	}
	return args, n, err
}

func (s *redisSession) request(args [][]byte) {
	var err error
	s.route, err = s.c.g.commands.Route(args)
	if s.route.Name == "" && (bytes.EqualFold(args[0], []byte("post")) || bytes.EqualFold(args[0], []byte("host:"))) {
		s.quit = errors.New("HTTP request")
		return
	}
	if err == nil && !s.route.NoAuth {
		err = s.authenticated()
	}
	if err == nil && !s.v3 && !s.route.Listener && s.subscriptions.any() {
		err = errSubscribed(s.route.Name)
	}
	if err == nil {
		err = s.dispatch(args)
	}
	if err != nil {
		if s.multi != nil && !errors.Is(err, errNestedMulti) && !errors.Is(err, errWatchInMulti) {
			s.multi.broken = true
		}
		if reply := resp.AppendError(nil, err.Error()); errors.Is(err, errThrottled) {
			s.c.batch.addReply(reply, call{})
		} else {
			_ = s.answer(reply)
		}
	}
	if s.c.Full() {
		s.run()
	}
}

func unsupported(name, where string) error {
	return replyError(fmt.Sprintf("ERR '%s' is not supported %sby a serverless cache", name, where))
}

// forward queues a request for the node that serves its keys.
func forward(s *redisSession, args [][]byte) error {
	if s.route.Blocks || s.size >= maxBatchBytes {
		s.run()
	}
	s.queue(args)
	if s.route.Blocks {
		if ahead := s.c.whileBlocked(s.behind, func() { s.c.Run(s.deliverBlocked) }); len(ahead) > 0 {
			s.ahead = ahead
		}
	}
	return nil
}

func (s *redisSession) queue(args [][]byte) {
	b, k := &s.c.batch, callOf(s.route)
	k.size, k.needs = s.size, s.needs
	b.add(changelog.AppendCommand(s.tracking.appendPrefix(b.requests, &k), args), k)
}

// forwardAlone forwards a request that may involve all shards, so it is ordered with all others.
func forwardAlone(s *redisSession, args [][]byte) error {
	if t := s.c.g.topology.Load(); t.cluster && time.Since(t.made) > keylessCheck {
		s.c.g.refresh()
	}
	// The node calls the other shards, and reports an error if their slots are moving.
	for wait := (backoff{}); ; {
		reply, _ := s.roundTrip(callOf(s.route), changelog.AppendCommand(nil, args))
		if err := errorOf(reply); !s.route.Idempotent || !temporary(err) || errors.Is(err, errUnavailable) || !s.c.hold(&wait) {
			return s.answer(s.c.g.hideAddresses(reply))
		}
	}
}

// hideAddresses removes the addresses of nodes from an error reply.
func (g *Gateway) hideAddresses(reply []byte) []byte {
	if reply[0] == '-' {
		nodes := g.topology.Load().nodes
		for _, n := range nodes {
			reply = bytes.ReplaceAll(reply, []byte(n.Address), []byte("(internal)"))
		}
	}
	return reply
}

// roundTrip runs one call after all earlier requests. It returns a copy of the reply, and the link that was last tried.
func (s *redisSession) roundTrip(k call, request []byte) (reply []byte, served *link) {
	s.run()
	b := &s.c.batch
	b.add(append(b.requests, request...), k)
	s.c.Run(func(_ int, r []byte) { reply, served = bytes.Clone(r), b.calls[0].served })
	return reply, served
}

// answer gives the current request a reply, behind those of the batch. It keeps reply, and returns nil.
func (s *redisSession) answer(reply []byte) error {
	s.c.batch.addReply(reply, call{kind: callOf(s.route).kind, size: max(s.size, 1)})
	return nil
}

func (s *redisSession) run() { s.c.Run(s.deliver) }

// deliverReply writes a reply and charges for it. A call without a size is free.
func (s *redisSession) deliverReply(i int, reply []byte) {
	s.c.Write(reply)
	if k := &s.c.batch.calls[i]; k.size > 0 {
		s.c.Charge(k.kind, k.size+len(reply), reply[0] != '-')
	}
}

// deliverBlocked is deliverReply for a blocking command, whose wait is not latency.
func (s *redisSession) deliverBlocked(i int, reply []byte) {
	s.c.setBusy(true)
	if s.c.received = time.Now(); reply[0] != '-' || !s.c.ending.Load() {
		s.deliverReply(i, reply)
	}
}

// connect implements sessionHooks. The link becomes the client's user before anything of the client's is sent on it.
func (s *redisSession) connect(n *node, mode linkMode) (*link, error) {
	var setup [][]byte
	if s.v3 || mode == forMessages {
		setup = append(setup, changelog.AppendText(nil, "HELLO", "3"))
	}
	l, err := s.c.g.dial(n, mode, setup...)
	if err != nil {
		return nil, err
	}
	setup = [][]byte{changelog.AppendText(nil, "CACHESRV", "ASSUME", s.login.user, s.login.credential)}
	tracks := mode == toPrimary && s.tracking.on()
	if tracks {
		setup = append(setup, s.tracking.commands...)
	}
	if _, err = l.exchange(setup...); err != nil {
		l.close()
		if hasCode(err, "WRONGPASS") {
			s.quit = errRevoked
			return nil, rejectedError{errRevoked}
		}
		if hasCode(err, "ERR", "NOPERM") {
			return nil, rejectedError{err}
		}
		return nil, err
	}
	if tracks {
		l.pump(s.c, s.c.push)
	} else if mode == forMessages {
		l.pump(s.c, s.subscriptions.receiver(s.c, s.v3))
	}
	return l, nil
}

// dropped implements sessionHooks.
func (s *redisSession) dropped(l *link) {
	if l.mode == toPrimary && s.tracking.on() {
		s.invalidateAll()
	}
	if l.mode == forMessages {
		s.subscriptions.lostLink = true
	}
}

// maintain implements sessionHooks.
func (s *redisSession) maintain() error {
	if err := s.checkLogin(); err != nil {
		return err
	}
	if err := s.resubscribe(); err != nil {
		return err
	}
	if err := s.retrack(); err != nil {
		return err
	}
	return s.quit
}

// engaged implements sessionHooks.
func (s *redisSession) engaged() bool { return s.multi != nil || s.watch.link != nil }

// close implements sessionHooks.
func (s *redisSession) close() {
	s.expireLoginAfter(0)
	s.scripts.clear()
}

// reconnect drops all links, because what they were opened with has changed.
func (s *redisSession) reconnect() {
	s.c.dropLinks(func(*link) bool { return true })
	if s.subscriptions.any() || s.tracking.on() {
		s.c.wake()
	}
}

// chooseReadSource applies READONLY. Watched and tracked keys are read from the primary, which reports their changes.
func (s *redisSession) chooseReadSource() {
	s.c.readsReplicas = s.readOnly && s.watch.link == nil && !s.tracking.on()
}

// QUIT
func cmdQUIT(s *redisSession, _ [][]byte) error {
	s.quit = io.EOF
	return s.answer(replyOK)
}
