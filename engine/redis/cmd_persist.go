// The commands about snapshots and the log on disk.

package redis

import (
	"context"
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

func persistCommands() []*command {
	const f = admin | noscript | noAsyncLoading | free
	return []*command{
		{name: "bgrewriteaof", arity: 1, flags: f, group: "server", since: "1.0.0", cost: "O(1)", sum: "Rewrites the append-only file in the background.", run: cmdBGREWRITEAOF},
		{name: "bgsave", arity: -1, flags: f, group: "server", since: "1.0.0", syntax: "[operation:<SCHEDULE^3.2.2 | CANCEL^8.1.0>]", cost: "O(1)", past: []change{{"3.2.2", "`SCHEDULE`."}, {"8.1.0", "`CANCEL`, as in Valkey."}},
			sum: "Writes a snapshot in the background.", run: cmdBGSAVE},
		{name: "lastsave", arity: 1, flags: loading | stale | fast | free, cats: catAdmin | catDangerous, group: "server", since: "1.0.0", cost: "O(1)",
			tips: []string{"nondeterministic_output"}, sum: "Returns the time of the last snapshot.", run: cmdLASTSAVE},
		{name: "save", arity: 1, flags: f | noMulti, group: "server", since: "1.0.0", cost: "O(N), N being the number of keys", sum: "Writes a snapshot.", run: cmdSAVE},
	}
}

// BGREWRITEAOF
func cmdBGREWRITEAOF(c *client) error {
	d := &c.e.data
	switch job := d.Working(); {
	case job == persistence.RewriteJob:
		return errRewriteRuns
	case job != persistence.NoJob || c.multi != nil && c.multi.running: // what the transaction changes before and after this belongs together
		d.ScheduleRewrite()
		c.status("Background append only file rewriting scheduled")
	case d.StartRewrite():
		c.status("Background append only file rewriting started")
	default:
		return errRewrite
	}
	return nil
}

// SAVE
func cmdSAVE(c *client) error {
	var err error
	c.outside(func() { err = c.e.data.Save(context.Background()) })
	switch {
	case err == nil:
		c.ok()
		return nil
	case errors.Is(err, persistence.ErrSaving):
		return errSaveRuns
	}
	return errBare
}

// BGSAVE [SCHEDULE | CANCEL]
func cmdBGSAVE(c *client) error {
	if len(c.args) == 2 && equalFold(c.args[1], "cancel") {
		return c.cancelSave()
	}
	if len(c.args) > 2 || len(c.args) == 2 && !equalFold(c.args[1], "schedule") {
		return errSyntax
	}
	d := &c.e.data
	later := c.multi != nil && c.multi.running // what the transaction changes before and after this belongs together
	switch job := d.Working(); {
	case job == persistence.SaveJob:
		return errSaveRuns
	case job != persistence.NoJob && job != persistence.TidyJob && len(c.args) == 1 && !later: // there is no child process that removes old files
		return errOtherJob
	case job != persistence.NoJob || later:
		d.ScheduleSave()
		c.status("Background saving scheduled")
	case d.SaveInBackground():
		c.status("Background saving started")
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
		c.status("Background saving cancelled")
	case scheduled:
		c.status("Scheduled background saving cancelled")
	default:
		return replyError("ERR Background saving is currently not in progress or scheduled")
	}
	return nil
}

// LASTSAVE
func cmdLASTSAVE(c *client) error {
	c.integer(c.e.data.LastSave().Unix())
	return nil
}

// outside runs f without the store, in which it may take long, and be entered anew.
func (c *client) outside(f func()) {
	if !c.entered || !c.tx.Outside(f) {
		f()
	}
}
