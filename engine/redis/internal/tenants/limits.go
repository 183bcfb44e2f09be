// Limits: the rate limiters of users.

package tenants

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/stat"
)

const (
	burst    = 250 * time.Millisecond // a user may be this far ahead of its rates
	maxDelay = 50 * time.Millisecond  // the longest reservation, and the wait before a refusal
	maxDebt  = time.Hour
)

// Limits are the limits of all users.
type Limits struct {
	users atomic.Pointer[map[string]*user] // immutable; nil without limits

	masterUser func() string // reads the setting; may be nil
}

// exempt reports a user on which replication, failover or monitoring depends. It can have a definition from the time
// before masteruser named it.
func (ls *Limits) exempt(name string) bool {
	return name == config.ServiceUser || ls.masterUser != nil && name != "" && name == ls.masterUser()
}

// user is a definition and the state of its rates, each a token bucket in the form of a virtual finish time (GCRA).
type user struct {
	limit
	*counters // pass to the user's next definition

	mu                  sync.Mutex    // a leaf; guards what follows
	commandsAt, bytesAt time.Duration // when all that has been charged is paid for
}

type counters struct{ connected, delayed, refused atomic.Int64 }

var userRows = []stat.Row[*user]{
	stat.Gauge("connected", "Connections that count against a user's limit.", "user_limit_connections", func(u *user) any { return u.connected.Load() }),
	stat.Counter("delayed", "Delays of requests by a user's limits.", "user_limit_delays_total", func(u *user) any { return u.delayed.Load() }),
	stat.Counter("refused", "Requests refused by a user's limits.", "user_limit_refusals_total", func(u *user) any { return u.refused.Load() }),
}

// On reports whether any user has limits.
func (ls *Limits) On() bool { return ls.users.Load() != nil }

// Samples gives the numbers of all users with limits to monitoring.
func (ls *Limits) Samples(give func(stat.Sample)) {
	for _, u := range ls.list() {
		stat.Samples(userRows, u, give, stat.Label{Name: "user", Value: strings.ToValidUTF8(u.user, "?")})
	}
}

func (ls *Limits) find(name string) *user {
	if users := ls.users.Load(); users != nil {
		return (*users)[name]
	}
	return nil
}

func (ls *Limits) list() []*user {
	users := ls.users.Load()
	if users == nil {
		return nil
	}
	return slices.SortedFunc(maps.Values(*users), func(a, b *user) int { return strings.Compare(a.user, b.user) })
}

func (ls *Limits) defined() (list []limit) {
	for _, u := range ls.list() {
		list = append(list, u.limit)
	}
	return list
}

// define replaces all definitions. The store is held exclusively.
func (ls *Limits) define(list []limit) {
	if len(list) == 0 {
		ls.users.Store(nil)
		return
	}
	users := make(map[string]*user, len(list))
	for _, l := range list {
		switch old := ls.find(l.user); {
		case old == nil:
			users[l.user] = &user{limit: l, counters: &counters{}}
		case old.limit != l:
			users[l.user] = &user{limit: l, counters: old.counters}
		default:
			users[l.user] = old
		}
	}
	ls.users.Store(&users)
}

// reserve returns how long a request has to wait for its turn. It is charged unless that exceeds maxDelay.
func (u *user) reserve(now time.Duration, commands, bytes int64) (wait time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if wait = max(u.commandsAt, u.bytesAt) - burst - now; wait <= maxDelay {
		u.commandsAt = advance(u.commandsAt, now, commands, u.commands)
		u.bytesAt = advance(u.bytesAt, now, bytes, u.bytes)
	}
	return wait
}

func (u *user) chargeBytes(now time.Duration, n int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.bytesAt = advance(u.bytesAt, now, n, u.bytes)
}

func advance(at, now time.Duration, n, perSecond int64) time.Duration {
	if perSecond == 0 {
		return 0
	}
	cost := min(float64(n)*float64(time.Second)/float64(perSecond), float64(maxDebt))
	return min(max(at, now)+time.Duration(cost), now+maxDebt)
}
