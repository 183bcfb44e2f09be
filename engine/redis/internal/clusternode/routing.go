// Routing of the requests that the fast slot check does not admit: several keys, open slots, redirections.

package clusternode

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// OpenSlot is a request's slot while its keys are migrating one by one.
type OpenSlot struct {
	slot        int
	migratingTo string // the target shard; "" if the slot is not migrating
	importing   bool   // the slot is importing, and the client was redirected here with ASK
	many        bool   // the request has several keys
}

func (s *OpenSlot) Active() bool { return s.importing || s.migratingTo != "" }

// Route is the slow path of the dispatcher's findSlot.
func (c Request) Route(cmd *command.Row, r *Routes) error {
	slot, many, err := c.slotOf(cmd)
	if err != nil {
		if first := r.ShardOf(slot); first == nil {
			return command.ErrUnserved
		}
		return err
	}
	if slot < 0 {
		return nil
	}
	to := r.ShardOf(slot)
	if to == nil {
		return c.unserved(slot, r)
	}
	channels := c.usesShardChannels(cmd)
	writes := c.Has(cmd, command.Write)
	if !r.Up {
		switch {
		case channels:
			if !c.node.settings.Bool("cluster-allow-pubsubshard-when-down") {
				return command.ErrClusterDown
			}
		case !c.node.settings.Bool("cluster-allow-reads-when-down"):
			return command.ErrClusterDown
		case writes:
			return command.ErrReadsOnly
		}
	}
	if (r.IsPrimary || c.ReadOnly && !writes) && !channels { // a replica must not mistake a migrated key for a nonexistent one
		out, in := r.Opened(slot, false), r.Opened(slot, true)
		leave, come := out != nil && to == r.Shard, in != nil && (c.Asking || cmd.Flags&command.Asking != 0)
		switch {
		case (out != nil || in != nil) && cmd.Flags&command.Migrates != 0:
			return nil
		case (leave || come) && c.changesDatabase(cmd):
			return command.ErrTryAgain
		case leave:
			c.Open = OpenSlot{slot: slot, migratingTo: out.Peer, many: many}
			return nil
		case come:
			c.Open = OpenSlot{slot: slot, importing: true, many: many}
			return nil
		}
	}
	if to == r.Shard && (r.IsPrimary || (c.ReadOnly || channels) && !writes) {
		return nil
	}
	return c.Redirect("MOVED", slot, to)
}

// unserved returns the error for an unassigned slot.
func (c Request) unserved(slot int, now *Routes) error {
	left := c.node.left.Load()
	if left == nil || now.Shard != nil && !now.Shard.Empty() || time.Since(left.at) > departureGrace {
		return command.ErrUnserved
	}
	if to := left.ShardOf(slot); to != nil && !to.Leads(left.self) {
		return c.Redirect("MOVED", slot, to)
	}
	return command.ErrUnserved
}

// changesDatabase reports whether a request, or an earlier one in its transaction, accesses another database. While the
// slot's keys are migrating one by one, it is unknown which node has them in that database.
func (c Request) changesDatabase(cmd *command.Row) bool {
	if c.node.store.Databases() == 1 {
		return false
	}
	return cmd.NamesDB(c.Args) || c.Multi != nil && slices.ContainsFunc(c.Multi.Requests, func(q command.Queued) bool {
		return q.Cmd.Flags&command.Selects != 0 || q.Cmd.HasKeys() && len(q.Cmd.DBs) > 0
	})
}

// usesShardChannels reports whether a request, or one in its transaction, uses shard channels, which replicas serve
// too.
func (c Request) usesShardChannels(cmd *command.Row) bool {
	if cmd != c.node.table.Exec {
		return cmd.Flags&command.PubSub != 0
	}
	return slices.ContainsFunc(c.Multi.Requests, func(q command.Queued) bool { return q.Cmd.Flags&command.PubSub != 0 && len(q.Cmd.Keys) > 0 })
}

