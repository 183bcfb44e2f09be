package scaling

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the test machine may lack time zone data
)

// TestSchedules finds the times of a schedule that follow 2026-01-30 12:00, a Friday.
func TestSchedules(t *testing.T) {
	begin := time.Date(2026, 1, 30, 12, 0, 0, 0, time.UTC)
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text string
		zone *time.Location
		want string // of three days
	}{
		{"at(2026-01-31T08:00:00)", time.UTC, "31 08:00"},
		{"at(2026-01-31T08:00:00)", berlin, "31 07:00"},
		{"rate(1 day)", time.UTC, "31 12:00, 01 12:00"},
		{"rate(25 hours)", time.UTC, "31 13:00, 01 14:00"},
		{"cron(0 8 * * ? *)", time.UTC, "31 08:00, 01 08:00, 02 08:00"},
		{"cron(30 8 ? * mon-fri *)", berlin, "02 07:30"},
		{"cron(0 0/9 ? * SAT,1 2026)", time.UTC, "31 00:00, 31 09:00, 31 18:00, 01 00:00, 01 09:00, 01 18:00"},
		{"cron(0 6 L * ? *)", time.UTC, "31 06:00"},
		{"cron(0 6 LW * ? *)", time.UTC, ""},
		{"cron(0 18 30W JAN ? *)", time.UTC, "30 18:00"},
		{"cron(0 6 1W * ? *)", time.UTC, "02 06:00"}, // a Sunday, so it is Monday
		{"cron(0 6 ? * 7L *)", time.UTC, "31 06:00"},
		{"cron(0 6 ? * 2#1 *)", time.UTC, "02 06:00"},
		{"cron(0 6 ? * L *)", time.UTC, "31 06:00"},
		{"cron(0 6 ? 3-12 L *)", time.UTC, ""},
	} {
		s, err := ParseSchedule(c.text, c.zone, begin)
		if err != nil {
			t.Error(err)
			continue
		}
		var got []string
		for minute := begin.Add(time.Minute); minute.Before(begin.Add(72 * time.Hour)); minute = minute.Add(time.Minute) {
			if s.Due(minute) {
				got = append(got, minute.Format("02 15:04"))
				if last := s.Last(minute.Add(-time.Hour), minute.Add(59*time.Second)); !last.Equal(minute) {
					t.Errorf("%s: the last at %s is %s", c.text, minute, last)
				}
			}
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s: %s\nwant %s", c.text, text, c.want)
		}
	}
	for _, wrong := range []string{
		"", "at(tomorrow)", "rate(0 days)", "rate(5 weeks)", "rate(5)", "cron()", "cron(0 8 * * * *)", "cron(60 8 * * ? *)", "cron(0 8 15L * ? *)", "cron(0 8 ? * 8 *)", "cron(0 8 ? * MON#6 *)", "cron(0 8 ? * FRI-MON *)",
		"cron(0 8 , * ? *)", "cron(0/0 8 * * ? *)", "cron(0 8 * * ?)", "every(day)", "at(2026-01-31T08:00:00",
	} {
		if _, err := ParseSchedule(wrong, time.UTC, begin); err == nil {
			t.Errorf("%q is taken", wrong)
		}
	}
}

func FuzzSchedule(f *testing.F) {
	for _, text := range []string{"cron(0/5 8-18 LW * ? *)", "cron(1,2 3 ? JAN 2#1,6L *)", "rate(5 minutes)", "at(2026-01-31T08:00:00)"} {
		f.Add(text)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		if s, err := ParseSchedule(text, time.UTC, time.Unix(0, 0)); err == nil {
			s.Last(time.Unix(0, 0), time.Unix(86400, 0))
		}
	})
}
