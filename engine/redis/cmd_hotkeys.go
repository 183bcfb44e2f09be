// HOTKEYS: starting and stopping a tracking session, and its report.

package redis

import (
	"math"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	errHotKeysRunning  command.ReplyError = "ERR hotkey tracking session already in progress"
	errHotKeysReset    command.ReplyError = "ERR hotkey tracking session in progress, stop tracking first"
	errNoMetrics       command.ReplyError = "ERR METRICS parameter is required"
	errMetricsCount    command.ReplyError = "ERR METRICS count must be > 0 and <= 2"
	errMetricsMismatch command.ReplyError = "ERR METRICS count does not match number of metric types provided"
	errMetricsUnknown  command.ReplyError = "ERR METRICS no valid metrics passed. Supported: CPU|NET"
)

func hotKeysCommands() []*command.Row {
	const admin = command.Admin | command.Managed | command.NoScript | command.Free
	special := []string{"request_policy:special"}
	return []*command.Row{{Name: "hotkeys", Arity: -2, Flags: command.NoHotKeys, Group: "server", Since: "8.6.0", Cost: "Depends on the subcommand.", Sum: "Commands that find the keys with the most CPU time or traffic.", Subs: []*command.Row{
		{Name: "start", Arity: -2, Flags: admin, Tips: special, Since: "8.6.0", Cost: "O(1)", Run: server(cmdHOTKEYSSTART),
			Syntax: `"METRICS" metrics:{count:int [CPU] [NET]} ["COUNT" k:int] ["DURATION" seconds:int] ["SAMPLE" ratio:int] ["SLOTS" slots:{count:int slot:int...}]`,
			Sum:    "Starts tracking hot keys, and discards earlier results."},
		{Name: "stop", Arity: 2, Flags: admin, Tips: special, Since: "8.6.0", Cost: "O(1)", Run: server(cmdHOTKEYSSTOP), Sum: "Stops tracking, and keeps the results."},
		{Name: "get", Arity: 2, Flags: admin, Tips: []string{"nondeterministic_output", "request_policy:special", "response_policy:special"}, Since: "8.6.0",
			Cost: "O(1)", Run: server(cmdHOTKEYSGET), Sum: "Returns the results of the current or last tracking session."},
		{Name: "reset", Arity: 2, Flags: admin, Tips: special, Since: "8.6.0", Cost: "O(1)", Run: server(cmdHOTKEYSRESET), Sum: "Discards the results of a stopped session."},
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Since: "8.6.1", Cost: "O(1)", Sum: "Lists the subcommands.", Run: server(cmdHOTKEYSHELP)},
	}}}
}

// HOTKEYS START METRICS count [CPU] [NET] [COUNT k] [DURATION seconds] [SAMPLE ratio] [SLOTS count slot ...]
func cmdHOTKEYSSTART(c *client) error {
	h := c.e.lockHotKeys()
	defer h.mu.Unlock()
	if h.running() {
		return errHotKeysRunning
	}
	s := &hotKeySession{count: 10, sample: 1, startedAt: c.Tx.Now(), start: c.e.clock(), cpuAtStart: readCPU()}
	in := command.Scanner{Args: c.Args[2:]}
	for s.parseMetrics(&in); in.More(); {
		var arg []byte
		switch {
		case in.Take("count", &arg):
			s.count = int(integerUpTo(&in, arg, 64, "ERR COUNT must be between 1 and 64"))
		case in.Take("duration", &arg):
			s.limit = time.Duration(integerUpTo(&in, arg, 1_000_000, "ERR DURATION must be between 1 and 1000000")) * time.Second
		case in.Take("sample", &arg):
			s.sample = integerUpTo(&in, arg, math.MaxInt32, "ERR SAMPLE ratio must be positive")
		case in.Take("slots", &arg):
			in.Fail(s.parseSlots(c.e, &in, arg))
		default:
			in.Fail(command.ErrSyntax)
		}
	}
	if in.Err != nil {
		return in.Err
	}
	h.session = s
	c.e.alert.Or(command.AlertHotKeys)
	c.OK()
	return nil
}

// integerUpTo reads an integer from 1 to most.
func integerUpTo(in *command.Scanner, arg []byte, most int64, invalid command.ReplyError) int64 {
	n, ok := resp.ParseInt(arg)
	if !ok || n < 1 || n > most {
		in.Fail(invalid)
		return 0
	}
	return n
}

// parseMetrics ignores an unknown metric beside a known one, as Redis does.
func (s *hotKeySession) parseMetrics(in *command.Scanner) {
	arg, ok := in.Option("metrics")
	if !ok {
		in.Fail(errNoMetrics)
	}
	n := int(integerUpTo(in, arg, 2, errMetricsCount))
	if n > len(in.Args) {
		in.Fail(errMetricsMismatch)
		return
	}
	choose := func(top **topKeys, name string) {
		if *top != nil {
			in.Fail(command.Errorf("ERR METRICS %s defined more than once!", name))
		}
		*top = &topKeys{}
	}
	for _, metric := range in.Args[:n] {
		if command.EqualFold(metric, "cpu") {
			choose(&s.byTime, "CPU")
		} else if command.EqualFold(metric, "net") {
			choose(&s.byBytes, "NET")
		}
	}
	if in.Args = in.Args[n:]; s.byTime == nil && s.byBytes == nil {
		in.Fail(errMetricsUnknown)
	}
}

