// Agreement: the state that the Raft log replicates. That is one group or, in a cluster, one group per shard.

package member

import (
	"encoding/json"

	"github.com/cachesrv/cachesrv/engine/group"
)

// Agreement is an immutable state: applying a log entry returns a new one. It is encoded as JSON, which Read decodes.
type Agreement interface {
	// Change returns the state after an entry, which may be a group.Change. On error the state is unchanged.
	Change(entry []byte) (Agreement, error)
	Read(text []byte) (Agreement, error)
	// Group returns the name and state of a member's group. The group is empty for a member that belongs to none.
	Group(member string) (name string, s *group.State)
	// Members returns the members of all groups.
	Members() []group.Member
}

// Census is an Agreement that also records which members are unresponsive. Failure detection runs only with
// Options.Patience.
type Census interface {
	Agreement
	// Answers returns the entry that marks a member as responsive or unresponsive; nil if it is marked so already.
	Answers(member string, yes bool) any
	// Silent returns the members marked as unresponsive.
	Silent() []string
	// Changes returns the number of changes so far.
	Changes() uint64
	// Serving returns the members that clients depend on most. They are preferred as voters.
	Serving() []string
}

// absent returns the members marked as unresponsive.
func absent(a Agreement) []string {
	if c, is := a.(Census); is {
		return c.Silent()
	}
	return nil
}

// serving returns the members that clients depend on most. In a single group that is the primary.
func serving(a Agreement) []string {
	if c, is := a.(Census); is {
		return c.Serving()
	}
	if _, s := a.Group(""); s.Primary != "" {
		return []string{s.Primary}
	}
	return nil
}

// one is the Agreement of a single group with its own Raft log.
type one struct{ *group.State }

func (o one) Change(entry []byte) (Agreement, error) {
	var c group.Change
	if err := json.Unmarshal(entry, &c); err != nil {
		return o, err
	}
	s, err := o.Apply(&c)
	return one{s}, err
}

func (o one) Read(text []byte) (Agreement, error) {
	s := &group.State{}
	return one{s}, json.Unmarshal(text, s)
}

func (o one) Group(string) (string, *group.State) { return "", o.State }
func (o one) Members() []group.Member             { return o.State.Members }
func (o one) MarshalJSON() ([]byte, error)        { return json.Marshal(o.State) }
