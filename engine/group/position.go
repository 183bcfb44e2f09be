// Position: how much of which replication history a server has.

package group

import "slices"

// Position identifies a server's data. Servers with the same History have the same data at the same Offset.
type Position struct {
	History string `json:",omitempty"` // "": the data belongs to no known history
	Offset  uint64 `json:",omitempty"`
	Forks   []Fork `json:",omitempty"` // the histories that this one continues, latest first
}

// Fork is an earlier history, and the offset up to which a later one shares it.
type Fork struct {
	History string
	Offset  uint64
}

// Contains reports whether p has every change that o has. It is false if either is nil or of no known history.
func (p *Position) Contains(o *Position) bool {
	if p == nil || o == nil || p.History == "" || o.History == "" {
		return false
	}
	has := func(history string) bool {
		return p.History == history && o.Offset <= p.Offset ||
			slices.ContainsFunc(p.Forks, func(f Fork) bool { return f.History == history && o.Offset <= f.Offset })
	}
	// A history without a change of its own is still at the end of the one that it continues.
	return has(o.History) || slices.ContainsFunc(o.Forks, func(f Fork) bool { return f.Offset == o.Offset && has(f.History) })
}

// supersedes reports whether p has changes of a primary that replaced the one whose history o is still in.
func (p *Position) supersedes(o *Position) bool {
	return p != nil && o != nil && !o.Contains(p) && slices.ContainsFunc(p.Forks, func(f Fork) bool { return f.History == o.History })
}

// Stop is a server's notice that it has stopped in an orderly way with its data on disk. If it is the primary,
// promoting a server with less would lose writes in a planned operation.
type Stop struct {
	Term     uint64 // in which it stopped
	Boot     string // its process, whose promotion may be committed only afterwards
	Position Position
}

// concerns reports whether the notice is about the data that m had as the primary of a term.
func (s *Stop) concerns(m *Member, term uint64) bool {
	return s != nil && (s.Term == term || s.Boot == m.Boot)
}

// Sighting is what a process knows first hand about another member: it has been connected to one of its processes, and
// so would have received that one's Stop.
type Sighting struct {
	Boot  string
	Level int   `json:",omitempty"` // that the process implements
	Stop  *Stop `json:",omitempty"`
}
