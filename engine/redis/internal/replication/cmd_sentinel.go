// SENTINEL on the members of a group: Sentinel clients can discover the primary through any member.

package replication

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func SentinelCommands() []*command.Row {
	const ask = command.Admin | command.Stale | command.Free
	sub := func(name string, arity int, syntax, sum string, run func(Request) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: ask, Since: "2.8.4", Syntax: syntax, Cost: "O(N), N being the number of members", Sum: sum, Run: handler(run)}
	}
	const name = "master-name"
	return []*command.Row{{Name: "sentinel", Arity: -2, Group: "sentinel", Since: "2.8.4", Cost: "That of the subcommand.", Sum: "Inspects and manages the group.", Subs: []*command.Row{
		sub("ckquorum", 3, name, "Reports whether a failover is possible.", cmdSENTINELckquorum),
		sub("failover", 3, name, "Starts a planned failover.", cmdSENTINELfailover),
		sub("get-master-addr-by-name", 3, name, "Returns the address of the master.", cmdSENTINELgetMaster),
		sub("help", 2, "", "Lists the subcommands.", func(c Request) error { c.SubcommandHelp(); return nil }),
		sub("leave", 3, name, "Removes this member from the group, after a handover if it is the master.", cmdSENTINELleave),
		sub("master", 3, name, "Describes the master.", cmdSENTINELmaster),
		sub("masters", 2, "", "Describes the master, in a list.", cmdSENTINELmasters),
		sub("myid", 2, "", "Returns the id of this member.", cmdSENTINELmyid),
		sub("replicas", 3, name, "Lists the replicas.", cmdSENTINELreplicas),
		sub("slaves", 3, name, "Lists the replicas.", cmdSENTINELreplicas),
		sub("reset", 3, name, "Removes members that do not respond.", cmdSENTINELreset),
		sub("sentinels", 3, name, "Lists the other members.", cmdSENTINELsentinels),
		sub("takeover", 3, name, "Makes this server the master, without a quorum if necessary. Writes that it lacks are lost.", cmdSENTINELtakeover),
	}}}
}

// The MASTERDOWN prefix makes clients try another member or retry later.
var (
	errNoMaster  error = command.ReplyError("ERR No such master with that name")
	errNoQuorum  error = command.ReplyError("MASTERDOWN This member cannot reach a quorum of its group")
	errNoPrimary error = command.ReplyError("MASTERDOWN The group has no primary at the moment")
)

// groupState returns the group's committed state. It fails if name is another group, or this member has no quorum.
func (c Request) groupState(name string) (*group.State, *member.Member, error) {
	g := &c.mgr.Group
	if name != c.mgr.settings.Get("group") {
		return nil, nil, errNoMaster
	}
	m := g.Present()
	if m == nil || !m.InTouch() {
		return nil, nil, errNoQuorum
	}
	return m.State(), m, nil
}

// SENTINEL GET-MASTER-ADDR-BY-NAME master-name
func cmdSENTINELgetMaster(c Request) error {
	s, _, err := c.groupState(string(c.Args[2]))
	if errors.Is(err, errNoMaster) {
		c.NullArray()
		return nil
	}
	if err != nil {
		return err
	}
	p := s.Find(s.Primary)
	if p == nil {
		return errNoPrimary
	}
	c.BulkStrings([]string{p.Host, strconv.Itoa(p.Port)})
	return nil
}

// fields writes a map reply from alternating names and values.
func (c Request) fields(list ...any) {
	c.Mapping(len(list) / 2)
	for _, f := range list {
		c.BulkString(fmt.Sprint(f))
	}
}

// describeMaster writes the reply of SENTINEL MASTER.
func (c Request) describeMaster(s *group.State) {
	p, servers := s.Find(s.Primary), 0
	flags := "master"
	if p == nil {
		flags, p = "master,s_down,o_down", &group.Member{Host: "?"}
	}
	for i := range s.Members {
		if !s.Members[i].Arbiter {
			servers++
		}
	}
	c.fields("name", c.mgr.settings.Get("group"), "ip", p.Host, "port", p.Port, "runid", p.ID, "flags", flags, "role-reported", "master", "config-epoch", s.Term,
		"num-slaves", max(servers-1, 0), "num-other-sentinels", max(len(s.Members)-1, 0), "quorum", s.Seats()/2+1)
}

