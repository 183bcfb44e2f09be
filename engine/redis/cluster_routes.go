// routes: who serves which slot, as every request needs to know it.

package redis

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// routes are made anew whenever the cluster's state changes, and never change themselves. A request for a slot in plain costs one look at a bit.
type routes struct {
	state *cluster.State
	self  string
	shard *cluster.Shard // this node's own, nil while it has none
	leads bool           // this node is its primary
	up    bool           // the cluster serves requests
	old   bool           // this node has started again, and has not heard yet what is agreed now: see recall

	plain core.Slots                // served here whatever the request is: the slot is not open, and the cluster is up
	owner [core.SlotCount]uint16    // index into state.Shards and 1; 0: nobody
	open  map[int][]cluster.Opening // of this node's shard, by slot, as agreed

	marks  []cluster.Opening // what only this node knows: see mark
	marked core.Slots        // their slots
}

// newRoutes makes them. whole: a cluster of which a part is not served serves nothing.
func newRoutes(s *cluster.State, self string, whole bool) *routes {
	r := &routes{state: s, self: self, up: true}
	r.shard, _ = s.Find(self)
	r.leads = r.shard != nil && r.shard.Leads(self)
	served := 0
	for i, sh := range s.Shards {
		p := sh.Lead()
		for _, one := range cluster.RangesOf(&sh.Slots) {
			for slot := one.First; slot <= one.Last; slot++ {
				r.owner[slot] = uint16(i + 1)
			}
			if p != nil && !s.IsDown(p.ID) {
				served += one.Last - one.First + 1
			}
		}
	}
	if whole && served < core.SlotCount {
		r.up = false
	}
	if r.shard == nil {
		return r
	}
	if r.leads && r.up {
		r.plain = r.shard.Slots
	}
	for _, o := range s.Open {
		if o.Shard == r.shard.ID {
			if r.open == nil {
				r.open = map[int][]cluster.Opening{}
			}
			r.open[o.Slot] = append(r.open[o.Slot], o)
			r.plain.Remove(o.Slot)
		}
	}
	return r
}

// of is the shard that serves a slot, nil if nobody does.
func (r *routes) of(slot int) *cluster.Shard {
	if n := r.owner[slot]; n != 0 {
		return r.state.Shards[n-1]
	}
	return nil
}

// agrees tells whether a node's shard serves a slot, and nothing is open about that.
func (r *routes) agrees(slot int, id string) bool {
	sh, _ := r.state.Find(id)
	return sh != nil && r.of(slot) == sh && !r.state.IsOpen(slot)
}

// opened gives how a slot is open here, nil if it is not.
func (r *routes) opened(slot int, in bool) *cluster.Opening {
	for i := range r.open[slot] {
		if o := &r.open[slot][i]; o.Import == in {
			return o
		}
	}
	return nil
}

// redirection is the error by which a client learns which node to ask, or that it has to wait. The request was not run.
type redirection string

func (r redirection) Error() string { return string(r) }

const (
	errCrossSlot   redirection = "CROSSSLOT Keys in request don't hash to the same slot"
	errTryAgain    redirection = "TRYAGAIN Multiple keys request during rehashing of slot"
	errClusterDown redirection = "CLUSTERDOWN The cluster is down"
	errReadsOnly   redirection = "CLUSTERDOWN The cluster is down and only accepts read commands"
	errUnserved    redirection = "CLUSTERDOWN Hash slot not served"
)

// seek is the slot that a request needs, while its keys move one by one.
type seek struct {
	slot   int
	leaves string // the shard to which keys leave; "": they do not
	comes  bool   // keys come, and the client was sent here for them
	many   bool   // the request has several keys
}

func (s *seek) open() bool { return s.comes || s.leaves != "" }

// findSlot looks whether this node serves a request: nil, if it does.
func (c *client) findSlot(cmd *command.Row) error {
	if c.seek.open() {
		c.seek = seek{}
	}
	c.found = false
	if c.asking && !c.asked {
		c.asked = true // this request is the one
	} else if c.asked && c.multi == nil {
		c.asking, c.asked = false, false
	}
	if len(cmd.Keys) > 0 || cmd == c.e.table.exec {
		c.findKeys(cmd)
		c.found = true
		r := c.e.cluster.routes.Load()
		if cmd.Single == 0 || !r.plain.Has(c.Keys[0].Slot()) {
			if len(r.marks) > 0 {
				if slot := c.needsMark(cmd, r); slot != noSlot {
					c.awaitMark(slot)
					return nil
				}
			}
			c.routes = r
			if err := c.findNode(cmd, r); err != nil {
				if c.awaitPlace(err, r) {
					return nil
				}
				return err
			}
		}
	}
	if c.e.alert.Load()&alertReplica != 0 {
		return c.e.cluster.refuse(c, cmd)
	}
	return nil
}