func (s *hotKeySession) parseSlots(e *Engine, in *command.Scanner, count []byte) error {
	if !e.cluster.On {
		return command.ReplyError("ERR SLOTS parameter cannot be used in non-cluster mode")
	} else if s.slots != nil {
		return command.ReplyError("ERR SLOTS parameter already specified")
	}
	n := int(integerUpTo(in, count, core.SlotCount, "ERR SLOTS count must be between 1 and 16384"))
	if n > len(in.Args) {
		return command.ReplyError("ERR not enough slot numbers provided")
	}
	served := e.servedSlots()
	s.slots = new(core.Slots)
	for _, arg := range in.Args[:n] {
		switch slot, ok := resp.ParseInt(arg); {
		case !ok || slot < 0 || slot >= core.SlotCount:
			return command.ReplyError("ERR Invalid or out of range slot")
		case !served.Has(int(slot)):
			return command.Errorf("ERR slot %d not handled by this node", slot)
		case s.slots.Has(int(slot)):
			return command.ReplyError("ERR duplicate slot number")
		default:
			s.slots.Add(int(slot), int(slot))
		}
	}
	in.Args = in.Args[n:]
	return nil
}

// servedSlots returns the slots of this node's shard, and all slots outside a cluster.
func (e *Engine) servedSlots() *core.Slots {
	slots := new(core.Slots)
	if !e.cluster.On {
		slots.Add(0, core.SlotCount-1)
	} else if shard := e.cluster.Routes.Load().Shard; shard != nil {
		*slots = shard.Slots
	}
	return slots
}

// HOTKEYS STOP
func cmdHOTKEYSSTOP(c *client) error {
	h := c.e.lockHotKeys()
	defer h.mu.Unlock()
	if !h.running() {
		c.Null()
		return nil
	}
	c.e.stopHotKeys(c.e.clock())
	c.OK()
	return nil
}

// HOTKEYS RESET
func cmdHOTKEYSRESET(c *client) error {
	h := c.e.lockHotKeys()
	defer h.mu.Unlock()
	if h.running() {
		return errHotKeysReset
	}
	h.session = nil
	c.OK()
	return nil
}

// HOTKEYS GET
func cmdHOTKEYSGET(c *client) error {
	h := c.e.lockHotKeys()
	defer h.mu.Unlock()
	s := h.session
	if s == nil {
		c.Null()
		return nil
	}
	end, cpu := s.end, s.cpuAtEnd
	if !s.stopped {
		end, cpu = c.e.clock(), readCPU()
	}
	selects, samples, times, sizes := s.slots != nil, s.slots != nil && s.sample > 1, s.byTime != nil, s.byBytes != nil
	number := func(shown bool, name string, n int64) {
		if shown {
			c.BulkString(name)
			c.Integer(n)
		}
	}
	c.Array(1)
	c.Mapping(7 + 2*command.FlagOf(selects) + 2*command.FlagOf(samples) + 3*command.FlagOf(times) + 2*command.FlagOf(sizes))
	number(true, "tracking-active", int64(command.FlagOf(!s.stopped)))
	number(true, "sample-ratio", s.sample)
	c.BulkString("selected-slots")
	if selects {
		c.slotRanges(s.slots)
	} else {
		c.slotRanges(c.e.servedSlots())
	}
	number(samples, "sampled-commands-selected-slots-us", s.sampled.time.Microseconds())
	number(selects, "all-commands-selected-slots-us", s.selected.time.Microseconds())
	number(true, "all-commands-all-slots-us", s.all.time.Microseconds())
	number(samples, "net-bytes-sampled-commands-selected-slots", s.sampled.bytes)
	number(selects, "net-bytes-all-commands-selected-slots", s.selected.bytes)
	number(true, "net-bytes-all-commands-all-slots", s.all.bytes)
	number(true, "collection-start-time-unix-ms", s.startedAt)
	number(true, "collection-duration-ms", (end - s.start).Milliseconds())
	number(times, "total-cpu-time-user-ms", (cpu.user - s.cpuAtStart.user).Milliseconds())
	number(times, "total-cpu-time-sys-ms", (cpu.system - s.cpuAtStart.system).Milliseconds())
	number(sizes, "total-net-bytes", s.keyBytes)
	if times {
		c.topKeys("by-cpu-time-us", s.byTime.top(s.count), int64(time.Microsecond))
	}
	if sizes {
		c.topKeys("by-net-bytes", s.byBytes.top(s.count), 1)
	}
	return nil
}

func (c *client) slotRanges(slots *core.Slots) {
	ranges := cluster.RangesOf(slots)
	c.Array(len(ranges))
	for _, r := range ranges {
		if r.First < r.Last {
			c.Array(2)
			c.Integer(int64(r.First))
		} else {
			c.Array(1)
		}
		c.Integer(int64(r.Last))
	}
}

// topKeys replies with a field of the report. Sums are rounded up to whole units.
func (c *client) topKeys(field string, keys []*keySum, unit int64) {
	c.BulkString(field)
	c.Array(2 * len(keys))
	for _, k := range keys {
		c.BulkString(k.name)
		c.Integer((k.sum + unit - 1) / unit)
	}
}

// HOTKEYS HELP
func cmdHOTKEYSHELP(c *client) error {
	c.Help(
		"START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <count> <slot> ...]",
		"    Find the <k> keys (default 10) with the most CPU time or traffic, from one in <ratio> commands.",
		"STOP", "    Stop tracking, and keep the results.",
		"GET", "    Return the results.",
		"RESET", "    Discard the results of a stopped session.")
	return nil
}
