// The CLUSTER subcommands for atomic slot migration, as in Valkey 9.

package clusternode

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func slotMoveRows() []*command.Row {
	row := func(name string, arity int, more command.Flags, syntax, sum string, run func(Request) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: command.Admin | command.Stale | command.NoAsyncLoading | command.Free | more, Since: "9.0.0", Syntax: syntax, Cost: "O(N), N being the number of slots and migrations", Sum: sum, Run: handler(run)}
	}
	return []*command.Row{
		row("migrateslots", -4, command.AllDBs, `migration:{"SLOTSRANGE" start-slot_end-slot:{start-slot:int end-slot:int}... "NODE" node-id}...`, "Migrates slot ranges from this node to other nodes.", inCluster(cmdCLUSTERMIGRATESLOTS)),
		row("getslotmigrations", 2, command.Managed, "", "Lists the slot migrations from and to this node.", inCluster(cmdCLUSTERGETSLOTMIGRATIONS)),
		row("cancelslotmigrations", 2, command.AllDBs, "", "Cancels all slot migrations from this node.", inCluster(cmdCLUSTERCANCELSLOTMIGRATIONS)),
		row("syncslots", -3, 0, "subcommand:<GIVE | ACK> move [question:int]", "Internal command that the target of a slot migration sends to the source.", cmdCLUSTERSYNCSLOTS),
	}
}

// CLUSTER MIGRATESLOTS SLOTSRANGE first last [first last …] NODE node-id [SLOTSRANGE … NODE …]
func cmdCLUSTERMIGRATESLOTS(c Request) error {
	n := c.node
	r := n.Routes.Load()
	open := func(in bool) bool {
		return slices.ContainsFunc(r.openings(), func(o cluster.Opening) bool { return o.Import == in })
	}
	switch {
	case !r.IsPrimary:
		return errMigrateOnReplica
	case open(true):
		return errManualImport
	case open(false):
		return errManualMigrate
	}
	var moves []cluster.Move
	for words := c.Args[2:]; len(words) > 0; {
		if !command.EqualFold(bytes.TrimSuffix(words[0], []byte{0}), "slotsrange") { // valkey-cli 9.1 includes the terminating NUL
			return command.ErrSyntax
		}
		set, rest, err := parseSlotRanges(words[1:], r)
		if err != nil {
			return err
		}
		for slot := range core.SlotCount {
			if set.Has(slot) && r.state.Busy(slot) {
				return command.Errorf("ERR I am already migrating slot %d.", slot)
			}
		}
		for _, other := range moves {
			if theirs := other.Slots.Set(); theirs.Meets(&set) {
				return errMigrationsOverlap
			}
		}
		if len(rest) < 2 || !command.EqualFold(rest[0], "node") {
			return command.ErrSyntax
		}
		to := string(rest[1])
		switch _, m := r.state.Find(to); {
		case len(to) != migrationIDBytes:
			return command.Errorf("ERR Invalid node name: %s", command.CString(rest[1], len(rest[1])))
		case m == nil:
			return command.Errorf("ERR Unknown node name: %s", to)
		case to == n.self():
			return errTargetSelf
		case r.state.IsDown(to):
			return errTargetDown
		}
		moves = append(moves, cluster.Move{ID: newMigrationID(), Slots: cluster.RangesOf(&set), Source: n.self(), Target: to})
		words = rest[2:]
	}
	return c.Commit(func() error { return n.beginMigrations(moves) })
}

const migrationIDBytes = 40

func newMigrationID() string {
	raw := make([]byte, migrationIDBytes/2)
	_, _ = rand.Read(raw) // never fails
	return hex.EncodeToString(raw)
}

// beginMigrations starts migrations in reverse order, so that the first is the newest, as in Valkey. If one cannot
// start, those already started continue.
func (n *Node) beginMigrations(moves []cluster.Move) error {
	for _, m := range slices.Backward(moves) {
		if err := n.begin(m); err != nil {
			return err
		}
	}
	return nil
}

// parseSlotRanges parses pairs of first and last slot, up to the first argument that is not a number.
func parseSlotRanges(words [][]byte, r *Routes) (set core.Slots, rest [][]byte, err error) {
	var had [][2]int
	for len(words) > 0 {
		if _, ok := resp.ParseInt(words[0]); !ok {
			break
		}
		first, err := slotNumber(words[0])
		if err != nil {
			return set, nil, err
		}
		if len(words) == 1 {
			return set, nil, command.ReplyError("ERR No end slot for final slot range")
		}
		last, err := slotNumber(words[1])
		if err != nil {
			return set, nil, err
		}
		if first > last {
			return set, nil, command.Errorf("ERR Start slot number %d is greater than end slot number %d.", first, last)
		}
		for slot := first; slot <= last; slot++ {
			switch owner := r.ShardOf(slot); {
			case owner == nil:
				return set, nil, command.Errorf("ERR Slot %d has no node served.", slot)
			case owner != r.ShardOf(slotOr(had, first)):
				return set, nil, command.ReplyError("ERR Requested slots span multiple shards")
			}
		}
		for _, o := range had {
			if first <= o[1] && o[0] <= last {
				return set, nil, command.Errorf("ERR Slot range %d-%d overlaps with previous range %d-%d.", first, last, o[0], o[1])
			}
		}
		had = append(had, [2]int{first, last})
		set.Add(first, last)
		words = words[2:]
	}
	switch {
	case len(had) == 0:
		return set, nil, command.ReplyError("ERR No slot ranges specified")
	case r.ShardOf(had[0][0]) != r.Shard:
		return set, nil, command.ReplyError("ERR Slots are not served by this node.")
	}
	return set, words, nil
}

