//go:build linux

// What the implementation of a client protocol is written against.

package gateway

import (
	"bytes"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Frontend is a protocol that clients speak.
type Frontend struct {
	Open    func(*Client) Session
	Refusal string // sent to a client beyond the connection limit
}

// Session is the protocol state of one connection. It and its Client are used by that connection's goroutine only.
type Session interface {
	// Feed handles the complete requests at the start of in, and returns their length. It is called again with the rest:
	// at once if it took something, otherwise when more has arrived. in is valid until Feed returns. An error closes the
	// connection once the output has been sent.
	Feed(in []byte) (taken int, err error)
}

// Write appends to the client's output. A reply may be written in pieces.
func (c *Client) Write(p []byte) {
	if len(c.out)+len(p) > batchBuffer {
		c.flush()
		if len(p) > batchBuffer {
			c.transmit(p)
			return
		}
	}
	c.out = append(c.out, p...)
}

// Queue adds a Redis command to the batch, to be sent to the node that serves its keys. It copies args.
func (c *Client) Queue(args ...[]byte) {
	route, err := c.g.commands.Route(args)
	if err != nil {
		c.batch.addReply(resp.AppendError(nil, err.Error()), call{})
		return
	}
	c.batch.add(changelog.AppendCommand(c.batch.requests, args), callOf(route))
}

func callOf(r redis.Route) call {
	k := call{slot: r.Slot, replies: 1, repeatable: !r.Writes, blocks: r.Blocks, fromReplica: r.Reads && r.Slot >= 0}
	if r.Reads {
		k.kind = Read
	} else if r.Writes {
		k.kind = Write
	}
	return k
}

// Full reports whether the batch should run before more is queued.
func (c *Client) Full() bool {
	return len(c.batch.calls) >= maxBatchCalls || len(c.batch.requests)+c.batch.answered >= maxBatchBytes
}

// Broadcast runs a command on every primary, and returns their replies. The command must be idempotent: it is repeated
// if a slot moves meanwhile. An error reply of any primary is returned as the error. The batch must be empty.
func (c *Client) Broadcast(args ...[]byte) ([][]byte, error) {
	replies, err := c.broadcast(args)
	for _, reply := range replies {
		if err == nil {
			err = errorOf(reply)
		}
	}
	return replies, err
}

func (c *Client) broadcast(args [][]byte) ([][]byte, error) {
	route, err := c.g.commands.Route(args)
	if err != nil {
		return nil, err
	}
	t := c.g.topology.Load()
	if t.cluster { // a node does not refuse a command without keys when its slots have moved
		t = c.g.refresh()
	}
	for wait := (backoff{}); ; t = c.g.topology.Load() {
		if t.complete {
			var replies [][]byte
			for _, n := range t.primaries {
				c.batch.add(changelog.AppendCommand(c.batch.requests, args), call{node: n, replies: 1, repeatable: !route.Writes})
			}
			c.round(t, func(_ int, reply []byte) { replies = append(replies, bytes.Clone(reply)) })
			c.batch.reset()
			if len(replies) == len(t.primaries) && (!t.cluster || c.g.refresh().epoch == t.epoch) {
				return replies, nil
			}
		}
		if !c.hold(&wait) {
			return nil, errUnavailable
		}
	}
}

// RegisterScript makes EVALSHA of a script work on every node, including those that are added later.
func (c *Client) RegisterScript(body string) (sha string) {
	sha, _ = c.g.addScript(body, fromLoad) // only the Redis front end can fill the list
	return sha
}

// Stats returns the gateway's counters.
func (c *Client) Stats() Stats { return c.g.Stats() }

// Endpoint returns the cache's endpoint as host:port.
func (c *Client) Endpoint() string { return c.g.settings.Load().Endpoint }
