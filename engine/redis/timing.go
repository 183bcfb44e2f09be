// Timing: how long commands take, for the statistics and the slow log.

package redis

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/latency"
)

// A reading of the clock costs a tenth of a GET. So equal commands of constant cost that follow each other in one
// pipeline are timed together: each gets the mean. Everything else is timed alone.
const (
	runMax   = 16
	runReply = 16 << 10 // a reply from which on a command's time is its own
	runExact = 1000     // with a slow log threshold below this many microseconds, or while there are monitors, all are timed alone
)

// run is what has been executed since the clock was read.
type run struct {
	cmd   *command.Row
	n     int
	first []byte                 // the first argument of its first command, for the slow log; it aliases the request
	start time.Duration          // on Engine.clock
	use   *clusternode.SlotUsage // the slot whose time it is, nil: it is not counted by slot

	leased bool // the server had its lease at start, and replies do not wait for replicas
}

// timed counts a command that has just been run: its request had so many bytes, and its reply. What is large costs more than a look at the clock.
func (c *client) timed(cmd *command.Row, request, reply int) {
	c.run.cmd = cmd
	c.run.n++
	slow := c.e.slow.after.Int()
	if c.run.n == runMax || c.run.use != nil || cmd.Flags&(command.Fast|command.Brief) == 0 || request|reply > runReply || slow >= 0 && slow < runExact || c.e.alert.Load()&(command.AlertMonitor|command.AlertSizes|command.AlertHotKeys) != 0 {
		began := c.run.start
		c.endRun(c.run.n == 1)
		c.e.trackHotKeys(cmd, c.Args, c.run.start-began, reply)
		c.e.sizes.note(c, cmd, request, reply)
	} else if c.run.n == 1 && len(c.Args) > 1 {
		c.run.first = c.Args[1]
	}
	c.redacted = 0
}

// latencyEventOf is what the latency monitor calls a run of the command.
func latencyEventOf(cmd *command.Row) string {
	if cmd.Flags&command.Fast != 0 {
		return latency.FastCommand
	}
	return latency.Command
}

// endRun reads the clock and accounts for the run. intact says that args are still those of its only command.
func (c *client) endRun(intact bool) {
	now := c.e.clock()
	took := now - c.run.start
	cmd, n := c.run.cmd, c.run.n
	if c.run.use != nil {
		c.run.use.Nanos.Add(int64(took))
	}
	if took > time.Millisecond {
		c.Tx.Tick() // what follows in the pipeline must not live in the past
	}
	c.account(cmd, latencyEventOf(cmd), took, n, intact)
	c.run = run{start: now}
}

// account adds n runs of a command, which took so long together, to the statistics, the latency monitor's event and the slow log. The commands of transactions and
// scripts, and those that blocked clients are served with, are accounted for one by one. intact says that args are still those of the only run.
func (c *client) account(cmd *command.Row, event string, took time.Duration, n int, intact bool) {
	r := c.st.row(cmd.ID)
	r.calls.Add(int64(n))
	r.nanos.Add(int64(took))
	c.conn.Ran(n)
	if c.e.tracking.Bool() {
		r.histogram().add(took/time.Duration(n), n)
	}
	if took >= time.Millisecond && cmd != c.e.table.Exec {
		c.e.latency.Note(event, took)
	}
	if slow := c.e.slow.after.Int(); slow >= 0 && took >= time.Duration(min(slow, 1<<40))*time.Microsecond && cmd.Flags&command.Quiet == 0 {
		c.e.slow.add(c, cmd, took, n, intact)
	}
}
