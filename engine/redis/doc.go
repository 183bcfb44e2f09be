// Package redis is the Redis personality: it turns the Redis protocol into calls of the core.
//
// The nouns. A command is a row (internal/command) and a function. The commands of data types are in the families under
// internal/types, listed in families.go; server commands are in the cmd_*.go files here. A client is the session of one
// connection. It embeds the command.Context that the families' handlers see. The Engine holds what clients share.
//
// A request's path: the loop reads, Feed parses in place (package resp), the table gives the row, the dispatcher
// applies what the row's flags ask for, locks the keys that the row's key specs name, calls the handler, hands a
// change to the journal, unlocks. A handler reads its arguments, touches data and writes one reply, or returns an error and
// writes nothing: the dispatcher writes errors.
//
// Who owns bytes: a request's words alias the loop's read buffer and die when Feed returns; values of items alias the
// store and die when the dispatcher unlocks. Whatever is kept (a client's name, a slow log entry) is copied.
//
// Lock order: only the dispatcher takes the locks of the store. The locks that are taken below them are named in the sections that follow; none of them
// is held while waiting for a shard. What CLIENT LIST reads of other connections is atomic.
//
// # Transactions
//
// EXEC locks the shards of all keys of its requests and of the watched keys, in ascending order, and runs the requests one after the other. If a request
// needs more than its keys (KEYS, DBSIZE, FLUSHALL, SORT with patterns), EXEC takes the store exclusively. The user's rights are checked when a request
// is queued and again when it runs. Memory is made free for all requests before anything is locked. In the change log the changes are between MULTI and
// EXEC.
//
// # Events and pub/sub
//
// A handler announces each key that it changes, under the key's lock (internal/command/event.go). Clients that watch or cache the key are notified. A keyspace event is
// published if notify-keyspace-events asks for it and there are subscriptions. Events are queued under the lock, so they are in the order of the changes,
// and published before the reply is sent, when the request has released all locks. Messages that transactions and scripts publish go the same way.
// Lock order: delivery of events, patterns, channel, connection, the loop's mailbox.
//
// A message is encoded once for each version of the protocol, and all subscribers' connections refer to the same bytes. These count as unsent output of
// each connection from the moment they are queued. So a subscriber that does not read is closed at the limit of its class, even while its loop is busy.
// UNSUBSCRIBE first removes the subscription, then sends the messages that are queued, then confirms.
//
// # Client-side caching
//
// The key's shard remembers which clients have read the key (core/track.go), so no change can come between reading and remembering. An invalidation is
// queued for its client under the shard's lock, and sent on the client's loop. It never comes before the value that it is about: that reply is in the
// output before the shard is unlocked. Lock order: shard, prefixes, one prefix, a client's queue, connection, loop.
//
// Two things differ from the original. A client to which others redirect their invalidations gets them after the replies of its own requests, not between
// them. And CLIENT TRACKING refuses overlapping prefixes with one error, where the original sends two.
//
// # Scripts
//
// If the text of a script shows that it uses only its declared keys (script/keysafe.go), only their shards are locked. Other scripts take the store
// exclusively, so any script may use any key. If the analysis should be wrong, the runner locks the missing shards on the way and logs an error. Functions
// are analysed one library at a time.
//
// After a millisecond a running script is listed, and its shards are marked as held for long: connections that need them are suspended. After
// busy-reply-threshold these are answered with BUSY. Commands that need no data, such as SCRIPT KILL, always work. A script can be
// killed when it has run for a second, even if that is before others are answered with BUSY.
//
// # Blocked clients
//
// A blocking command that finds nothing queues its client at each of its keys, and the connection is suspended. A client that changes such a key serves
// the queue before it unlocks, first come, first served: it runs the blocked client's command by an agent on its own thread, after checking that client's
// rights again. If that changes further keys, their queues are served too. A wait is ended by one compare-and-swap, so only one of these ends it: being
// served, the timeout, CLIENT UNBLOCK, or the end of the connection.
//
// Serving may need more shards, for BLMOVE's destination or BLPOP's other keys. Because of the lock order they are only tried. If one is not free, all
// locks are released and taken again in order. Other clients may take the pushed element in between; then the blocked client keeps its place in the
// queue. The same can happen after a command that had the store exclusively (SWAPDB). If the store itself removes a key, only clients blocked in
// XREADGROUP are concerned.
//
// # Memory limit
//
// For commands whose result depends on other keys (COPY, the STORE commands, SORT, BITOP, RESTORE) an upper bound of the result's size is known only under
// the locks, before anything changes (room.go). If there is not enough memory, the dispatcher unlocks, evicts, and runs the command again. Inside of
// transactions and scripts nothing can be evicted for such a command. It is refused under noeviction; otherwise the next write evicts more.
//
// EXEC evicts for all its requests before the first one runs, and a script with exclusive access evicts before each of its writes, so neither passes the
// limit. A script that has locked only its keys cannot evict, and may pass the limit until the next write. The original may pass it in all three cases.
//
// # Users and rights
//
// Rights are checked when a request comes, again when EXEC runs it, and for every command of a script. The keys that are checked come from the same
// function as the keys that are locked. SORT's BY and GET read keys that no request names, so they need the right to read every key.
//
// ACL DELUSER first marks the account as deleted and then closes its connections. A login first takes the account and then checks whether it is deleted.
// So no connection is left behind, whichever comes first. After failed logins an address has to wait before the next one (auth-delay-max): its connection
// is suspended until a timer resumes it.
//
// # Alerts
//
// Engine.alert has a bit for each reason to check requests more closely: MONITOR, CLIENT PAUSE, loading, saving that fails. It is usually 0, so this costs
// one load. A pause of writes also holds back commands whose effect others see (PUBLISH, SPUBLISH, PFCOUNT), and scripts unless they declare no-writes or
// come by a read-only command. A request reads the alert after it has entered the store, and CLIENT PAUSE answers when all who were inside have left.
// So nothing changes after that answer.
//
// # Statistics
//
// Every command is counted once, where it ran: those of transactions, scripts and blocked clients one by one. A replica counts what it gets
// from its primary. This holds for commandstats, latencystats, the slow log and LATENCY.
//
// Lock order: the pause or the list of monitors, then a connection, then its loop. No other lock is taken under those of the latency samples and the slow
// log.
package redis
