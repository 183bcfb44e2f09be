//go:build linux

// Maintenance: in its weekly window a cache moves to the version of the program that is installed.

package service

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// minuteOfWeek reads a moment such as sun:05:00.
func minuteOfWeek(text string) (int, bool) {
	day, clock, _ := strings.Cut(text, ":")
	at, err := time.Parse("15:04", clock)
	for d := time.Sunday; d <= time.Saturday; d++ {
		if strings.EqualFold(day, d.String()[:3]) {
			return int(d)*24*60 + at.Hour()*60 + at.Minute(), err == nil
		}
	}
	return 0, false
}

const (
	day            = 24 * 60 // in minutes, as what follows
	shortestWindow = 60
	mostRetention  = 35 // days
)

// span is a window: when it begins, and how long it lasts.
type span struct{ from, length int }

// weekly reads a maintenance window, such as sun:05:00-sun:06:00.
func weekly(window string) (span, error) {
	first, last, _ := strings.Cut(window, "-")
	from, a := minuteOfWeek(first)
	to, b := minuteOfWeek(last)
	if !a || !b {
		return span{}, api.InvalidParameterValueException.New("%q is not a valid maintenance window; example: sun:05:00-sun:06:00", window)
	}
	return lasting(span{from, (to - from + 7*day) % (7 * day)}, "Maintenance")
}

// daily does the same for a snapshot window, such as 03:00-04:00.
func daily(window string) (span, error) {
	first, last, _ := strings.Cut(window, "-")
	from, a := time.Parse("15:04", first)
	to, b := time.Parse("15:04", last)
	if a != nil || b != nil {
		return span{}, api.InvalidParameterValueException.New("%q is not a valid snapshot window; example: 03:00-04:00", window)
	}
	return lasting(span{from.Hour()*60 + from.Minute(), (int(to.Sub(from).Minutes()) + day) % day}, "Snapshot")
}

func lasting(w span, name string) (span, error) {
	if w.length < shortestWindow {
		return w, api.InvalidParameterValueException.New("%s window must be at least %d minutes.", name, shortestWindow)
	}
	return w, nil
}

// meets tells whether a window of each day has a minute in common with one of the week.
func (w span) meets(week span) bool {
	return (w.from-week.from%day+day)%day < week.length || (week.from%day-w.from+day)%day < w.length
}

// schedule says when a cache is saved and when it is looked after, and for how many days its snapshots are kept. What the caller leaves out stays; in a new cache it is chosen to fit.
func (c *cache) schedule(retention *int, snapshots, maintenance string) error {
	if days := value(retention, 0); days < 0 || days > mostRetention {
		return api.InvalidParameterValueException.New("SnapshotRetentionLimit must be from 0 to %d days, not %d.", mostRetention, days)
	} else if days > 0 && c.memcached() {
		return api.InvalidParameterCombinationException.New("SnapshotRetentionLimit is not available for the engine memcached.")
	}
	c.SnapshotRetention = value(retention, c.SnapshotRetention)
	c.MaintenanceWindow = strings.ToLower(cmp.Or(maintenance, c.MaintenanceWindow, "sun:05:00-sun:06:00"))
	week, err := weekly(c.MaintenanceWindow)
	if err != nil {
		return err
	}
	chosen := snapshots == "" && (c.SnapshotWindow == "" || c.SnapshotRetention == 0)
	c.SnapshotWindow = cmp.Or(snapshots, c.SnapshotWindow, "03:00-04:00")
	each, err := daily(c.SnapshotWindow)
	if err != nil || !each.meets(week) || maintenance == "" && snapshots == "" {
		return err
	}
	if !chosen {
		return api.InvalidParameterValueException.New("The snapshot window and maintenance window must not overlap.")
	}
	for hour := range 24 {
		if w := (span{hour * 60, shortestWindow}); !w.meets(week) {
			c.SnapshotWindow = fmt.Sprintf("%02d:00-%02d:00", hour, (hour+1)%24)
			break
		}
	}
	return nil
}

// duringWeekly tells whether a moment lies in a maintenance window.
func duringWeekly(window string, now time.Time) bool {
	first, last, _ := strings.Cut(window, "-")
	from, _ := minuteOfWeek(first)
	to, _ := minuteOfWeek(last)
	at := int(now.Weekday())*24*60 + now.Hour()*60 + now.Minute()
	if from <= to {
		return from <= at && at < to
	}
	return at >= from || at < to
}

// outdated tells whether a server runs another file than the one that is installed now.
func (k *keeper) outdated(m *member) bool { return m.process != nil && m.on.outdated(m.process) }

// upgrade takes the next step of a settled cache in its window: each replica starts again, then one of them gets the primary's role, and the former primary starts again last.
// So no write is lost. Where there is no replica the server is away for a moment.
func (k *keeper) upgrade(c *cache) {
	if c.Status != statusAvailable || !duringWeekly(c.MaintenanceWindow, time.Now().UTC()) {
		return
	}
	for _, sh := range c.Shards {
		first := k.members[sh.Primary]
		var candidate *node
		for _, n := range sh.Nodes {
			if n.ID == sh.Primary {
				continue
			}
			if k.outdated(k.members[n.ID]) {
				k.startAgain(c, n.ID)
				return
			}
			if m := k.members[n.ID]; m.up() && m.now.inStep {
				candidate = n
			}
		}
		switch {
		case !k.outdated(first):
		case candidate != nil:
			k.s.tell(c, "%s is upgrading to the installed version: promoting %s", c.title(), candidate.ID)
			k.change(func(c *cache) { c.Wish, c.Status = &wish{sh.ID, candidate.ID}, statusModifying })
			return
		case len(sh.Nodes) > 1: // the replicas are away: they may be back before the window ends
		case !c.memcached(): // whose items would be gone
			k.startAgain(c, sh.Primary)
			return
		}
	}
}

func (k *keeper) startAgain(c *cache, id string) {
	k.s.tellNode(c, id, "Cache node %s is restarting with the installed version", id)
	k.change(func(c *cache) { c.Reboot, c.Status = append(c.Reboot, id), statusModifying })
}