// Redirect returns a redirection to the primary of a shard.
func (c Request) Redirect(word string, slot int, to *cluster.Shard) error {
	p := to.Lead()
	if p == nil || p.Lost() {
		return command.ErrClusterDown
	}
	host, port := c.endpoint(p)
	return command.Redirection(word + " " + strconv.Itoa(slot) + " " + host + ":" + strconv.Itoa(port))
}

// endpoint returns a node's preferred endpoint for this client.
func (c Request) endpoint(m *group.Member) (host string, port int) {
	switch c.node.settings.Get("cluster-preferred-endpoint-type") {
	case "hostname":
		if host = m.Hostname; host == "" {
			host = "?"
		}
	case "ip":
		host = c.hostOf(m)
	}
	return host, c.portOf(m)
}

// hostOf returns a node's address for this client's IP version.
func (c Request) hostOf(m *group.Member) string {
	if c.Conn != nil {
		if at, ok := c.Conn.Remote().(*net.TCPAddr); ok && at.IP.To4() == nil {
			return cmp.Or(c.clientEndpoint(m).IPv6, m.Host)
		}
	}
	return cmp.Or(c.clientEndpoint(m).IPv4, m.Host)
}

// portOf returns a node's TLS or plaintext port, matching this client's connection.
func (c Request) portOf(m *group.Member) int {
	if c.Conn != nil && c.Conn.TLS() && m.TLSPort != 0 {
		return cmp.Or(c.clientEndpoint(m).TLSPort, m.TLSPort)
	}
	return cmp.Or(c.clientEndpoint(m).Port, m.Port)
}

// slotOf returns the common slot of the keys of a request or transaction, or -1 if there are no keys. many reports more
// than one distinct key.
func (c Request) slotOf(cmd *command.Row) (slot int, many bool, err error) {
	slot = -1
	var first []byte
	add := func(name []byte, at int) bool {
		if slot < 0 {
			slot, first = at, name
			return true
		}
		many = many || string(name) != string(first)
		return slot == at
	}
	switch {
	case cmd == c.node.table.Exec:
		if c.Multi == nil {
			return -1, false, nil
		}
		rest := c.Multi.Words
		for _, q := range c.Multi.Requests {
			for _, name := range shardChannels(q.Cmd, rest[:q.Words]) {
				if !add(name, core.Slot(name)) {
					return slot, many, command.ErrCrossSlot
				}
			}
			for walk := q.Cmd.WalkKeys(rest[:q.Words]); walk.Next(); {
				if name := rest[walk.Arg]; !add(name, core.Slot(name)) {
					return slot, many, command.ErrCrossSlot
				}
			}
			rest = rest[q.Words:]
		}
	case !cmd.HasKeys():
		for _, name := range shardChannels(cmd, c.Args) {
			if !add(name, core.Slot(name)) {
				return slot, many, command.ErrCrossSlot
			}
		}
	default:
		for _, k := range c.Keys {
			if !add(k.Name, k.Slot()) {
				return slot, many, command.ErrCrossSlot
			}
		}
	}
	return slot, many, nil
}

// shardChannels returns the channel arguments that route a request by slot.
func shardChannels(cmd *command.Row, args [][]byte) [][]byte {
	switch {
	case len(cmd.Keys) == 0 || cmd.HasKeys():
		return nil
	case cmd.Flags&command.Listener == 0: // SPUBLISH, CLUSTERSCAN
		return args[1:2]
	}
	return args[1:]
}

// CheckKeys checks whether the keys of an open slot are on this node. The keys must be locked, because they may migrate
// until then.
func (c Request) CheckKeys(keys []core.Key) error {
	s := c.Open
	if s.migratingTo == "" && !s.importing {
		return nil
	}
	here, missing := false, false
	for _, k := range keys {
		if c.Tx.Peek(c.DB, k).Ok() {
			here = true
		} else {
			missing = true
		}
	}
	switch {
	case !missing:
		return nil
	case s.migratingTo != "" && here, s.importing && s.many:
		return command.ErrTryAgain
	case s.migratingTo != "" && c.InTransit():
		return ErrKeyInTransit
	case s.migratingTo != "":
		if to := c.Admitted.state.Shard(s.migratingTo); to != nil {
			return c.Redirect("ASK", s.slot, to)
		}
	}
	return nil
}
