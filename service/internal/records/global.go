//go:build linux

// GlobalDatastore: a region's copy of the document that describes a global datastore.

package records

import (
	"cmp"
	"slices"
	"time"
)

const tableGlobals = "globals"

// MaxGlobalMembers is one primary and two secondaries.
const MaxGlobalMembers = 3

// GlobalDatastore is stored under its UID. It outlives the membership, so that a region which missed the departure can
// still learn of it.
type GlobalDatastore struct {
	GlobalDocument
	Self string    // the token of this region's member
	Left time.Time `json:",omitzero"` // when the membership ended
}

// GlobalDocument is what the regions exchange. Only the primary region changes it, except for a forced failover.
type GlobalDocument struct {
	ID          string
	UID         string // distinguishes it from an earlier datastore of the same name
	Description string `json:",omitempty"`
	Secret      string `json:",omitempty"` // authenticates the replication links
	Version     GlobalVersion
	Term        uint64 // incremented by every failover, planned or forced
	Primary     string // a member's token
	Members     []GlobalMember
	Removed     []string `json:",omitempty"` // the tokens of former members; only grows
	Spec        GlobalSpec
	Shards      []GlobalShard // as the primary region has them
	AuthToken   bool          `json:",omitempty"` // the primary group has one; each member has its own passwords
	Events      []GlobalEvent `json:",omitempty"` // the most recent ones

	Failover   *GlobalFailover   `json:",omitempty"`
	Resharding *GlobalResharding `json:",omitempty"`
}

// GlobalVersion orders the documents of a datastore. A planned failover hands the document over, so its history stays
// linear. A forced one starts a new epoch, which supersedes all revisions of earlier ones.
type GlobalVersion struct {
	Epoch    uint64
	Founder  string `json:",omitempty"` // the region that started the epoch; decides between concurrent forced failovers
	Revision uint64
}

// Compare returns a positive number if v supersedes other.
func (v GlobalVersion) Compare(other GlobalVersion) int {
	return cmp.Or(cmp.Compare(v.Epoch, other.Epoch), cmp.Compare(v.Founder, other.Founder), cmp.Compare(v.Revision, other.Revision))
}

// GlobalMember is the replication group of one region.
type GlobalMember struct {
	Token      string // random: a group that leaves never returns with the same one
	Region     string
	Group      string
	Associated bool `json:",omitempty"` // it has been in sync once
}

// GlobalSpec has the settings that all members share.
type GlobalSpec struct {
	Engine, Version   string
	NodeType          string
	Memory            int64             // of a node in the primary region
	AutomaticFailover bool              `json:",omitempty"`
	Family            string            // of the parameters
	Parameters        map[string]string `json:",omitempty"`

	// One member may have the parameters in a custom group of the user's. The others have groups of their own.
	CustomGroup  string `json:",omitempty"`
	CustomMember string `json:",omitempty"` // its token

	// These never change.
	Mode     string // the cluster mode
	Defaults int    `json:",omitempty"`
	TLS      bool   `json:",omitempty"`
	AtRest   bool   `json:",omitempty"`
}

// GlobalEvent is recorded by each region when its copy reaches the version.
type GlobalEvent struct {
	Version GlobalVersion
	Text    string
}

// GlobalShard is a shard that every member has.
type GlobalShard struct {
	ID    string
	Slots string `json:",omitempty"`
}

// GlobalFailover is a planned failover in progress.
type GlobalFailover struct {
	To       string // a member's token
	Fenced   bool   `json:",omitempty"` // the primary region rejects writes
	Deadline time.Time
}

// GlobalResharding is a change of the shards in progress.
type GlobalResharding struct {
	Zones map[string][][]string `json:",omitempty"` // those requested for the nodes of each new shard, by region
}

// Member returns the member in a region, or nil.
func (d *GlobalDocument) Member(region string) *GlobalMember {
	return d.find(func(m GlobalMember) bool { return m.Region == region })
}

// MemberWith returns the member with a token, or nil.
func (d *GlobalDocument) MemberWith(token string) *GlobalMember {
	return d.find(func(m GlobalMember) bool { return m.Token == token })
}

func (d *GlobalDocument) find(f func(GlobalMember) bool) *GlobalMember {
	if i := slices.IndexFunc(d.Members, f); i >= 0 {
		return &d.Members[i]
	}
	return nil
}

// Active reports whether this region is a member.
func (g *GlobalDatastore) Active() bool { return g.Left.IsZero() }

// Own returns the member in this region, which must be active.
func (g *GlobalDatastore) Own() *GlobalMember { return g.MemberWith(g.Self) }

// Leads reports whether this is the primary region.
func (g *GlobalDatastore) Leads() bool { return g.Active() && g.Primary == g.Self }

// PrimaryMember returns the member that accepts writes.
func (d *GlobalDocument) PrimaryMember() *GlobalMember { return d.MemberWith(d.Primary) }

// Secondaries returns the other members.
func (d *GlobalDocument) Secondaries() []GlobalMember {
	return slices.DeleteFunc(slices.Clone(d.Members), func(m GlobalMember) bool { return m.Token == d.Primary })
}

// Globals are the global datastores by UID, including those that this region has left.
func (v View) Globals() Table[GlobalDatastore] {
	return newTable(v, tableGlobals, func(t *tables) *map[string]*GlobalDatastore { return &t.globals })
}

// ActiveGlobals returns the global datastores that this region is a member of, sorted by ID.
func (v View) ActiveGlobals() []*GlobalDatastore {
	list := slices.DeleteFunc(v.Globals().All(), func(g *GlobalDatastore) bool { return !g.Active() })
	slices.SortFunc(list, func(a, b *GlobalDatastore) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// GlobalNamed returns the global datastore with an ID that this region is a member of, or nil.
func (v View) GlobalNamed(id string) *GlobalDatastore {
	for _, g := range v.Globals().Rows {
		if g.Active() && g.ID == id {
			return g
		}
	}
	return nil
}

// GlobalOf returns the global datastore that a cache is a member of, or nil.
func (v View) GlobalOf(c *Cache) *GlobalDatastore {
	for _, g := range v.Globals().Rows {
		if c.Group && g.Active() && g.Own().Group == c.ID {
			return g
		}
	}
	return nil
}

// GlobalsWith returns the IDs of the global datastores that this region shares with another.
func (v View) GlobalsWith(region string) (ids []string) {
	for _, g := range v.ActiveGlobals() {
		if g.Member(region) != nil {
			ids = append(ids, g.ID)
		}
	}
	return ids
}
