// Scaling a group in, one member at a time.

package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/internal/client"
)

// LeaveOptions name the members to remove from a group.
type LeaveOptions struct {
	Seed      string // the address of a member that stays
	Addresses []string
	Timeout   time.Duration // how long each step waits for the group to be in sync
}

// Leave removes members from a group, the primary last, and only while every replica that stays is in sync. It skips
// addresses that are not members.
func (a *Admin) Leave(ctx context.Context, o LeaveOptions) error {
	for _, address := range o.Addresses {
		if err := client.CheckAddress(address); err != nil {
			return err
		}
	}
	link, err := a.Client.Dial(ctx, o.Seed)
	if err != nil {
		return err
	}
	defer link.Close()
	s := &scaleIn{Admin: a, ctx: ctx, link: link, timeout: o.Timeout, leaving: map[string]string{}}
	return s.run(o.Addresses)
}

// groupMember is a member as the SENTINEL commands describe it.
type groupMember struct {
	id, address string
	role        string // "master", "slave", or "sentinel" for an arbiter
	inSync      bool
}

// scaleIn removes members from a group.
type scaleIn struct {
	*Admin
	ctx     context.Context
	link    *client.Conn // to the member that stays
	timeout time.Duration

	group   string
	members []groupMember     // as last read; the primary is the first
	leaving map[string]string // addresses by member ID
}

func (s *scaleIn) run(addresses []string) error {
	if err := s.await(func() error { return nil }); err != nil {
		return err
	}
	self, err := s.link.Text("SENTINEL", "MYID")
	if err != nil {
		return err
	}
	for _, address := range addresses {
		switch id := s.identify(address); id {
		case "":
			if err := s.ctx.Err(); err != nil { // it has not been asked
				return err
			}
			s.report(Unchanged, address, "%s is not a member of the group %s", address, s.group)
		case self:
			return fmt.Errorf("%s cannot leave: --addr must name a member that stays", address)
		default:
			s.leaving[id] = address
		}
	}
	if !slices.ContainsFunc(s.members, func(m groupMember) bool { return m.role != "sentinel" && s.leaving[m.id] == "" }) {
		return errors.New("no member with data would stay")
	}
	for len(s.leaving) > 0 {
		if err := s.await(s.inSync); err != nil {
			return err
		}
		if err := s.removeNext(); err != nil {
			return err
		}
	}
	return nil
}

// identify returns the ID of the member at an address, or "" if there is none.
func (s *scaleIn) identify(address string) string {
	if i := slices.IndexFunc(s.members, func(m groupMember) bool { return m.address == address }); i >= 0 {
		return s.members[i].id
	}
	link, err := s.Client.Dial(s.ctx, address) // the group may know it by another name
	if err != nil {
		return ""
	}
	defer link.Close()
	if id, err := link.Text("SENTINEL", "MYID"); err == nil && s.has(id) {
		return id
	}
	return ""
}

func (s *scaleIn) has(id string) bool {
	return slices.ContainsFunc(s.members, func(m groupMember) bool { return m.id == id })
}

// inSync returns an error unless every replica that stays could take over.
func (s *scaleIn) inSync() error {
	for _, m := range s.members {
		if m.role == "slave" && !m.inSync && s.leaving[m.id] == "" {
			return fmt.Errorf("the replica %s, which stays, is not in sync", m.address)
		}
	}
	return nil
}

// removeNext removes one member. The primary goes last, so that it hands its role over to a member that stays.
func (s *scaleIn) removeNext() error {
	for _, m := range slices.Backward(s.members) {
		address := s.leaving[m.id]
		if address == "" {
			continue
		}
		link, err := s.Client.Dial(s.ctx, address)
		if err != nil {
			return fmt.Errorf("%w; SENTINEL RESET %s removes members that are down for good", err, s.group)
		}
		if _, err = link.Do("SENTINEL", "LEAVE", s.group); err != nil {
			// A primary disconnects its clients when it hands its role over. The list of members shows the outcome.
			if _, closed := link.Do("PING"); closed != nil {
				err = nil
			}
		}
		link.Close()
		if err != nil {
			return err
		}
		if err := s.await(func() error {
			if s.has(m.id) {
				return fmt.Errorf("%s is still a member", address)
			}
			return nil
		}); err != nil {
			return err
		}
		delete(s.leaving, m.id)
		s.report(NodeRemoved, address, "%s has left the group %s", address, s.group)
		return nil
	}
	clear(s.leaving) // the others have been removed by some other means
	return nil
}

var errNoPrimary = errors.New("the group has no primary")

// await reads the members until the group has a primary and check passes, or the timeout is over.
func (s *scaleIn) await(check func() error) error {
	for begin := time.Now(); ; {
		err := s.read()
		if err == nil {
			err = check()
		} else if !errors.Is(err, errNoPrimary) && !strings.Contains(err.Error(), "MASTERDOWN") {
			return err
		}
		if err == nil || time.Since(begin) >= s.timeout {
			return err
		}
		if err := client.Sleep(s.ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// read updates the group's name and members.
func (s *scaleIn) read() error {
	primaries, err := s.describe("MASTERS")
	if err != nil {
		return err
	}
	if len(primaries) != 1 || primaries[0]["flags"] != "master" {
		return errNoPrimary
	}
	s.group = primaries[0]["name"]
	replicas, err := s.describe("REPLICAS", s.group)
	if err != nil {
		return err
	}
	others, err := s.describe("SENTINELS", s.group) // the only list with the arbiters in it
	if err != nil {
		return err
	}
	s.members = nil
	for _, fields := range slices.Concat(primaries, replicas, others) {
		if role, problems, _ := strings.Cut(fields["flags"], ","); !s.has(fields["runid"]) {
			s.members = append(s.members, groupMember{fields["runid"], net.JoinHostPort(fields["ip"], fields["port"]), role, problems == ""})
		}
	}
	return nil
}

// describe sends a SENTINEL command whose reply is a list of members, each a list of names and values.
func (s *scaleIn) describe(words ...string) ([]map[string]string, error) {
	reply, err := s.link.Do(append([]string{"SENTINEL"}, words...)...)
	if err != nil {
		return nil, err
	}
	list, _ := reply.([]any)
	members := make([]map[string]string, len(list))
	for i, item := range list {
		members[i] = client.Fields(item)
	}
	return members, nil
}
