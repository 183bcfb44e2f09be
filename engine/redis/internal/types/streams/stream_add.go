// XADD and XTRIM: adding entries, and the options by which old ones go.

package streams

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// addArgs are the options of XADD and XTRIM.
type addArgs struct {
	trim     stream.Trim
	trims    bool
	noCreate bool
	refs     references
	from     producerArgs

	id    stream.ID
	given bool // an id, and not *
	auto  bool // the id is <ms>-*
	at    int  // of the id; fields follow
}

// parse reads the options; add: they are XADD's, which end with the id.
func (a *addArgs) parse(c *command.Context, add bool) error {
	limited := false
	i := 2
options:
	for ; i < len(c.Args); i++ {
		word, more := c.Args[i], len(c.Args)-1-i
		switch {
		case add && string(word) == "*":
			break options
		case more > 0 && (command.EqualFold(word, "maxlen") || command.EqualFold(word, "minid")):
			if a.trims {
				return errTrimTwice
			}
			a.trims, a.trim.ByID = true, command.EqualFold(word, "minid")
			i++
			if w := string(c.Args[i]); more > 1 && (w == "~" || w == "=") {
				a.trim.Nodes = w == "~"
				i++
			}
			if err := a.threshold(c.Args[i]); err != nil {
				return err
			}
		case more > 0 && command.EqualFold(word, "limit"):
			i++
			n, err := command.Integer(c.Args[i])
			if err != nil {
				return err
			}
			if n < 0 {
				return errTrimLimit
			}
			a.trim.Limit, limited = n, true
		case add && command.EqualFold(word, "nomkstream"):
			a.noCreate = true
		case a.refs.option(word):
		case add:
			n, err := a.from.option(c.Args[i:])
			if err != nil {
				return err
			}
			if n > 0 {
				i += n - 1
				continue
			}
			if a.id, a.auto, err = parseAutoID(word, 0); err != nil {
				return err
			}
			a.given = true
			break options
		default:
			return command.ErrSyntax
		}
	}
	a.at = i
	if a.from.name != nil && a.given && !c.Tx.Replays() {
		return errProducerID
	}
	return a.limit(c, add, limited)
}

func (a *addArgs) threshold(b []byte) (err error) {
	if a.trim.ByID {
		a.trim.MinID, err = parseID(b, 0)
		return err
	}
	n, err := command.Integer(b)
	if err == nil && n < 0 {
		err = errTrimLength
	}
	a.trim.Length = uint64(n)
	return err
}

// Bounds of the number of entries that may go where the client does not say: that of a hundred nodes.
const (
	trimNodes   = 100
	trimDefault = 10_000
	trimMost    = 1_000_000
)

// limit checks LIMIT, and sets it if it was not given and only whole nodes go.
func (a *addArgs) limit(c *command.Context, add, given bool) error {
	switch {
	case a.trim.Limit != 0 && !a.trims:
		return errTrimHow
	case !add && !a.trims:
		return errTrimWhat
	case c.Tx.Replays(): // redis-server records the exact length, and leaves LIMIT where it was
		a.trim.Limit = 0
	case given && !a.trim.Nodes:
		return errTrimExact
	case !given && a.trim.Nodes:
		n := c.Server.Limits.NodeEntries.Int()
		switch {
		case n <= 0:
			n = trimDefault
		case n > trimMost/trimNodes:
			n = trimMost
		default:
			n *= trimNodes
		}
		a.trim.Limit = n
	}
	return nil
}

// next is the id of a new entry; an error: there is none.
func (a *addArgs) next(s *value.Stream, now int64) (id stream.ID, err error) {
	if s.Last == stream.MaxID {
		return id, ErrStreamSpent
	}
	switch {
	case !a.given:
		if id = (stream.ID{Ms: uint64(now)}); id.Ms <= s.Last.Ms {
			id, _ = s.Last.Next()
		}
		return id, nil
	case a.auto && a.id.Ms == s.Last.Ms:
		if id, _ = s.Last.Next(); id.Ms != s.Last.Ms {
			return id, errStreamTop
		}
		return id, nil
	}
	if !s.Last.Less(a.id) {
		return id, errStreamTop
	}
	return a.id, nil
}

