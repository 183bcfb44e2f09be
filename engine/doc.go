// Package engine is what all protocols share: it accepts connections, runs their sessions and keeps their limits. It knows no
// protocol word and touches the store only to lend it to sessions.
//
// Nouns. An Engine is a protocol personality; it opens a Session for every Conn. A Worker is what is lent to a session while it
// runs. A Server owns listeners and connections and runs them with a backend: on Linux the fleet, elsewhere (or
// with Options.Portable) streams.
//
// The fleet has loops and threads. A loop is an epoll set, the list of its work and a mailbox; a thread is an OS thread with a
// read buffer and a worker, and runs one loop. They are two things because a loop may change its thread: when a command
// takes too long, the monitor gives the loop, with all events already harvested, to a spare thread. The late thread
// finishes that one turn and brings the connection back through the mailbox.
//
// The path of a request: loop.poll → thread.event → proceed → read → feed → Session.Feed → flush. One read, one write, one
// share of a poll; nothing is allocated and no lock taken.
//
// Who owns what. A connection belongs to its loop's thread, or to the late thread of its turn (flagHeld); only the owner
// touches the fields outside Conn.mu. Anybody else leaves a message: Post, Kill and Resume note what they want
// under Conn.mu and ask Conn.home for a visit. Because home changes under Conn.mu as well, a message reaches the owner wherever the
// connection moves, and in order. Only who has megabytes for a connection sends them himself (Bulk).
//
// Locks are taken in the order Conn.mu, then loop.mu or streams.mu; fleet.mu is never held while another is taken, and none is held while a session
// runs, except stream.run, which is what makes a portable session single.
//
// Who owns bytes. Input given to Feed lies in the thread's read buffer or, if a request was left unfinished, in Conn.in;
// it is the session's until Feed returns. Replies lie in Worker.Out until flush; what the kernel does not take moves to
// Conn.out. A connection with neither keeps no buffer. Large buffers come from Server.pool and return there when setIn or setOut replaces them, so
// a slice of the old one must not be read afterwards. A large value at the end of a reply may be sent while the session runs (Conn.FinishReply).
//
// # Loops
//
// One loop beats two under the same load by 30 to 45 % per CPU second, since each wake-up serves more connections. So connections start on one loop,
// spread when it is over 85 % busy, and are gathered again when the work fits on fewer. A connection moves only between two requests.
//
// A command that runs for longer than about 20 ms loses its loop to a spare thread. So KEYS over millions delays only those who need the same shard
// at the same moment. Two things have no bound: a machine on which the loop gets no processor, and more than 64 commands that run long at once, which
// is all the spare threads there are.
//
// Long requests and replies lie in areas (area.go), which take memory as they are written. So a reply is written whole under the locks and shows one
// state of the data, and a value of 512 MB costs its size once more while it comes or goes.
//
// # Rounds
//
// A loop polls, reads, runs and answers in rounds. A round costs a wait, and the waking of a thread at either side, however little it finds. So while more
// than eight connections are busy, rounds begin up to 200 µs apart (spacing_linux.go), and half of the clients are back before the loop looks for them.
// Nobody waits for a loop with little to do, nor behind a round that took as long, and work from other threads ends the pause.
//
// What such a round has to read is read with one call of io_uring, and its replies go out with another (batch_linux.go, package uring). Epoll still says who
// is ready, and nothing is under way between two calls: so a loop can change its thread and a connection its loop as ever. Since the inputs lie side by side
// before the first request is run, the memory that their keys need is loaded for all of them together (ahead_linux.go). TLS, long requests, and what is
// unfinished or held back go connection by connection, and so does everything where the system refuses io_uring.
//
// # TLS
//
// Only the handshake has a goroutine, because crypto/tls wants to wait in it. Handshakes are bounded in number, in time and to half of the
// processors. Then the socket belongs to a loop like any other, and package sealed runs crypto/tls without waiting. A goroutine for each connection
// was measured first and did half the requests per CPU second.
//
// # Datagrams
//
// A UDP socket has one goroutine with a worker of its own, which may wait for the store and the kernel since nothing else depends on it. The session
// gets a connection that is in no list and takes no posts, so commands that need a real one are refused. A panic costs one answer.
//
// # Strangers
//
// Memory grows only with bytes that arrived: announced lengths allocate nothing. Before its first valid command or its password a connection may
// neither send long requests nor leave more than 1 KB of replies unread. Pending replies, unfinished requests and idle time are bounded for each
// connection; replies that a client is taking do not count until it takes nothing for five seconds. A panic in a handler releases what it locked,
// costs its connection, and is logged with its stack. Every goroutine is started by Go, which recovers; a test looks for others.
package engine
