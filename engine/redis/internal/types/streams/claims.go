// claims: a cache of each group's oldest pending deliveries, for XREADGROUP CLAIM.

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

// A group's pending entries are ordered by id, so finding the oldest delivery takes a full scan. The scan caches
// additional entries, so that not every XREADGROUP CLAIM or blocked client has to repeat it.
const (
	ClaimsKept   = 256  // entries of a group
	claimsGroups = 1000 // beyond this many groups the cache is cleared
)

// claims caches the oldest deliveries of groups, keyed by Group.Place.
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
	list []delivered // oldest first; entries acknowledged, claimed or deleted since are skipped
	rest int64       // no other pending entry was delivered before this time
}

// delivered is a pending entry and its delivery time in Unix ms. A released entry has its release order instead, which
// sorts before all times.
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

// forget invalidates a group that has gained a pending entry with a past delivery time. forgetAll is for a group that
// was created with entries, which may reuse the address of another.
func (cs *claims) forget(g stream.Group) { cs.groups.Delete(g.Place()) }
func (cs *claims) forgetAll() {
	if cs.groups.Size() > 0 {
		cs.groups.Clear()
	}
}

// claimable returns up to count (0: all) pending entries of a group that have been idle for minIdle ms, oldest delivery
// first. If there are none, soon is the number of ms until there may be one.
func claimable(c *command.Context, s *value.Stream, g stream.Group, minIdle, count int64) (ids []stream.ID, soon int64) {
	now := c.Tx.Now()
	until, o := now-minIdle, claimsOf(c).of(g)
	few := min(count, ClaimsKept)
	if count == 0 || count > ClaimsKept {
		few = 1 // if there is one, a full scan follows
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

// take returns up to count entries delivered no later than until, or the number of ms before there may be one.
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

// oldestOf scans a group's pending entries and returns up to count (0: all) of the oldest deliveries no later than
// until. It skips deleted entries.
func oldestOf(s *value.Stream, g stream.Group, until, count int64) (list []delivered) {
	sort := func() {
		slices.SortStableFunc(list, func(x, y delivered) int { return cmp.Compare(x.at, y.at) })
		if count > 0 && int64(len(list)) >= count {
			list = list[:count]
			until = min(until, list[count-1].at-1) // later entries with the same delivery time sort after the last one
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
