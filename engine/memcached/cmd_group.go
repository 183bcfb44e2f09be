// Commands for the operator of a group: group leave and group takeover.

package memcached

import (
	"strings"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
)

var groupCommands = []command{
	{name: "group", min: 2, flags: flagStream, run: cmdNothing, subs: groupSubs,
		syntax: "group leave|takeover", about: "Changes this server's role in its group (subject to the cluster-changes setting)."},
}

var groupSubs = []command{
	{name: "leave", min: 2, max: 2, run: cmdGROUPLEAVE, syntax: "group leave",
		about: "Removes this member from its group until it is restarted, after a handover if it is the primary."},
	{name: "takeover", min: 2, max: 2, run: cmdGROUPTAKEOVER, syntax: "group takeover",
		about: "Makes this server the primary, without a quorum if necessary. Writes that it lacks are lost."},
}

const (
	replyNoGroup       = "CLIENT_ERROR this server is not a member of a group"
	replyNoGroupChange = "CLIENT_ERROR changing the group is not allowed"
)

// group leave
func cmdGROUPLEAVE(x *call) string { return x.runGroupCommand(x.e.group.Depart) }

// group takeover
func cmdGROUPTAKEOVER(x *call) string { return x.runGroupCommand(x.e.group.TakeOver) }

// runGroupCommand suspends the client until an operator's command is complete, which takes network round trips.
func (x *call) runGroupCommand(order func() error) string {
	s := x.s
	switch {
	case !x.mayChangeCluster():
		return replyNoGroupChange
	case !x.e.group.on:
		return replyNoGroup
	}
	x.e.log.Info("client sent group "+x.cmd.name, "client", address(s.c.Remote()))
	s.state = inOrder
	s.operator.Store(true)
	s.suspend(suspension.Admin)
	x.e.group.start("group command", func() {
		reply := replyOK
		if err := order(); err != nil {
			reply = "SERVER_ERROR " + strings.Join(strings.Fields(err.Error()), " ")
		}
		s.c.Post(func(w *engine.Worker) {
			s.state, w.Out = atLine, append(w.Out, reply+"\r\n"...)
			s.c.GoOn()
		})
	})
	return ""
}
