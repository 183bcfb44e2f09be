// Sending a snapshot to a client that asks for the data and nothing else, as redis-cli --rdb does.

package redis

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"io"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

const sendAhead = 1 << 20 // bytes of the stream that wait for a replica before it is sent no more

var errGoneClient = engine.ErrGone

// bulk sends what is long to a client, that long waits for one that takes nothing, and ends with the engine.
func (e *Engine) bulk(conn *engine.Conn) *engine.Bulk {
	return conn.Bulk(e.replicaPatience(), e.data.Stopping())
}

// sendSnapshot has a snapshot sent to the client in the background. From now on it is not listened to.
func (c *client) sendSnapshot() error {
	c.conn.SetClass(engine.Replica)
	c.conn.SetIdleExempt(true)
	c.stopped = true
	e, conn, of := c.e, c.conn, c.wish
	if !e.data.StartLowPriority("snapshot to a client", func() { e.send(conn, of) }) {
		return errClosing
	}
	return nil
}

func (e *Engine) send(conn *engine.Conn, of replicaWish) {
	beat := time.Duration(e.settings.Int("repl-ping-replica-period")) * time.Second
	if err := e.awaitSending(persistence.SendJob, conn, beat); err != nil {
		conn.Kill(err.Error())
		return
	}
	err := engine.Catch("snapshot to a client", e.log, func() error { return e.sendNow(conn, of) })
	e.data.Finish()
	if err != nil {
		e.log.Warn("Cannot send a snapshot to a client", "client", addr(conn.Remote()), "error", err)
		conn.Kill(err.Error())
		return
	}
	e.log.Info("Sent a snapshot to a client", "client", addr(conn.Remote()))
	conn.Post(func(*engine.Worker) { conn.Close("the requested snapshot was sent") })
}

// awaitSending waits for its turn. The client is shown meanwhile that somebody is there.
func (e *Engine) awaitSending(job persistence.Job, conn *engine.Conn, beat time.Duration) error {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), beat)
		err := e.data.Await(ctx, job)
		cancel()
		switch {
		case err == nil || err == errClosing:
			return err
		case !conn.Push([]byte("\n")):
			return errGoneClient
		}
	}
}

// sendNow sends the data between two marks that nobody can guess, or, to those who know only lengths, from a file.
func (e *Engine) sendNow(conn *engine.Conn, of replicaWish) error {
	to := e.bulk(conn)
	defer to.Close()
	if !of.mark {
		return e.throughFile(func(f io.Writer) error { return e.writeFor(of, f) }, to)
	}
	raw := make([]byte, 20)
	if _, err := rand.Read(raw); err != nil {
		return err
	}
	mark := hex.EncodeToString(raw)
	if _, err := to.Write([]byte("$EOF:" + mark + "\r\n")); err != nil {
		return err
	}
	if err := e.writeFor(of, to); err != nil {
		return err
	}
	_, err := to.Write([]byte(mark))
	return err
}

// writeFor writes the snapshot that a client wants.
func (e *Engine) writeFor(of replicaWish, to io.Writer) error {
	if !of.filtered {
		return e.writeSnapshot(context.Background(), to, rdbAux{dialect: e.dialectOf(of, 0)}, nil)
	}
	w := rdb.FileWriter{}
	w.Compress = e.shared.Compress.Bool()
	w.Header(int(e.settings.Int("rdb-version")))
	w.Aux("redis-ver", Version)
	w.Aux("redis-bits", strconv.Itoa(strconv.IntSize))
	w.Aux("ctime", strconv.FormatInt(time.Now().Unix(), 10))
	if of.functions {
		for _, lib := range e.scripts.functions.load().libs {
			w.Library(lib.Source)
		}
	}
	w.End()
	sum := rdb.Summing{To: to}
	if _, err := sum.Write(w.Out); err != nil {
		return err
	}
	return sum.Foot(e.settings.Bool("rdbchecksum"))
}
