// MEMORY: what memory is used for, and how to get some back.

package redis

import (
	"fmt"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func memoryCommands() []*command.Row {
	const anywhere = "request_policy:all_shards"
	sub := func(name, cost, sum string, run func(*client) error, tips ...string) *command.Row {
		return &command.Row{Name: name, Arity: 2, Since: "4.0.0", Cost: cost, Sum: sum, Run: server(run), Tips: tips}
	}
	return []*command.Row{
		{Name: "memory", Arity: -2, Group: "server", Since: "4.0.0", Cost: "Depends on the subcommand.", Sum: "Commands for the use of memory.", Subs: []*command.Row{
			sub("doctor", "O(1)", "Reports memory problems.", cmdMEMORYDOCTOR, "nondeterministic_output", anywhere, "response_policy:special"),
			{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Since: "4.0.0", Cost: "O(1)", Sum: "Lists the subcommands.", Run: server(cmdMEMORYHELP)},
			sub("malloc-stats", "O(1)", "Returns allocator statistics.", cmdMEMORYMALLOCSTATS, "nondeterministic_output", anywhere, "response_policy:special"),
			sub("purge", "O(N), N being the number of values", "Releases unused memory to the operating system.", cmdMEMORYPURGE, anywhere, "response_policy:all_succeeded"),
			sub("stats", "O(1)", "Returns a breakdown of memory usage.", cmdMEMORYSTATS, "nondeterministic_output", anywhere, "response_policy:special"),
			{Name: "usage", Arity: -3, Flags: command.ReadOnly, Keys: command.KeyAt(2, command.RO), Run: server(cmdMEMORYUSAGE), Since: "4.0.0",
				Syntax: `key:key0 ["SAMPLES" count:int]`, Cost: "O(1)", Sum: "Returns the bytes used by a key and its value."},
		}},
	}
}

// MEMORY USAGE key [SAMPLES count]
func cmdMEMORYUSAGE(c *client) error {
	s := command.Scanner{Args: c.Args[3:]}
	for s.More() {
		v, ok := s.Option("samples")
		if !ok {
			return command.ErrSyntax
		}
		if n := s.Integer(v, command.ErrNotInt); s.Err == nil && n < 0 {
			s.Fail(command.ErrSyntax)
		}
	}
	if s.Err != nil {
		return s.Err
	}
	it := c.Tx.Find(c.DB, c.Keys[0])
	if !it.Ok() {
		c.Null()
		return nil
	}
	n := it.Bytes() + core.SlotBytes
	if size := c.Server.Types.Of(it.Type()).Size; size != nil {
		n += size(&c.Context, it)
	}
	c.Integer(n)
	return nil
}

// MEMORY HELP
func cmdMEMORYHELP(c *client) error {
	c.Help(
		"DOCTOR", "    Report memory problems.",
		"MALLOC-STATS", "    Return allocator statistics.",
		"PURGE", "    Release unused memory to the operating system.",
		"STATS", "    Return a breakdown of memory usage.",
		"USAGE <key> [SAMPLES <count>]", "    Return the bytes used by <key> and its value. The size is exact, not sampled.")
	return nil
}

// part64 is a/b, 0 if there is no b.
func part64(a, b int64) float64 {
	if b <= 0 {
		return 0
	}
	return float64(a) / float64(b)
}

// MEMORY STATS
func cmdMEMORYSTATS(c *client) error {
	e, r := c.e, c.e.reading(c.Tx)
	m, resident, keys := r.memory(), residentBytes(), 0
	var dbs []int
	for db := range e.store.Databases() {
		if n := e.store.Len(db); n > 0 {
			dbs, keys = append(dbs, db), keys+n
		}
	}
	c.Mapping(27 + len(dbs))
	number := func(name string, n int64) {
		c.BulkString(name)
		c.Integer(n)
	}
	share := func(name string, v float64) {
		c.BulkString(name)
		c.Double(v)
	}
	number("peak.allocated", peak(m))
	number("total.allocated", m.Used)
	number("startup.allocated", m.Startup)
	number("replication.backlog", int64(r.repl.Backlog()))
	number("clients.slaves", r.repl.ToReplicas())
	number("clients.normal", r.clientBytes())
	number("cluster.links", 0)
	number("aof.buffer", 0)
	number("lua.caches", r.scripts().evalTexts)
	number("functions.caches", r.scripts().functionTexts)
	for _, db := range dbs {
		c.BulkString("db." + strconv.Itoa(db))
		c.Mapping(3)
		number("overhead.hashtable.main", int64(e.store.Len(db))*core.SlotBytes)
		number("overhead.hashtable.expires", 0) // a mark in the same table
		number("overhead.hashtable.slot-to-keys", 0)
	}
	number("overhead.total", overhead(m))
	number("keys.count", int64(keys))
	number("keys.bytes-per-key", int64(part64(max(m.Used-m.Startup, 0), int64(keys))))
	number("dataset.bytes", dataset(m))
	share("dataset.percentage", 100*part64(dataset(m), m.Used-m.Startup))
	share("peak.percentage", 100*part64(m.Used, peak(m)))
	number("allocator.allocated", allocated(m))
	number("allocator.active", m.Mapped)
	number("allocator.resident", m.Mapped)
	share("allocator-fragmentation.ratio", part64(m.Mapped, allocated(m)))
	number("allocator-fragmentation.bytes", m.Mapped-allocated(m))
	share("allocator-rss.ratio", 1)
	number("allocator-rss.bytes", 0)
	share("rss-overhead.ratio", part64(resident, m.Mapped+r.goHeld()))
	number("rss-overhead.bytes", resident-m.Mapped-r.goHeld())
	share("fragmentation", spread(m.Used, m.Mapped, resident))
	number("fragmentation.bytes", min(m.Mapped, resident)-m.Used)
	return nil
}

// little is how much data there must be for its figures to mean something.
const little = 5 << 20

// MEMORY DOCTOR
func cmdMEMORYDOCTOR(c *client) error {
	m, resident := c.e.store.Memory(), residentBytes()
	var found []string
	if m.Used-m.Startup < little {
		c.Verbatim("There is too little data for a diagnosis.")
		return nil
	}
	if part64(peak(m), m.Used) > 1.5 {
		found = append(found, fmt.Sprintf("Peak: memory use peaked at %s and is now %s. Some of the difference may still be resident; MEMORY PURGE releases it.", human(peak(m)), human(m.Used)))
	}
	if waste := m.Mapped - allocated(m); part64(m.Mapped, allocated(m)) > 1.25 && waste > little {
		found = append(found, fmt.Sprintf("Fragmentation: %s of data occupies %s of memory. The compactor runs once per second; MEMORY PURGE runs it immediately.", human(allocated(m)), human(m.Mapped)))
	}
	if part64(resident, m.Used) > 1.4 && resident-m.Used > 2*little {
		found = append(found, fmt.Sprintf("Resident size: %s, of which %s are data and its overhead.", human(resident), human(m.Used)))
	}
	if clients := m.Foreign - c.e.scripts.figures().texts(); clients > m.Used/4 {
		found = append(found, fmt.Sprintf("Clients: their buffers use %s. Check CLIENT LIST for large output buffers, and see the maxmemory-clients setting.", human(clients)))
	}
	if len(found) == 0 {
		c.Verbatim("No memory problems detected.")
		return nil
	}
	c.Verbatim(strings.Join(found, "\n"))
	return nil
}

// MEMORY PURGE
func cmdMEMORYPURGE(c *client) error {
	purged := c.Tx.Outside(func() { // compacting takes the shards one by one, and must not wait for us
		c.e.store.Compact()
		debug.FreeOSMemory()
	})
	if !purged { // in a transaction
		c.e.store.CompactSoon()
	}
	c.OK()
	return nil
}

// MEMORY MALLOC-STATS
func cmdMEMORYMALLOCSTATS(c *client) error {
	c.Verbatim(c.e.memoryMap())
	return nil
}

// memoryMap lists what the store's memory is used for, and the arena's classes.
func (e *Engine) memoryMap() string {
	m := e.store.Memory()
	var b strings.Builder
	fmt.Fprintf(&b, "used %d\nitems %d\ntables %d\nwheels %d\npolicy %d\nforeign %d\nmapped %d\n", m.Used, m.Items, m.Tables, m.Wheels, m.Policy, m.Foreign, m.Mapped)
	for _, k := range e.store.Classes() {
		fmt.Fprintf(&b, "class %d spans %d pages %d blocks %d used %d\n", k.Size, k.Spans, k.SpanPages, k.Total, k.Used)
	}
	return b.String()
}
