// Formatting of numbers for display.

package page

import (
	"math"
	"strconv"
	"time"
)

// Bytes formats a size with about three digits, such as 1.25 GB. A kilobyte is 1,024 bytes.
func Bytes(n float64) string {
	for _, unit := range []string{"B", "KB", "MB", "GB"} {
		if math.Abs(n) < 1000 {
			return digits(n) + " " + unit
		}
		n /= 1024
	}
	return digits(n) + " TB"
}

// Count formats a number in full up to 99,999, and with about three digits beyond.
func Count(n float64) string {
	if math.Abs(n) < 1e5 {
		return thousands(n)
	}
	for _, unit := range []string{"k", "M", "G"} {
		if n /= 1000; math.Abs(n) < 1000 {
			return digits(n) + " " + unit
		}
	}
	return digits(n/1000) + " T"
}

// Share formats a fraction as a percentage.
func Share(n float64) string { return digits(100*n) + " %" }

// Micros formats microseconds in a suitable unit.
func Micros(n float64) string {
	switch {
	case n < 1000:
		return digits(n) + " µs"
	case n < 1e6:
		return digits(n/1000) + " ms"
	}
	return digits(n/1e6) + " s"
}

// Span formats a duration in its two largest units: 3 d 4 h.
func Span(d time.Duration) string {
	units := []struct {
		name string
		size time.Duration
	}{{"d", 24 * time.Hour}, {"h", time.Hour}, {"min", time.Minute}, {"s", time.Second}}
	for i, u := range units {
		if d < u.size && u.name != "s" {
			continue
		}
		text := strconv.FormatInt(int64(d/u.size), 10) + " " + u.name
		if i+1 < len(units) {
			if rest := d % u.size / units[i+1].size; rest > 0 {
				text += " " + strconv.FormatInt(int64(rest), 10) + " " + units[i+1].name
			}
		}
		return text
	}
	return ""
}

func digits(n float64) string {
	switch a := math.Abs(n); {
	case math.IsNaN(n):
		return "–"
	case a >= 100 || n == math.Trunc(n):
		return strconv.FormatFloat(n, 'f', 0, 64)
	case a >= 10:
		return strconv.FormatFloat(n, 'f', 1, 64)
	}
	return strconv.FormatFloat(n, 'f', 2, 64)
}

func thousands(n float64) string {
	text := digits(n)
	whole := int(math.Abs(math.Trunc(n)))
	if whole < 1000 {
		return text
	}
	cut := len(text) - 3
	return text[:cut] + "," + text[cut:]
}
