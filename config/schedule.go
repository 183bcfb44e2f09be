// Schedules in crontab syntax, including daylight saving time transitions.

package config

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// Schedule returns the next run after a given time.
type Schedule interface{ Next(time.Time) time.Time }

// Interval is the schedule "every": a fixed delay after the last run.
type Interval time.Duration

// Next returns the time one interval later, to the second.
func (d Interval) Next(t time.Time) time.Time {
	return t.Add(time.Duration(d)).Truncate(time.Second)
}

var errSchedule = errors.New("must be a five-field cron expression (0 3 * * *), a shortcut such as @daily, or an interval (every 6h)")

// ParseSchedule reads a schedule; nil for the empty text.
func ParseSchedule(text string) (Schedule, error) {
	if text == "" {
		return nil, nil
	}
	if rest, is := strings.CutPrefix(text, "every "); is {
		d, err := parseAge(strings.TrimSpace(rest))
		if err != nil || d < time.Second {
			return nil, errSchedule
		}
		return Interval(d), nil
	}
	s, err := parseCron(strings.Fields(text))
	if err != nil {
		return nil, err
	}
	if s.Next(time.Now()).IsZero() {
		return nil, errors.New("the schedule matches no date")
	}
	return s, nil
}

func checkSchedule(text string) error {
	_, err := ParseSchedule(text)
	return err
}

// parseCron parses crontab fields, optionally preceded by a time zone (TZ=Europe/Berlin). The library panics on some
// invalid input.
func parseCron(fields []string) (s Schedule, err error) {
	defer func() {
		if recover() != nil {
			s, err = nil, errSchedule
		}
	}()
	zone := time.Local
	if len(fields) > 0 && (strings.HasPrefix(fields[0], "TZ=") || strings.HasPrefix(fields[0], "CRON_TZ=")) {
		_, name, _ := strings.Cut(fields[0], "=")
		if zone, err = time.LoadLocation(name); err != nil {
			return nil, errors.New("unknown time zone " + name)
		}
		fields = fields[1:]
	}
	if len(fields) == 5 {
		fields[4] = sundays(fields[4])
	}
	parsed, err := cron.ParseStandard(strings.Join(fields, " "))
	if err != nil {
		return nil, errSchedule
	}
	spec, is := parsed.(*cron.SpecSchedule)
	if !is {
		return parsed, nil // @every
	}
	if len(fields) == 5 { // a day must be in both fields if either begins with *, also with */2
		const star = 1 << 63
		for i, bits := range map[int]*uint64{2: &spec.Dom, 4: &spec.Dow} {
			if fields[i][0] == '*' {
				*bits |= star
			}
		}
	}
	spec.Location = zone
	if fields[0] == "@hourly" || len(fields) == 5 && (fields[0][0] == '*' || fields[1][0] == '*') {
		return spec, nil
	}
	return clockTime{spec, zone}, nil
}

// sundays rewrites weekday 7, which crontab accepts for Sunday, for the library.
func sundays(field string) string {
	parts := strings.Split(field, ",")
	for i, part := range parts {
		span, every, stepped := strings.Cut(part, "/")
		first, last, ranged := strings.Cut(span, "-")
		if !ranged {
			last = first
		}
		from, err := strconv.Atoi(first)
		step := 1
		if stepped && err == nil {
			step, err = strconv.Atoi(every)
		}
		if last != "7" || err != nil || from < 0 || from > 7 || step < 1 {
			continue // not the seventh, or refused by the library
		}
		var days []string
		for day := from; day <= 7; day += step {
			days = append(days, strconv.Itoa(day%7))
		}
		parts[i] = strings.Join(days, ",")
	}
	return strings.Join(parts, ",")
}

// clockTime is a schedule with fixed hours and minutes. As in cron, a run in a skipped hour happens right after the
// transition, and a run in a repeated hour happens once. Schedules with * for the hour or the minute follow elapsed
// time instead.
type clockTime struct {
	spec *cron.SpecSchedule
	zone *time.Location
}

func (c clockTime) Next(t time.Time) time.Time {
	zone := c.zone
	if zone == time.Local {
		zone = t.Location()
	}
	// The library searches in a zone without transitions.
	spec := *c.spec
	spec.Location = time.UTC
	for shown := wallClock(t.In(zone)); ; {
		shown = spec.Next(shown)
		if shown.IsZero() {
			return shown
		}
		if at := firstShown(shown, zone); at.After(t) {
			return at
		}
	}
}

// wallClock returns a time's local reading as a time in UTC.
func wallClock(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), time.UTC)
}

// firstShown returns the first instant at which a zone's wall clock reaches or skips a reading.
func firstShown(shown time.Time, zone *time.Location) time.Time {
	at := time.Date(shown.Year(), shown.Month(), shown.Day(), shown.Hour(), shown.Minute(), shown.Second(), 0, zone)
	begin, end := at.ZoneBounds()
	switch got := wallClock(at); {
	case got.Before(shown): // the reading is skipped, and got precedes the transition
		return end
	case got.After(shown):
		return begin
	case begin.IsZero():
		return at
	}
	_, now := at.Zone()
	_, before := begin.Add(-time.Second).Zone()
	if earlier := at.Add(time.Duration(now-before) * time.Second); earlier.Before(begin) && before > now {
		return earlier
	}
	return at
}
