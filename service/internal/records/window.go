//go:build linux

// Maintenance and snapshot windows.

package records

import (
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// minuteOfWeek parses a time such as sun:05:00.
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
	minutesPerDay  = 24 * 60
	ShortestWindow = 60
	MaxRetention   = 35 // days
)

// Window has a start and a length in minutes.
type Window struct{ From, Length int }

// ParseWeekly parses a maintenance window, such as sun:05:00-sun:06:00.
func ParseWeekly(window string) (Window, error) {
	first, last, _ := strings.Cut(window, "-")
	from, a := minuteOfWeek(first)
	to, b := minuteOfWeek(last)
	if !a || !b {
		return Window{}, api.InvalidParameterValueException.New("%q is not a valid maintenance window; example: sun:05:00-sun:06:00", window)
	}
	return checkLength(Window{from, (to - from + 7*minutesPerDay) % (7 * minutesPerDay)}, "Maintenance")
}

// ParseDaily parses a snapshot window, such as 03:00-04:00.
func ParseDaily(window string) (Window, error) {
	first, last, _ := strings.Cut(window, "-")
	from, a := time.Parse("15:04", first)
	to, b := time.Parse("15:04", last)
	if a != nil || b != nil {
		return Window{}, api.InvalidParameterValueException.New("%q is not a valid snapshot window; example: 03:00-04:00", window)
	}
	return checkLength(Window{from.Hour()*60 + from.Minute(), (int(to.Sub(from).Minutes()) + minutesPerDay) % minutesPerDay}, "Snapshot")
}

func checkLength(w Window, name string) (Window, error) {
	if w.Length < ShortestWindow {
		return w, api.InvalidParameterValueException.New("%s window must be at least %d minutes.", name, ShortestWindow)
	}
	return w, nil
}

// Overlaps reports whether a daily window overlaps a weekly one.
func (w Window) Overlaps(week Window) bool {
	return (w.From-week.From%minutesPerDay+minutesPerDay)%minutesPerDay < week.Length || (week.From%minutesPerDay-w.From+minutesPerDay)%minutesPerDay < w.Length
}

// DuringWeekly reports whether a time is in a maintenance window.
func DuringWeekly(window string, now time.Time) bool {
	first, last, _ := strings.Cut(window, "-")
	from, _ := minuteOfWeek(first)
	to, _ := minuteOfWeek(last)
	at := int(now.Weekday())*24*60 + now.Hour()*60 + now.Minute()
	if from <= to {
		return from <= at && at < to
	}
	return at >= from || at < to
}

// DuringDaily reports whether the time of day is in a window such as 23:00-01:00.
func DuringDaily(window string, now time.Time) bool {
	from, to, _ := strings.Cut(window, "-")
	at := now.Format("15:04")
	if from <= to {
		return from <= at && at < to
	}
	return at >= from || at < to
}
