// DEBUG RELOAD and LOADAOF: the data is saved, thrown away and loaded again.

package redis

import (
	"context"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

var errReload error = command.ReplyError("ERR Error trying to load the RDB dump, check server logs.")

// reloading is how DEBUG RELOAD is to work.
type reloading struct{ nosave, noflush, merge bool }

func debugRELOAD(c *client) error {
	var how reloading
	s := command.Scanner{Args: c.Args[2:]}
	for s.More() {
		switch {
		case s.Word("nosave"):
			how.nosave = true
		case s.Word("noflush"):
			how.noflush = true
		case s.Word("merge"):
			how.merge = true
		default:
			return command.ReplyError("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.")
		}
	}
	if c.multi != nil {
		return errInMulti // the transaction holds what loading needs
	}
	err := errBare
	c.outside(func() { err = c.reload(how) })
	if err != nil {
		return err
	}
	c.e.log.Warn("DB reloaded by DEBUG RELOAD")
	c.OK()
	return nil
}

// reload runs while all other clients wait, and is in the store itself only to empty it.
func (c *client) reload(how reloading) error {
	e := c.e
	e.holdClients(holdAll)
	defer e.letGo(holdAll)
	if !how.nosave {
		e.data.GiveUpSave()
		if err := e.data.Save(context.Background()); err != nil {
			return errBare
		}
	}
	if !how.noflush {
		e.snapshots.Clear()
	}
	e.data.Progress.Begin(0)
	defer e.data.Progress.End()
	if err := e.data.LoadDump(how.merge); err != nil {
		e.log.Error("DEBUG RELOAD: " + err.Error())
		return errReload
	}
	return nil
}

func debugLOADAOF(c *client) error {
	if c.multi != nil {
		return errInMulti
	}
	err := errBare
	c.outside(func() { err = c.e.reloadLog() })
	if err != nil {
		c.e.log.Error("DEBUG LOADAOF: " + err.Error())
		return errLoadLog
	}
	c.e.log.Warn("Append Only File loaded by DEBUG LOADAOF")
	c.OK()
	return nil
}

var errLoadLog error = command.ReplyError("ERR Error trying to load the AOF files, check server logs.")

// reloadLog is LOADAOF while all other clients wait.
func (e *Engine) reloadLog() error {
	return e.data.ReloadLog(func(f func() error) error {
		e.holdClients(holdAll)
		defer e.letGo(holdAll)
		return e.repl.Changes.Unjournaled(f)
	}, e.snapshots.Clear)
}