// refuse is follower.refuse in a cluster. A node that the cluster has made the primary, and that is not yet, has its clients come again.
func (n *clusterNode) refuse(c *client, cmd *command.Row) error {
	r := n.routes.Load()
	if r.leads && c.has(cmd, command.Write) {
		return errClusterDown
	}
	return n.e.follower.refuse(c, cmd)
}

// findNode is findSlot for requests that need a second look.
func (c *client) findNode(cmd *command.Row, r *routes) error {
	slot, many, err := c.slotOf(cmd)
	if err != nil {
		if first := r.of(slot); first == nil {
			return errUnserved
		}
		return err
	}
	if slot < 0 {
		return nil
	}
	to := r.of(slot)
	if to == nil {
		return c.unserved(slot, r)
	}
	channels := c.usesShardChannels(cmd)
	writes := c.writes(cmd)
	if !r.up {
		switch {
		case channels:
			if !c.e.settings.Bool("cluster-allow-pubsubshard-when-down") {
				return errClusterDown
			}
		case !c.e.settings.Bool("cluster-allow-reads-when-down"):
			return errClusterDown
		case writes:
			return errReadsOnly
		}
	}
	if (r.leads || c.readsReplica && !writes) && !channels { // a replica must not take a key that has left for one that never was
		out, in := r.opened(slot, false), r.opened(slot, true)
		leave, come := out != nil && to == r.shard, in != nil && (c.asking || cmd.Flags&command.Asking != 0)
		switch {
		case (out != nil || in != nil) && cmd.Name == "migrate":
			return nil
		case (leave || come) && c.changesDatabase(cmd):
			return errTryAgain
		case leave:
			c.seek = seek{slot: slot, leaves: out.Peer, many: many}
			return nil
		case come:
			c.seek = seek{slot: slot, comes: true, many: many}
			return nil
		}
	}
	if to == r.shard && (r.leads || (c.readsReplica || channels) && !writes) {
		return nil
	}
	return c.moved("MOVED", slot, to)
}

// departure is the cluster that this node has left, as it was then.
type departure struct {
	*routes
	at time.Time
}

// departed is for how long a node that has left redirects clients that have not heard of it. go-redis looks once a minute where nodes are.
const departed = time.Minute

// unserved is the error for a slot that nobody serves.
func (c *client) unserved(slot int, now *routes) error {
	left := c.e.cluster.left.Load()
	if left == nil || now.shard != nil && !now.shard.Empty() || time.Since(left.at) > departed {
		return errUnserved
	}
	if to := left.of(slot); to != nil && !to.Leads(left.self) {
		return c.moved("MOVED", slot, to)
	}
	return errUnserved
}

// changesDatabase tells whether a request, or one before it in a transaction, goes on to another database. While keys of its slot move one by one, nobody knows on which node that has them.
func (c *client) changesDatabase(cmd *command.Row) bool {
	if c.e.store.Databases() == 1 {
		return false
	}
	return cmd.Name == "move" || cmd.Name == "copy" && slices.ContainsFunc(c.Args[3:], func(word []byte) bool { return command.EqualFold(word, "db") }) ||
		c.multi != nil && slices.ContainsFunc(c.multi.requests, func(q queued) bool { return q.cmd.Name == "select" || q.cmd.Name == "move" || q.cmd.Name == "copy" })
}

// usesShardChannels tells whether a request, or one of a transaction's, is about the channels of a shard, which its replicas serve too.
func (c *client) usesShardChannels(cmd *command.Row) bool {
	if cmd != c.e.table.exec {
		return cmd.Flags&command.PubSub != 0
	}
	return slices.ContainsFunc(c.multi.requests, func(q queued) bool { return q.cmd.Flags&command.PubSub != 0 && len(q.cmd.Keys) > 0 })
}

// moved names the primary of a shard.
func (c *client) moved(word string, slot int, to *cluster.Shard) error {
	p := to.Lead()
	if p == nil || p.Lost() {
		return errClusterDown
	}
	host, port := c.endpoint(p)
	return redirection(word + " " + strconv.Itoa(slot) + " " + host + ":" + strconv.Itoa(port))
}

// endpoint is where the client reaches a node.
func (c *client) endpoint(m *group.Member) (host string, port int) {
	switch c.e.settings.Get("cluster-preferred-endpoint-type") {
	case "hostname":
		if host = m.Hostname; host == "" {
			host = "?"
		}
	case "ip":
		host = c.hostOf(m)
	}
	return host, c.portOf(m)
}

// hostOf is a node's address for clients like this one.
func (c *client) hostOf(m *group.Member) string {
	if c.conn != nil {
		if at, ok := c.conn.Remote().(*net.TCPAddr); ok && at.IP.To4() == nil {
			return cmp.Or(m.Clients.IPv6, m.Host)
		}
	}
	return cmp.Or(m.Clients.IPv4, m.Host)
}

