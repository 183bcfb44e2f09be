// REPLCONF: the options and capabilities that a client announces for a sync.

package replication

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Handshake is what a client announced with REPLCONF before it requested a sync.
type Handshake struct {
	Port    int    // its listening port
	address string // its announced address; "" for that of the connection

	eofMark  bool // accepts a snapshot of unknown length, delimited by an EOF mark
	psync2   bool // accepts a replication ID in +CONTINUE
	timed    bool // supports hash field expiration
	valkey   bool // supports it in the format of Valkey 9
	modules  bool // has JSON and the probabilistic types built in, unlike earlier releases of cachesrv
	suggests bool // also has suggestions, synonyms and spelling dictionaries

	versioned bool // announced a version, as Valkey does since 8.0
	redis8    bool // announced a capability introduced in Redis 8.0

	identity psync.Identity // its membership of a group; zero if it has reported none

	region string // it is the head of this secondary region; "" for a replica
	epoch  int64  // its global-epoch

	restore bool // it is this server's own primary, recovering lost data

	rdbOnly             bool // requests a snapshot without the stream
	filtered, functions bool // requests a filtered snapshot: functions only, or empty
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
		case command.EqualFold(name, "capa"): // unknown capabilities are ignored
			c.handshake.eofMark = c.handshake.eofMark || command.EqualFold(v, "eof")
			c.handshake.psync2 = c.handshake.psync2 || command.EqualFold(v, "psync2")
			c.handshake.timed = c.handshake.timed || command.EqualFold(v, "rdb12")
			c.handshake.modules = c.handshake.modules || command.EqualFold(v, "module-types")
			c.handshake.suggests = c.handshake.suggests || command.EqualFold(v, "suggestions")
			c.handshake.redis8 = c.handshake.redis8 || command.EqualFold(v, "rdb-channel-repl")
			c.handshake.restore = c.handshake.restore || command.EqualFold(v, "restore")
		case command.EqualFold(name, "version"): // 9 or later is Valkey, or cachesrv, which also announces rdb12
			major, _, _ := strings.Cut(string(v), ".")
			n, _ := strconv.Atoi(major)
			c.handshake.valkey, c.handshake.versioned = n >= 9 && !c.handshake.timed, true
		case command.EqualFold(name, "identity"):
			return c.exchangeIdentities(v)
		case command.EqualFold(name, "global"):
			return c.serveRegion(v)
		case command.EqualFold(name, "ack"):
			return c.acknowledge(args)
		case command.EqualFold(name, "getack"):
			return nil // only meaningful in the stream from a primary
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

var errNotInGroup error = command.ReplyError("NOMASTERLINK this server is not in the replica's group at the moment")
var errNotPromoted error = command.ReplyError("NOMASTERLINK this server is not the primary of its group yet")

// exchangeIdentities handles REPLCONF identity: it records the replica's, and replies with this server's.
func (c Request) exchangeIdentities(text []byte) error {
	replica, err := psync.ParseIdentity(text)
	if err != nil {
		return command.ErrSyntax
	}
	own, joined := c.mgr.Group.Identity()
	if !c.mgr.Group.On || replica.Member == "" { // a standalone server may follow a member, such as the node that has taken it over
		own = psync.Identity{Group: c.mgr.settings.Get("replication-identity")}
	} else if !joined {
		return errNotInGroup
	}
	c.handshake.identity = replica
	c.Status(own.Reply()[1:])
	return nil
}

// maxAddressLength is the maximum length of a numeric address, including the longest IPv6 form.
const maxAddressLength = 45

// acknowledge handles REPLCONF ACK offset [FACK offset]. It never replies, even if the client is not a replica.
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
