// Package condition is the one place where subsystems report what keeps a server from serving. INFO, stats, /readyz,
// the metrics and the elections read only this. docs/failover.md lists the conditions and their effects.
//
// A subsystem registers a Source, which is evaluated on every read, so a condition ends with its cause. A Source must
// not wait for the store, an event loop or a disk: those may be what is stuck.
package condition

import (
	"slices"
	"strings"
	"sync/atomic"
)

// Name identifies a condition to programs.
type Name string

// The names of the conditions.
const (
	Stopping        Name = "stopping"
	Starting        Name = "starting"
	Loading         Name = "loading"
	Group           Name = "group" // group_status is not ok
	ReplicaFault    Name = "replica-fault"
	Stalled         Name = "stalled"
	DiskStalled     Name = "disk-stalled"
	AOFFailing      Name = "aof-failing"
	SnapshotFailing Name = "snapshot-failing"
	TierUnreadable  Name = "tier-unreadable"
	TierUnwritable  Name = "tier-unwritable"
	TierUndersized  Name = "tier-undersized"
	OverMemory      Name = "over-memory"
	Indexing        Name = "indexing"
)

// names is the order of a List. The reason of Group quotes the conditions that follow it.
var names = []Name{Loading, Group, Stopping, Starting, ReplicaFault, Stalled, DiskStalled, AOFFailing, SnapshotFailing, TierUnreadable,
	TierUnwritable, TierUndersized, OverMemory, Indexing}

// Election is how a condition affects the server's chances of promotion. Greater is worse.
type Election uint8

const (
	Normal Election = iota
	Later           // it loses to a server with the same data
	Last            // it also loses to an in-sync replica with less data, and gets no planned handover
	Never           // only an operator can promote it
)

func (e Election) String() string { return [...]string{"normal", "later", "last", "never"}[e] }

// Condition is one cause with its effects. The zero value is the absence of one.
type Condition struct {
	Name   Name
	Reason string // one line for operators, without keys or values

	NotReady bool
	Election Election
	StepDown bool // a primary hands over its role if a healthy replica can take it
}

// Source returns a subsystem's current condition. It is called from any goroutine, several times per second.
type Source func() Condition

// Set holds the sources of one server.
type Set struct {
	sources atomic.Pointer[[]Source] // replaced, never changed

	// IsPrimary reports the server's role. It is set before the first Read.
	IsPrimary func() bool
}

// Watch adds sources. One goroutine calls it, while the engine is constructed.
func (s *Set) Watch(sources ...Source) {
	if old := s.sources.Load(); old != nil {
		sources = slices.Concat(*old, sources)
	}
	s.sources.Store(&sources)
}

// Read returns the current conditions.
func (s *Set) Read() (list List) {
	if sources := s.sources.Load(); sources != nil {
		for _, source := range *sources {
			c := source()
			c.StepDown = c.StepDown && s.IsPrimary()
			list = list.With(c)
		}
	}
	return list
}

// List is a server's conditions at one moment, each name at most once.
type List []Condition

// With adds a condition to the list, which it may modify. Of two with the same name it keeps the more severe.
func (l List) With(c Condition) List {
	if c.Name == "" {
		return l
	}
	c.Reason = strings.Join(strings.Fields(c.Reason), " ")
	at, found := slices.BinarySearchFunc(l, c.Name, func(o Condition, name Name) int {
		return slices.Index(names, o.Name) - slices.Index(names, name)
	})
	if !found {
		return slices.Insert(l, at, c)
	}
	if c.Election > l[at].Election {
		l[at] = c
	}
	return l
}

// First returns the first condition that satisfies a test, or the zero value.
func (l List) First(test func(Condition) bool) Condition {
	if i := slices.IndexFunc(l, test); i >= 0 {
		return l[i]
	}
	return Condition{}
}

// Has reports whether the list contains a condition.
func (l List) Has(name Name) bool {
	return slices.ContainsFunc(l, func(c Condition) bool { return c.Name == name })
}

// NotReady returns the first reason why the server is not ready, "" if it is.
func (l List) NotReady() string { return l.First(func(c Condition) bool { return c.NotReady }).Reason }

// Worst returns the condition with the strongest effect on elections; the zero value if none has any.
func (l List) Worst() (worst Condition) {
	for _, c := range l {
		if c.Election > worst.Election {
			worst = c
		}
	}
	return worst
}

// StepDown returns the first reason why the server should give up the primary role, "" if there is none.
func (l List) StepDown() string { return l.First(func(c Condition) bool { return c.StepDown }).Reason }
