// Package psync implements the replica's side of the replication handshake, up to the first byte of the replication
// stream. It depends on neither engine.
//
// A Conn is the connection. Its read timeout restarts with every byte, since an idle primary sends newlines or PINGs. A
// Hello describes the replica, and the primary's Answer grants a partial resync or starts a full sync. The RDB file of
// a full sync is read from a Transfer until io.EOF; the stream follows on the Conn.
package psync
