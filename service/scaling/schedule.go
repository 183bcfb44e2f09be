// Schedules: at(2026-01-31T08:00:00), rate(6 hours), cron(0 8 ? * MON-FRI *).

package scaling

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Schedule selects the minutes in which an action runs.
type Schedule struct {
	zone  *time.Location
	once  time.Time
	every time.Duration
	from  time.Time // what every counts from
	cron  []field   // minutes, hours, days of the month, months, days of the week, years
}

// ParseSchedule reads one of the three forms. Times without a zone are in zone; a rate counts from begun.
func ParseSchedule(text string, zone *time.Location, begun time.Time) (*Schedule, error) {
	s := &Schedule{zone: zone, from: begun.Truncate(time.Minute)}
	form, rest, _ := strings.Cut(text, "(")
	inner, closed := strings.CutSuffix(rest, ")")
	if !closed {
		return nil, fmt.Errorf("%q is not a valid schedule: expected at(yyyy-mm-ddThh:mm:ss), rate(number unit) or cron(minutes hours day-of-month month day-of-week year)", text)
	}
	var err error
	switch form {
	case "at":
		s.once, err = time.ParseInLocation("2006-01-02T15:04:05", inner, zone)
	case "rate":
		s.every, err = parseRate(inner)
	case "cron":
		s.cron, err = parseCron(inner)
	default:
		err = errors.New("expected at, rate or cron")
	}
	if err != nil {
		return nil, fmt.Errorf("%q is not a valid schedule: %w", text, err)
	}
	return s, nil
}

// Due reports whether the schedule fires in the minute that starts at a time.
func (s *Schedule) Due(minute time.Time) bool {
	switch {
	case !s.once.IsZero():
		return s.once.Truncate(time.Minute).Equal(minute)
	case s.every > 0:
		return minute.After(s.from) && minute.Sub(s.from)%s.every == 0
	}
	t := minute.In(s.zone)
	year, month, day := t.Date()
	return s.cron[0].has(t.Minute()) && s.cron[1].has(t.Hour()) && s.cron[3].has(int(month)) && s.cron[5].has(year) &&
		s.cron[2].hasDay(t) && s.cron[4].hasWeekday(int(t.Weekday())+1, day, daysOf(t))
}

// Last returns the latest due minute in a range that excludes its start, or the zero time.
func (s *Schedule) Last(after, until time.Time) time.Time {
	for minute := until.Truncate(time.Minute); minute.After(after); minute = minute.Add(-time.Minute) {
		if s.Due(minute) {
			return minute
		}
	}
	return time.Time{}
}

func parseRate(text string) (time.Duration, error) {
	number, unit, _ := strings.Cut(text, " ")
	n, err := strconv.Atoi(number)
	size := map[string]time.Duration{"minute": time.Minute, "hour": time.Hour, "day": 24 * time.Hour}[strings.TrimSuffix(unit, "s")]
	if err != nil || n < 1 || n > 1e6 || size == 0 {
		return 0, errors.New("a rate must be a number followed by minutes, hours or days")
	}
	return time.Duration(n) * size, nil
}

func daysOf(t time.Time) int { return time.Date(t.Year(), t.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day() }

// part is a comma-separated element of a cron field: a range with a step, optionally modified by mark.
type part struct {
	from, to, step int
	mark           byte // L: the last one; W: the working day next to it; #: the to-th such weekday of the month
}

type field []part

func (f field) has(n int) bool {
	return slices.ContainsFunc(f, func(p part) bool { return p.mark == 0 && p.from <= n && n <= p.to && (n-p.from)%p.step == 0 })
}

func (f field) hasDay(t time.Time) bool {
	return f.has(t.Day()) || slices.ContainsFunc(f, func(p part) bool {
		switch p.mark {
		case 'L':
			return t.Day() == daysOf(t)
		case 'W':
			return t.Day() == workday(t, min(p.from, daysOf(t)))
		}
		return false
	})
}

// workday is the day from Monday to Friday in the month of t that is nearest to a day.
func workday(t time.Time, day int) int {
	switch weekday := time.Date(t.Year(), t.Month(), day, 0, 0, 0, 0, time.UTC).Weekday(); {
	case weekday == time.Saturday && day == 1, weekday == time.Sunday && day < daysOf(t):
		return day + map[time.Weekday]int{time.Saturday: 2, time.Sunday: 1}[weekday]
	case weekday == time.Saturday:
		return day - 1
	case weekday == time.Sunday:
		return day - 2
	}
	return day
}

// hasWeekday counts Sunday as 1.
func (f field) hasWeekday(weekday, day, days int) bool {
	return f.has(weekday) || slices.ContainsFunc(f, func(p part) bool {
		return weekday == p.from && (p.mark == 'L' && day > days-7 || p.mark == '#' && (day+6)/7 == p.to)
	})
}

const (
	monthNames   = "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC"
	weekdayNames = "SUNMONTUEWEDTHUFRISAT"
)

func parseCron(text string) ([]field, error) {
	words := strings.Fields(text)
	if len(words) != 6 {
		return nil, errors.New("cron needs six fields: minutes hours day-of-month month day-of-week year")
	}
	if words[2] != "?" && words[4] != "?" {
		return nil, errors.New("either day-of-month or day-of-week must be ?")
	}
	all := make([]field, 6)
	for i, f := range []struct {
		low, high   int
		names, mark string
	}{{0, 59, "", ""}, {0, 23, "", ""}, {1, 31, "", "W"}, {1, 12, monthNames, ""}, {1, 7, weekdayNames, "L"}, {1970, 2199, "", ""}} {
		for word := range strings.SplitSeq(strings.ToUpper(words[i]), ",") {
			p, ok := parsePart(word, f.low, f.high, f.names, f.mark)
			if !ok {
				return nil, fmt.Errorf("%q is not valid for %s", word, []string{"minutes", "hours", "days of the month", "months", "days of the week", "years"}[i])
			}
			all[i] = append(all[i], p)
		}
	}
	return all, nil
}

// parsePart reads *, ?, 5, 5-9, 5/10 and MON; where mark is W, L, LW and 15W too; where it is L, L, 6L and 2#1.
func parsePart(word string, low, high int, names, mark string) (p part, ok bool) {
	ok = word != ""
	number := func(text string) int {
		if at := strings.Index(names, text); len(text) == 3 && at >= 0 && at%3 == 0 {
			return at/3 + 1
		}
		n, err := strconv.Atoi(text)
		ok = ok && err == nil && low <= n && n <= high
		return n
	}
	if mark != "" {
		before, marked := strings.CutSuffix(word, mark)
		day, which, counted := strings.Cut(word, "#")
		switch {
		case word == "L" && mark == "L": // the last day of any week
			return part{high, high, 1, 0}, true
		case word == "L":
			return part{mark: 'L'}, true
		case word == "LW":
			return part{from: high, mark: 'W'}, mark == "W"
		case marked:
			return part{from: number(before), mark: mark[0]}, ok
		case counted:
			n, err := strconv.Atoi(which)
			return part{from: number(day), to: n, mark: '#'}, ok && mark == "L" && err == nil && 1 <= n && n <= 5
		}
	}
	p = part{low, high, 1, 0}
	word, step, stepped := strings.Cut(word, "/")
	if stepped {
		n, err := strconv.Atoi(step)
		p.step, ok = n, ok && err == nil && 1 <= n && n <= high
	}
	if from, to, is := strings.Cut(word, "-"); is {
		p.from, p.to = number(from), number(to)
	} else if word != "*" && word != "?" {
		if p.from = number(word); !stepped {
			p.to = p.from
		}
	}
	return p, ok && p.from <= p.to
}
