// LATENCY: what took long, and how long commands take.

package redis

import (
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/latency"
	"github.com/cachesrv/cachesrv/engine/stat"
)

func latencyCommands() []*command.Row {
	const f = command.Admin | command.Managed | command.NoScript | command.Loading | command.Stale | command.Free
	shows := []string{"nondeterministic_output", "request_policy:all_nodes", "response_policy:special"}
	sub := func(name string, arity int, since, syntax, cost, sum string, run func(*client) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: f, Since: since, Syntax: syntax, Cost: cost, Sum: sum, Tips: shows, Run: server(run)}
	}
	reset := sub("reset", -2, "2.8.13", "[event...]", "O(1)", "Resets the samples of events.", cmdLATENCYRESET)
	reset.Tips = []string{"request_policy:all_nodes", "response_policy:all_succeeded"}
	help := sub("help", 2, "2.8.13", "", "O(1)", "Lists the subcommands.", cmdLATENCYHELP)
	help.Flags, help.Tips = command.Loading|command.Stale|command.Free, nil
	return []*command.Row{{Name: "latency", Arity: -2, Group: "server", Since: "2.8.13", Cost: "Depends on the subcommand.", Sum: "Commands for latency monitoring.", Subs: []*command.Row{
		sub("doctor", 2, "2.8.13", "", "O(1)", "Returns a human-readable latency report.", cmdLATENCYDOCTOR),
		sub("graph", 3, "2.8.13", "event", "O(1)", "Draws the samples of an event.", cmdLATENCYGRAPH),
		help,
		sub("histogram", -2, "7.0.0", "[COMMAND:string...]", "O(N), N being the number of commands shown", "Returns latency histograms of commands.", cmdLATENCYHISTOGRAM),
		sub("history", 3, "2.8.13", "event", "O(1)", "Lists the samples of an event.", cmdLATENCYHISTORY),
		sub("latest", 2, "2.8.13", "", "O(1)", "Shows the latest sample of every event.", cmdLATENCYLATEST),
		reset,
	}}}
}

// LATENCY LATEST
func cmdLATENCYLATEST(c *client) error {
	l := &c.e.latency
	mark, n := len(c.W.Out), 0
	for _, name := range l.Names() {
		list, worst := l.Samples(name)
		if len(list) == 0 {
			continue
		}
		last := list[len(list)-1]
		c.Array(4)
		c.BulkString(name)
		c.Integer(last.At)
		c.Integer(last.Ms)
		c.Integer(worst)
		n++
	}
	c.ArrayAt(mark, n)
	return nil
}

// LATENCY HISTORY event
func cmdLATENCYHISTORY(c *client) error {
	list, _ := c.e.latency.Samples(string(c.Args[2]))
	c.Array(len(list))
	for _, s := range list {
		c.Array(2)
		c.Integer(s.At)
		c.Integer(s.Ms)
	}
	return nil
}

// LATENCY GRAPH event
func cmdLATENCYGRAPH(c *client) error {
	list, worst := c.e.latency.Samples(string(c.Args[2]))
	if len(list) == 0 {
		return command.Errorf("ERR No samples available for event '%s'", command.CString(c.Args[2], len(c.Args[2])))
	}
	c.Verbatim(latency.Draw(string(c.Args[2]), list, worst, time.Now().Unix()))
	return nil
}

// LATENCY RESET [event …]
func cmdLATENCYRESET(c *client) error {
	l, n := &c.e.latency, int64(0)
	names := l.Names()
	if len(c.Args) > 2 {
		names = nil
		for _, a := range c.Args[2:] {
			names = append(names, string(a))
		}
	}
	for _, name := range names {
		if l.Forget(name) {
			n++
		}
	}
	c.Integer(n)
	return nil
}

// LATENCY HISTOGRAM [command …]
func cmdLATENCYHISTOGRAM(c *client) error {
	var rows []*command.Row
	add := func(cmd *command.Row) {
		rows = append(rows, cmd)
		rows = append(rows, cmd.Subs...)
	}
	if len(c.Args) == 2 {
		rows = c.e.table.Rows
	}
	for _, name := range c.Args[2:] {
		if cmd := c.e.table.FindFull(name); cmd != nil {
			add(cmd)
		}
	}
	type measured struct {
		row *command.Row
		t   rowTotals
	}
	var found []measured
	for _, row := range rows {
		if t := c.e.totals(row.ID); t.times != nil && t.timed() > 0 {
			found = append(found, measured{row, t})
		}
	}
	c.Mapping(len(found))
	for _, m := range found {
		c.BulkString(m.row.Full)
		c.Mapping(2)
		c.BulkString("calls")
		c.Integer(m.t.timed())
		c.BulkString("histogram_usec")
		steps := m.t.doubling()
		c.Mapping(len(steps))
		for _, s := range steps {
			c.Integer(s.upTo)
			c.Integer(s.calls)
		}
	}
	return nil
}

