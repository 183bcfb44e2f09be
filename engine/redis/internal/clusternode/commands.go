// The commands of cluster mode: their rows, and those about keys and slots, which work wherever keys lie by slot.

package clusternode

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func Commands() []*command.Row {
	const plain = command.Stale | command.Free
	const shows = plain | command.Standalone
	const alter = command.Admin | command.Stale | command.NoAsyncLoading | command.Free
	sub := func(name string, arity int, f command.Flags, since, syntax, cost, sum string) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: f, Since: since, Syntax: syntax, Cost: cost, Sum: sum, Run: handler(inCluster(clusterHandlers[name]))}
	}
	answers := func(cmd *command.Row, run func(Request) error) *command.Row { cmd.Run = handler(run); return cmd }
	varies := func(cmd *command.Row) *command.Row { cmd.Tips = []string{"nondeterministic_output"}; return cmd }
	replaced := func(cmd *command.Row, since, instead string) *command.Row {
		cmd.Gone = command.Deprecation{Since: since, Instead: instead}
		return cmd
	}
	const nodes, slots = "O(N), N being the number of nodes", "O(N), N being the number of slots"
	meet := sub("meet", -4, alter, "3.0.0", "ip port:int [cluster_bus_port:int]^4.0.0", "O(1)", "Connects this node to another node.")
	meet.Past = []command.Change{{Version: "4.0.0", What: "The cluster bus port."}}
	slotsRow := replaced(varies(sub("slots", 2, shows, "3.0.0", "", nodes, "Lists which node serves which slots.")), "7.0.0", "`CLUSTER SHARDS`")
	slotsRow.Past = []command.Change{{Version: "4.0.0", What: "Node IDs."}, {Version: "7.0.0", What: "Additional network metadata of the nodes."}}
	replicate := sub("replicate", -3, alter, "3.0.0", "args:<node-id | no-one:{NO ONE}^9.0.0>", "O(1)", "Makes this node a replica of another, or an empty master.")
	replicate.Past = []command.Change{{Version: "9.0.0", What: "`NO ONE`."}}
	setslot := sub("setslot", -4, alter, "3.0.0", `slot:int subcommand:<"IMPORTING" node-id | "MIGRATING" node-id | "NODE" node-id | STABLE> ["TIMEOUT" timeout:int]^8.0.0`, "O(1)", "Assigns a slot to a node, or sets its migration state.")
	setslot.Past = []command.Change{{Version: "8.0.0", What: "`TIMEOUT`, as in Valkey."}}
	getKeys := varies(answers(sub("getkeysinslot", 4, command.Stale|command.HeaderOnly, "3.0.0", "slot:int count:int", "O(N), N being the number of keys asked for", "Lists keys in a slot."), cmdCLUSTERGETKEYSINSLOT))
	getKeys.DBs = []command.DBSpec{{}}
	subs := []*command.Row{
		sub("addslots", -3, alter, "3.0.0", "slot:int...", slots, "Assigns slots to this node."),
		sub("addslotsrange", -4, alter, "7.0.0", "start-slot_end-slot:{start-slot:int end-slot:int}...", slots, "Assigns slot ranges to this node."),
		varies(sub("bumpepoch", 2, alter, "3.0.0", "", "O(1)", "Increments the configuration epoch.")),
		varies(sub("count-failure-reports", 3, command.Admin|command.Managed|shows, "3.0.0", "node-id", "O(N), N being the number of reports", "Counts the failure reports for a node.")),
		answers(sub("countkeysinslot", 3, plain, "3.0.0", "slot:int", "O(1)", "Counts the keys of a slot."), cmdCLUSTERCOUNTKEYSINSLOT),
		sub("delslots", -3, alter, "3.0.0", "slot:int...", slots, "Unassigns slots from this node."),
		sub("delslotsrange", -4, alter, "7.0.0", "start-slot_end-slot:{start-slot:int end-slot:int}...", slots, "Unassigns slot ranges from this node."),
		sub("failover", -2, alter, "3.0.0", "[options:<FORCE | TAKEOVER>]", "O(1)", "Promotes a replica to replace its master."),
		sub("flushslots", 2, alter, "3.0.0", "", "O(1)", "Unassigns all slots from this node."),
		sub("forget", 3, alter, "3.0.0", "node-id", "O(1)", "Removes a node from the node table."),
		getKeys,
		sub("help", 2, command.Loading|shows, "5.0.0", "", "O(1)", "Lists the subcommands."),
		varies(sub("info", 2, shows, "3.0.0", "", "O(1)", "Returns the state of the cluster.")),
		answers(sub("keyslot", 3, plain, "3.0.0", "key", "O(N), N being the length of the key", "Returns the slot of a key."), cmdCLUSTERKEYSLOT).RunsOn(command.AnyNode),
		varies(sub("links", 2, plain, "7.0.0", "", nodes, "Lists the connections to other nodes.")),
		meet,
		sub("myid", 2, shows, "3.0.0", "", "O(1)", "Returns this node's ID."),
		sub("myshardid", 2, shows, "7.2.0", "", "O(1)", "Returns the ID of this node's shard."),
		varies(sub("nodes", 2, shows, "3.0.0", "", nodes, "Describes the nodes.")),
		varies(sub("replicas", 3, command.Admin|command.Managed|shows, "5.0.0", "node-id", nodes, "Lists a node's replicas.")),
		replicate,
		sub("reset", -2, command.Admin|command.NoScript|plain, "3.0.0", "[hard_soft:<HARD | SOFT>]", nodes, "Resets this node's cluster state."),
		sub("saveconfig", 2, alter, "3.0.0", "", "O(1)", "Writes the cluster's configuration to disk."),
		sub("set-config-epoch", 3, alter, "3.0.0", "config-epoch:int", "O(1)", "Sets the configuration epoch of a new node."),
		setslot,
		varies(sub("shards", 2, shows, "7.0.0", "", nodes, "Lists shards with their slots and nodes.")),
		replaced(varies(sub("slaves", 3, command.Admin|command.Managed|shows, "3.0.0", "node-id", nodes, "Lists a node's replicas.")), "5.0.0", "`CLUSTER REPLICAS`"),
		slotsRow,
	}
	subs = append(append(subs, slotMoveRows()...), slotStatsRow(),
		&command.Row{Name: "flushslot", Arity: -3, Flags: command.Write | command.Admin | command.NoAsyncLoading | command.Managed | command.AllDBs, SlotAt: 2, Cats: command.CatKeyspace, Since: "9.0.0", Syntax: "slot:int [flush-type:<ASYNC | SYNC>]",
			Cost: "O(N), N being the number of keys in the slot", Sum: "Removes all keys of a slot.", Run: handler(inCluster(cmdCLUSTERFLUSHSLOT))})
	one := func(name string, f command.Flags, sum string) *command.Row {
		return &command.Row{Name: name, Arity: 1, Flags: f | command.Fast | command.Free | command.Standalone, Cats: command.CatConnection, Group: "cluster", Since: "3.0.0", Cost: "O(1)", Sum: sum, Run: handler(inCluster(clusterHandlers[name]))}
	}
	return []*command.Row{
		{Name: "cluster", Arity: -2, Group: "cluster", Since: "3.0.0", Cost: "Depends on the subcommand.", Sum: "Commands of cluster mode.", Subs: subs},
		{Name: "clusterscan", Arity: -2, Flags: command.ReadOnly | command.HeaderOnly, Runs: command.ThisServer, StandsFor: "scan", Cats: command.CatKeyspace, Keys: command.OneKey(command.NotKey), Tips: []string{"nondeterministic_output", "request_policy:special", "response_policy:special"},
			Group: "cluster", Since: "9.1.0", Syntax: `cursor ["MATCH" pattern:pattern] ["COUNT" count:int] ["TYPE" type] ["SLOT" slot:int]`,
			Cost: "O(1) per call, O(N) for a full iteration over the cluster's N keys", Sum: "Incrementally iterates over the keys of the cluster.", Run: handler(inCluster(cmdCLUSTERSCAN))},
		one("asking", 0, "Indicates that the next command follows an ASK redirection."),
		one("readonly", command.Loading|command.Stale|command.ChoosesReads, "Enables reads from a replica for this connection."),
		one("readwrite", command.Loading|command.Stale|command.ChoosesReads, "Disables reads from a replica for this connection."),
	}
}

