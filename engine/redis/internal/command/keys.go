// Key extraction: which arguments of a command are keys, and what the command does with them.

package command

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Access is what a command does with a key.
type Access uint16

const (
	RO         Access = 1 << iota // reads it
	RW                            // reads and changes it
	OW                            // overwrites it without looking
	RM                            // deletes it without looking
	Reads                         // returns or copies the value
	Updates                       // changes what is there
	Inserts                       // adds, changes nothing that was there
	Deletes                       // removes
	NotKey                        // shaped like a key, is none
	Variable                      // may do less, depending on other arguments
	Incomplete                    // the documented rule does not find all of them
)

var AccessNames = []struct {
	Flag Access
	Name string
}{
	{RO, "RO"}, {RW, "RW"}, {OW, "OW"}, {RM, "RM"}, {Reads, "access"}, {Updates, "update"}, {Inserts, "insert"},
	{Deletes, "delete"}, {NotKey, "not_key"}, {Variable, "variable_flags"}, {Incomplete, "incomplete"},
}

// KeySpec places some of a command's keys. It begins at argument first; with a keyword, behind the first argument from there on that is
// it, and a request without that has no such keys. From there come, each step, the keys up to last arguments further on (negative:
// counted from the end, -1 being the last; with a limit, from the end of the first limit-th part of what is left). With counted, the
// argument found is how many keys follow it. Where no rule tells, find does; a rule beside it is for the documentation.
type KeySpec struct {
	Notes             string
	Access            Access
	First, Last, Step int

	Keyword string // in lower case
	Limit   int
	Counted bool
	Find    func(args [][]byte) (from, to int, bad bool) // as place

	Exactly func(args [][]byte) Access // of a variable access: what this request does
}

// OneKey is the first argument, KeyAt one that stands elsewhere, KeySpan n from the first argument on, AllKeys all
// arguments, pairs every other one.
func OneKey(a Access) []KeySpec        { return KeyAt(1, a) }
func KeyAt(at int, a Access) []KeySpec { return []KeySpec{{Access: a, First: at, Step: 1}} }
func KeySpan(n int, a Access) []KeySpec {
	return []KeySpec{{Access: a, First: 1, Last: n - 1, Step: 1}}
}
func AllKeys(a Access) []KeySpec { return []KeySpec{{Access: a, First: 1, Last: -1, Step: 1}} }
func Pairs(a Access) []KeySpec   { return []KeySpec{{Access: a, First: 1, Last: -1, Step: 2}} }

// FromTo is a source at 1 and a destination at 2; ToAll a destination at 1 and sources behind it.
func FromTo(from, to Access) []KeySpec {
	return []KeySpec{{Access: from, First: 1, Step: 1}, {Access: to, First: 2, Step: 1}}
}
func ToAll(to, from Access) []KeySpec {
	return []KeySpec{{Access: to, First: 1, Step: 1}, {Access: from, First: 2, Last: -1, Step: 1}}
}

// CountedAt are as many keys as argument at says, behind it; ToCounted the same with a destination at 1.
func CountedAt(at int, a Access) []KeySpec {
	return []KeySpec{{Access: a, First: at, Step: 1, Counted: true}}
}
func ToCounted(to, from Access) []KeySpec {
	return []KeySpec{{Access: to, First: 1, Step: 1}, {Access: from, First: 2, Step: 1, Counted: true}}
}

// Movable tells that the keys' positions do not follow from the number of arguments alone.
func (s *KeySpec) Movable() bool { return s.Keyword != "" || s.Counted || s.Find != nil && s.Step == 0 }

// place finds the first and the last key of a request; from 0: there are none. bad: the request contradicts itself.
func (s *KeySpec) place(args [][]byte) (from, to int, bad bool) {
	if s.Find != nil {
		return s.Find(args)
	}
	from = s.First
	if s.Keyword != "" {
		for from < len(args) && !EqualFold(args[from], s.Keyword) {
			from++
		}
		if from++; from >= len(args) {
			return 0, 0, from == len(args) && s.Last < 0 // where one key would follow, the option is one that the handler refuses
		}
	}
	switch {
	case s.Counted:
		if from >= len(args) {
			return 0, 0, true
		}
		n, ok := resp.ParseInt(args[from])
		if !ok || n < 1 || n > int64((len(args)-from-2)/s.Step+1) || from+1 == len(args) {
			return 0, 0, true
		}
		return from + 1, from + 1 + (int(n)-1)*s.Step, false
	case s.Last >= 0:
		return from, from + s.Last, false
	case s.Limit > 0:
		return from, from + (len(args)-from)/s.Limit + s.Last, false
	}
	return from, len(args) + s.Last, false
}

// HasKeys tells that some argument may be a key.
func (cmd *Row) HasKeys() bool {
	return slices.ContainsFunc(cmd.Keys, func(s KeySpec) bool { return s.Access&NotKey == 0 })
}

// keyWalk goes through the keys of one request. It is the only way from a request to its keys: locking and
// COMMAND GETKEYS both use it. It is a value and allocates nothing.
type keyWalk struct {
	specs     []KeySpec
	args      [][]byte
	at, until int // next position, last position of the spec being walked

	Arg  int      // position of the current key
	spec *KeySpec // where it comes from
	Bad  bool     // a spec could not be placed: the handler will say why
}

// WalkKeys starts a walk over a request.
func (cmd *Row) WalkKeys(args [][]byte) keyWalk { return keyWalk{specs: cmd.Keys, args: args} }

// Next moves to the next key, false after the last.
func (k *keyWalk) Next() bool {
	for {
		if k.spec != nil && k.at > 0 && k.at <= k.until && k.at < len(k.args) {
			k.Arg = k.at
			k.at += max(k.spec.Step, 1)
			return true
		}
		if len(k.specs) == 0 {
			return false
		}
		k.spec, k.specs = &k.specs[0], k.specs[1:]
		if k.spec.Access&NotKey != 0 {
			k.spec = nil
			continue
		}
		var bad bool
		k.at, k.until, bad = k.spec.place(k.args)
		k.Bad = k.Bad || bad
	}
}

// Access is what the request does with the current key.
func (k *keyWalk) Access(args [][]byte) Access {
	if k.spec.Exactly != nil {
		return k.spec.Exactly(args)
	}
	return k.spec.Access
}

// Legacy is the old form of key positions: first, last (negative from the end) and step.
type Legacy struct{ First, Last, Step int }

// LegacyRange sums key specs up in the old form, which knows nothing of movable ones; adjoining single keys become one range.
func LegacyRange(specs []KeySpec) (out Legacy) {
	for i := range specs {
		switch s := &specs[i]; {
		case s.Movable():
		case out.Step == 0:
			out = Legacy{s.First, s.First + s.Last, s.Step}
			if s.Last < 0 {
				out.Last = s.Last
			}
		case out.Last > 0 && s.Step == 1 && s.First == out.Last+1:
			out.Last = s.First + s.Last
			if s.Last < 0 {
				out.Last = s.Last
			}
		}
	}
	return out
}
