// Replication. Commands are replicated as they were sent, except where a replica would get another result.

package json

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// unknownToValkey marks a command that Valkey may refuse or misread. If a Valkey replica is attached, the command is
// replicated by its result.
func (r *request) unknownToValkey() {
	if r.Server.ValkeyReplicas.Load() {
		r.recordsDocuments = true
	}
}

// differsInValkey marks a command that has another result in Valkey, before it changes anything. If it comes from a
// Valkey primary, the error makes this replica request a full sync.
func (r *request) differsInValkey() error {
	if r.FromValkey {
		return errValkeyDialect
	}
	r.unknownToValkey()
	return nil
}

// record replicates the documents of the command's keys instead of the command, if the handler has asked for that.
func (r *request) record() {
	if !r.recordsDocuments || r.Dirty == 0 || !r.Tx.Journalling() {
		return
	}
	var records [][][]byte
	for _, k := range r.Keys {
		it := r.Tx.Find(r.DB, k)
		if !it.Ok() {
			continue
		}
		text := jsondoc.AppendText(nil, jsondoc.Read(r.Tx, it.Value(), it.Owns()))
		records = append(records, [][]byte{[]byte("JSON.SET"), k.Name, []byte("$"), text})
		if at := it.ExpireAt(); at != 0 { // in Valkey, setting the root removes the TTL
			records = append(records, [][]byte{[]byte("PEXPIREAT"), k.Name, strconv.AppendInt(nil, at, 10)})
		}
	}
	r.Host.TellAtOnce(records)
}