// clusterHandlers are those of commands that need a cluster.
var clusterHandlers = map[string]func(Request) error{
	"addslots": cmdCLUSTERADDSLOTS, "addslotsrange": cmdCLUSTERADDSLOTSRANGE, "asking": cmdASKING, "bumpepoch": cmdCLUSTERBUMPEPOCH,
	"count-failure-reports": cmdCLUSTERCOUNTFAILUREREPORTS, "delslots": cmdCLUSTERDELSLOTS, "delslotsrange": cmdCLUSTERDELSLOTSRANGE, "failover": cmdCLUSTERFAILOVER,
	"flushslots": cmdCLUSTERFLUSHSLOTS, "forget": cmdCLUSTERFORGET, "help": cmdCLUSTERHELP, "info": cmdCLUSTERINFO, "links": cmdCLUSTERLINKS, "meet": cmdCLUSTERMEET,
	"myid": cmdCLUSTERMYID, "myshardid": cmdCLUSTERMYSHARDID, "nodes": cmdCLUSTERNODES, "readonly": cmdREADONLY, "readwrite": cmdREADWRITE,
	"replicas": cmdCLUSTERREPLICAS, "replicate": cmdCLUSTERREPLICATE, "reset": cmdCLUSTERRESET, "saveconfig": cmdCLUSTERSAVECONFIG,
	"set-config-epoch": cmdCLUSTERSETCONFIGEPOCH, "setslot": cmdCLUSTERSETSLOT, "shards": cmdCLUSTERSHARDS, "slaves": cmdCLUSTERREPLICAS, "slots": cmdCLUSTERSLOTS,
}

