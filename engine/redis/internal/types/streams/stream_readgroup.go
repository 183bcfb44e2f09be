// XREADGROUP: handing entries out to the consumers of a group.

package streams

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS key [key …] id [id …]
func cmdXREADGROUP(c *command.Context) error {
	var a readArgs
	if err := a.parse(c, true); err != nil {
		return err
	}
	var room [someIDs]stream.ID
	after := room[:0] // the greatest id stands for >
	for i, word := range a.ids {
		s, err := readStream(c, i)
		if err != nil {
			return err
		}
		if _, ok := s.Group(a.group); !ok {
			return command.Errorf("NOGROUP No such key '%s' or consumer group '%s' in XREADGROUP with GROUP option", cut(a.keys[i]), cut(a.group))
		}
		id := stream.MaxID
		switch string(cut(word)) {
		case "$":
			return errReadLast
		case "+":
			return errReadPlus
		case ">":
		default:
			if id, err = parseID(word, 0); err != nil {
				return err
			}
		}
		after = append(after, id)
	}
	if err := c.AwaitTurn(); err != nil {
		return err
	}
	c.Tell()
	mark, n := startRead(c), 0
	for i, id := range after {
		served, err := readForGroup(c, &a, i, id)
		if err != nil {
			return command.StoreError(err)
		}
		if served {
			n++
		}
	}
	if n == 0 {
		c.W.Out = c.W.Out[:mark]
		return a.nothing(c)
	}
	endRead(c, mark, n)
	return nil
}

// readForGroup replies what there is of one stream, false if nothing.
func readForGroup(c *command.Context, a *readArgs, i int, after stream.ID) (served bool, err error) {
	s, err := findStream(c, i)
	if err != nil {
		return false, err
	}
	s.Edit()
	served, err = handOut(c, a, &s, i, after)
	return served, s.Done(err)
}

func handOut(c *command.Context, a *readArgs, s *value.Stream, i int, after stream.ID) (served bool, err error) {
	g, _ := s.Group(a.group)
	history := after != stream.MaxID
	who, err := consumer(c, g, a.consumer, c.Keys[i])
	if err != nil {
		return false, err
	}
	var idle []stream.ID
	if a.claims && !history {
		var soon int64
		if idle, soon = claimable(c, s, g, a.minIdle, a.count); soon != 0 && (a.soon == 0 || soon < a.soon) {
			a.soon = soon
		}
	}
	if !history && len(idle) == 0 && (s.Length == 0 || !g.Last().Less(s.Edge(true))) {
		return false, nil
	}
	readKey(c, a.keys[i])
	if history {
		start, _ := after.Next()
		readHistory(c, s, who, start, a.count)
		return true, nil
	}
	c.Changed(1)
	start, _ := g.Last().Next()
	mark, n, moved := c.OpenArray(), len(idle), false
	for _, id := range idle {
		if err := claimIdle(c, s, g, who, id, a.keys[i]); err != nil {
			return false, err
		}
	}
	for w := s.Walk(start, stream.MaxID, false); (a.count == 0 || int64(n) < a.count) && w.Next(); {
		from := len(c.W.Out)
		streamEntry(c, &w)
		c.ReplyGrew()
		if a.claims {
			deliveries(c, from, 0, 0)
		}
		var nack stream.Nack
		if !a.noack {
			if nack, err = handOne(c, g, who, w.ID); err != nil {
				break // the group stands before the entry that could not be handed out
			}
		}
		moved = g.Advance(w.ID) || moved
		if nack.Ok() && c.Tx.Journalling() {
			tellClaim(c, g, nack, who, a.keys[i])
		}
		n++
	}
	c.CloseArray(mark, n)
	if moved && c.Tx.Journalling() {
		tellGroup(c, g, a.keys[i])
	}
	return true, err
}

