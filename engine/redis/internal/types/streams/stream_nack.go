// XNACK: consumers release entries that they cannot process.

package streams

import (
	"math"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// release is what XNACK does with entries.
type release struct {
	count func(int64) int64 // the delivery count of a released entry
	force bool              // also entries that are not pending
	ids   []stream.ID
}

// releaseModes are the ways to count the failed delivery.
var releaseModes = map[string]func(int64) int64{
	"silent": func(n int64) int64 { return max(n-1, 0) }, // it does not count
	"fail":   func(n int64) int64 { return n },
	"fatal":  func(int64) int64 { return math.MaxInt64 }, // no consumer can process the entry
}

// parse reads the mode, and IDS numids id …, RETRYCOUNT and FORCE in any order.
func (m *release) parse(args [][]byte) (err error) {
	for name, count := range releaseModes {
		if command.EqualFold(args[0], name) {
			m.count = count
		}
	}
	if m.count == nil {
		return errNackMode
	}
	var ids [][]byte
	for args = args[1:]; len(args) > 0; {
		switch {
		case len(args) > 1 && command.EqualFold(args[0], "ids"):
			n, ok := resp.ParseInt(args[1])
			if !ok || n < 1 || n > math.MaxInt32 {
				return errNackNumber
			}
			if args = args[2:]; n > int64(len(args)) {
				return errNackIDs
			}
			ids, args = args[:n], args[n:]
		case len(args) > 1 && command.EqualFold(args[0], "retrycount"):
			n, err := command.Integer(args[1])
			if err != nil {
				return err
			}
			if n < 0 {
				return errNackRetry
			}
			m.count = func(int64) int64 { return n }
			args = args[2:]
		case command.EqualFold(args[0], "force"):
			m.force = true
			args = args[1:]
		default:
			return command.Errorf("ERR Unrecognized XNACK option '%s'", cut(args[0]))
		}
	}
	if ids == nil {
		return errNackNone
	}
	m.ids, err = parseIDs(make([]stream.ID, 0, len(ids)), ids)
	return err
}

// XNACK key group SILENT|FAIL|FATAL IDS numids id [id …] [RETRYCOUNT count] [FORCE]
func cmdXNACK(c *command.Context) error {
	s, err := findStream(c, 0)
	if err != nil {
		return err
	}
	g, ok := s.Group(c.Args[2])
	if !ok {
		return errNoGroup(c.Args[1], c.Args[2])
	}
	var m release
	if err := m.parse(c.Args[3:]); err != nil {
		return err
	}
	s.Edit()
	n, err := m.run(&s, g)
	if err := s.Done(err); err != nil {
		return command.StoreError(err)
	}
	if n > 0 {
		c.Changed(n)
		claimsOf(c).forget(g)
		c.Tx.Reconsider(c.DB, c.Keys[0]) // wakes clients blocked with CLAIM
	}
	c.Integer(int64(n))
	return nil
}

func (m *release) run(s *value.Stream, g stream.Group) (done int, err error) {
	turn := time.Now().UnixNano()
	for i, id := range m.ids {
		n := g.Nack(id)
		if !n.Ok() {
			if !m.force || !s.Has(id) {
				continue
			}
			if n = g.Note(id, 0, 0); !n.Ok() {
				return done, core.ErrNoMemory
			}
		}
		g.Release(n, turn+int64(i))
		n.SetCount(m.count(n.Count()))
		done++
	}
	return done, nil
}
