// Package console is the web console of one server: metrics of the last day, clients, slow commands, settings, keys and
// a command line.
//
// The console is an ordinary client. For each request it opens an in-process connection (Server.Dial), authenticates as
// the page's user, and closes it again. The server's ACLs and limits therefore apply, and no state carries over between
// requests. backend.go defines what the pages need from a server; redis.go and memcached.go implement it.
package console
