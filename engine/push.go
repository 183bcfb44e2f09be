// push: bytes that other connections leave for one, shared by all that get them.

package engine

import "sync/atomic"

// Message is bytes for any number of connections, which share them. They must never change.
type Message struct {
	bytes   []byte
	holders atomic.Int32 // connections that it waits for, and the caller of Compose
	pooled  *Server      // whose pool gets bytes when there are no holders left; nil: the garbage collector
}

// NewMessage makes a message of b, which it keeps.
func NewMessage(b []byte) *Message { return &Message{bytes: b} }

// Bytes are what the connections are sent.
func (m *Message) Bytes() []byte { return m.bytes }

// hold and letGo account for the bytes: once, for as long as anybody waits for them.
func (m *Message) hold(s *Server) {
	if m.holders.Add(1) == 1 {
		s.addBuffers(int64(len(m.bytes)))
	}
}

func (m *Message) letGo(s *Server) {
	if m.holders.Add(-1) == 0 {
		s.resized(-int64(len(m.bytes)), m.pooled != nil && m.pooled.pool.Put(m.bytes))
	}
}

// post is one thing that waits for its connection's loop: a function to run there, or a message to send.
type post struct {
	run     func(w *Worker)
	message *Message
}

// postbox holds what waits for one connection, list[next:]. It is lent to the connection for as long as something waits, so that one that is
// idle holds nothing, and busy ones grow no new lists.
type postbox struct {
	list []post
	next int
	runs int // functions in list[next:]
}

const keepPosts = 1024 // a longer list is not lent again

// Push sends the connection a message of its own; see Send.
func (c *Conn) Push(b []byte) bool { return c.Send(NewMessage(b)) }

// Send sends a message to the connection, from any goroutine, in order with other messages and posts. The connection takes a reference and copies
// nothing before the kernel has room for it. What waits counts as pending output: the hard limit of the connection's class closes it. Nothing
// may be locked that a session's method takes, and the cost is that of two short locks; of one while the client does not read. false: the
// connection is gone or going.
func (c *Conn) Send(m *Message) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gone || c.has(flagKilled) {
		return false
	}
	limits := c.srv.limits.Load().settled[c.class.Load()]
	waiting := c.pushed.Load() + int64(len(m.bytes))
	counted := waiting + c.pendings.Load() - c.spared.Load()
	if limits.OutHard > 0 && counted > limits.OutHard || c.posts() >= maxPosts {
		c.noteLimit(hardLimit)
		c.dropPosts()
		c.kill(hardLimit)
		return false
	}
	m.hold(c.srv)
	c.addPost(post{message: m})
	c.pushed.Store(waiting)
	switch {
	case !c.full:
		c.mail()
	case limits.OutSoft > 0 && counted > limits.OutSoft && !c.overSoft:
		c.overSoft = true
		c.mail() // its loop sets the timer
	}
	return true
}

// posts is how many wait; c.mu is held, as in all that follow.
func (c *Conn) posts() int {
	if c.box == nil {
		return 0
	}
	return len(c.box.list) - c.box.next
}

func (c *Conn) addPost(p post) {
	if c.box == nil {
		c.box = c.srv.boxes.Get().(*postbox)
	}
	c.box.list = append(c.box.list, p)
	if p.run != nil {
		c.box.runs++
	}
}

// returnBox gives an empty box back.
func (c *Conn) returnBox() {
	box := c.box
	c.box = nil
	if cap(box.list) <= keepPosts {
		box.list, box.next, box.runs = box.list[:0], 0, 0
		c.srv.boxes.Put(box)
	}
}

// nextPosts moves the messages that are next to the worker's output, until that wants flushing, and takes the function behind them. done:
// nothing is left to do now; from then on a new post asks for a new visit. While the connection has output that the kernel does not take (full),
// messages stay where they are, shared with others, unless a function waits behind them.
func (c *Conn) nextPosts(w *Worker, full bool) (run func(w *Worker), done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mailed = false
	box := c.box
	if box == nil {
		return nil, true
	}
	if c.full = full && box.runs == 0; c.full {
		return nil, true
	}
	bytes := 0
	for box.next < len(box.list) && run == nil && !w.Full() {
		p := &box.list[box.next]
		if run = p.run; run == nil {
			w.Out = append(w.Out, p.message.bytes...)
			bytes += len(p.message.bytes)
			p.message.letGo(c.srv)
		} else {
			box.runs--
		}
		*p = post{}
		box.next++
	}
	c.unpush(bytes)
	if done = box.next == len(box.list); done {
		c.returnBox()
	}
	return run, done
}

// emptied (owner) has the messages sent that waited until the kernel took what was pending. Only the owner changes full.
func (c *Conn) emptied() {
	if c.out != nil || !c.full {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.full, c.overSoft = false, false
	if c.posts() > 0 && !c.gone {
		c.mail()
	}
}

// Collect (owner) puts the messages that wait in front of what the session is going to append to w.Out. What it has appended so far comes
// before them. Functions posted stay where they are.
func (c *Conn) Collect(w *Worker) {
	if c.pushed.Load() == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	box, bytes := c.box, 0
	kept := box.list[:box.next]
	for _, p := range box.list[box.next:] {
		if p.run != nil {
			kept = append(kept, p)
			continue
		}
		w.Out = append(w.Out, p.message.bytes...)
		bytes += len(p.message.bytes)
		p.message.letGo(c.srv)
	}
	clear(box.list[len(kept):])
	box.list = kept
	c.unpush(bytes)
	if c.posts() == 0 {
		c.returnBox()
	}
}

// unpush takes note of bytes of messages that do not wait any more.
func (c *Conn) unpush(bytes int) {
	if bytes != 0 {
		c.pushed.Add(-int64(bytes))
	}
}

// dropPosts forgets what waits.
func (c *Conn) dropPosts() {
	if c.box == nil {
		return
	}
	for _, p := range c.box.list[c.box.next:] {
		if p.message != nil {
			p.message.letGo(c.srv)
		}
	}
	c.box = nil
	c.pushed.Store(0)
}
