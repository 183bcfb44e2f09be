// Caller: a client as the handlers of replication and cluster commands see it.

package command

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine"
)

// Commit runs f, which commits a change in the cluster, outside of the store: applying the change needs the store.
func (c Caller) Commit(f func() error) error {
	var err error
	run := func() { err = f() }
	if c.Entered && !c.Tx.Outside(run) {
		return ErrClusterTx
	}
	if !c.Entered {
		run()
	}
	var already Redirection
	if err == nil {
		c.OK()
		return nil
	}
	if errors.As(err, &already) {
		return err
	}
	var known ReplyError
	if errors.As(err, &known) {
		return known
	}
	return ReplyError("ERR " + err.Error())
}

// ErrClusterTx refuses a command that has to leave the store inside a transaction that holds locks.
var ErrClusterTx error = ReplyError("ERR This CLUSTER subcommand waits for other nodes, and cannot be part of a transaction with data")

// Caller is a Context with the client's connection and transaction. It is passed by value, and is valid for one request.
type Caller struct {
	*Context
	Conn    *engine.Conn
	Multi   *Transaction // nil outside of MULTI
	Entered bool         // the client holds the shared side of the store
}

// Has reports whether a command, or for EXEC any queued command, has one of the flags.
func (c Caller) Has(cmd *Row, of Flags) bool {
	if cmd == c.Server.Table.Exec && c.Multi != nil {
		for _, q := range c.Multi.Requests {
			if q.Cmd.Flags&of != 0 {
				return true
			}
		}
	}
	return cmd.Flags&of != 0
}

// Outside runs f outside of the store, unless a transaction holds locks: then it runs inside.
func (c Caller) Outside(f func()) {
	if !c.Entered || !c.Tx.Outside(f) {
		f()
	}
}
