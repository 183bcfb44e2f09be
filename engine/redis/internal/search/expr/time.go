// The functions on Unix times, all in UTC.

package expr

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

func timeOf(v Value) (time.Time, bool) {
	seconds, ok := v.Float()
	if !ok || !(math.Abs(seconds) < 1<<48) {
		return time.Time{}, false
	}
	return time.Unix(int64(seconds), 0).UTC(), true
}

// calendar applies f to a time from 1970 on.
func calendar[N ~int | ~int64](v Value, f func(time.Time) N) (Value, error) {
	t, ok := timeOf(v)
	if seconds, _ := v.Float(); !ok || seconds < 0 {
		return null, nil
	}
	return Num(float64(f(t))), nil
}

func roundedTime(v Value, seconds int64) (Value, error) {
	return calendar(v, func(t time.Time) int64 { return t.Unix() / seconds * seconds })
}

func monthStart(t time.Time) int64 {
	return time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC).Unix()
}
func dayOfYear(t time.Time) int   { return t.YearDay() - 1 }
func monthOfYear(t time.Time) int { return int(t.Month()) - 1 }

const shorthands = "FTDRcxXrnt"

// expandShorthands replaces the strftime conversions that stand for several others.
func expandShorthands(format string) string {
	if !strings.ContainsAny(format, shorthands) {
		return format
	}
	var out strings.Builder
	for i := 0; i < len(format); i++ {
		if format[i] != '%' || i+1 == len(format) {
			out.WriteByte(format[i])
			continue
		}
		i++
		if n := strings.IndexByte(shorthands, format[i]); n >= 0 {
			out.WriteString([]string{"%Y-%m-%d", "%H:%M:%S", "%m/%d/%y", "%H:%M", "%a %b %e %H:%M:%S %Y",
				"%m/%d/%y", "%H:%M:%S", "%I:%M:%S %p", "\n", "\t"}[n])
		} else {
			out.WriteString(format[i-1 : i+1])
		}
	}
	return out.String()
}

// layoutOf returns Go's layout for a strftime conversion, or "".
func layoutOf(conversion byte) string {
	if n := strings.IndexByte("YymdeHIMSjaAbhBpPzZ", conversion); n >= 0 {
		return []string{"2006", "06", "01", "02", "_2", "15", "03", "04", "05", "002", "Mon", "Monday", "Jan", "Jan",
			"January", "PM", "pm", "-0700", "MST"}[n]
	}
	return ""
}

const maxTimeFormat = 1024

var errTimeFormat = fmt.Errorf("a time format is longer than %d bytes", maxTimeFormat)

// timeFormat is strftime.
func timeFormat(a []Value) (Value, error) {
	format := "%FT%TZ"
	if len(a) > 1 {
		format = a[1].Str
	}
	if len(format) > maxTimeFormat {
		return null, errTimeFormat
	}
	t, ok := timeOf(a[0])
	if !ok || format == "" {
		return null, nil
	}
	format = expandShorthands(format)
	var out []byte
	for i := 0; i < len(format); i++ {
		if format[i] != '%' || i+1 == len(format) {
			out = append(out, format[i])
			continue
		}
		i++
		if out, ok = appendConversion(out, t, format[i]); !ok {
			return null, fmt.Errorf("unsupported time conversion %q", format[i-1:i+1])
		}
	}
	return Str(string(out)), nil
}

// appendConversion appends one strftime conversion of the C locale, and reports whether it is known.
func appendConversion(out []byte, t time.Time, conversion byte) ([]byte, bool) {
	if layout := layoutOf(conversion); layout != "" {
		return t.AppendFormat(out, layout), true
	}
	isoYear, isoWeek := t.ISOWeek()
	sinceSunday, sinceMonday := int(t.Weekday()), int(t.Weekday()+6)%7
	number := func(format string, n int) ([]byte, bool) { return fmt.Appendf(out, format, n), true }
	switch conversion {
	case '%':
		return append(out, '%'), true
	case 's':
		return strconv.AppendInt(out, t.Unix(), 10), true
	case 'w':
		return number("%d", sinceSunday)
	case 'u':
		return number("%d", sinceMonday+1)
	case 'U':
		return number("%02d", (dayOfYear(t)+7-sinceSunday)/7)
	case 'W':
		return number("%02d", (dayOfYear(t)+7-sinceMonday)/7)
	case 'V':
		return number("%02d", isoWeek)
	case 'G':
		return number("%d", isoYear)
	case 'g':
		return number("%02d", isoYear%100)
	case 'C':
		return number("%02d", t.Year()/100)
	case 'k':
		return number("%2d", t.Hour())
	case 'l':
		return number("%2d", (t.Hour()+11)%12+1)
	}
	return out, false
}

// parseTime is strptime. As in C, text after the format is ignored, and the date defaults to day 0 of January 1900.
func parseTime(a []Value) (Value, error) {
	if len(a[1].Str) > maxTimeFormat {
		return null, errTimeFormat
	}
	s, format := a[0].Str, expandShorthands(a[1].Str)
	// The year, month, day, hour, minute and second.
	parts := [6]int{1900, 1}
	for i := 0; i < len(format); i++ {
		var ok bool
		c := format[i]
		if c == '%' && i+1 < len(format) {
			i++
			if c = format[i]; c != '%' {
				if s, ok = scanTime(s, c, &parts); !ok {
					return null, nil
				}
				continue
			}
		}
		if c == ' ' {
			s = strings.TrimLeft(s, " ")
		} else if s, ok = strings.CutPrefix(s, format[i:i+1]); !ok {
			return null, nil
		}
	}
	t := time.Date(parts[0], time.Month(parts[1]), parts[2], parts[3], parts[4], parts[5], 0, time.UTC)
	return Num(float64(t.Unix())), nil
}

// scanTime reads one conversion into parts.
func scanTime(s string, conversion byte, parts *[6]int) (rest string, ok bool) {
	if strings.IndexByte("bhB", conversion) >= 0 {
		for month := time.January; month <= time.December; month++ {
			for _, name := range []string{month.String(), month.String()[:3]} {
				if len(s) >= len(name) && strings.EqualFold(s[:len(name)], name) {
					parts[1] = int(month)
					return s[len(name):], true
				}
			}
		}
		return s, false
	}
	kind := strings.IndexByte("YmdHMSye", conversion)
	if kind < 0 {
		return s, false
	}
	largest := []int{9999, 12, 31, 23, 59, 61, 99, 31}[kind]
	s = strings.TrimLeft(s, " ")
	n, digits := 0, 0
	for left := largest; left > 0 && digits < len(s) && s[digits] >= '0' && s[digits] <= '9'; left /= 10 {
		n, digits = n*10+int(s[digits]-'0'), digits+1
	}
	switch {
	case conversion == 'y' && n < 69:
		parts[0] = 2000 + n
	case conversion == 'y':
		parts[0] = 1900 + n
	case conversion == 'e':
		parts[2] = n
	default:
		parts[kind] = n
	}
	return s[digits:], digits > 0 && n <= largest
}
