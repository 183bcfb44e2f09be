// The CLUSTER subcommands that change the cluster. They reply once the change is committed and applied on this node.

package clusternode

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

var (
	errJoining      error = command.ReplyError("ERR This node is not in a cluster: it is joining one, or was removed with CLUSTER FORGET")
	errBadSlot      error = command.ReplyError("ERR Invalid or out of range slot")
	errOnlyMasters  error = command.ReplyError("ERR Please use SETSLOT only with masters.")
	errReplicaSlots error = command.ReplyError("ERR This node is a replica: assign slots to its master")
	errSetslot      error = command.ReplyError("ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP")
	errSelfReplica  error = command.ReplyError("ERR Can't replicate myself")
	errOfReplica    error = command.ReplyError("ERR I can only replicate a master, not a replica.")
	errNotEmpty     error = command.ReplyError("ERR To set a master the node must be empty and without assigned slots.")
	errForgetSelf   error = command.ReplyError("ERR I tried hard but I can't forget myself...")
	errForgetMaster error = command.ReplyError("ERR Can't forget my master!")
	errResetKeys    error = command.ReplyError("ERR CLUSTER RESET can't be called with master nodes containing keys")
	errFlushSlots   error = command.ReplyError("ERR DB must be empty to perform CLUSTER FLUSHSLOTS.")
	errToReplica    error = command.ReplyError("ERR You should send CLUSTER FAILOVER to a replica")
	errNoTimeout    error = command.ReplyError("ERR Missing timeout value")
)

// change commits one Raft log entry about this node and replies.
func (c Request) change(action group.Action, peer string, slots cluster.Ranges, everywhere bool) error {
	n := c.node
	return c.Commit(func() error {
		return n.propose(&cluster.Change{Change: group.Change{Action: action, ID: n.self()}, Peer: peer, Slots: slots}, everywhere)
	})
}

func slotNumber(word []byte) (int, error) {
	slot, ok := resp.ParseInt(word)
	if !ok || slot < 0 || slot >= core.SlotCount {
		return 0, errBadSlot
	}
	return int(slot), nil
}

// parseSlots parses slots, or pairs of first and last slot, and rejects duplicates.
func (c Request) parseSlots(pairs bool) (cluster.Ranges, error) {
	var set core.Slots
	words := c.Args[2:]
	if pairs && len(words)%2 != 0 {
		return nil, command.ErrArity(c.Cmd)
	}
	for len(words) > 0 {
		first, err := slotNumber(words[0])
		if err != nil {
			return nil, err
		}
		last := first
		if pairs {
			if last, err = slotNumber(words[1]); err != nil {
				return nil, err
			}
			if last < first {
				return nil, command.Errorf("ERR start slot number %d is greater than end slot number %d", first, last)
			}
			words = words[1:]
		}
		words = words[1:]
		for slot := first; slot <= last; slot++ {
			if set.Has(slot) {
				return nil, command.Errorf("ERR Slot %d specified multiple times", slot)
			}
			set.Add(slot, slot)
		}
	}
	return cluster.RangesOf(&set), nil
}

func (c Request) assignSlots(action group.Action, pairs bool) error {
	slots, err := c.parseSlots(pairs)
	if err != nil {
		return err
	}
	r := c.node.Routes.Load()
	switch {
	case action == cluster.AddSlots && r.Shard != nil && !r.IsPrimary:
		return errReplicaSlots
	case action == cluster.AddSlots:
		return c.addSlots(slots)
	case action == cluster.DelSlots && (c.Multi == nil || !c.Multi.Running): // redis-cli --cluster fix uses a transaction to take over a slot from any owner
		if slots = r.releasable(slots); len(slots) == 0 {
			c.OK()
			return nil
		}
	}
	return c.change(action, "", slots, true)
}

func (c Request) addSlots(slots cluster.Ranges) error {
	n := c.node
	change := &cluster.Change{Change: group.Change{Action: cluster.AddSlots}, Slots: slots}
	return c.Commit(func() error {
		change.ID = n.self()
		if _, refused := n.state().Apply(change); refused == nil {
			if err := n.adoptForSlot(slots[0].First); err != nil {
				return err
			}
		}
		return n.propose(change, true)
	})
}

