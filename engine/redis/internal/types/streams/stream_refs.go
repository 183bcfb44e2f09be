// XDELEX and XACKDEL: deletion that respects the groups' pending entries. XADD and XTRIM have the same options.

package streams

import (
	"math"

	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// references is the policy for the groups' pending entries when an entry is deleted from the stream.
type references uint8

const (
	noReferences references = iota // not specified: they are kept
	keepReferences
	dropReferences
	ackedOnly // delete only entries that all groups have read and acknowledged
)

// option parses KEEPREF, DELREF or ACKED, of which only one may be given.
func (r *references) option(word []byte) bool {
	given := noReferences
	switch {
	case command.EqualFold(word, "keepref"):
		given = keepReferences
	case command.EqualFold(word, "delref"):
		given = dropReferences
	case command.EqualFold(word, "acked"):
		given = ackedOnly
	}
	if given == noReferences || *r != noReferences {
		return false
	}
	*r = given
	return true
}

const referencesSyntax = " [condition:<KEEPREF | DELREF | ACKED>]"

// The replies for each id.
const (
	entryUnknown = -1
	entryDeleted = 1
	entryKept    = 2 // some group still needs it
)

// deletion collects the entries that a command deletes, to journal them as commands that older servers also know.
type deletion struct {
	refs    references
	deleted [][]byte            // ids
	acked   map[string][][]byte // by group
	first   bool                // the first entry was among them
}

// parseDeletion reads [KEEPREF | DELREF | ACKED] IDS numids id …, in any order.
func parseDeletion(c *command.Context, args [][]byte) (d deletion, ids []stream.ID, err error) {
	for i := 0; i < len(args); i++ {
		switch {
		case d.refs.option(args[i]):
		case ids == nil && i+1 < len(args) && command.EqualFold(args[i], "ids"):
			n, ok := resp.ParseInt(args[i+1])
			if !ok || n < 1 || n > math.MaxInt32 {
				return d, nil, command.ReplyError("ERR Number of IDs must be a positive integer")
			}
			if n > int64(len(args)-i-2) {
				return d, nil, command.ReplyError("ERR The `numids` parameter must match the number of arguments")
			}
			if ids, err = parseIDs(make([]stream.ID, 0, n), args[i+2:i+2+int(n)]); err != nil {
				return d, nil, err
			}
			i += 1 + int(n)
		default:
			return d, nil, command.ErrSyntax
		}
	}
	if ids == nil {
		return d, nil, command.ErrSyntax
	}
	return d, ids, nil
}

// XDELEX key [KEEPREF | DELREF | ACKED] IDS numids id [id …]
func cmdXDELEX(c *command.Context) error {
	d, ids, err := parseDeletion(c, c.Args[2:])
	if err != nil {
		return err
	}
	return deleteEntries(c, &d, ids, nil)
}

// XACKDEL key group [KEEPREF | DELREF | ACKED] IDS numids id [id …]
func cmdXACKDEL(c *command.Context) error {
	d, ids, err := parseDeletion(c, c.Args[3:])
	if err != nil {
		return err
	}
	return deleteEntries(c, &d, ids, c.Args[2])
}

// deleteEntries implements XDELEX and XACKDEL. With a group, it first acknowledges each entry there; an entry that is
// not pending in that group is reported as unknown.
func deleteEntries(c *command.Context, d *deletion, ids []stream.ID, group []byte) error {
	s, err := findStream(c, 0)
	if err != nil {
		return err
	}
	var g stream.Group
	known := s.Ok()
	if known && group != nil {
		g, known = s.Group(group)
	}
	c.Array(len(ids))
	if !known {
		for range ids {
			c.Integer(entryUnknown)
		}
		return nil
	}
	s.Edit()
	for _, id := range ids {
		if group != nil {
			n := g.Nack(id)
			if !n.Ok() {
				c.Integer(entryUnknown)
				continue
			}
			d.ack(g, n)
		}
		switch there := d.delete(&s, id); {
		case d.refs == ackedOnly && !there && (s.Has(id) || group == nil && d.needed(&s, id)):
			c.Integer(entryKept)
		case there || group != nil:
			c.Integer(entryDeleted)
		default:
			c.Integer(entryUnknown)
		}
	}
	d.settle(&s)
	if err := s.Done(nil); err != nil {
		return command.StoreError(err)
	}
	if len(d.deleted) > 0 {
		c.Event(command.ClassStream, "xdel", c.Keys[0])
	}
	tellDeletion(c, d)
	return nil
}

// needed reports whether some group has not yet read or acknowledged an entry.
func (d *deletion) needed(s *value.Stream, id stream.ID) bool {
	for i := range s.Groups() {
		if g := s.GroupAt(i); g.Last().Less(id) || g.Nack(id).Ok() {
			return true
		}
	}
	return false
}

// delete removes an entry if the policy allows it, and its references with DELREF. It reports whether the entry was
// removed.
func (d *deletion) delete(s *value.Stream, id stream.ID) bool {
	if d.refs == ackedOnly && d.needed(s, id) {
		return false
	}
	if d.refs == dropReferences {
		for i := range s.Groups() {
			if g := s.GroupAt(i); g.Nack(id).Ok() {
				d.ack(g, g.Nack(id))
			}
		}
	}
	if !s.Delete(id) {
		return false
	}
	d.deleted = append(d.deleted, idWord(id))
	d.first = d.first || id == s.First
	if s.MaxDeleted.Less(id) {
		s.MaxDeleted = id
	}
	return true
}

func (d *deletion) ack(g stream.Group, n stream.Nack) {
	if d.acked == nil {
		d.acked = map[string][][]byte{}
	}
	d.acked[string(g.Name())] = append(d.acked[string(g.Name())], idWord(n.ID()))
	g.Ack(n)
}

func (d *deletion) settle(s *value.Stream) {
	if d.first || s.Length == 0 {
		s.Settle()
	}
}

// tellDeletion counts the changes and journals them.
func tellDeletion(c *command.Context, d *deletion) {
	c.Changed(len(d.deleted))
	for _, ids := range d.acked {
		c.Changed(len(ids))
	}
	if !c.Tx.Journalling() || c.Dirty == 0 {
		return
	}
	var list [][][]byte
	for group, ids := range d.acked {
		list = append(list, append([][]byte{[]byte("XACK"), c.Args[1], []byte(group)}, ids...))
	}
	if len(d.deleted) > 0 {
		list = append(list, append([][]byte{[]byte("XDEL"), c.Args[1]}, d.deleted...))
	}
	c.Host.TellAtOnce(list)
}

// trim removes the oldest entries one by one, as the reference policy allows.
func (d *deletion) trim(s *value.Stream, t stream.Trim) (n int64) {
	if t.Limit == 0 {
		t.Limit = math.MaxInt64
	}
	var ids []stream.ID
	end := stream.MaxID
	if t.ByID {
		var ok bool
		if end, ok = t.MinID.Prev(); !ok {
			return 0
		}
	}
	for w := s.Walk(stream.ID{}, end, false); w.Next() && (t.ByID || s.Length-uint64(len(ids)) > t.Length) && int64(len(ids)) < t.Limit; {
		if d.refs != ackedOnly || !d.needed(s, w.ID) {
			ids = append(ids, w.ID)
		}
	}
	for _, id := range ids {
		if d.delete(s, id) {
			n++
		}
	}
	d.settle(s)
	return n
}
