//go:build linux

// Membership: the role of a replication group in a global datastore.

package records

import (
	"time"

	"github.com/cachesrv/cachesrv/core"
)

// MemberRole is what the nodes of a member do. The values are those of the servers' global-role setting.
type MemberRole string

// The roles.
const (
	MemberPrimary   MemberRole = "primary"   // accepts writes, and serves the links of secondaries
	MemberFenced    MemberRole = "fenced"    // serves those links, but its data no longer changes
	MemberSecondary MemberRole = "secondary" // replicates from the primary region, and refuses writes
)

// Membership is the desired state of a member. Only the coordinator of the datastore writes it.
type Membership struct {
	Datastore string // the ID of the global datastore
	Role      MemberRole
	// Epoch grows when another region becomes the primary. A secondary does not replicate from an earlier epoch.
	Epoch  uint64
	Secret string // the password of the links, the same in all regions

	Upstream string `json:",omitempty"` // secondary: the primary region
	// Secondaries are the other regions, for the roles primary and fenced. The keys of a migrated slot stay on their
	// former shard until each of these regions has moved the slot too.
	Secondaries []string `json:",omitempty"`
}

// ReadOnly reports whether the member refuses writes. m may be nil.
func (m *Membership) ReadOnly() bool { return m != nil && m.Role != MemberPrimary }

// Secondary reports whether the member replicates from another region. m may be nil.
func (m *Membership) Secondary() bool { return m != nil && m.Role == MemberSecondary }

// UpstreamLink is the link of a secondary's shard to the same shard in the primary region. The controller writes it.
type UpstreamLink struct {
	Address   string    `json:",omitempty"` // the local end of the tunnel, at the cache's port
	DownSince time.Time `json:",omitzero"`  // when it last had all writes, once the link has been reported as down
	SavedCopy string    `json:",omitempty"` // the last copy of unreplicated data that an event has reported
	Epoch     uint64    `json:",omitempty"` // the last epoch in which the link was up
}

// Lag corrects the lag that a shard's primary reports, which starts at zero when the server restarts or fails over.
func (l UpstreamLink) Lag(reported time.Duration) time.Duration {
	if l.DownSince.IsZero() {
		return reported
	}
	return max(reported, time.Since(l.DownSince))
}

// MemberState is the observed state of a member. It is not stored, and may be sent to other regions as JSON.
type MemberState struct {
	Role  MemberRole // Role and Epoch are those of the Membership that the state was observed for
	Epoch uint64
	// Applied means that every shard has a running primary in that role, and that no reachable node has another role.
	Applied bool
	Problem string                `json:",omitempty"` // why the role cannot be applied
	Shards  map[string]ShardState `json:",omitempty"` // by ID
}

// ShardState is the observed state of one shard of a member.
type ShardState struct {
	// ReplID and Offset are the position of the shard's data. In a secondary, the in-sync replicas have reached it too.
	ReplID string
	Offset int64
	// The shard's data continues the history FormerID, which it shares up to FormerEnd.
	FormerID  string `json:",omitempty"`
	FormerEnd int64  `json:",omitempty"`
	Slots     string `json:",omitempty"` // in cluster mode

	LinkUp bool          `json:",omitempty"` // secondary: it has completed its sync, and receives the stream
	Lag    time.Duration `json:",omitempty"` // secondary: the age of the oldest write that it lacks
}

// Is reports whether the nodes have taken the role of m.
func (s MemberState) Is(m *Membership) bool {
	return m != nil && s.Applied && s.Role == m.Role && s.Epoch == m.Epoch
}

// ReadOnly reports whether the member is to refuse writes.
func (s MemberState) ReadOnly() bool { return s.Role == MemberFenced || s.Role == MemberSecondary }

// LinksUp reports whether every shard of a secondary receives the stream of the primary region.
func (s MemberState) LinksUp() bool {
	for _, sh := range s.Shards {
		if !sh.LinkUp {
			return false
		}
	}
	return s.Applied && s.Role == MemberSecondary
}

// HasReached reports whether a secondary has all data of a fenced member, so that promoting it loses nothing.
func (s MemberState) HasReached(final MemberState) bool {
	if !s.Applied || !final.Applied || final.Role != MemberFenced {
		return false
	}
	for id, want := range final.Shards {
		has := s.Shards[id]
		contains := has.ReplID == want.ReplID && has.Offset >= want.Offset ||
			has.FormerID == want.ReplID && min(has.FormerEnd, has.Offset) >= want.Offset
		if !contains || !SameSlots(has.Slots, want.Slots) {
			return false
		}
	}
	return true
}

// SameSlots reports whether two lists of ranges have the same slots.
func SameSlots(a, b string) bool { return slotSet(a) == slotSet(b) }

func slotSet(text string) (set core.Slots) {
	for first, last := range SlotRanges(text) {
		if first >= 0 {
			set.Add(first, last)
		}
	}
	return set
}