// claimIdle replies a pending entry and makes it the consumer's.
func claimIdle(c *command.Context, s *value.Stream, g stream.Group, who stream.Consumer, id stream.ID, key []byte) error {
	n, from := g.Nack(id), len(c.W.Out)
	streamOne(c, s, id)
	deliveries(c, from, max(c.Tx.Now()-n.Time(), 0), n.Count())
	if !g.Give(n, who) {
		return core.ErrNoMemory
	}
	n.SetTime(c.Tx.Now())
	deliveredAgain(n)
	who.SetActive(c.Tx.Now())
	if c.Tx.Journalling() {
		tellClaim(c, g, n, who, key)
	}
	return nil
}

// deliveries adds to the entry that was replied from a place on: how long ago it was delivered, and how often.
func deliveries(c *command.Context, from int, idle, count int64) {
	c.W.Out[from+1] = '4' // an array of two until now
	c.Integer(idle)
	c.Integer(count)
}

// handOne notes that an entry was handed to a consumer, whoever had it before.
func handOne(c *command.Context, g stream.Group, who stream.Consumer, id stream.ID) (stream.Nack, error) {
	now := c.Tx.Now()
	n := g.Nack(id)
	if !n.Ok() {
		if n = g.Hand(who, id, now, 1); !n.Ok() {
			return n, core.ErrNoMemory
		}
	} else {
		if !g.Give(n, who) {
			return n, core.ErrNoMemory
		}
		n.SetTime(now)
		n.SetCount(1)
	}
	who.SetActive(now)
	return n, nil
}

// readHistory replies what a consumer has pending, and counts that as handed out once more. As in the original the journal does not learn of that:
// a consumer that looks at its history again and again would write all of it again and again.
func readHistory(c *command.Context, s *value.Stream, who stream.Consumer, start stream.ID, count int64) {
	mark, n := c.OpenArray(), 0
	p := who.Pending()
	at := p.Seek(start)
	for k := p.Next(&at); k.Ok(); k = p.Next(&at) {
		if streamOne(c, s, k.ID()) {
			k.SetTime(c.Tx.Now())
			deliveredAgain(k)
		} else {
			c.Array(2)
			streamID(c, k.ID())
			c.NullArray()
		}
		if n++; int64(n) == count {
			break
		}
	}
	c.CloseArray(mark, n)
}

// consumer finds a consumer of a group of the stream at k, or makes it, and notes that it was seen. The journal gets a consumer that was made, since nothing
// may follow by which it would be made there.
func consumer(c *command.Context, g stream.Group, name []byte, k core.Key) (who stream.Consumer, err error) {
	who, ok := g.Consumer(name)
	if !ok {
		if who, ok = g.AddConsumer(name, c.Tx.Now()); !ok {
			return who, core.ErrNoMemory
		}
		c.Changed(1)
		c.Notice(command.ClassStream, "xgroup-createconsumer", k)
		if c.Tx.Journalling() {
			c.Tell([]byte("XGROUP"), []byte("CREATECONSUMER"), k.Name, g.Name(), name)
		}
		return who, nil
	}
	who.SetSeen(c.Tx.Now())
	return who, nil
}

// tellClaim gives the journal what a pending entry of a consumer has become, as a claim that leads to the same whatever was before.
func tellClaim(c *command.Context, g stream.Group, n stream.Nack, who stream.Consumer, key []byte) {
	c.Tell([]byte("XCLAIM"), key, g.Name(), who.Name(), []byte("0"), idWord(n.ID()), []byte("TIME"), strconv.AppendInt(nil, n.Time(), 10),
		[]byte("RETRYCOUNT"), strconv.AppendInt(nil, n.Count(), 10), []byte("FORCE"), []byte("JUSTID"), []byte("LASTID"), idWord(g.Last()))
}

// tellGroup gives the journal a group's place.
func tellGroup(c *command.Context, g stream.Group, key []byte) {
	c.Tell([]byte("XGROUP"), []byte("SETID"), key, g.Name(), idWord(g.Last()), []byte("ENTRIESREAD"), strconv.AppendInt(nil, g.Read(), 10))
}
