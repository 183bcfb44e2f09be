// transport: Raft RPCs to and from other members.

package member

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// transport sends a request as a type byte and a body. The response is an error text ("" on success) and a body.
// Everything but the type byte is MessagePack. This is wire-compatible with raft.NetworkTransport, which however has
// half a megabyte of buffers per member, and needs more than one connection to each.
type transport struct {
	dial             func(to raft.ServerAddress, timeout time.Duration) (net.Conn, error)
	local            func() raft.ServerAddress
	quit             <-chan struct{}
	asked            chan raft.RPC                  // incoming requests for Raft
	heartbeatHandler atomic.Pointer[func(raft.RPC)] // handles heartbeats, which must not queue behind requests that wait for the disk
	led              led
	lines            pool[*line]
}

// line is a connection that carries requests in one direction.
type line struct {
	net.Conn
	r   *bufio.Reader
	w   *bufio.Writer
	in  *codec.Decoder
	out *codec.Encoder
}

const (
	transportTimeout = 2 * callTimeout // for a reply, and for each piece of a snapshot
	snapshotPiece    = 256 << 10       // bytes
)

// The request types, sent as the first byte.
const (
	appendEntries byte = iota
	requestVote
	installSnapshot
	timeoutNow
	requestPreVote
)

// messagePack encodes times in the format of earlier releases.
var messagePack = func() *codec.MsgpackHandle {
	h := &codec.MsgpackHandle{}
	h.TimeNotBuiltin = true
	return h
}()

func newTransport(dial func(raft.ServerAddress, time.Duration) (net.Conn, error), local func() raft.ServerAddress, quit <-chan struct{}) *transport {
	return &transport{dial: dial, local: local, quit: quit, asked: make(chan raft.RPC), led: led{last: time.Now()}}
}

func newLine(conn net.Conn) *line {
	l := &line{Conn: conn, r: bufio.NewReader(conn), w: bufio.NewWriter(conn)}
	l.in, l.out = codec.NewDecoder(l.r, messagePack), codec.NewEncoder(l.w, messagePack)
	return l
}

// call sends an RPC to a member. It retries if an idle connection fails, since that may have led to an earlier process.
// Raft tolerates duplicate requests.
func (t *transport) call(to raft.ServerAddress, kind byte, request, reply any) error {
	for {
		l, idle := t.lines.take(string(to))
		if !idle {
			conn, err := t.dial(to, transportTimeout)
			if err != nil {
				return err
			}
			l = newLine(conn)
		}
		_ = l.SetDeadline(time.Now().Add(transportTimeout))
		refusal, err := l.call(kind, request, reply, nil)
		if err == nil {
			t.lines.giveBack(string(to), l)
			return refusal
		}
		_ = l.Close()
		if !idle || errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
	}
}

// call sends a request, followed by data if that is not nil, and reads the reply. After a non-nil err the connection is
// unusable.
func (l *line) call(kind byte, request, reply any, data io.Reader) (refusal, err error) {
	_ = l.w.WriteByte(kind) // Flush returns its error
	if err := l.out.Encode(request); err != nil {
		return nil, err
	}
	if err := l.w.Flush(); err != nil {
		return nil, err
	}
	if data != nil {
		if _, err := io.Copy(l.Conn, data); err != nil {
			return nil, err
		}
	}
	var text string
	if err := l.in.Decode(&text); err != nil {
		return nil, err
	}
	if err := l.in.Decode(reply); err != nil {
		return nil, err
	}
	if text != "" {
		refusal = errors.New(text)
	}
	return refusal, nil
}

// serve handles the requests on a connection until it closes.
func (t *transport) serve(conn net.Conn) error {
	for l := newLine(conn); ; {
		if err := t.answer(l); err != nil {
			return err
		}
		if err := l.w.Flush(); err != nil {
			return err
		}
	}
}

func (t *transport) answer(l *line) error {
	kind, err := l.r.ReadByte()
	if err != nil {
		return err
	}
	replies := make(chan raft.RPCResponse, 1)
	q := raft.RPC{RespChan: replies}
	switch kind {
	case appendEntries:
		q.Command = &raft.AppendEntriesRequest{}
	case requestVote:
		q.Command = &raft.RequestVoteRequest{}
	case installSnapshot:
		q.Command = &raft.InstallSnapshotRequest{}
	case timeoutNow:
		q.Command = &raft.TimeoutNowRequest{}
	case requestPreVote:
		q.Command = &raft.RequestPreVoteRequest{}
	default:
		return fmt.Errorf("unknown request %d", kind)
	}
	if err := l.in.Decode(q.Command); err != nil {
		return err
	}
	if s, is := q.Command.(*raft.InstallSnapshotRequest); is {
		q.Reader = io.LimitReader(l.r, s.Size)
	}
	take := t.heartbeatHandler.Load()
	if a, is := q.Command.(*raft.AppendEntriesRequest); is && isHeartbeat(a) && take != nil {
		(*take)(q)
	} else {
		select {
		case t.asked <- q:
		case <-t.quit:
			return net.ErrClosed
		}
	}
	select {
	case r := <-replies:
		if a, is := r.Response.(*raft.AppendEntriesResponse); is && a.Success && !t.led.acknowledge(q.Command.(*raft.AppendEntriesRequest).Term, time.Now()) {
			return errDeposed
		}
		text := ""
		if r.Error != nil {
			text = r.Error.Error()
		}
		if err := l.out.Encode(text); err != nil {
			return err
		}
		return l.out.Encode(r.Response)
	case <-t.quit:
		return net.ErrClosed
	}
}

// isHeartbeat reports whether a request is a pure heartbeat.
func isHeartbeat(q *raft.AppendEntriesRequest) bool {
	return q.PrevLogEntry == 0 && q.PrevLogTerm == 0 && q.LeaderCommitIndex == 0 && len(q.Entries) == 0
}

// The methods of raft.Transport:

func (t *transport) Consumer() <-chan raft.RPC                                { return t.asked }
func (t *transport) LocalAddr() raft.ServerAddress                            { return t.local() }
func (t *transport) EncodePeer(_ raft.ServerID, at raft.ServerAddress) []byte { return []byte(at) }
func (t *transport) DecodePeer(at []byte) raft.ServerAddress                  { return raft.ServerAddress(at) }
func (t *transport) SetHeartbeatHandler(take func(raft.RPC))                  { t.heartbeatHandler.Store(&take) }

// AppendEntriesPipeline is not supported: entries are rare, and those that arrive while others are in flight are
// batched.
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	return t.call(to, appendEntries, q, r)
}

func (t *transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, q *raft.RequestVoteRequest, r *raft.RequestVoteResponse) error {
	return t.call(to, requestVote, q, r)
}

func (t *transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, q *raft.RequestPreVoteRequest, r *raft.RequestPreVoteResponse) error {
	return t.call(to, requestPreVote, q, r)
}

func (t *transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, q *raft.TimeoutNowRequest, r *raft.TimeoutNowResponse) error {
	return t.call(to, timeoutNow, q, r)
}

// InstallSnapshot uses a dedicated connection, since the peer may not have read all of a snapshot that it rejects.
func (t *transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, q *raft.InstallSnapshotRequest, r *raft.InstallSnapshotResponse, data io.Reader) error {
	conn, err := t.dial(to, transportTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(transportTimeout * time.Duration(1+q.Size/snapshotPiece)))
	refusal, err := newLine(conn).call(installSnapshot, q, r, data)
	return errors.Join(refusal, err)
}