// releasable filters out the slots that another live node serves. In Redis, DELSLOTS only makes a node briefly forget a
// slot's owner, which continues to serve it.
func (r *Routes) releasable(slots cluster.Ranges) cluster.Ranges {
	set := slots.Set()
	for _, sh := range r.state.Shards {
		if p := sh.Lead(); p != nil && !r.state.IsDown(p.ID) && (sh != r.Shard || !r.IsPrimary) {
			set.Leave(&sh.Slots)
		}
	}
	return cluster.RangesOf(&set)
}

// CLUSTER ADDSLOTS slot [slot …]
func cmdCLUSTERADDSLOTS(c Request) error { return c.assignSlots(cluster.AddSlots, false) }

// CLUSTER ADDSLOTSRANGE first last [first last …]
func cmdCLUSTERADDSLOTSRANGE(c Request) error { return c.assignSlots(cluster.AddSlots, true) }

// CLUSTER DELSLOTS slot [slot …]
func cmdCLUSTERDELSLOTS(c Request) error { return c.assignSlots(cluster.DelSlots, false) }

// CLUSTER DELSLOTSRANGE first last [first last …]
func cmdCLUSTERDELSLOTSRANGE(c Request) error { return c.assignSlots(cluster.DelSlots, true) }

// CLUSTER FLUSHSLOTS
func cmdCLUSTERFLUSHSLOTS(c Request) error {
	r := c.node.Routes.Load()
	switch {
	case c.node.repl.HasKeys():
		return errFlushSlots
	case !r.IsPrimary || r.Shard.Empty():
		c.OK()
		return nil
	}
	return c.change(cluster.DelSlots, "", cluster.RangesOf(&r.Shard.Slots), true)
}

// setslotArgs returns the arguments without TIMEOUT. ms is the timeout: 0 for no limit, -1 if absent.
func (c Request) setslotArgs() (words [][]byte, ms int64, err error) {
	n := len(c.Args) - 2
	if n >= 3 && command.EqualFold(c.Args[n+1], "timeout") {
		return nil, 0, errNoTimeout
	}
	if n < 4 || !command.EqualFold(c.Args[n], "timeout") {
		return c.Args, -1, nil
	}
	ms, err = c.BlockTime(c.Args[n+1])
	return c.Args[:n], ms, err
}

// awaitReplicas waits, outside of the store, until every connected replica has acknowledged all changes so far. As in
// Valkey, SETSLOT changes nothing if that takes longer than its TIMEOUT.
func (c Request) awaitReplicas(ms int64) (err error) {
	node := c.node
	if ms < 0 || c.DenyBlocking || len(node.repl.Primary.Online()) == 0 {
		return nil
	}
	wait := func() {
		began, pos := time.Now(), node.repl.Changes.End()
		node.repl.Primary.RequestAcks(pos)
		behind := func(l *replication.ReplicaLink) bool { return l.Handshake.Port != 0 && l.AckedOffset() <= pos } // the GETACK comes after pos
		for ; slices.ContainsFunc(node.repl.Primary.Online(), behind); time.Sleep(time.Millisecond) {
			if ms > 0 && time.Since(began).Milliseconds() >= ms || c.Conn.Killed() || node.data.Closing() {
				err = replication.ErrFewReplicas
				return
			}
		}
	}
	if !c.Entered {
		wait()
	} else if !c.Tx.Outside(wait) {
		return command.ErrClusterTx
	}
	return err
}

