// The link to the primary as CLIENT LIST and CLIENT KILL see it: a client of the type master.

package redis

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// describePrimary appends the link's line of CLIENT LIST.
func (e *Engine) describePrimary(b []byte, conn *replication.PrimaryConn) []byte {
	_, db := e.repl.Changes.Position()
	return fmt.Appendf(b, "id=%d addr=%s laddr=%s fd=-1 name= age=%d idle=%d flags=M db=%d sub=0 psub=0 ssub=0 multi=-1 watch=0 qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 "+
		"rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=%d events=r cmd=NULL user=(superuser) redir=-1 resp=2 lib-name= lib-ver= tot-net-in=%d tot-net-out=%d tot-cmds=%d\n",
		conn.ID, command.Addr(conn.RemoteAddr()), command.Addr(conn.LocalAddr()), int64(time.Since(conn.Began)/time.Second), int64(time.Since(conn.Heard())/time.Second), max(db, 0), replication.ReadSize,
		conn.Received(), conn.Sent(), conn.Ran.Commands())
}
