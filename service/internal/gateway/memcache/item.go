//go:build linux

// The stored form of an item, its CAS value and its expiry.

package memcache

import (
	"encoding/binary"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/memcached"
)

// headerSize is the length of the header: the CAS value (8 bytes) and the flags (4), both big-endian, and the marks.
// Snapshots contain this format, and item.lua depends on it.
const headerSize = 13

// The marks of an item, which meta commands set.
const (
	markStale  = 1 << iota // the value may be used while one client recaches it
	markWon                // a client has been chosen to recache it
	markBinary             // its key was sent in base64
)

type header struct {
	cas   uint64
	flags uint32
	marks byte
}

func (h header) append(dst []byte) []byte {
	return append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(dst, h.cas), h.flags), h.marks)
}

// splitItem returns the header and the value of a stored string, or false if it is too short to be an item.
func splitItem(stored []byte) (h header, value []byte, ok bool) {
	if len(stored) < headerSize {
		return header{}, nil, false
	}
	return header{binary.BigEndian.Uint64(stored), binary.BigEndian.Uint32(stored[8:]), stored[12]}, stored[headerSize:], true
}

// casSource issues increasing CAS values without stored state. A value is a Unix time in microseconds followed by
// instanceBits random bits, so a later gateway continues above its predecessor. Even if its clock is behind, it repeats
// a value for a key only if it draws the same bits and writes that key in the same microsecond.
type casSource struct {
	instance uint64
	last     atomic.Int64 // microseconds
}

const instanceBits = 11

func (c *casSource) init() { c.instance = rand.Uint64N(1 << instanceBits) }

func (c *casSource) next(now time.Time) uint64 {
	for {
		last := c.last.Load()
		if next := max(last+1, now.UnixMicro()); c.last.CompareAndSwap(last, next) {
			return uint64(next)<<instanceBits | c.instance
		}
	}
}

// ttl is an expiry as an option of GETEX or SET. Relative times stay relative, so that only the node's clock counts.
type ttl struct {
	option string
	ms     int64
}

var (
	noTTL   = ttl{option: "PERSIST"}
	keepTTL = ttl{option: "KEEPTTL"}
)

// maxDeadline is in the year 144,000. Later ones would overflow on the node, or lose precision in the script.
const maxDeadline = 1 << 52

func ttlOf(e memcached.Expiry, now time.Time) ttl {
	switch {
	case e == 0:
		return noTTL
	case e.Relative():
		return ttl{"PX", int64(e) * 1000}
	}
	return ttl{"PXAT", min(e.Deadline(now.UnixMilli()), maxDeadline)}
}

func (t ttl) argument() []byte { return strconv.AppendInt(nil, t.ms, 10) }

// secondsLeft returns the TTL that an expiry gives an item, or -1 for none.
func secondsLeft(e memcached.Expiry, now time.Time) int64 {
	if e == 0 {
		return -1
	}
	return roundUp(max(0, min(e.Deadline(now.UnixMilli()), maxDeadline)-now.UnixMilli()))
}

// roundUp converts the result of PTTL to seconds.
func roundUp(ms int64) int64 {
	if ms < 0 {
		return -1
	}
	return (ms + 999) / 1000
}
