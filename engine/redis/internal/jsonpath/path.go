// Path: the parsed form of a path.

package jsonpath

import (
	"bytes"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// Path is a parsed path. It aliases the text that it was parsed from, and reuses its buffers for the next Parse.
type Path struct {
	steps    []step
	legacy   bool
	extended bool
}

// step is one selector of a path. The selectors of a union such as [1,2] are consecutive steps.
type step struct {
	kind    stepKind
	descend bool // preceded by "..": applies to the value and all its descendants
	union   int  // in the first selector of a union, the number of selectors that follow

	name              []byte
	start, end, every int64 // an index is stored in start
	hasStart, hasEnd  bool
	filter            *expression
}

type stepKind uint8

const (
	selectName stepKind = iota
	selectIndex
	selectSlice
	selectAll
	selectFilter
)

// IsLegacy reports whether text is in the legacy syntax, that is, does not start at the root selector $. A name such
// as $ref is a legacy path. As in Redis, so is a $ before a space, which is the name of a member.
func IsLegacy(text []byte) bool {
	if len(text) == 0 || text[0] != '$' {
		return true
	}
	rest := text[1:]
	if len(rest) == 0 {
		return false
	}
	if rest[0] < ' ' {
		rest = bytes.TrimLeft(rest, blanks)
	}
	return len(rest) == 0 || rest[0] != '.' && rest[0] != '['
}

// Extended reports whether the path uses syntax of RFC 9535 that Redis 8.8 and earlier releases of cachesrv refuse or
// misread: functions, negation, a slice step of 0, or blanks other than spaces.
func (p *Path) Extended() bool { return p.extended }

// Legacy reports whether the path was written in the legacy syntax.
func (p *Path) Legacy() bool { return p.legacy }

// IsRoot reports whether the path selects the whole document.
func (p *Path) IsRoot() bool { return len(p.steps) == 0 }

// IsStatic reports whether the path consists of single names and indexes, and so has at most one match.
func (p *Path) IsStatic() bool { return isStatic(p.steps) }

func isStatic(steps []step) bool {
	for i := range steps {
		if s := &steps[i]; s.descend || s.union > 0 || s.kind > selectIndex {
			return false
		}
	}
	return true
}

// Split splits a static path other than the root before its last step. ok reports whether that step is a name.
func (p *Path) Split() (parent Path, name []byte, ok bool) {
	last := len(p.steps) - 1
	return Path{steps: p.steps[:last]}, p.steps[last].name, p.steps[last].kind == selectName
}

// To returns the static path of a location. Unlike the location, it is unaffected by edits of other members.
func To(top jsondoc.Value, loc jsondoc.Location) (p Path) {
	for _, pos := range loc {
		s := step{kind: selectIndex, start: int64(pos)}
		name, entry := top.Entry(int(pos))
		if top.Kind() == jsondoc.Object {
			s = step{kind: selectName, name: append([]byte(nil), name...)}
		}
		p.steps, top = append(p.steps, s), entry
	}
	return p
}

// Release drops the references to the text, and a buffer that is too large to keep.
func (p *Path) Release() {
	clear(p.steps)
	if p.steps = p.steps[:0]; cap(p.steps) > 64 {
		p.steps = nil
	}
}