// inCluster has a command answer with an error on servers that are no nodes.
func inCluster(run func(Request) error) func(Request) error {
	return func(c Request) error {
		switch {
		case c.node.On:
		case c.client().FollowsRedirects() && c.Cmd.Flags&command.ChoosesReads != 0: // a client that follows -REDIRECT may send it without a cluster
		case c.node.Standalone.Load() && c.Cmd.Flags&command.Standalone != 0:
			c.node.describe()
		default:
			return ErrNoCluster
		}
		return run(c)
	}
}

// CLUSTER HELP
func cmdCLUSTERHELP(c Request) error {
	c.SubcommandHelp()
	return nil
}

// CLUSTER KEYSLOT key
func cmdCLUSTERKEYSLOT(c Request) error {
	if !c.node.store.Slotted() && !c.node.Standalone.Load() {
		return ErrNoCluster
	}
	c.Integer(int64(core.Slot(c.Args[2])))
	return nil
}

// CLUSTER COUNTKEYSINSLOT slot
func cmdCLUSTERCOUNTKEYSINSLOT(c Request) error {
	if !c.node.store.Slotted() {
		return ErrNoCluster
	}
	slot, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return command.ErrNotInt
	case slot < 0 || slot >= core.SlotCount:
		return errSlot
	}
	c.Integer(int64(c.node.store.CountSlot(c.DB, int(slot))))
	return nil
}

// CLUSTER GETKEYSINSLOT slot count
func cmdCLUSTERGETKEYSINSLOT(c Request) error {
	if !c.node.store.Slotted() {
		return ErrNoCluster
	}
	slot, ok := resp.ParseInt(c.Args[2])
	most, okMost := resp.ParseInt(c.Args[3])
	switch {
	case !ok || !okMost:
		return command.ErrNotInt
	case slot < 0 || slot >= core.SlotCount || most < 0:
		return errSlotOrCount
	}
	n, names := 0, c.W.Scratch[:0]
	if most > 0 {
		c.Tx.EachInSlot(c.DB, int(slot), func(it core.Item) bool {
			n++
			names = resp.AppendBulk(names, it.Name())
			return int64(n) < most
		})
	}
	c.Array(n)
	c.W.Out = append(c.W.Out, names...)
	c.KeepScratch(names)
	return nil
}

// CLUSTER FLUSHSLOT slot [ASYNC | SYNC]
func cmdCLUSTERFLUSHSLOT(c Request) error {
	slot, err := slotNumber(c.Args[2])
	if err != nil {
		return err
	}
	if len(c.Args) > 4 {
		return c.errSubcommand()
	}
	sync, err := c.FlushMode(c.Args[3:])
	if err != nil {
		return err
	}
	if !c.Tx.Replays() && c.node.Migrations.isImporting(slot) {
		return command.Errorf("ERR Slot %d is being migrated to this node", slot)
	}
	err = c.client().Exclusive(func() {
		for db := range c.node.store.Databases() {
			c.recordUnlinks(db, slot)
		}
		var one core.Slots
		one.Add(slot, slot)
		c.client().CountChanges(int64(c.Tx.DropSlots(&one, sync)))
	})
	if err == nil {
		c.OK()
	}
	return err
}

// unlinkBatch is how many keys of a slot one record names.
const unlinkBatch = 1000

// recordUnlinks tells of all keys that a database has in a slot that they go. The journal gets their names: whoever replays it may know no command for a whole slot.
func (c Request) recordUnlinks(db, slot int) {
	if !c.Tx.Journalling() && !c.node.shared.Events.Wants(command.ClassGeneric) {
		return
	}
	defer func(was int) { c.DB = was }(c.DB)
	c.DB = db
	defer c.Tx.SetAccess(c.Tx.SetAccess(core.Headers))
	var list [][][]byte
	c.Tx.EachInSlot(db, slot, func(it core.Item) bool {
		c.Notice(command.ClassGeneric, "del", core.Key{Name: it.Name()})
		if !c.Tx.Journalling() {
			return true
		}
		if last := len(list) - 1; last < 0 || len(list[last]) > unlinkBatch {
			list = append(list, [][]byte{wordUNLINK})
		}
		last := len(list) - 1
		list[last] = append(list[last], it.Name())
		return true
	})
	c.Host.TellAtOnce(list)
}

// errSubcommand is for words that no form of a subcommand of CLUSTER has.
func (c Request) errSubcommand() error {
	return command.Errorf("ERR unknown subcommand or wrong number of arguments for '%s'. Try CLUSTER HELP.", command.CString(c.Args[1], 128))
}