// timed is how many calls the histogram has seen.
func (t *rowTotals) timed() (n int64) {
	for _, x := range t.times {
		n += int64(x)
	}
	return n
}

// step says that so many calls took no more than so many microseconds.
type step struct{ upTo, calls int64 }

// Steps double from about a microsecond to about a second, which longer calls count for too. The original's histogram rounds the end of a step up by
// 1/128 of it, and its numbers are what clients know.
const (
	firstStep = 10 // 1024 ns
	lastStep  = 30
)

// doubling gives the steps in which calls ended.
func (t *rowTotals) doubling() (list []step) {
	seen, at := int64(0), 0
	for s := firstStep; s <= lastStep; s++ {
		before := seen
		for ; at < len(t.times) && (s == lastStep || bucketTop(at) < 1<<s); at++ {
			seen += int64(t.times[at])
		}
		if seen > before {
			list = append(list, step{(1<<s + 1<<(s-7) - 1) / 1000, seen})
		}
	}
	return list
}

// histogram gives the calls in the same steps to monitoring, in microseconds.
func (t *rowTotals) histogram() *stat.Histogram {
	h := &stat.Histogram{Sum: float64(t.nanos) / 1000}
	at := 0
	for s := firstStep; s <= lastStep; s++ {
		n := uint64(0)
		for ; at < len(t.times) && bucketTop(at) < 1<<s; at++ {
			n += t.times[at]
		}
		h.Bounds, h.Counts = append(h.Bounds, float64(int64(1)<<s)/1000), append(h.Counts, n)
	}
	longer := uint64(0)
	for ; at < len(t.times); at++ {
		longer += t.times[at]
	}
	h.Counts = append(h.Counts, longer)
	return h
}

// LATENCY DOCTOR
func cmdLATENCYDOCTOR(c *client) error {
	l := &c.e.latency
	names := l.Names()
	switch {
	case l.Threshold.Int() <= 0 && len(names) == 0:
		c.Verbatim("Latency monitoring is disabled. Enable it with \"CONFIG SET latency-monitor-threshold <milliseconds>\".\n")
		return nil
	case len(names) == 0:
		c.Verbatim("No event exceeded latency-monitor-threshold.\n")
		return nil
	}
	var b strings.Builder
	for _, name := range names {
		list, worst := l.Samples(name)
		if len(list) == 0 {
			continue
		}
		mean, spread, period := judge(list)
		fmt.Fprintf(&b, "%s: %d spikes recorded, average %d ms (mean deviation %d ms), one every %.1f s; all-time maximum %d ms.\n", name, len(list), mean, spread, period, worst)
		b.WriteString(latencyAdvice[name])
	}
	c.Verbatim(b.String())
	return nil
}

var latencyAdvice = map[string]string{
	latency.Command:     "  SLOWLOG GET lists the commands and their arguments. Commands whose cost grows with the data (KEYS, SORT, large ranges) are inherently slow; the SCAN family works incrementally.\n",
	latency.FastCommand: "  These commands run in constant time, so the cause is the host (other processes, swapping, CPU steal in a virtual machine).\n",
	latency.Expire:      "  Many keys expire at the same time. Add random jitter to their TTLs.\n",
	latency.Evict:       "  Writes are waiting for eviction. Raise maxmemory or write less at once; one large value can evict many keys.\n",
}

// judge gives the mean of samples, their mean distance from it, and the mean time in seconds between them.
func judge(list []latency.Sample) (mean, spread int64, period float64) {
	for _, s := range list {
		mean += s.Ms
	}
	mean /= int64(len(list))
	for _, s := range list {
		spread += max(s.Ms-mean, mean-s.Ms)
	}
	spread /= int64(len(list))
	return mean, spread, float64(list[len(list)-1].At-list[0].At) / float64(max(len(list)-1, 1))
}

// LATENCY HELP
func cmdLATENCYHELP(c *client) error {
	c.Help(
		"DOCTOR", "    Return a human-readable latency report.",
		"GRAPH <event>", "    Return an ASCII graph of the samples of <event>.",
		"HISTORY <event>", "    Return the samples of <event>: Unix time and milliseconds.",
		"LATEST", "    Return the latest and the maximum latency of each event.",
		"RESET [<event> ...]", "    Reset the samples of the given events (default: all).",
		"HISTOGRAM [COMMAND ...]", "    Return a cumulative latency histogram, in microseconds, of the given commands (default: all).")
	return nil
}
