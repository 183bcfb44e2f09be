// Sending a snapshot without the stream, as redis-cli --rdb requests it.

package replication

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

const SendAhead = 1 << 20 // bytes in a replica's output buffer at which sending pauses

// Bulk returns a writer for large transfers to a client. It fails if the client stalls for repl-timeout or the engine
// stops.
func (mgr *Manager) Bulk(conn *engine.Conn) *engine.Bulk {
	return conn.Bulk(mgr.Timeout(), mgr.data.Stopping())
}

// sendSnapshot sends a snapshot to the client in the background. Further requests of the client are ignored.
func (c Request) sendSnapshot() error {
	c.Conn.SetClass(engine.Replica)
	c.Conn.SetIdleExempt(true)
	c.client().StopReading()
	mgr, conn, handshake := c.mgr, c.Conn, c.handshake
	if !mgr.data.StartLowPriority("snapshot to a client", func() { mgr.send(conn, handshake) }) {
		return engine.ErrStopped
	}
	return nil
}

func (mgr *Manager) send(conn *engine.Conn, handshake Handshake) {
	keepalive := time.Duration(mgr.settings.Int("repl-ping-replica-period")) * time.Second
	if err := mgr.AwaitSending(persistence.SendJob, conn, keepalive); err != nil {
		conn.Kill(err.Error())
		return
	}
	err := engine.Catch("snapshot to a client", mgr.log, func() error { return mgr.sendNow(conn, handshake) })
	mgr.data.Finish()
	if err != nil {
		mgr.log.Warn("Cannot send a snapshot to a client", "client", command.Addr(conn.Remote()), "error", err)
		conn.Kill(err.Error())
		return
	}
	mgr.log.Info("Sent a snapshot to a client", "client", command.Addr(conn.Remote()))
	conn.Post(func(*engine.Worker) { conn.Close("the requested snapshot was sent") })
}

// AwaitSending waits until the job may run, sending keepalive newlines to the client meanwhile.
func (mgr *Manager) AwaitSending(job persistence.Job, conn *engine.Conn, keepalive time.Duration) error {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), keepalive)
		err := mgr.data.Await(ctx, job)
		cancel()
		switch {
		case err == nil || errors.Is(err, engine.ErrStopped):
			return err
		case !conn.Push([]byte("\n")):
			return engine.ErrGone
		}
	}
}

// sendNow sends the snapshot between two random EOF marks, or via a file if the client needs the length in advance.
func (mgr *Manager) sendNow(conn *engine.Conn, handshake Handshake) error {
	to := mgr.Bulk(conn)
	defer to.Close()
	if !handshake.eofMark {
		return mgr.sendViaFile(func(f io.Writer) error { return mgr.writeFor(handshake, f) }, to)
	}
	raw := make([]byte, 20)
	if _, err := rand.Read(raw); err != nil {
		return err
	}
	mark := hex.EncodeToString(raw)
	if _, err := to.Write([]byte("$EOF:" + mark + "\r\n")); err != nil {
		return err
	}
	if err := mgr.writeFor(handshake, to); err != nil {
		return err
	}
	_, err := to.Write([]byte(mark))
	return err
}

// writeFor writes the snapshot that a client requested.
func (mgr *Manager) writeFor(handshake Handshake, to io.Writer) error {
	if !handshake.filtered {
		return mgr.snapshots.Write(context.Background(), to, snapshot.Options{Format: mgr.dialectOf(handshake, 0).format(), Remote: handshake.eofMark}, nil)
	}
	return mgr.snapshots.WriteFiltered(to, handshake.functions)
}
