// The options of the commands that walk over one collection: HSCAN, SSCAN, ZSCAN.

package command

import (
	"bytes"
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/glob"
)

// ScanOptions are COUNT and MATCH.
type ScanOptions struct {
	Count   int
	pattern []byte // nil: everything
}

// Option takes one of them; false: the next argument is something else.
func (o *ScanOptions) Option(s *Scanner) bool {
	if v, ok := s.Option("count"); ok {
		n := s.Integer(v, ErrNotInt)
		if s.Err == nil && n < 1 {
			s.Fail(ErrSyntax)
		}
		o.Count = int(min(n, math.MaxInt32))
		return true
	}
	v, ok := s.Option("match")
	if ok {
		if o.pattern = v; string(v) == "*" {
			o.pattern = nil
		}
	}
	return ok
}

// Matches tells whether a name is asked for.
func (o *ScanOptions) Matches(name []byte) bool {
	return o.pattern == nil || glob.Match(o.pattern, name)
}

// EmptyScan replies that there is nothing to walk over.
func (c *Context) EmptyScan() { c.W.Out = append(c.W.Out, "*2\r\n$1\r\n0\r\n*0\r\n"...) }

// ScanCursor reads a cursor as C's strtoul does: a sign is allowed, an empty word is 0.
func ScanCursor(b []byte) (uint64, bool) {
	if len(b) == 0 {
		return 0, true
	}
	if i := bytes.IndexByte(b, 0); i >= 0 {
		b = b[:i]
	}
	neg := false
	if len(b) > 0 && (b[0] == '-' || b[0] == '+') {
		neg = b[0] == '-'
		b = b[1:]
		if len(b) == 0 {
			return 0, false
		}
	}
	var u uint64
	for _, d := range b {
		if d < '0' || d > '9' || u > (math.MaxUint64-uint64(d-'0'))/10 {
			return 0, false
		}
		u = u*10 + uint64(d-'0')
	}
	if neg {
		u = -u
	}
	return u, true
}
