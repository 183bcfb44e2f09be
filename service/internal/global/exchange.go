//go:build linux

// The exchange of documents and reports between regions.

package global

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"

	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// Message is a region's whole state, so it may be lost, repeated or delayed. Requests and responses have this form.
type Message struct {
	Copy   *records.GlobalDatastore // nil if the region has never heard of the datastore
	Report state.GlobalReport
}

const exchangeMethod = peers.Method[Message, Message]("global.exchange")

// errUnknown means that a region has responded, but does not have the member that the document lists.
var errUnknown = errors.New("the region does not have this member")

// Compose returns this region's message about a datastore.
func Compose(s *state.State, uid string) *Message {
	s = s.Pin()
	m := &Message{Copy: s.Globals().Rows[uid]}
	if m.Copy != nil && m.Copy.Active() {
		m.Report = report(s, m.Copy)
	}
	return m
}

func serveExchange(s *state.State) {
	exchangeMethod.Handle(s.Peers, func(_ context.Context, from string, in *Message) (*Message, error) {
		if err := Receive(s, from, in); err != nil {
			return nil, err
		}
		if in.Copy == nil || !sameSecret(s.Globals().Rows[in.Copy.UID], in.Copy) {
			return &Message{}, nil
		}
		return Compose(s, in.Copy.UID), nil
	})
}

// sameSecret reports whether the sender of a copy has been admitted to the datastore. The list of members cannot decide
// that, because a region that was cut off may have to learn of a failover from a member that has joined since.
func sameSecret(own, theirs *records.GlobalDatastore) bool {
	return own != nil && subtle.ConstantTimeCompare([]byte(own.Secret), []byte(theirs.Secret)) == 1
}

// Exchange sends this region's message to a member, and merges the response.
func Exchange(ctx context.Context, s *state.State, uid string, to records.GlobalMember) error {
	out, err := exchangeMethod.Call(ctx, s.Peers, to.Region, Compose(s, uid))
	if err != nil {
		return err
	}
	if err := Receive(s, to.Region, out); err != nil {
		return err
	}
	if out.Copy == nil || out.Copy.Self != to.Token {
		return errUnknown
	}
	return nil
}

// Receive merges the message of a region into the local copy.
func Receive(s *state.State, from string, in *Message) error {
	theirs := in.Copy
	if theirs == nil {
		return nil
	}
	if sender := theirs.Own(); theirs.PrimaryMember() == nil || theirs.Active() && (sender == nil || sender.Region != from) {
		return fmt.Errorf("the document of global datastore %s from region %s is inconsistent", theirs.ID, from)
	}
	g := s.Globals().Rows[theirs.UID]
	if !sameSecret(g, theirs) || !g.Active() {
		return nil
	}
	if !theirs.Active() || theirs.Version != g.Version {
		if err := s.Update(func(s *state.State) error { return merge(s, from, theirs) }); err != nil {
			return err
		}
		g = s.Globals().Rows[theirs.UID]
	}
	if g != nil && g.Active() && theirs.Active() && g.MemberWith(theirs.Self) != nil && !estranged(g, theirs) {
		s.Reports.Put(g.UID, theirs.Self, in.Report)
	}
	return nil
}

// merge adopts a newer document, and parts with a sender that no longer belongs to the same datastore.
func merge(s *state.State, from string, theirs *records.GlobalDatastore) error {
	g := s.Globals().Rows[theirs.UID]
	if g == nil || !g.Active() || slices.Contains(g.Removed, theirs.Self) { // the response informs a removed member
		return nil
	}
	if theirs.Version.Compare(g.Version) > 0 && !slices.Contains(g.Removed, theirs.Primary) {
		if theirs.MemberWith(g.Self) == nil {
			return Leave(s, g, theirs.GlobalDocument, "the primary region "+theirs.PrimaryMember().Region+" no longer has it as a member")
		}
		g = &records.GlobalDatastore{GlobalDocument: theirs.GlobalDocument, Self: g.Self}
		if err := Store(s, g); err != nil {
			return err
		}
	}
	switch sender := g.MemberWith(theirs.Self); {
	case sender == nil || sender.Region != from:
	case !theirs.Active():
		return dismiss(s, g, sender.Token, "it has been disassociated in its own region")
	case estranged(g, theirs):
		return dismiss(s, g, sender.Token, "the regions were separated by a forced failover and a disassociation")
	}
	return nil
}

// estranged reports whether two copies can never be merged, because the one that would have to give way has
// disassociated the other's primary. This happens if a secondary forces a failover while it is being removed. Neither
// side may then overwrite the other's data.
func estranged(a, b *records.GlobalDatastore) bool {
	if a.Version.Compare(b.Version) > 0 {
		a, b = b, a
	}
	return slices.Contains(a.Removed, b.Primary)
}

// dismiss removes a member that has gone its own way. If that is the primary, which happens when it leaves just as it
// is promoted, the first remaining member takes over. Other secondaries wait for the new document.
func dismiss(s *state.State, g *records.GlobalDatastore, token, why string) error {
	succeeds := token == g.Primary && g.Secondaries()[0].Token == g.Self
	if !g.Leads() && !succeeds {
		return nil
	}
	return Edit(s, g, func(d Draft) {
		if succeeds {
			d.takeOver()
			d.Eventf("%s is now the primary of global datastore %s, because the previous one has left", Name(d.Own()), d.ID)
		}
		d.Remove(token, why)
	})
}
