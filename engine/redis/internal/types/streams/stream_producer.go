// XADD IDMP, XCFGSET and XIDMPRECORD: idempotent producers, whose duplicate messages are added only once.

package streams

import (
	"encoding/binary"
	"math/bits"

	"github.com/zeebo/xxh3"

	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// The maximum deduplication window of a stream.
const (
	mostSeconds  = 86_400
	mostMessages = 10_000
)

// window returns how long a stream remembers messages, and how many.
func window(c *command.Context, s *value.Stream) stream.Window {
	return s.Window(c.Server.Limits.Window())
}

// producerArgs holds XADD's options IDMP and IDMPAUTO: the producer and the message name. IDMPAUTO derives the name
// from the fields.
type producerArgs struct {
	name, message []byte
	auto          bool
}

// option parses IDMP or IDMPAUTO at the start of args. It returns the number of words consumed, or 0 for any other
// word.
func (p *producerArgs) option(args [][]byte) (n int, err error) {
	switch {
	case len(args) > 2 && command.EqualFold(args[0], "idmp"):
		n = 3
	case len(args) > 1 && command.EqualFold(args[0], "idmpauto"):
		n = 2
	default:
		return 0, nil
	}
	switch {
	case p.name != nil:
		return 0, errProducerTwice
	case len(args[1]) == 0 && n == 2:
		return 0, errProducerAuto
	case len(args[1]) == 0:
		return 0, errProducerEmpty
	case n == 3 && len(args[2]) == 0:
		return 0, errMessageEmpty
	}
	if p.name, p.auto = args[1], n == 2; !p.auto {
		p.message = args[2]
	}
	return n, nil
}

// sentBefore replies with the id of the existing entry if the message is a duplicate.
func sentBefore(c *command.Context, a *addArgs, s *value.Stream) (bool, error) {
	id, ok := s.Find(a.from.name, a.from.message, c.Tx.Now(), window(c, s), c.Tx.Hash)
	if c.Tx.Replays() {
		ok = !a.given // the recording server replaced the asterisk with the id only for a new entry
	}
	if !ok {
		return false, nil
	}
	if s.Ok() { // nothing to record: only a count changes
		s.Edit()
		s.Again()
		if err := s.Done(nil); err != nil {
			return true, command.StoreError(err)
		}
	}
	streamID(c, id)
	return true, nil
}

// contentName derives the message name for IDMPAUTO as redis-server does, so that producers can continue on data
// imported from it. The order of fields does not matter.
func contentName(fields [][]byte) []byte {
	var sum, mix xxh3.Uint128
	var b []byte
	for i := 0; i < len(fields); i += 2 {
		b = binary.LittleEndian.AppendUint64(append(b[:0], fields[i]...), uint64(len(fields[i])))
		h := xxh3.Hash128(append(b, fields[i+1]...))
		sum.Lo, sum.Hi = sum.Lo+h.Lo, sum.Hi+h.Hi
		mix.Lo, mix.Hi = mix.Lo^h.Lo, mix.Hi^h.Hi
	}
	b = binary.LittleEndian.AppendUint64(b[:0], sum.Lo^bits.RotateLeft64(mix.Hi, 1))
	return binary.LittleEndian.AppendUint64(b, sum.Hi^bits.RotateLeft64(mix.Lo, 1))
}

// XCFGSET key [IDMP-DURATION seconds] [IDMP-MAXSIZE messages]
func cmdXCFGSET(c *command.Context) error {
	s, err := findStream(c, 0)
	if err != nil {
		return err
	}
	if !s.Ok() {
		return command.ErrNoKey
	}
	var w stream.Window
	for sc := (command.Scanner{Args: c.Args[2:]}); len(sc.Args) > 0; {
		if v, ok := sc.Option("idmp-duration"); ok {
			err = windowOption(&w.Seconds, v, mostSeconds, "IDMP-DURATION", "seconds")
		} else if v, ok := sc.Option("idmp-maxsize"); ok {
			err = windowOption(&w.Messages, v, mostMessages, "IDMP-MAXSIZE", "entries")
		} else {
			err = command.ErrSyntax
		}
		if err != nil {
			return err
		}
	}
	old := window(c, &s)
	if w == (stream.Window{}) {
		return command.ReplyError("ERR At least one parameter must be specified")
	}
	if w.Seconds == 0 {
		w.Seconds = old.Seconds
	}
	if w.Messages == 0 {
		w.Messages = old.Messages
	}
	if w != old {
		s.Edit()
		s.ForgetAll()
		err := full(s.SetWindow(w))
		if err := s.Done(err); err != nil {
			return command.StoreError(err)
		}
		c.Changed(1)
	}
	c.OK()
	return nil
}

func windowOption(to *uint32, v []byte, most int64, name, unit string) error {
	n, err := command.Integer(v)
	switch {
	case err != nil:
		return err
	case *to != 0:
		return command.Errorf("ERR %s specified multiple times", name)
	case n < 1 || n > most:
		return command.Errorf("ERR %s must be between 1 and %d %s", name, most, unit)
	}
	*to = uint32(n)
	return nil
}

// XIDMPRECORD key producer message id
func cmdXIDMPRECORD(c *command.Context) error {
	id, err := parseID(c.Args[4], 0)
	switch {
	case err != nil:
		return err
	case len(c.Args[2]) == 0:
		return command.ReplyError("ERR producer ID must be non-empty")
	case len(c.Args[3]) == 0:
		return command.ReplyError("ERR idempotent ID must be non-empty")
	}
	s, err := findStream(c, 0)
	switch {
	case err != nil:
		return err
	case !s.Ok():
		return command.ErrNoKey
	case !s.Has(id):
		return command.ReplyError("ERR No such message in stream")
	}
	now, w := c.Tx.Now(), window(c, &s)
	if old, ok := s.Find(c.Args[2], c.Args[3], now, w, c.Tx.Hash); ok && old != id {
		return command.ReplyError("ERR IID already exists for this producer with a different stream ID")
	} else if !ok {
		s.Edit()
		err := full(s.Remember(c.Args[2], stream.Message{Name: c.Args[3], ID: id}, now, w, c.Tx.Hash))
		if err := s.Done(err); err != nil {
			return command.StoreError(err)
		}
		c.Changed(1)
	}
	c.OK()
	return nil
}
