// The commands of cluster mode: their rows, and those about keys and slots, which work wherever keys lie by slot.

package redis

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func clusterCommands() []*command {
	const plain = stale | free
	const alter = admin | stale | noAsyncLoading | free
	sub := func(name string, arity int, f flags, since, syntax, cost, sum string) *command {
		return &command{name: name, arity: arity, flags: f, since: since, syntax: syntax, cost: cost, sum: sum, run: inCluster(clusterHandlers[name])}
	}
	answers := func(cmd *command, run func(*client) error) *command { cmd.run = run; return cmd }
	varies := func(cmd *command) *command { cmd.tips = []string{"nondeterministic_output"}; return cmd }
	replaced := func(cmd *command, since, instead string) *command { cmd.gone = deprecation{since, instead}; return cmd }
	const nodes, slots = "O(N), N being the number of nodes", "O(N), N being the number of slots"
	meet := sub("meet", -4, alter, "3.0.0", "ip port:int [cluster_bus_port:int]^4.0.0", "O(1)", "Connects this node to another node.")
	meet.past = []change{{"4.0.0", "The cluster bus port."}}
	slotsRow := replaced(varies(sub("slots", 2, plain, "3.0.0", "", nodes, "Lists which node serves which slots.")), "7.0.0", "`CLUSTER SHARDS`")
	slotsRow.past = []change{{"4.0.0", "Node IDs."}, {"7.0.0", "Additional network metadata of the nodes."}}
	replicate := sub("replicate", -3, alter, "3.0.0", "args:<node-id | no-one:{NO ONE}^9.0.0>", "O(1)", "Makes this node a replica of another, or an empty master.")
	replicate.past = []change{{"9.0.0", "`NO ONE`."}}
	setslot := sub("setslot", -4, alter, "3.0.0", `slot:int subcommand:<"IMPORTING" node-id | "MIGRATING" node-id | "NODE" node-id | STABLE> ["TIMEOUT" timeout:int]^8.0.0`, "O(1)", "Assigns a slot to a node, or sets its migration state.")
	setslot.past = []change{{"8.0.0", "`TIMEOUT`, as in Valkey."}}
	subs := []*command{
		sub("addslots", -3, alter, "3.0.0", "slot:int...", slots, "Assigns slots to this node."),
		sub("addslotsrange", -4, alter, "7.0.0", "start-slot_end-slot:{start-slot:int end-slot:int}...", slots, "Assigns slot ranges to this node."),
		varies(sub("bumpepoch", 2, alter, "3.0.0", "", "O(1)", "Increments the configuration epoch.")),
		varies(sub("count-failure-reports", 3, admin|plain, "3.0.0", "node-id", "O(N), N being the number of reports", "Counts the failure reports for a node.")),
		answers(sub("countkeysinslot", 3, plain, "3.0.0", "slot:int", "O(1)", "Counts the keys of a slot."), cmdCLUSTERCOUNTKEYSINSLOT),
		sub("delslots", -3, alter, "3.0.0", "slot:int...", slots, "Unassigns slots from this node."),
		sub("delslotsrange", -4, alter, "7.0.0", "start-slot_end-slot:{start-slot:int end-slot:int}...", slots, "Unassigns slot ranges from this node."),
		sub("failover", -2, alter, "3.0.0", "[options:<FORCE | TAKEOVER>]", "O(1)", "Promotes a replica to replace its master."),
		sub("flushslots", 2, alter, "3.0.0", "", "O(1)", "Unassigns all slots from this node."),
		sub("forget", 3, alter, "3.0.0", "node-id", "O(1)", "Removes a node from the node table."),
		varies(answers(sub("getkeysinslot", 4, stale, "3.0.0", "slot:int count:int", "O(N), N being the number of keys asked for", "Lists keys in a slot."), cmdCLUSTERGETKEYSINSLOT)),
		sub("help", 2, loading|plain, "5.0.0", "", "O(1)", "Lists the subcommands."),
		varies(sub("info", 2, plain, "3.0.0", "", "O(1)", "Returns the state of the cluster.")),
		answers(sub("keyslot", 3, plain, "3.0.0", "key", "O(N), N being the length of the key", "Returns the slot of a key."), cmdCLUSTERKEYSLOT),
		varies(sub("links", 2, plain, "7.0.0", "", nodes, "Lists the connections to other nodes.")),
		meet,
		sub("myid", 2, plain, "3.0.0", "", "O(1)", "Returns this node's ID."),
		sub("myshardid", 2, plain, "7.2.0", "", "O(1)", "Returns the ID of this node's shard."),
		varies(sub("nodes", 2, plain, "3.0.0", "", nodes, "Describes the nodes.")),
		varies(sub("replicas", 3, admin|plain, "5.0.0", "node-id", nodes, "Lists a node's replicas.")),
		replicate,
		sub("reset", -2, admin|noscript|plain, "3.0.0", "[hard_soft:<HARD | SOFT>]", nodes, "Resets this node's cluster state."),
		sub("saveconfig", 2, alter, "3.0.0", "", "O(1)", "Writes the cluster's configuration to disk."),
		sub("set-config-epoch", 3, alter, "3.0.0", "config-epoch:int", "O(1)", "Sets the configuration epoch of a new node."),
		setslot,
		varies(sub("shards", 2, plain, "7.0.0", "", nodes, "Lists shards with their slots and nodes.")),
		replaced(varies(sub("slaves", 3, admin|plain, "3.0.0", "node-id", nodes, "Lists a node's replicas.")), "5.0.0", "`CLUSTER REPLICAS`"),
		slotsRow,
	}
	subs = append(append(subs, slotMoveRows()...), slotStatsRow(),
		&command{name: "flushslot", arity: -3, flags: write | admin | noAsyncLoading, cats: catKeyspace, since: "9.0.0", syntax: "slot:int [flush-type:<ASYNC | SYNC>]",
			cost: "O(N), N being the number of keys in the slot", sum: "Removes all keys of a slot.", run: inCluster(cmdCLUSTERFLUSHSLOT)})
	one := func(name string, f flags, sum string) *command {
		return &command{name: name, arity: 1, flags: f | fast | free, cats: catConnection, group: "cluster", since: "3.0.0", cost: "O(1)", sum: sum, run: inCluster(clusterHandlers[name])}
	}
	return []*command{
		{name: "cluster", arity: -2, group: "cluster", since: "3.0.0", cost: "Depends on the subcommand.", sum: "Commands of cluster mode.", subs: subs},
		{name: "clusterscan", arity: -2, flags: readonly, cats: catKeyspace, keys: oneKey(notKey), tips: []string{"nondeterministic_output", "request_policy:special", "response_policy:special"},
			group: "cluster", since: "9.1.0", syntax: `cursor ["MATCH" pattern:pattern] ["COUNT" count:int] ["TYPE" type] ["SLOT" slot:int]`,
			cost: "O(1) per call, O(N) for a full iteration over the cluster's N keys", sum: "Incrementally iterates over the keys of the cluster.", run: inCluster(cmdCLUSTERSCAN)},
		one("asking", 0, "Indicates that the next command follows an ASK redirection."),
		one("readonly", loading|stale, "Enables reads from a replica for this connection."),
		one("readwrite", loading|stale, "Disables reads from a replica for this connection."),
	}
}