// XADD key [NOMKSTREAM] [KEEPREF|DELREF|ACKED] [IDMP producer message|IDMPAUTO producer] [MAXLEN|MINID [=|~] threshold [LIMIT count]] *|id field value [field value …]
func cmdXADD(c *command.Context) error {
	var a addArgs
	if err := a.parse(c, true); err != nil {
		return err
	}
	fields := c.Args[min(a.at+1, len(c.Args)):]
	if len(fields) < 2 || len(fields)%2 == 1 {
		return command.ErrArity(c.Cmd)
	}
	if a.given && !a.auto && a.id.Zero() {
		return errStreamZero
	}
	var s value.Stream
	if err := openStreamAt(c, &s, 0, true); err != nil {
		return err
	}
	if !s.Ok() && a.noCreate {
		c.Null()
		return nil
	}
	if a.from.name != nil {
		if a.from.auto {
			a.from.message = contentName(fields)
		}
		if done, err := sentBefore(c, &a, &s); done || err != nil {
			return err
		}
	}
	id, err := a.next(&s, c.Tx.Now())
	if err != nil {
		return err
	}
	text := 0
	for _, f := range fields {
		text += len(f)
	}
	if text > stream.MaxEntry {
		return errStreamTooLarge
	}
	s.Edit()
	if a.from.name != nil && !s.Remember(a.from.name, stream.Message{Name: a.from.message, ID: id}, c.Tx.Now(), window(c, &s), c.Tx.Hash) {
		return command.StoreError(s.Done(core.ErrNoMemory))
	}
	appended, trimmed, gone := s.Append(id, fields), int64(0), deletion{refs: a.refs}
	switch apart := a.refs > keepReferences; {
	case appended != nil || !a.trims:
	case apart:
		trimmed, a.trims = gone.trim(&s, a.trim), false
	default:
		trimmed = s.Trim(a.trim)
	}
	if appended != nil && a.from.name != nil {
		s.Forget(a.from.name, a.from.message, c.Tx.Hash)
	}
	if err := s.Done(appended); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassStream, "xadd", c.Keys[0])
	if trimmed > 0 {
		c.Notice(command.ClassStream, "xtrim", c.Keys[0])
	}
	if c.Tx.Journalling() {
		recordAdd(c, &a, &s, id, fields)
	}
	if trimmed > 0 && a.refs > keepReferences {
		if c.Tx.Journalling() {
			c.Tell(c.Replaced...)
		}
		tellDeletion(c, &gone)
	}
	streamID(c, id)
	return nil
}

// recordAdd gives the journal an XADD with the id that was chosen, and that trims exactly to what is left.
func recordAdd(c *command.Context, a *addArgs, s *value.Stream, id stream.ID, fields [][]byte) {
	words := append(make([][]byte, 0, len(fields)+10), []byte("XADD"), c.Args[1])
	if a.noCreate {
		words = append(words, []byte("NOMKSTREAM"))
	}
	if a.from.name != nil {
		words = append(words, []byte("IDMP"), a.from.name, a.from.message)
	}
	if a.trims {
		words = append(words, trimWords(a.trim, s)...)
	}
	words = append(words, idWord(id))
	c.Record(append(words, fields...)...)
}

// trimWords are the options of an exact trim; one of whole nodes becomes one to what it has left.
func trimWords(t stream.Trim, s *value.Stream) [][]byte {
	if t.Nodes {
		t.Length = s.Length
		if s.Length > 0 {
			t.MinID = s.First
		}
	}
	if t.ByID {
		return [][]byte{[]byte("MINID"), []byte("="), idWord(t.MinID)}
	}
	return [][]byte{[]byte("MAXLEN"), []byte("="), strconv.AppendUint(nil, t.Length, 10)}
}

// XTRIM key MAXLEN|MINID [=|~] threshold [LIMIT count] [KEEPREF|DELREF|ACKED]
func cmdXTRIM(c *command.Context) error {
	var a addArgs
	if err := a.parse(c, false); err != nil {
		return err
	}
	s, err := findStream(c, 0)
	if err != nil {
		return err
	}
	if !s.Ok() {
		c.Integer(0)
		return nil
	}
	s.Edit()
	if a.refs > keepReferences {
		gone := deletion{refs: a.refs}
		n := gone.trim(&s, a.trim)
		if err := s.Done(nil); err != nil {
			return command.StoreError(err)
		}
		if n > 0 {
			c.Event(command.ClassStream, "xtrim", c.Keys[0])
		}
		tellDeletion(c, &gone)
		c.Integer(n)
		return nil
	}
	n := s.Trim(a.trim)
	if err := s.Done(nil); err != nil {
		return command.StoreError(err)
	}
	if n > 0 {
		c.Changed(int(n))
		c.Event(command.ClassStream, "xtrim", c.Keys[0])
	}
	if n > 0 && (a.trim.Nodes || a.refs != noReferences) && c.Tx.Journalling() {
		c.Record(append([][]byte{[]byte("XTRIM"), c.Args[1]}, trimWords(a.trim, &s)...)...)
	}
	c.Integer(n)
	return nil
}
