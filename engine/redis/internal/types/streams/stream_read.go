// XRANGE, XREVRANGE and XREAD: reading entries.

package streams

import (
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// streamEntry replies the entry that a walk stands on: its id and its fields.
func streamEntry(c *command.Context, w *stream.Walk) {
	c.Array(2)
	streamID(c, w.ID)
	c.Array(2 * w.Fields)
	out := c.W.Out
	for range w.Fields {
		name, value := w.Field()
		out = command.AppendElem(command.AppendElem(out, name), value)
	}
	c.W.Out = out
}

// streamRange replies the entries of a range, at most count of them unless that is 0.
func streamRange(c *command.Context, s *value.Stream, start, end stream.ID, count int64, rev bool) error {
	mark, n := c.OpenArray(), 0
	for w := s.Walk(start, end, rev); w.Next(); {
		streamEntry(c, &w)
		if err := c.ReserveReply(0); err != nil {
			return err
		}
		if n++; int64(n) == count {
			break
		}
	}
	c.CloseArray(mark, n)
	return nil
}

// streamOne replies the entry of an id without an array around it; false if it is not there.
func streamOne(c *command.Context, s *value.Stream, id stream.ID) bool {
	w := s.Walk(id, id, false)
	if !w.Next() {
		return false
	}
	streamEntry(c, &w)
	c.ReplyGrew()
	return true
}

// XRANGE key start end [COUNT count]
func cmdXRANGE(c *command.Context) error { return xrange(c, c.Args[2], c.Args[3], false) }

// XREVRANGE key end start [COUNT count]
func cmdXREVRANGE(c *command.Context) error { return xrange(c, c.Args[3], c.Args[2], true) }

func xrange(c *command.Context, from, to []byte, rev bool) error {
	start, err := parseStart(from)
	if err != nil {
		return err
	}
	end, err := parseEnd(to)
	if err != nil {
		return err
	}
	count := int64(-1)
	for sc := (command.Scanner{Args: c.Args[4:]}); len(sc.Args) > 0; {
		v, ok := sc.Option("count")
		if !ok {
			return command.ErrSyntax
		}
		if count, err = command.Integer(v); err != nil {
			return err
		}
		count = max(count, 0)
	}
	s, err := readStream(c, 0)
	switch {
	case err != nil:
		return err
	case !s.Ok():
		c.Array(0)
	case count == 0:
		c.NullArray()
	default:
		return streamRange(c, &s, start, end, max(count, 0), rev)
	}
	return nil
}

// readArgs are the arguments of XREAD and XREADGROUP.
type readArgs struct {
	count           int64 // 0: all
	block, noack    bool
	claims          bool
	minIdle         int64 // with claims: ms from which pending entries are read too
	soon            int64 // with claims: in how many ms some more of them will be old enough; 0: none is pending
	ms              int64 // with block: for how long, 0 for ever
	group, consumer []byte
	groupAt         int // which argument the group is
	keys, ids       [][]byte
}

// parse reads what comes before the ids, and takes keys and ids apart.
func (a *readArgs) parse(c *command.Context, grouped bool) (err error) {
	for i := 1; i < len(c.Args) && a.keys == nil; i++ {
		word, more := c.Args[i], len(c.Args)-1-i
		switch {
		case more > 0 && command.EqualFold(word, "block"):
			i++
			a.block = true
			a.ms, err = c.BlockTime(c.Args[i])
		case more > 0 && command.EqualFold(word, "count"):
			i++
			a.count, err = command.Integer(c.Args[i])
			a.count = max(a.count, 0)
		case more > 0 && command.EqualFold(word, "claim"):
			if !grouped {
				return errReadClaim
			}
			i++
			a.claims = true
			a.minIdle, err = claimTime(c.Args[i])
		case more > 0 && command.EqualFold(word, "streams"):
			rest := c.Args[i+1:]
			if len(rest)%2 != 0 {
				symbol := '$'
				if grouped {
					symbol = '>'
				}
				return command.Errorf("ERR Unbalanced '%s' list of streams: for each stream key an ID or '%c' must be specified.", c.Cmd.Full, symbol)
			}
			a.keys, a.ids = rest[:len(rest)/2], rest[len(rest)/2:]
		case more > 1 && command.EqualFold(word, "group"):
			if !grouped {
				return errReadGroup
			}
			a.group, a.consumer, a.groupAt = c.Args[i+1], c.Args[i+2], i+1
			i += 2
		case command.EqualFold(word, "noack"):
			if !grouped {
				return errReadNoack
			}
			a.noack = true
		default:
			return command.ErrSyntax
		}
		if err != nil {
			return err
		}
	}
	switch {
	case a.keys == nil:
		return command.ErrSyntax
	case grouped && a.group == nil:
		return errReadNoGroup
	case len(c.Keys) != len(a.keys) || string(c.Keys[0].Name) != string(a.keys[0]):
		return command.ErrSyntax // a group or consumer called "streams" hides the word from those who lock the keys
	}
	return nil
}

// claimTime reads the time behind CLAIM. No entry has been pending for longer than longest.
func claimTime(b []byte) (ms int64, err error) {
	ms, ok := resp.ParseInt(b)
	switch {
	case !ok:
		return 0, command.ReplyError("ERR min-idle-time is not an integer or out of range")
	case ms < 0:
		return 0, command.ReplyError("ERR min-idle-time must be a positive integer")
	}
	return min(ms, command.Longest.Milliseconds()), nil
}

// nothing waits for something to read, or replies that there is nothing.
func (a *readArgs) nothing(c *command.Context) error {
	if !a.block {
		c.NullArray()
		return nil
	}
	if c.DenyBlocking {
		return c.Await(c.Keys, a.ms)
	}
	b := c.Host.Waiter()
	b.Streams, b.GroupAt, b.MinIdle = len(a.keys), a.groupAt, -1
	if a.claims {
		b.MinIdle = a.minIdle
	}
	err := c.Await(c.Keys, a.ms)
	if a.claims {
		b.Soon.Store(a.soon)
		c.Host.RecheckSoon()
	}
	return err
}

// startRead and endRead enclose the streams of a reply: an array of pairs, or a map.
func startRead(c *command.Context) int { return c.OpenArray() }

func endRead(c *command.Context, mark, n int) {
	c.CloseArray(mark, n)
	if c.V3 {
		c.W.Out[mark] = '%'
	}
}

// readKey begins a stream's part of the reply.
func readKey(c *command.Context, name []byte) {
	if !c.V3 {
		c.Array(2)
	}
	c.Bulk(name)
}

// XREAD [COUNT count] [BLOCK milliseconds] STREAMS key [key …] id [id …]
//
// An id may be $, what is added from now on, or +, the last entry.
func cmdXREAD(c *command.Context) error {
	var a readArgs
	if err := a.parse(c, false); err != nil {
		return err
	}
	var room [someIDs]stream.ID
	after := room[:0]
	for i, word := range a.ids {
		s, err := readStream(c, i)
		if err != nil {
			return err
		}
		id := s.Last
		switch string(cut(word)) {
		case "$":
		case "+": // the last entry, or the first to come
			if id = (stream.ID{}); s.Length > 0 {
				id, _ = s.Edge(true).Prev()
			}
		case ">":
			return errReadNew
		default:
			if id, err = parseID(word, 0); err != nil {
				return err
			}
		}
		after = append(after, id)
	}
	mark, n := startRead(c), 0
	r := command.Repeats{Start: mark}
	for i, id := range after {
		s, err := findStream(c, i)
		if err != nil {
			return err
		}
		if s.Length == 0 || !id.Less(s.Edge(true)) {
			continue
		}
		n++
		from := len(c.W.Out)
		readKey(c, a.keys[i])
		start, _ := id.Next()
		if err := streamRange(c, &s, start, stream.MaxID, a.count, false); err != nil {
			return err
		}
		if r.Over(c, a.keys, i, from) {
			return command.ErrReplyTooLong
		}
	}
	if n == 0 {
		c.W.Out = c.W.Out[:mark]
		for i, word := range a.ids { // who waits, waits for what is added from now on
			if len(word) == 1 && (word[0] == '$' || word[0] == '+') {
				a.ids[i] = idWord(after[i])
			}
		}
		return a.nothing(c)
	}
	endRead(c, mark, n)
	return nil
}
