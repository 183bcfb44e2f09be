// The commands about snapshots and the log on disk.

package redis

import (
	"context"
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

func persistCommands() []*command.Row {
	const f = command.Admin | command.NoScript | command.NoAsyncLoading | command.Free
	return []*command.Row{
		{Name: "bgrewriteaof", Arity: 1, Flags: f, Group: "server", Since: "1.0.0", Cost: "O(1)", Sum: "Rewrites the append-only file in the background.", Run: server(cmdBGREWRITEAOF)},
		{Name: "bgsave", Arity: -1, Flags: f, Group: "server", Since: "1.0.0", Syntax: "[operation:<SCHEDULE^3.2.2 | CANCEL^8.1.0>]", Cost: "O(1)", Past: []command.Change{{Version: "3.2.2", What: "`SCHEDULE`."}, {Version: "8.1.0", What: "`CANCEL`, as in Valkey."}},
			Sum: "Writes a snapshot in the background.", Run: server(cmdBGSAVE)},
		{Name: "lastsave", Arity: 1, Flags: command.Loading | command.Stale | command.Fast | command.Free, Cats: command.CatAdmin | command.CatDangerous, Group: "server", Since: "1.0.0", Cost: "O(1)",
			Tips: []string{"nondeterministic_output"}, Sum: "Returns the time of the last snapshot.", Run: server(cmdLASTSAVE)},
		{Name: "save", Arity: 1, Flags: f | command.NoMulti, Group: "server", Since: "1.0.0", Cost: "O(N), N being the number of keys", Sum: "Writes a snapshot.", Run: server(cmdSAVE)},
	}
}

// BGREWRITEAOF
func cmdBGREWRITEAOF(c *client) error {
	d := &c.e.data
	switch job := d.Working(); {
	case job == persistence.RewriteJob:
		return errRewriteRuns
	case job != persistence.NoJob || c.multi != nil && c.multi.Running: // what the transaction changes before and after this belongs together
		d.ScheduleRewrite()
		c.Status("Background append only file rewriting scheduled")
	case c.startRewrite():
		c.Status("Background append only file rewriting started")
	default:
		return errRewrite
	}
	return nil
}

func (c *client) startRewrite() (started bool) {
	if c.Tx.Replays() { // a snapshot waits for the applier
		return c.e.data.StartRewrite()
	}
	c.outside(func() { started = c.e.data.StartRewriteNow() })
	return started
}

// SAVE
func cmdSAVE(c *client) error {
	var err error
	c.outside(func() { err = c.e.data.Save(context.Background()) })
	switch {
	case err == nil:
		c.OK()
		return nil
	case errors.Is(err, persistence.ErrSaving):
		return errSaveRuns
	}
	return errBare
}

// BGSAVE [SCHEDULE | CANCEL]
func cmdBGSAVE(c *client) error {
	if len(c.Args) == 2 && command.EqualFold(c.Args[1], "cancel") {
		return c.cancelSave()
	}
	if len(c.Args) > 2 || len(c.Args) == 2 && !command.EqualFold(c.Args[1], "schedule") {
		return command.ErrSyntax
	}
	d := &c.e.data
	later := c.multi != nil && c.multi.Running // what the transaction changes before and after this belongs together
	waits := !later && !c.Tx.Replays()         // a snapshot waits for the applier
	if waits && d.Working() == persistence.TidyJob {
		c.outside(d.AwaitTidy)
	}
	switch job := d.Working(); {
	case job == persistence.SaveJob:
		return errSaveRuns
	case job != persistence.NoJob && job != persistence.TidyJob && len(c.Args) == 1 && !later: // there is no child process that removes old files
		return errOtherJob
	case job != persistence.NoJob || later:
		d.ScheduleSave()
		if later {
			c.multi.saves = !c.Tx.Replays()
		}
		c.Status("Background saving scheduled")
	case d.SaveInBackground():
		if waits {
			c.outside(d.AwaitSavePoint)
		}
		c.Status("Background saving started")
	case d.Working() == persistence.SaveJob:
		return errSaveRuns
	default:
		return errBare
	}
	return nil
}

func (c *client) cancelSave() error {
	running, scheduled := c.e.data.CancelSave()
	switch {
	case running:
		c.Status("Background saving cancelled")
	case scheduled:
		c.Status("Scheduled background saving cancelled")
	default:
		return command.ReplyError("ERR Background saving is currently not in progress or scheduled")
	}
	return nil
}

// LASTSAVE
func cmdLASTSAVE(c *client) error {
	c.Integer(c.e.data.LastSave().Unix())
	return nil
}

// outside runs f without the store, in which it may take long, and be entered anew.
func (c *client) outside(f func()) {
	c.Working.Reserved.Yield()
	if !c.entered || !c.Tx.Outside(f) {
		f()
	}
}
