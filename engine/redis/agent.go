// agent: a client without a connection, which runs commands on behalf of another one.

package redis

import (
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// agent runs commands for a script, or what a blocked client waits for. Its replies go into a buffer of its own; the store's transaction, with
// all that is locked, is that of the client whose thread it runs on. It is lent for one occasion.
type agent struct {
	client
	worker engine.Worker
}

// borrow gives an agent that runs on c's thread, with the rights, the database and the protocol of whom it acts for.
func (c *client) borrow(whom *client) *agent {
	a := c.e.agents.Get().(*agent)
	a.begin(c, whom)
	return a
}

// giveBack ends the loan. What was read of the agent's buffers must not be used any more.
func (a *agent) giveBack() {
	e := a.e
	a.end()
	e.agents.Put(a)
}

// begin prepares an idle agent to run on c's thread for whom.
func (a *agent) begin(c, whom *client) {
	a.worker.Tx, a.worker.Serial = c.Tx, c.W.Serial
	a.init(c.e, whom.conn)
	a.attach(&a.worker, c.st)
	a.DB, a.V3, a.authed, a.noTouch, a.track = whom.DB, whom.V3, whom.authed, whom.noTouch, whom.track
	a.settled, a.entered, a.DenyBlocking = true, true, true
	a.public.user.Store(whom.public.user.Load())
	if name := whom.public.name.Load(); name != nil { // for the slow log
		a.public.name.Store(name)
	}
}

// end makes the agent idle again.
func (a *agent) end() {
	if cap(a.worker.Out) > keepReply {
		a.worker.Out = nil
	}
	a.worker.Out, a.worker.Tx = a.worker.Out[:0], nil
	a.client = client{}
}

// An agent's buffer that grew beyond this for one reply is not kept.
const keepReply = 64 << 10

// call runs one request under locks that are held, if the client may still do that. The next call overwrites the reply.
func (a *agent) call(cmd *command.Row, args [][]byte) (reply []byte, ran bool) {
	a.worker.Out = a.worker.Out[:0]
	a.Args, a.Cmd = args, cmd
	if err := a.permit(cmd); err != nil {
		a.reject(cmd, err)
		return a.worker.Out, false
	}
	a.findKeys(cmd)
	if err := a.act(cmd); err != nil {
		a.worker.Out = a.worker.Out[:0]
		a.fail(err)
		a.st.row(cmd.ID).failed.Add(1)
	}
	return a.worker.Out, true
}

// act is perform in the name of the client it acts for.
func (a *agent) act(cmd *command.Row) error {
	by := a.Tx.By
	a.Tx.By = a.conn.ID
	err := a.perform(cmd)
	a.Tx.By = by
	return err
}
