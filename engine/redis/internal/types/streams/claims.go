// claims: which pending entries of a group were delivered longest ago, for XREADGROUP CLAIM.

package streams

import (
	"cmp"
	"math"
	"slices"

	"github.com/puzpuzpuz/xsync/v3"

	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// A group's pending entries are ordered by their ids. To find the oldest delivery all of them are looked at; some more are then remembered, so that not every
// XREADGROUP CLAIM does so, nor every client that waits in one.
const (
	ClaimsKept   = 256  // entries of a group
	claimsGroups = 1000 // beyond so many all are forgotten
)

// claims has the oldest deliveries of groups, by their places.
type claims struct {
	groups *xsync.MapOf[uint64, *oldest]
}

func start(*command.Server) (command.State, error) {
	return &claims{xsync.NewMapOf[uint64, *oldest]()}, nil
}

func claimsOf(c *command.Context) *claims { return command.StateOf[*claims](c.Server) }

// Close implements command.State.
func (cs *claims) Close() { cs.groups.Clear() }

// oldest is guarded by the lock of the stream's key.
type oldest struct {
	list []delivered // the oldest first; what was acknowledged, claimed or deleted since is passed over
	rest int64       // nothing else that is pending was delivered before this
}

// delivered is a pending entry and when it was handed out, in Unix ms; what was given back has its turn, which is before all times.
type delivered struct {
	id stream.ID
	at int64
}

func (cs *claims) of(g stream.Group) *oldest {
	if o, ok := cs.groups.Load(g.Place()); ok {
		return o
	}
	if cs.groups.Size() >= claimsGroups {
		cs.groups.Clear()
	}
	o := &oldest{rest: math.MinInt64}
	cs.groups.Store(g.Place(), o)
	return o
}

// forget is for a group that has got a pending entry older than now; forgetAll for one that came with entries, and may lie where another was.
func (cs *claims) forget(g stream.Group) { cs.groups.Delete(g.Place()) }
func (cs *claims) forgetAll() {
	if cs.groups.Size() > 0 {
		cs.groups.Clear()
	}
}

// claimable gives the pending entries of a group that nobody has acknowledged for minIdle ms, the oldest delivery first, count at most unless that is 0. soon is in
// how many ms there may be more, if there are none now.
func claimable(c *command.Context, s *value.Stream, g stream.Group, minIdle, count int64) (ids []stream.ID, soon int64) {
	now := c.Tx.Now()
	until, o := now-minIdle, claimsOf(c).of(g)
	few := min(count, ClaimsKept)
	if count == 0 || count > ClaimsKept {
		few = 1 // if there is one, all are looked at
	}
	if ids, soon = o.take(s, g, until, few); int64(len(ids)) < few && o.rest <= until {
		o.list, o.rest = oldestOf(s, g, math.MaxInt64, ClaimsKept), now
		if len(o.list) == ClaimsKept {
			o.rest = o.list[ClaimsKept-1].at
		}
		ids, soon = o.take(s, g, until, few)
	}
	if few == count || len(ids) == 0 {
		return ids, soon
	}
	ids = ids[:0]
	for _, d := range oldestOf(s, g, until, count) {
		ids = append(ids, d.id)
	}
	return ids, 0
}

// take gives some of the entries that were delivered until then, or in how many ms there may be one.
func (o *oldest) take(s *value.Stream, g stream.Group, until, count int64) (ids []stream.ID, soon int64) {
	passed := 0
	for i, d := range o.list {
		if d.at > until {
			soon = d.at - until
			break
		}
		if n := g.Nack(d.id); !n.Ok() || n.Turn() != d.at || !s.Has(d.id) {
			if passed == i {
				passed++
			}
			continue
		}
		if ids = append(ids, d.id); int64(len(ids)) == count {
			break
		}
	}
	if o.list = o.list[passed:]; soon == 0 {
		soon = max(o.rest-until, 0)
	}
	return ids, soon
}

// oldestOf looks at all that a group has pending, for the oldest deliveries until then: count at most, unless that is 0. Deleted entries are left out.
func oldestOf(s *value.Stream, g stream.Group, until, count int64) (list []delivered) {
	sort := func() {
		slices.SortStableFunc(list, func(x, y delivered) int { return cmp.Compare(x.at, y.at) })
		if count > 0 && int64(len(list)) >= count {
			list = list[:count]
			until = min(until, list[count-1].at-1) // what was delivered at the same time as the last comes behind it
		}
	}
	all := g.Pending()
	next := all.Seek(stream.ID{})
	for n := all.Next(&next); n.Ok(); n = all.Next(&next) {
		if at := n.Turn(); at <= until && s.Has(n.ID()) {
			if list = append(list, delivered{n.ID(), at}); count > 0 && int64(len(list))/2 >= count {
				sort()
			}
		}
	}
	sort()
	return list
}
