//go:build linux

// session: the requests of one client, their batch and their replies.

package memcache

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/memcached"
	"github.com/cachesrv/cachesrv/service/internal/gateway"
)

const (
	itemSize = 1 << 20 // memcached's default

	maxBatch   = 256      // operations, including those that need no node
	keyCost    = 1 << 10  // each key of a multi-get is charged at least these bytes, which are one ECPU
	keptBuffer = 16 << 10 // larger buffers are released after each Feed
)

// server is the state that the sessions of a gateway share.
type server struct {
	grammar *memcached.Grammar
	now     func() time.Time
	cas     casSource
	flush   delayedFlush
	stats   counters

	register sync.Once
	script   []byte // the SHA-1 of item.lua
}

// Frontend returns the front end for one gateway.
func Frontend() gateway.Frontend { return newServer(time.Now).frontend() }

func newServer(now func() time.Time) *server {
	srv := &server{grammar: memcached.NewGrammar(itemSize), now: now}
	srv.cas.init()
	return srv
}

func (srv *server) frontend() gateway.Frontend {
	return gateway.Frontend{Open: srv.open, Refusal: "ERROR Too many open connections\r\n"}
}

func (srv *server) open(c *gateway.Client) gateway.Session {
	srv.register.Do(func() { srv.script = []byte(c.RegisterScript(itemScript)) })
	return &session{server: srv, client: c, parser: srv.grammar.NewParser()}
}

type session struct {
	*server
	client *gateway.Client
	parser *memcached.Parser
	began  bool // the first byte has shown that the protocol is not the binary one

	batch    []operation
	outdated [][]byte // keys whose old value must not outlive a failed set
	out      []byte   // the reply being built
	item     []byte   // the item being queued
}

// request is a parsed request and the state of its reply.
type request struct {
	memcached.Request
	command *command
	time    time.Time
	size    int    // of the request on the wire, until an operation has accounted for it
	cost    int    // in bytes, of the operations that have finished
	pending int    // operations with a key that have not
	cas     uint64 // that the item gets
	failed  bool   // an error has been sent, which ends the reply
}

// operation is a part of a request: a command for a node, or a fixed line of the reply.
type operation struct {
	*request
	key  []byte // nil for a fixed line
	line string
}

// Feed implements gateway.Session.
func (s *session) Feed(in []byte) (taken int, err error) {
	if !s.began && len(in) > 0 {
		if in[0] == binaryMagic {
			return s.refuseBinary(in)
		}
		s.began = true
	}
	for taken < len(in) && err == nil {
		r := &request{}
		var n int
		var ok bool
		if n, ok, err = s.parser.Next(in[taken:], &r.Request); n == 0 {
			break
		}
		if taken += n; ok {
			r.size, r.pending = n, 1
			err = s.handle(r)
		}
	}
	s.run()
	if errors.Is(err, memcached.ErrLineTooLong) {
		s.client.Write([]byte("CLIENT_ERROR line too long\r\n"))
	}
	s.release()
	return taken, err
}

// handle adds a request to the batch. It returns io.EOF for quit.
func (s *session) handle(r *request) error {
	r.command, r.time = commands[r.Name], s.now()
	switch {
	case r.TooLarge && r.overwrites():
		s.outdated = append(s.outdated, r.Key)
		s.reply(r, r.Error)
		s.run()
	case r.Error != "":
		s.reply(r, r.Error)
	case r.command == nil:
		s.reply(r, "CLIENT_ERROR "+r.Name+" is not supported by a serverless cache")
	case r.command.quits:
		return io.EOF
	case r.command.local || s.admit(r):
		r.command.start(s, r)
	}
	return nil
}

// overwrites reports whether the request is a set. If that fails for its size or for lack of memory, memcached deletes
// the old value, which the client believes to be replaced.
func (r *request) overwrites() bool { return r.command != nil && r.command.overwrites }

// admit applies the ECPU limit and a delayed flush that is due. If it returns false, the request has its error.
func (s *session) admit(r *request) bool {
	if !s.client.Admit() {
		if !r.NoReply {
			s.reply(r, "SERVER_ERROR the cache's ECPU limit has been reached")
			return false
		}
		s.run() // there is no way to report that it was dropped, so it waits
		s.client.AwaitAdmission()
		r.time = s.now()
	}
	if err := s.flushIfDue(r.time); err != nil {
		s.reply(r, serverError(err.Error()))
		return false
	}
	return true
}