// SENTINEL MASTER master-name
func cmdSENTINELmaster(c Request) error {
	s, _, err := c.groupState(string(c.Args[2]))
	if err == nil {
		c.describeMaster(s)
	}
	return err
}

// SENTINEL MASTERS. A member without a quorum reports the master as down: redis-py then tries the next member, whereas
// it gives up on an error.
func cmdSENTINELmasters(c Request) error {
	s, _, err := c.groupState(c.mgr.settings.Get("group"))
	if errors.Is(err, errNoQuorum) {
		s, err = &group.State{}, nil
	}
	if err == nil {
		c.Array(1)
		c.describeMaster(s)
	}
	return err
}

// SENTINEL REPLICAS | SLAVES master-name
func cmdSENTINELreplicas(c Request) error {
	s, _, err := c.groupState(string(c.Args[2]))
	if err != nil {
		return err
	}
	var list []*group.Member
	for i := range s.Members {
		if m := &s.Members[i]; !m.Arbiter && m.ID != s.Primary {
			list = append(list, m)
		}
	}
	p := s.Find(s.Primary)
	if p == nil {
		p = &group.Member{Host: "?"}
	}
	c.Array(len(list))
	for _, m := range list {
		flags, link := "slave", "ok"
		if !m.InStep {
			flags, link = "slave,disconnected", "err"
		}
		c.fields("name", m.Address(), "ip", m.Host, "port", m.Port, "runid", m.ID, "flags", flags, "role-reported", "slave", "master-link-status", link,
			"master-host", p.Host, "master-port", p.Port)
	}
	return nil
}

// SENTINEL SENTINELS master-name
func cmdSENTINELsentinels(c Request) error {
	s, own, err := c.groupState(string(c.Args[2]))
	if err != nil {
		return err
	}
	c.Array(max(len(s.Members)-1, 0))
	for i := range s.Members {
		if m := &s.Members[i]; m.ID != own.ID() {
			c.fields("name", m.ID, "ip", m.Host, "port", m.Port, "runid", m.ID, "flags", "sentinel")
		}
	}
	return nil
}

// SENTINEL CKQUORUM master-name
func cmdSENTINELckquorum(c Request) error {
	s, _, err := c.groupState(string(c.Args[2]))
	switch {
	case errors.Is(err, errNoQuorum):
		return command.ReplyError("NOQUORUM " + strings.TrimPrefix(err.Error(), "MASTERDOWN "))
	case err != nil:
		return err
	case s.Seats() < 3:
		return command.ReplyError("NOQUORUM a group needs three members, of which one may be an arbiter, to survive the loss of one")
	}
	c.Status(fmt.Sprintf("OK %d voters, and a quorum is reachable", s.Seats()))
	return nil
}

// SENTINEL RESET master-name
func cmdSENTINELreset(c Request) error {
	_, m, err := c.groupState(string(c.Args[2]))
	if errors.Is(err, errNoMaster) {
		c.Integer(0)
		return nil
	}
	if err != nil {
		return err
	}
	if !c.mgr.data.Start("reset of the group", func() {
		if err := m.Reset(); err != nil {
			c.mgr.log.Warn("SENTINEL RESET has failed", "reason", err)
		}
	}) {
		return engine.ErrStopped
	}
	c.Integer(1)
	return nil
}

// SENTINEL MYID
func cmdSENTINELmyid(c Request) error {
	m := c.mgr.Group.Present()
	if m == nil {
		return errNoQuorum
	}
	c.BulkString(m.ID())
	return nil
}

// announce notifies subscribers of a new primary, as Sentinel does.
func (g *Group) announce(a member.Agreement) {
	_, s := a.Group("")
	p := s.Find(s.Primary)
	if p == nil {
		return
	}
	before := g.announced
	if g.announced = p.Host + " " + strconv.Itoa(p.Port); before != "" && before != g.announced {
		g.mgr.host.Publish([]byte("+switch-master"), []byte(g.mgr.settings.Get("group")+" "+before+" "+g.announced))
	}
}