// portOf is a node's port for clients like this one.
func (c *client) portOf(m *group.Member) int {
	if c.conn != nil && c.conn.TLS() && m.TLSPort != 0 {
		return cmp.Or(m.Clients.TLSPort, m.TLSPort)
	}
	return cmp.Or(m.Clients.Port, m.Port)
}

// slotOf is the slot of all keys of a request, or of a transaction's requests; -1 without keys. many: there are several different ones.
func (c *client) slotOf(cmd *command.Row) (slot int, many bool, err error) {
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
	case cmd == c.e.table.exec:
		if c.multi == nil {
			return -1, false, nil
		}
		rest := c.multi.words
		for _, q := range c.multi.requests {
			for _, name := range shardChannels(q.cmd, rest[:q.words]) {
				if !add(name, core.Slot(name)) {
					return slot, many, errCrossSlot
				}
			}
			for walk := q.cmd.WalkKeys(rest[:q.words]); walk.Next(); {
				if name := rest[walk.Arg]; !add(name, core.Slot(name)) {
					return slot, many, errCrossSlot
				}
			}
			rest = rest[q.words:]
		}
	case !cmd.HasKeys():
		for _, name := range shardChannels(cmd, c.Args) {
			if !add(name, core.Slot(name)) {
				return slot, many, errCrossSlot
			}
		}
	default:
		for _, k := range c.Keys {
			if !add(k.Name, k.Slot()) {
				return slot, many, errCrossSlot
			}
		}
	}
	return slot, many, nil
}

// shardChannels are the channels of a request whose slot says which node serves them.
func shardChannels(cmd *command.Row, args [][]byte) [][]byte {
	switch {
	case len(cmd.Keys) == 0 || cmd.HasKeys():
		return nil
	case cmd.Flags&command.Listener == 0: // SPUBLISH, CLUSTERSCAN
		return args[1:2]
	}
	return args[1:]
}

// seekKeys looks whether the keys of an open slot are here, once they are locked: they may leave until then.
func (c *client) seekKeys(keys []core.Key) error {
	s := c.seek
	if s.leaves == "" && !s.comes {
		return nil
	}
	here, missing := false, false
	for _, k := range keys {
		if c.Tx.Find(c.DB, k).Ok() {
			here = true
		} else {
			missing = true
		}
	}
	switch {
	case !missing:
		return nil
	case s.leaves != "" && here, s.comes && s.many:
		return errTryAgain
	case s.leaves != "":
		if to := c.routes.state.Shard(s.leaves); to != nil {
			return c.moved("ASK", s.slot, to)
		}
	}
	return nil
}

// What scripts are told in place of a redirection.
var (
	errScriptKey      error = command.ReplyError("ERR Script attempted to access a non local key in a cluster node")
	errScriptSlots    error = command.ReplyError("ERR Script attempted to access keys that do not hash to the same slot")
	errScriptUnserved error = command.ReplyError("ERR Script attempted to access a slot not served")
	errScriptNoNodes  error = command.ReplyError("ERR Script attempted to execute a command while the cluster is down")
	errNoClusterFlag  error = command.ReplyError("ERR Can not run script on cluster, 'no-cluster' flag is set.")
	errScriptNoWrites error = command.ReplyError("ERR Script attempted to execute a write command while the cluster is down and readonly")
)

// keepTo says whether a script, called with some keys, may use those of one slot only.
func (r *runner) keepTo(keys []core.Key, one bool) {
	r.oneSlot, r.slot = one && r.e.cluster.on, -1
	if r.oneSlot && len(keys) > 0 {
		r.slot = keys[0].Slot()
	}
}

// served tells whether a script's command, whose keys are locked, may use them here.
func (r *runner) served(cmd *command.Row) error {
	a, now := r.agent, r.e.cluster.routes.Load()
	if cmd.Single > 0 && now.plain.Has(a.Keys[0].Slot()) {
		return r.sameSlot()
	}
	a.routes, a.seek, a.asking, a.readsReplica = now, seek{}, r.c.asking, r.c.readsReplica
	err := a.findNode(cmd, now)
	if err == nil {
		err = a.seekKeys(a.Keys)
	}
	switch {
	case err == nil:
		return r.sameSlot()
	case errors.Is(err, errUnserved):
		return errScriptUnserved
	case errors.Is(err, errClusterDown):
		return errScriptNoNodes
	case errors.Is(err, errReadsOnly):
		return errScriptNoWrites
	}
	return errScriptKey
}

// sameSlot tells whether the keys of a script's command are in the slot of those before, where they have to be.
func (r *runner) sameSlot() error {
	if !r.oneSlot {
		return nil
	}
	for _, k := range r.agent.Keys {
		if r.slot < 0 {
			r.slot = k.Slot()
		}
		if k.Slot() != r.slot {
			return errScriptSlots
		}
	}
	return nil
}