// clusterHandlers are those of commands that need a cluster.
var clusterHandlers = map[string]func(*client) error{
	"addslots": cmdCLUSTERADDSLOTS, "addslotsrange": cmdCLUSTERADDSLOTSRANGE, "asking": cmdASKING, "bumpepoch": cmdCLUSTERBUMPEPOCH,
	"count-failure-reports": cmdCLUSTERCOUNTFAILUREREPORTS, "delslots": cmdCLUSTERDELSLOTS, "delslotsrange": cmdCLUSTERDELSLOTSRANGE, "failover": cmdCLUSTERFAILOVER,
	"flushslots": cmdCLUSTERFLUSHSLOTS, "forget": cmdCLUSTERFORGET, "help": cmdCLUSTERHELP, "info": cmdCLUSTERINFO, "links": cmdCLUSTERLINKS, "meet": cmdCLUSTERMEET,
	"myid": cmdCLUSTERMYID, "myshardid": cmdCLUSTERMYSHARDID, "nodes": cmdCLUSTERNODES, "readonly": cmdREADONLY, "readwrite": cmdREADWRITE,
	"replicas": cmdCLUSTERREPLICAS, "replicate": cmdCLUSTERREPLICATE, "reset": cmdCLUSTERRESET, "saveconfig": cmdCLUSTERSAVECONFIG,
	"set-config-epoch": cmdCLUSTERSETCONFIGEPOCH, "setslot": cmdCLUSTERSETSLOT, "shards": cmdCLUSTERSHARDS, "slaves": cmdCLUSTERREPLICAS, "slots": cmdCLUSTERSLOTS,
}

// describing are those that a server without a cluster answers too, if cluster-nodes says what.
var describing = map[string]bool{
	"asking": true, "count-failure-reports": true, "help": true, "info": true, "myid": true, "myshardid": true, "nodes": true, "readonly": true, "readwrite": true,
	"replicas": true, "shards": true, "slaves": true, "slots": true,
}