// reply adds a fixed line to the reply of r.
func (s *session) reply(r *request, line string) { s.add(operation{request: r, line: line}) }

// queue adds an operation with its command.
func (s *session) queue(o operation, command ...[]byte) {
	s.client.Queue(command...)
	s.add(o)
}

func (s *session) add(o operation) {
	if s.batch = append(s.batch, o); len(s.batch) >= maxBatch || s.client.Full() {
		s.run()
	}
}

// encode returns the stored form of an item, which is valid until the next call.
func (s *session) encode(h header, value []byte) []byte {
	s.item = append(h.append(s.item[:0]), value...)
	return s.item
}

// run executes the batch and writes its replies.
func (s *session) run() {
	rest := s.batch
	writeLines := func() {
		for ; len(rest) > 0 && rest[0].key == nil; rest = rest[1:] {
			s.writeLine(rest[0].line)
			s.send(rest[0].request)
		}
	}
	if writeLines(); len(rest) > 0 {
		s.client.Run(func(_ int, reply []byte) {
			s.finish(rest[0], reply)
			rest = rest[1:]
			writeLines()
		})
	}
	clear(s.batch)
	s.batch = s.batch[:0]
	if len(s.outdated) > 0 {
		for _, key := range s.outdated {
			s.client.Queue([]byte("DEL"), key)
		}
		s.client.Run(func(int, []byte) {}) // the client already has the error of its set
		s.outdated = nil
	}
}

// finish writes the reply to one operation, and charges the request after its last one.
func (s *session) finish(o operation, raw []byte) {
	var failure string
	reply, err := gateway.ParseReply(raw)
	switch {
	case err != nil:
		failure = serverError(err.Error())
	case reply.Type == '-' && bytes.HasPrefix(reply.Text, []byte("OOM ")):
		if failure = "SERVER_ERROR out of memory storing object"; o.overwrites() {
			s.outdated = append(s.outdated, o.key)
		}
	case reply.Type == '-':
		failure = serverError(string(reply.Text))
	default:
		if res := parseResult(reply); res.status == foreign {
			failure = serverError("the stored value is not a Memcached item")
		} else {
			o.command.finish(s, o, res)
		}
	}
	if failure != "" {
		s.writeLine(failure)
	}
	o.size, o.cost = 0, o.cost+max(o.size+len(s.out), keyCost)
	s.send(o.request)
	o.failed = o.failed || failure != ""
	if o.pending--; o.pending == 0 {
		s.client.Charge(o.command.kind, o.cost, !o.failed)
	}
}

func serverError(text string) string { return "SERVER_ERROR " + strings.TrimPrefix(text, "ERR ") }

func (s *session) writeLine(line string) { s.out = append(append(s.out, line...), "\r\n"...) }

// send passes what has been written for r to the client.
func (s *session) send(r *request) {
	if !r.NoReply && !r.failed {
		s.client.Write(s.out)
	}
	s.out = s.out[:0]
}

// release keeps a connection from holding on to the buffers of its largest request.
func (s *session) release() {
	if cap(s.out) > keptBuffer {
		s.out = nil
	}
	if cap(s.item) > keptBuffer {
		s.item = nil
	}
}

const (
	binaryMagic        = 0x80
	binaryHeader       = 24
	binaryNotSupported = 0x83
)

// refuseBinary answers the first request of the binary protocol in that protocol, and closes the connection.
func (s *session) refuseBinary(in []byte) (int, error) {
	if len(in) < binaryHeader {
		return 0, nil
	}
	const text = "A serverless cache does not support the binary protocol"
	response := make([]byte, binaryHeader)
	response[0], response[1] = binaryMagic+1, in[1]
	binary.BigEndian.PutUint16(response[6:], binaryNotSupported)
	binary.BigEndian.PutUint32(response[8:], uint32(len(text)))
	copy(response[12:16], in[12:16]) // the opaque value
	s.client.Write(response)
	s.client.Write([]byte(text))
	return len(in), io.EOF
}
