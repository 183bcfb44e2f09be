// REPLCONF: what a client that wants the data, or the stream of changes, says of itself.

package replication

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Handshake is what a client said with REPLCONF before it asked for the data.
type Handshake struct {
	Port    int    // on which it listens itself
	address string // under which others are to reach it, "" for that of its connection

	eofMark bool // it takes data whose length is not known before
	psync2  bool // it is told the id of the stream when it goes on
	timed   bool // it takes hashes with fields that expire
	valkey  bool // as Valkey 9 writes them

	versioned bool // it has announced a version, as Valkey does from 8.0 on
	redis8    bool // it has announced a capability that came with Redis 8.0

	restore bool // it is this server's own primary, which has lost its data

	rdbOnly             bool // it wants the data, and no changes
	filtered, functions bool // it wants only parts of the data: functions, or nothing at all
}

// REPLCONF [option value …]
func cmdREPLCONF(c Request) error {
	if len(c.Args)%2 == 0 {
		return command.ErrSyntax
	}
	for args := c.Args[1:]; len(args) > 0; args = args[2:] {
		name, v := args[0], args[1]
		switch {
		case command.EqualFold(name, "listening-port"):
			port, ok := resp.ParseInt(v)
			if !ok {
				return command.ErrNotInt
			}
			c.handshake.Port = int(port)
		case command.EqualFold(name, "ip-address"):
			if len(v) > maxAddressLength {
				return command.Errorf("ERR REPLCONF ip-address provided by replica instance is too long: %d bytes", len(v))
			}
			c.handshake.address = string(v)
		case command.EqualFold(name, "capa"): // servers say more than we know
			c.handshake.eofMark = c.handshake.eofMark || command.EqualFold(v, "eof")
			c.handshake.psync2 = c.handshake.psync2 || command.EqualFold(v, "psync2")
			c.handshake.timed = c.handshake.timed || command.EqualFold(v, "rdb12")
			c.handshake.redis8 = c.handshake.redis8 || command.EqualFold(v, "rdb-channel-repl")
			c.handshake.restore = c.handshake.restore || command.EqualFold(v, "restore")
		case command.EqualFold(name, "version"): // only Valkey has come as far as 9; this server says so too, and what it can besides
			major, _, _ := strings.Cut(string(v), ".")
			n, _ := strconv.Atoi(major)
			c.handshake.valkey, c.handshake.versioned = n >= 9 && !c.handshake.timed, true
		case command.EqualFold(name, "ack"):
			return c.acknowledge(args)
		case command.EqualFold(name, "getack"):
			return nil // only in the stream, where it is for the replica
		case command.EqualFold(name, "rdb-only"):
			switch n, ok := resp.ParseInt(v); {
			case !ok:
				return command.ErrNotInt
			case n < 0 || n > 1:
				return command.ReplyError("ERR value is out of range, value must between 0 and 1")
			default:
				c.handshake.rdbOnly = n == 1
			}
		case command.EqualFold(name, "rdb-filter-only"):
			parts, err := config.SplitWords(string(v))
			if err != nil {
				return command.ReplyError("ERR Missing rdb-filter-only values")
			}
			c.handshake.filtered, c.handshake.functions = true, false
			for _, part := range parts {
				if !strings.EqualFold(part, "functions") {
					return command.Errorf("ERR Unsupported rdb-filter-only option: %s", part)
				}
				c.handshake.functions = true
			}
		default:
			return command.Errorf("ERR Unrecognized REPLCONF option: %s", command.CString(name, len(name)))
		}
	}
	c.OK()
	return nil
}

// maxAddressLength is how long an address in digits may be, the longest form of IPv6 included.
const maxAddressLength = 45

// acknowledge is REPLCONF ACK offset [FACK offset]. It is never answered, least of all to somebody who is no replica.
func (c Request) acknowledge(args [][]byte) error {
	if c.Link == nil {
		return nil
	}
	written, ok := resp.ParseInt(args[1])
	if !ok || written < 0 {
		return nil
	}
	synced := int64(0)
	if len(args) >= 4 && command.EqualFold(args[2], "fack") {
		synced, _ = resp.ParseInt(args[3])
	}
	c.Link.acknowledged(uint64(written), uint64(max(synced, 0)))
	return nil
}
