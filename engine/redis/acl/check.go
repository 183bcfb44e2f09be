// The check of a request against a user.

package acl

import (
	"bytes"
	"slices"
)

// Key is one key of a request, or one channel.
type Key struct {
	Arg     int    // its place among the words
	Access  Access // of a key; 0: a pattern of any kind will do
	Literal bool   // of a channel: it is a pattern
}

// Request is what somebody wants to do. Its slices are only read, and not kept.
type Request struct {
	Command  int  // number of the command
	Open     bool // the command itself is allowed to everybody
	Args     [][]byte
	Keys     []Key
	Channels []Key

	All int // how many databases there are, for a request that uses all; else 0

	databases [2]database
	used      int // of these
}

type database struct{ number, arg int }

// Uses says that a request uses a database, and which of its words names it: 0, if none does. There are two at most.
func (r *Request) Uses(db, arg int) {
	r.databases[r.used] = database{db, arg}
	r.used++
}

// Reason is why a request is denied; a later one says more about what was wrong.
type Reason uint8

const (
	Allowed Reason = iota
	DeniedDatabase
	DeniedCommand
	DeniedKey
	DeniedAuth // not of a request: a login that failed
	DeniedChannel
)

func (r Reason) String() string {
	return [...]string{"ok", "database", "command", "key", "auth", "channel"}[r]
}

// Check tells whether one of the user's selectors allows all of the request. If none does, the reason is the one that got
// furthest, and arg the place of the key or channel.
func (u *User) Check(r *Request) (reason Reason, arg int) {
	reason = DeniedDatabase
	for _, s := range u.selectors {
		why, at := s.check(r)
		if why == Allowed {
			return Allowed, 0
		}
		if why > reason || why == reason && at > arg {
			reason, arg = why, at
		}
	}
	return reason, arg
}

func (s *selector) check(r *Request) (Reason, int) {
	for _, db := range r.databases[:r.used] {
		if !s.databaseOK(db.number) {
			return DeniedDatabase, db.arg
		}
	}
	if !s.allDatabases(r.All) {
		return DeniedDatabase, 0
	}
	if !s.commandOK(r) {
		return DeniedCommand, 0
	}
	for _, k := range r.Keys {
		if !s.keyOK(r.Args[k.Arg], k.Access) {
			return DeniedKey, k.Arg
		}
	}
	for _, k := range r.Channels {
		if !s.channelOK(r.Args[k.Arg], k.Literal) {
			return DeniedChannel, k.Arg
		}
	}
	return Allowed, 0
}

// AnyKey, AnyChannel and AnyDatabase tell that no selector looks at keys, channels or databases, so that a request need not name them.
func (u *User) AnyKey() bool {
	return !slices.ContainsFunc(u.selectors, func(s *selector) bool { return !s.anyKey })
}

func (u *User) AnyChannel() bool {
	return !slices.ContainsFunc(u.selectors, func(s *selector) bool { return !s.anyChannel })
}

func (u *User) AnyDatabase() bool {
	return !slices.ContainsFunc(u.selectors, func(s *selector) bool { return s.limited })
}

// CheckAnywhere tells whether a selector that allows the request also allows this access to every key there is.
func (u *User) CheckAnywhere(r *Request, access Access) bool {
	return u.Free || slices.ContainsFunc(u.selectors, func(s *selector) bool {
		why, _ := s.check(r)
		return why == Allowed && s.allKeys(access)
	})
}

// CheckPrefix is CheckAnywhere for every key with a prefix. It recognizes patterns that are literal up to a final "*".
func (u *User) CheckPrefix(r *Request, prefix []byte, access Access) bool {
	return u.Free || slices.ContainsFunc(u.selectors, func(s *selector) bool {
		why, _ := s.check(r)
		return why == Allowed && (s.allKeys(access) || slices.ContainsFunc(s.keys, func(p pattern) bool {
			literal, open := bytes.CutSuffix(p.text, []byte("*"))
			return open && p.access&access == access && !bytes.ContainsAny(literal, `*?[\`) && bytes.HasPrefix(prefix, literal)
		}))
	})
}

// Channels are the channels of all selectors.
type Channels struct {
	any   bool
	rules [][]byte
}

// Channels collects what the user may subscribe to.
func (u *User) Channels() Channels {
	var c Channels
	for _, s := range u.selectors {
		c.any = c.any || s.anyChannel
		c.rules = append(c.rules, s.channels...)
	}
	return c
}

// Allow tells whether a subscription to a channel (or, literal, to a pattern) is covered.
func (c *Channels) Allow(channel []byte, literal bool) bool {
	return c.any || inChannels(c.rules, channel, literal)
}

// Cover tells whether everything that old had is still there, so that no subscriber needs a look.
func (c *Channels) Cover(old Channels) bool {
	if c.any || old.any {
		return c.any
	}
	return !slices.ContainsFunc(old.rules, func(rule []byte) bool {
		return !slices.ContainsFunc(c.rules, func(mine []byte) bool { return string(mine) == string(rule) })
	})
}