// slotOr returns the first slot of the first range, or slot if there is no range yet.
func slotOr(had [][2]int, slot int) int {
	if len(had) > 0 {
		return had[0][0]
	}
	return slot
}

// CLUSTER GETSLOTMIGRATIONS
func cmdCLUSTERGETSLOTMIGRATIONS(c Request) error {
	m := &c.node.Migrations
	m.Mu.Lock()
	defer m.Mu.Unlock()
	c.Array(len(m.Jobs))
	for _, j := range m.Jobs {
		operation := "IMPORT"
		if j.Exports {
			operation = "EXPORT"
		}
		c.Mapping(12)
		for _, field := range []struct{ name, value string }{
			{"name", j.ID}, {"operation", operation}, {"slot_ranges", j.Ranges}, {"target_node", j.Target}, {"source_node", j.Source},
		} {
			c.BulkString(field.name)
			c.BulkString(field.value)
		}
		c.BulkString("create_time")
		c.Integer(j.created.Unix())
		c.BulkString("last_update_time")
		c.Integer(j.updated.Unix())
		c.BulkString("last_ack_time")
		c.Integer(j.lastAckTime.Load())
		c.BulkString("state")
		c.BulkString(j.State)
		c.BulkString("message")
		c.BulkString(j.Message)
		c.BulkString("cow_size")
		c.Integer(0) // a migration uses no copy-on-write memory
		c.BulkString("remaining_repl_size")
		c.Integer(j.pending())
	}
	return nil
}

// CLUSTER CANCELSLOTMIGRATIONS
func cmdCLUSTERCANCELSLOTMIGRATIONS(c Request) error {
	m := &c.node.Migrations
	var ids []string
	m.Mu.Lock()
	for _, j := range m.Jobs {
		if j.Exports && !j.over() {
			ids = append(ids, j.ID)
		}
	}
	m.Mu.Unlock()
	if len(ids) == 0 {
		return errNoMigrations
	}
	c.Outside(func() {
		for _, id := range ids {
			m.Committer.Fail(id, CancelledByUser)
		}
	})
	c.OK()
	return nil
}

// CLUSTER SYNCSLOTS GIVE migration-id | ACK migration-id sequence-number
func cmdCLUSTERSYNCSLOTS(c Request) error {
	switch {
	case !c.node.store.Slotted():
		return ErrNoCluster
	case len(c.Args) < 4:
		return command.ErrSyntax
	}
	j := c.node.Migrations.Find(string(c.Args[3]))
	switch {
	case command.EqualFold(c.Args[2], "ack") && len(c.Args) == 5:
		if n, ok := resp.ParseInt(c.Args[4]); ok && j != nil && c.client().Muted() {
			j.acknowledge(n)
		}
		return nil
	case !command.EqualFold(c.Args[2], "give") || len(c.Args) != 4:
		return command.ErrSyntax
	case j == nil || !j.Exports || j.over():
		return errNoSuchMigration
	}
	return c.attachTarget(j)
}

// attachTarget hands the client's connection to a migration job, which streams the slots to it.
func (c Request) attachTarget(j *MigrationJob) error {
	if len(c.W.Out) > 0 || c.Conn.Stats().OutPending > 0 {
		return replication.ErrPendingOutput
	}
	select {
	case j.targetConns <- c.Conn:
	default:
		return errNoSuchMigration
	}
	c.client().Mute() // it receives only the job's OK and then the stream
	c.Conn.SetClass(engine.Replica)
	c.Conn.SetIdleExempt(true)
	return nil
}

var (
	errMigrateOnReplica  error = command.ReplyError("ERR Slot migration can only be used on primary nodes.")
	errManualImport      error = command.ReplyError("ERR Slots are being manually imported")
	errManualMigrate     error = command.ReplyError("ERR Slots are being manually migrated")
	errMigrationsOverlap error = command.ReplyError("ERR Slot ranges in migrations overlap")
	errTargetDown        error = command.ReplyError("ERR Target node does not answer.")
	errTargetSelf        error = command.ReplyError("ERR Target node can not be this node.")
	errNoMigrations      error = command.ReplyError("ERR No migrations ongoing")
	errNoSuchMigration   error = command.ReplyError("ERR no such slot migration from this node")
)