// CLUSTER SETSLOT slot <MIGRATING node-id | IMPORTING node-id | NODE node-id | STABLE> [TIMEOUT ms]
func cmdCLUSTERSETSLOT(c Request) error {
	words, ms, err := c.setslotArgs()
	if err == nil {
		err = c.awaitReplicas(ms)
	}
	if err != nil {
		return err
	}
	r := c.node.Routes.Load()
	slot, err := slotNumber(words[2])
	if r.Shard != nil && !r.IsPrimary {
		if err == nil && len(words) == 5 && command.EqualFold(words[3], "node") && r.isSettled(slot, string(words[4])) { // tools send this to every node, and this one may have lost its last slot meanwhile
			c.OK()
			return nil
		}
		return errOnlyMasters
	}
	if err != nil {
		return err
	}
	slots := cluster.Ranges{{First: slot, Last: slot}}
	if command.EqualFold(words[3], "stable") && len(words) == 4 {
		c.node.unmark(slot)
		if r.Shard != nil && len(r.open[slot]) == 0 {
			c.OK()
			return nil
		}
		return c.change(cluster.Stable, "", slots, r.hasReplicas())
	}
	if len(words) != 5 {
		return errSetslot
	}
	peer := string(words[4])
	sh, m := r.state.Find(peer)
	own := r.ShardOf(slot) == r.Shard && r.Shard != nil
	migrating, importing := command.EqualFold(words[3], "migrating"), command.EqualFold(words[3], "importing")
	switch {
	case !migrating && !importing && !command.EqualFold(words[3], "node"):
		return errSetslot
	case migrating && !own:
		return command.Errorf("ERR I'm not the owner of hash slot %d", slot)
	case importing && own:
		return command.Errorf("ERR I'm already the owner of hash slot %d", slot)
	case m == nil && (migrating || importing):
		return command.Errorf("ERR I don't know about node %s", peer)
	case m == nil:
		return command.Errorf("ERR Unknown node %s", peer)
	case !sh.Leads(peer):
		return command.ReplyError("ERR Target node is not a master")
	case migrating:
		return c.open(cluster.Migrate, peer, slot)
	case importing:
		return c.startImport(peer, slot)
	case own && sh != r.Shard && c.node.store.InSlot(slot) > 0:
		return command.Errorf("ERR Can't assign hashslot %d to a different node while I still hold keys for this hash slot.", slot)
	}
	n := c.node
	if r.isSettled(slot, peer) { // tools send this to every node
		n.unmark(slot)
		c.OK()
		return nil
	}
	return c.Commit(func() error {
		if err := n.checkSlotEmpty(r.ShardOf(slot), slot); err != nil {
			return err
		}
		if err := n.prepareOwner(sh, slot); err != nil {
			return err
		}
		err := n.propose(&cluster.Change{Change: group.Change{Action: cluster.SetSlot, ID: peer}, Slots: slots}, true)
		if err == nil {
			n.unmark(slot)
		}
		return err
	})
}

// startImport opens a slot for importing, once this shard has the definitions that its keys may need.
func (c Request) startImport(peer string, slot int) (err error) {
	adopt := func() { err = c.node.adoptForImport(peer) }
	if !c.Entered {
		adopt()
	} else if !c.Tx.Outside(adopt) {
		return command.ErrClusterTx
	}
	if err != nil {
		return command.ReplyError("ERR " + err.Error())
	}
	return c.open(cluster.Import, peer, slot)
}

// checkSlotEmpty returns an error if the shard that owns a slot still has keys in it, which would be lost. Tools that
// are unaware of multiple databases migrate the keys of only one.
func (n *Node) checkSlotEmpty(owner *cluster.Shard, slot int) error {
	m := n.repl.Group.Present()
	if n.store.Databases() == 1 || owner == nil || owner.Lead() == nil || owner.Leads(n.self()) || m == nil {
		return nil
	}
	var a nodeResponse
	if err := m.AskMember(owner.Lead(), nodeRequest{Holds: &slot}, &a); err != nil {
		return nil //nolint:nilerr // the owner is unreachable, and the slot must be reassigned
	}
	if a.Keys > 0 {
		return command.Errorf("ERR Can't assign hashslot %d to a different node while %d keys are left on the one that serves it. They may be in other databases: CLUSTER MIGRATESLOTS and valkey-cli 9 move all of them.", slot, a.Keys)
	}
	return nil
}

// CLUSTER MEET ip port [cluster-bus-port]
func cmdCLUSTERMEET(c Request) error {
	port, ok := resp.ParseInt(c.Args[3])
	if !ok {
		return command.Errorf("ERR Invalid TCP base port specified: %s", c.Args[3])
	}
	control := int64(member.ControlPort(int(port)))
	if len(c.Args) > 4 {
		if control, ok = resp.ParseInt(c.Args[4]); !ok {
			return command.Errorf("ERR Invalid bus port specified: %s", c.Args[4])
		}
	}
	host := string(c.Args[2])
	if port < 1 || port > 65535 || control < 1 || control > 65535 || net.ParseIP(host) == nil {
		return command.Errorf("ERR Invalid node address specified: %s:%d", host, port)
	}
	return c.Commit(func() error {
		err := c.node.meet(host, int(control))
		if errors.Is(err, errNotJoined) { // tools treat an error as fatal, and Redis does not wait at all
			c.node.log.Warn("CLUSTER MEET: the other node has not joined yet; retrying in the background", "node", host, "port", port)
			return nil
		}
		return err
	})
}

