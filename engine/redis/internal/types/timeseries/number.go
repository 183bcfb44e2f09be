// The text of sample values.

package timeseries

import (
	"bytes"
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// parseValue reads a finite number in the syntax of JSON, or NaN.
func parseValue(b []byte) (float64, bool) {
	digits := func(at int) int {
		for at < len(b) && b[at]-'0' < 10 {
			at++
		}
		return at
	}
	if len(b) == 0 {
		return 0, false
	}
	start := command.FlagOf(b[0] == '-')
	end := digits(start)
	if end == start {
		return math.NaN(), command.EqualFold(b[start:], "nan") || command.EqualFold(b, "+nan")
	}
	if b[start] == '0' && end > start+1 || end < len(b) && b[end] == '.' && digits(end+1) == end+1 || bytes.ContainsAny(b[end:], "_xX") {
		return 0, false
	}
	f, err := strconv.ParseFloat(string(b), 64)
	return f, err == nil
}

// appendValue appends a double in RESP3. In RESP2 it appends a simple string with the shortest digits that read back
// the same, and an exponent unless the decimal point falls among or right after them.
func appendValue(out []byte, v3 bool, f float64) []byte {
	if v3 {
		if math.IsNaN(f) {
			return append(out, ",nan\r\n"...)
		}
		return resp.AppendDouble(out, true, f)
	}
	out = append(out, '+')
	switch size := math.Abs(f); {
	case math.IsNaN(f):
		out = append(out, "NaN"...)
	case math.IsInf(f, 0):
		out = append(out, "-Infinity"[command.FlagOf(f > 0):]...)
	case size >= 1 && size < maxPlain && f == math.Trunc(f):
		out = strconv.AppendInt(out, int64(f), 10)
	case size == 0 || size >= 1 && size < maxPlain:
		out = strconv.AppendFloat(out, f, 'f', -1, 64)
	default:
		at := len(out)
		out = strconv.AppendFloat(out, f, 'E', -1, 64)
		at += bytes.IndexByte(out[at:], 'E') + 1
		if out[at] == '-' {
			at++
		}
		out = append(out[:at], bytes.TrimLeft(out[at:], "+0")...)
	}
	return append(out, "\r\n"...)
}

const maxPlain = 1e16
