//go:build linux

// Calls of item.lua, and the results of all operations on an item.

package memcache

import (
	_ "embed"
	"encoding/binary"
	"strconv"

	"github.com/cachesrv/cachesrv/service/internal/gateway"
)

//go:embed item.lua
var itemScript string

// scriptCall holds the arguments of item.lua.
//
//	op      options                                                number
//	get     v return the value, l the idle time; p choose no       the longest TTL in ms for r
//	        client to recache, w choose this one, r if it expires
//	touch
//	swap    I accept an older CAS value, and store as stale
//	delete  I mark as stale instead, x empty instead
//	extend  P prepend                                              the longest value without flags
//	count   D decrement                                            the delta
type scriptCall struct {
	op       string
	header   header // of the new item; the changes that keep the item use only the CAS value
	value    []byte
	compare  bool // the item must have the CAS value expected
	expected uint64
	options  string
	number   uint64
	ttl      ttl // for an existing item
	create   ttl // if set, a missing item is created from header and value
}

func (s *session) queueScript(o operation, c scriptCall) {
	var expected []byte
	if c.compare {
		expected = binary.BigEndian.AppendUint64(nil, c.expected)
	}
	s.queue(o, []byte("EVALSHA"), s.script, []byte("1"), o.key, []byte(c.op), s.encode(c.header, c.value), expected,
		[]byte(c.options), strconv.AppendUint(nil, c.number, 10),
		[]byte(c.ttl.option), c.ttl.argument(), []byte(c.create.option), c.create.argument())
}

// status is the outcome of an operation. The values are those that item.lua returns.
type status string

const (
	done       status = "done"
	missing    status = "missing" // also for a SET whose condition does not hold
	created    status = "created"
	won        status = "won" // done, and the client is to recache the item
	differs    status = "differs"
	tooLarge   status = "too large"
	notANumber status = "not a number"
	foreign    status = "foreign" // the string is not an item
)

// result is a node's reply. Which fields are set depends on the operation.
type result struct {
	status status
	header
	value []byte // aliases the reply
	size  int64  // of the value, even if that was not requested
	ttl   int64  // in seconds before the operation, -1 for none
	idle  int64  // seconds
}

// parseResult converts a reply other than an error.
func parseResult(reply gateway.Reply) (r result) {
	switch {
	case reply.Null, reply.Type == ':' && reply.Int == 0:
		return result{status: missing}
	case reply.Type == '$':
		return itemResult(done, reply.Text)
	case len(reply.Elements) == 0:
		return result{status: done}
	}
	fields := reply.Elements
	if r.status = status(fields[0].Text); len(fields) > 1 {
		r = itemResult(r.status, fields[1].Text)
	}
	numbers := [3]int64{0, -1, 0}
	for i := 2; i < len(fields) && i-2 < len(numbers); i++ {
		numbers[i-2] = fields[i].Int
	}
	r.size, r.ttl, r.idle = numbers[0], roundUp(numbers[1]), numbers[2]
	return r
}

func itemResult(st status, stored []byte) result {
	h, value, ok := splitItem(stored)
	if !ok {
		st = foreign
	}
	return result{status: st, header: h, value: value}
}
