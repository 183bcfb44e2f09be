// Blocking commands: their timeouts, and what a family knows about a blocked client.

package command

import (
	"math"
	"math/big"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Longest is from when on a time is no different from for ever.
const Longest = 100 * 365 * 24 * time.Hour

// Patience reads a time in seconds, as milliseconds: what is between two of them counts as the later.
func (c *Context) Patience(b []byte) (ms int64, err error) {
	if n, ok := resp.ParseInt(b); ok && n >= 0 && n < 1<<32 {
		return n * 1000, nil
	}
	f, ok := ParseLong(b)
	if !ok {
		return 0, errTimeoutFloat
	}
	if f.IsInf() && f.Sign() > 0 {
		return 0, errTimeoutRange
	}
	f.Mul(f, big.NewFloat(1000))
	ms, acc := f.Int64()
	switch {
	case f.Sign() > 0 && ms == math.MaxInt64:
		return 0, errTimeoutRange
	case f.Sign() > 0 && acc == big.Below:
		ms++
	case ms < 0:
		return 0, errTimeoutNeg
	}
	if ms > math.MaxInt64-c.Tx.Now() {
		return 0, errTimeoutRange
	}
	return ms, nil
}

// BlockTime reads a time in milliseconds.
func (c *Context) BlockTime(b []byte) (ms int64, err error) {
	ms, ok := resp.ParseInt(b)
	switch {
	case !ok:
		return 0, errTimeout
	case ms < 0:
		return 0, errTimeoutNeg
	case ms > 0 && ms+c.Tx.Now() < 0:
		return 0, errTimeoutRange
	}
	return ms, nil
}

// Waiter is a blocked client as its command's Ready function sees it. The client writes it before it blocks, and any
// goroutine that changes one of the keys reads it, under that key's lock.
type Waiter struct {
	DB   int
	Args [][]byte // a copy of the request

	Streams int          // XREAD and XREADGROUP: how many; their names and then their IDs are the last arguments
	GroupAt int          // XREADGROUP: the index of the group in Args
	MinIdle int64        // XREADGROUP CLAIM: pending entries idle for this many ms end the wait; otherwise -1
	Soon    atomic.Int64 // in how many ms an entry will have been idle that long; 0: none is pending
}

// Await ends a blocking command that found nothing: the client waits for the keys, which are locked, for at most ms
// (0: no timeout). A client that must not block gets the reply of a timeout at once.
func (c *Context) Await(keys []core.Key, ms int64) error {
	if c.DenyBlocking {
		c.NullArray()
		return nil
	}
	c.Host.Block(keys, ms)
	return nil
}