// CLUSTER FORGET node-id
func cmdCLUSTERFORGET(c Request) error {
	r := c.node.Routes.Load()
	id := string(c.Args[2])
	_, m := r.state.Find(id)
	switch {
	case m == nil && !slices.Contains(r.state.Gone, id): // tools send this to every node
		return command.Errorf("ERR Unknown node %s", id)
	case id == c.node.self():
		return errForgetSelf
	case r.Shard != nil && !r.IsPrimary && r.Shard.Leads(id):
		return errForgetMaster
	}
	return c.Commit(func() error {
		return c.node.propose(&cluster.Change{Change: group.Change{Action: group.Forget, ID: id}}, true)
	})
}

// CLUSTER REPLICATE node-id | NO ONE
func cmdCLUSTERREPLICATE(c Request) error {
	r := c.node.Routes.Load()
	switch {
	case len(c.Args) == 4 && command.EqualFold(c.Args[2], "no") && command.EqualFold(c.Args[3], "one"):
		return c.detachReplica(r)
	case len(c.Args) > 3:
		return c.errSubcommand()
	}
	id := string(c.Args[2])
	sh, m := r.state.Find(id)
	switch {
	case m == nil:
		return command.Errorf("ERR Unknown node %s", id)
	case id == c.node.self():
		return errSelfReplica
	case !sh.Leads(id):
		return errOfReplica
	case r.IsPrimary && (!r.Shard.Empty() || c.node.repl.HasKeys()):
		return errNotEmpty
	}
	return c.change(cluster.Replicate, id, nil, true)
}

// detachReplica turns a replica into an empty primary.
func (c Request) detachReplica(r *Routes) error {
	n := c.node
	switch {
	case r.Shard == nil:
		return errJoining
	case r.IsPrimary:
		c.OK()
		return nil
	}
	return c.Commit(func() error {
		return n.standAlone(func() error {
			return n.propose(&cluster.Change{Change: group.Change{Action: cluster.Replicate, ID: n.self()}}, true)
		})
	})
}

// CLUSTER RESET [HARD | SOFT]
func cmdCLUSTERRESET(c Request) error {
	hard := len(c.Args) == 3 && command.EqualFold(c.Args[2], "hard")
	r := c.node.Routes.Load()
	switch {
	case len(c.Args) > 3 || len(c.Args) == 3 && !hard && !command.EqualFold(c.Args[2], "soft"):
		return command.ErrSyntax
	case c.node.repl.Replica.IsHead() && r.Shard != nil && r.Shard.Empty(): // other shards have taken over its keys
	case (r.IsPrimary || r.Shard == nil && !c.node.repl.Replica.Following.Load()) && c.node.repl.HasKeys():
		return errResetKeys
	}
	return c.Commit(func() error { return c.node.reset(hard) })
}

// CLUSTER SET-CONFIG-EPOCH epoch
func cmdCLUSTERSETCONFIGEPOCH(c Request) error {
	epoch, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return command.ErrNotInt
	case epoch < 0:
		return command.Errorf("ERR Invalid config epoch specified: %d", epoch)
	case !c.node.describeSelf().Alone:
		return command.ReplyError("ERR The user can assign a config epoch only when the node does not know any other node.")
	}
	c.OK() // the cluster assigns epochs automatically, and they are always unique
	return nil
}

// CLUSTER BUMPEPOCH
func cmdCLUSTERBUMPEPOCH(c Request) error {
	epoch := uint64(0)
	if r := c.node.Routes.Load(); r.Shard != nil {
		epoch = r.Shard.Group.Term
	}
	c.Status("STILL " + strconv.FormatUint(epoch, 10))
	return nil
}

// CLUSTER SAVECONFIG
func cmdCLUSTERSAVECONFIG(c Request) error {
	c.OK() // committed state is on disk before any node applies it
	return nil
}

// ASKING
func cmdASKING(c Request) error {
	c.Asking, c.Asked = true, false
	c.OK()
	return nil
}

// READONLY
func cmdREADONLY(c Request) error {
	c.ReadOnly = true
	c.OK()
	return nil
}

// READWRITE
func cmdREADWRITE(c Request) error {
	c.ReadOnly = false
	c.OK()
	return nil
}