// inCluster has a command answer with an error on servers that are no nodes.
func inCluster(run func(*client) error) func(*client) error {
	return func(c *client) error {
		switch {
		case c.e.cluster.on:
		case c.redirects && (c.cmd.name == "readonly" || c.cmd.name == "readwrite"): // whoever follows -REDIRECT may say it without a cluster
		case c.e.cluster.single.Load() && describing[c.cmd.name]:
			c.e.cluster.describe()
		default:
			return errNoCluster
		}
		return run(c)
	}
}

// CLUSTER HELP
func cmdCLUSTERHELP(c *client) error {
	var lines []string
	for _, sub := range c.cmd.parent.subs {
		lines = append(lines, upper(sub.name), "    "+sub.sum)
	}
	c.help(lines...)
	return nil
}

// CLUSTER KEYSLOT key
func cmdCLUSTERKEYSLOT(c *client) error {
	if !c.e.store.Slotted() && !c.e.cluster.single.Load() {
		return errNoCluster
	}
	c.integer(int64(core.Slot(c.args[2])))
	return nil
}

// CLUSTER COUNTKEYSINSLOT slot
func cmdCLUSTERCOUNTKEYSINSLOT(c *client) error {
	if !c.e.store.Slotted() {
		return errNoCluster
	}
	slot, ok := resp.ParseInt(c.args[2])
	switch {
	case !ok:
		return errNotInt
	case slot < 0 || slot >= core.SlotCount:
		return errSlot
	}
	c.integer(int64(c.e.store.CountSlot(c.db, int(slot))))
	return nil
}

// CLUSTER GETKEYSINSLOT slot count
func cmdCLUSTERGETKEYSINSLOT(c *client) error {
	if !c.e.store.Slotted() {
		return errNoCluster
	}
	slot, ok := resp.ParseInt(c.args[2])
	most, okMost := resp.ParseInt(c.args[3])
	switch {
	case !ok || !okMost:
		return errNotInt
	case slot < 0 || slot >= core.SlotCount || most < 0:
		return errSlotOrCount
	}
	n, names := 0, c.w.Scratch[:0]
	if most > 0 {
		c.tx.EachInSlot(c.db, int(slot), func(it core.Item) bool {
			n++
			names = resp.AppendBulk(names, it.Name())
			return int64(n) < most
		})
	}
	c.array(n)
	c.w.Out = append(c.w.Out, names...)
	c.keepScratch(names)
	return nil
}

// CLUSTER FLUSHSLOT slot [ASYNC | SYNC]
func cmdCLUSTERFLUSHSLOT(c *client) error {
	slot, err := slotNumber(c.args[2])
	if err != nil {
		return err
	}
	if len(c.args) > 4 {
		return c.errSubcommand()
	}
	sync, err := c.flushesAtOnce(c.args[3:])
	if err != nil {
		return err
	}
	if !c.tx.Replays() && c.e.moves.arrives(slot) {
		return errorf("ERR Slot %d is being migrated to this node", slot)
	}
	err = c.alone(func() {
		for db := range c.e.store.Databases() {
			c.tellUnlinked(db, slot)
		}
		var one core.Slots
		one.Add(slot, slot)
		c.st.dirty.Add(int64(c.tx.DropSlots(&one, sync)))
	})
	if err == nil {
		c.ok()
	}
	return err
}

// unlinkedAtOnce is how many keys of a slot one record names.
const unlinkedAtOnce = 1000

// tellUnlinked tells of all keys that a database has in a slot that they go. The journal gets their names: whoever replays it may know no command for a whole slot.
func (c *client) tellUnlinked(db, slot int) {
	if !c.tx.Journalling() && !c.e.events.wants(classGeneric) {
		return
	}
	defer func(was int) { c.db = was }(c.db)
	c.db = db
	var list [][][]byte
	c.tx.EachInSlot(db, slot, func(it core.Item) bool {
		c.notice(classGeneric, "del", core.Key{Name: it.Name()})
		if !c.tx.Journalling() {
			return true
		}
		if last := len(list) - 1; last < 0 || len(list[last]) > unlinkedAtOnce {
			list = append(list, [][]byte{wordUNLINK})
		}
		last := len(list) - 1
		list[last] = append(list[last], it.Name())
		return true
	})
	c.tellAtOnce(list)
}

// errSubcommand is for words that no form of a subcommand of CLUSTER has.
func (c *client) errSubcommand() error {
	return errorf("ERR unknown subcommand or wrong number of arguments for '%s'. Try CLUSTER HELP.", cstr(c.args[1], 128))
}
