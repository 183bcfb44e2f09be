//go:build linux

// Editing and storing a region's copy of the document.

package global

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	eventsKept = 16 // in the document, for a region that has missed some versions

	// tombstonesKept is how long a region can tell a former member that was cut off what has happened.
	tombstonesKept = 365 * 24 * time.Hour
)

// ErrStale means that the document has changed since the caller read it.
var ErrStale = errors.New("the global datastore has changed meanwhile")

// Draft is the next version of a document.
type Draft struct{ *records.GlobalDatastore }

// Eventf adds an event, which every member region records.
func (d Draft) Eventf(format string, values ...any) {
	d.Events = append(d.Events, records.GlobalEvent{Version: d.Version, Text: fmt.Sprintf(format, values...)})
	d.Events = d.Events[max(0, len(d.Events)-eventsKept):]
}

// Remove takes a secondary out of the datastore for good.
func (d Draft) Remove(token, why string) {
	m := *d.MemberWith(token)
	d.Members = slices.DeleteFunc(d.Members, func(m records.GlobalMember) bool { return m.Token == token })
	d.Removed = append(d.Removed, token)
	d.Eventf("Removed %s from global datastore %s: %s", Name(&m), d.ID, why)
	if d.Failover != nil && d.Failover.To == token {
		d.Failover = nil
	}
}

// Name describes a member in a message.
func Name(m *records.GlobalMember) string { return m.Group + " in " + m.Region }

// Edit stores the version after base, unless the record is no longer at base. Only the primary region may call it,
// except to start a new epoch.
func Edit(s *state.State, base *records.GlobalDatastore, f func(d Draft)) (err error) {
	s = s.Begin()
	defer s.End(&err)
	if !current(s, base) {
		return ErrStale
	}
	text, err := json.Marshal(base)
	if err != nil {
		return err
	}
	next := new(records.GlobalDatastore)
	if err := json.Unmarshal(text, next); err != nil {
		return err
	}
	next.Version.Revision++
	f(Draft{next})
	return Store(s, next)
}

// While calls f in a transaction, unless g is no longer the stored version.
func While(s *state.State, g *records.GlobalDatastore, f func(s *state.State) error) error {
	return s.Update(func(s *state.State) error {
		if !current(s, g) {
			return ErrStale
		}
		return f(s)
	})
}

// current reports whether g is still the stored version.
func current(s *state.State, g *records.GlobalDatastore) bool {
	now := s.Globals().Rows[g.UID]
	return now != nil && now.Active() && now.Self == g.Self && now.Version == g.Version
}

// Store saves a copy together with the role that it gives the local group, and records its new events. s is in a
// transaction. The document is written first: see Repair.
func Store(s *state.State, g *records.GlobalDatastore) error {
	old := s.Globals().Rows[g.UID]
	if err := s.GuardAgainstEarlierReleases(true); err != nil {
		return err
	}
	if err := s.Globals().Put(g.UID, g); err != nil {
		return err
	}
	joins := old == nil || old.Self != g.Self
	for _, e := range g.Events {
		if joins && e.Version == g.Version || !joins && e.Version.Compare(old.Version) > 0 {
			event(s, g, "%s", e.Text)
		}
	}
	return relink(s, g.Own().Group)
}

// Leave ends the membership of this region with a last document. Its group becomes independent, and keeps its data.
func Leave(s *state.State, g *records.GlobalDatastore, last records.GlobalDocument, why string) (err error) {
	s = s.Begin()
	defer s.End(&err)
	if !current(s, g) {
		return ErrStale
	}
	if err := s.Globals().Put(g.UID, &records.GlobalDatastore{GlobalDocument: last, Self: g.Self, Left: time.Now().UTC()}); err != nil {
		return err
	}
	for uid, old := range s.Globals().Rows {
		if !old.Active() && time.Since(old.Left) > tombstonesKept {
			if err := s.Globals().Remove(uid); err != nil {
				return err
			}
		}
	}
	event(s, g, "%s has left global datastore %s, and is an independent replication group: %s", g.Own().Group, g.ID, why)
	if err := relink(s, g.Own().Group); err != nil {
		return err
	}
	return s.GuardAgainstEarlierReleases(len(s.ActiveGlobals()) > 0)
}

// event records an event of the local group. The API has no source type for global datastores.
func event(s *state.State, g *records.GlobalDatastore, format string, values ...any) {
	if c := s.Groups().Rows[g.Own().Group]; c != nil {
		s.Event(c, format, values...)
	} else {
		s.RecordEvent("replication-group", g.Own().Group, format, values...)
	}
}

// Repair gives every group the role that the documents prescribe. It is called before the controllers start, because a
// single host that crashes in a commit may have saved a document without the group.
func Repair(s *state.State) error {
	return s.Update(func(s *state.State) error {
		for id := range s.Groups().Rows {
			if err := relink(s, id); err != nil {
				return err
			}
		}
		return s.GuardAgainstEarlierReleases(len(s.ActiveGlobals()) > 0)
	})
}
