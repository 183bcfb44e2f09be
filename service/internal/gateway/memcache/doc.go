// Package memcache is the Memcached front end of a serverless cache's gateway. It translates the text and meta
// protocols into commands for nodes of the Redis engine.
//
// An item is a Redis string: a header with its CAS value, flags and marks, followed by its value (item.go). Its TTL is
// that of the key. Every request for a key is one command, and therefore atomic: GET, GETEX, SET or DEL where those
// suffice, and otherwise the script item.lua.
//
// The path of a request: session.Feed -> memcached.Parser -> the command's row -> start, which queues an operation ->
// the gateway runs the batch -> finish, which writes the reply. Requests that need no node join the batch too, so that
// replies stay in order. Keys and values alias the input of Feed, so every batch has run when Feed returns.
//
// A session is used by its client's goroutine only. Sessions share a server, whose one mutex is that of the delayed
// flush; it is held across requests to nodes.
package memcache
