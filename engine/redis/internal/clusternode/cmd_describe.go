// The CLUSTER subcommands that describe the topology to clients and tools.

package clusternode

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// nodeLine writes a node's line of CLUSTER NODES.
func (c Request) nodeLine(b *strings.Builder, r *Routes, sh *cluster.Shard, m *group.Member) {
	control := m.Control
	if control == 0 && !m.Lost() {
		control = member.ControlPort(m.Port)
	}
	fmt.Fprintf(b, "%s %s:%d@%d", m.ID, c.hostOf(m), c.portOf(m), control)
	if m.Hostname != "" {
		b.WriteString("," + m.Hostname)
	}
	b.WriteByte(' ')
	if m.ID == r.self {
		b.WriteString("myself,")
	}
	above := "-"
	if sh.Leads(m.ID) {
		b.WriteString("master")
	} else {
		b.WriteString("slave")
		if p := sh.Lead(); p != nil {
			above = p.ID
		}
	}
	link := "connected"
	asked, heard := c.node.lastHeard(m.ID)
	if r.state.IsDown(m.ID) {
		b.WriteString(",fail")
		link = "disconnected"
	} else if since, suspected := c.node.suspected(r, m.ID); suspected {
		b.WriteString(",fail?")
		link, asked, heard = "disconnected", since.UnixMilli(), min(heard, since.UnixMilli())
	}
	if m.Lost() {
		b.WriteString(",noaddr")
	}
	if m.Stays {
		b.WriteString(",nofailover")
	}
	fmt.Fprintf(b, " %s %d %d %d %s", above, asked, heard, sh.Group.Term, link)
	if sh.Leads(m.ID) {
		if list := cluster.RangesOf(&sh.Slots); len(list) > 0 {
			b.WriteString(" " + list.String())
		}
	}
	if m.ID == r.self {
		for _, o := range r.openings() {
			arrow, peer := "->-", r.state.Shard(o.Peer)
			if o.Import {
				arrow = "-<-"
			}
			if peer != nil && peer.Lead() != nil {
				fmt.Fprintf(b, " [%d%s%s]", o.Slot, arrow, peer.Lead().ID)
			}
		}
	}
	b.WriteByte('\n')
}

// lastHeard returns a node's ping-sent and pong-received times, in Unix milliseconds. Failures are recorded in the
// cluster state, so any other node was healthy when this one last knew its state to be current.
func (n *Node) lastHeard(id string) (asked, heard int64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if since, down := n.downSince[id]; down {
		return since.UnixMilli(), since.UnixMilli()
	}
	if m := n.repl.Group.Present(); m != nil && id != n.ID {
		if at := m.Touched(); !at.IsZero() {
			return 0, at.UnixMilli()
		}
	}
	return 0, 0
}

// CLUSTER NODES
func cmdCLUSTERNODES(c Request) error {
	r := c.node.Routes.Load()
	var b strings.Builder
	if r.Shard == nil { // this node is joining, or has been forgotten
		fmt.Fprintf(&b, "%s :%d@%d myself,master - 0 0 0 connected\n", c.node.self(), c.node.settings.Int("port"), member.ControlPort(int(c.node.settings.Int("port"))))
	} else {
		for _, sh := range r.state.Shards {
			for i := range sh.Group.Members {
				c.nodeLine(&b, r, sh, &sh.Group.Members[i])
			}
		}
	}
	c.Verbatim(b.String())
	return nil
}

// CLUSTER REPLICAS node-id, CLUSTER SLAVES node-id
func cmdCLUSTERREPLICAS(c Request) error {
	r := c.node.Routes.Load()
	sh, m := r.state.Find(string(c.Args[2]))
	switch {
	case m == nil:
		return command.Errorf("ERR Unknown node %s", c.Args[2])
	case !sh.Leads(m.ID):
		return command.ReplyError("ERR The specified node is not a master")
	}
	c.Array(len(sh.Group.Members) - 1)
	for i := range sh.Group.Members {
		if o := &sh.Group.Members[i]; o.ID != m.ID {
			var b strings.Builder
			c.nodeLine(&b, r, sh, o)
			c.BulkString(strings.TrimSuffix(b.String(), "\n"))
		}
	}
	return nil
}

// CLUSTER SLOTS
func cmdCLUSTERSLOTS(c Request) error {
	r := c.node.Routes.Load()
	mark, n := c.OpenArray(), 0
	for first := 0; first < core.SlotCount; {
		last := first
		for last+1 < core.SlotCount && r.owner[last+1] == r.owner[first] {
			last++
		}
		if sh := r.ShardOf(first); sh != nil && sh.Lead() != nil && !sh.Lead().Lost() {
			c.slotRange(r, sh, first, last)
			n++
		}
		first = last + 1
	}
	c.CloseArray(mark, n)
	return nil
}

// slotRange writes one entry of CLUSTER SLOTS: the primary first, then the replicas that are up and in sync.
func (c Request) slotRange(r *Routes, sh *cluster.Shard, first, last int) {
	p := sh.Lead()
	list := []*group.Member{p}
	for i := range sh.Group.Members {
		if m := &sh.Group.Members[i]; m.ID != p.ID && !r.state.IsDown(m.ID) && m.InStep {
			list = append(list, m)
		}
	}
	c.Array(2 + len(list))
	c.Integer(int64(first))
	c.Integer(int64(last))
	for _, m := range list {
		host, port := c.endpoint(m)
		c.Array(4)
		if host == "" {
			c.Null()
		} else {
			c.BulkString(host)
		}
		c.Integer(int64(port))
		c.BulkString(m.ID)
		c.extraEndpoints(m)
	}
}

// extraEndpoints writes a node's endpoints other than the preferred one.
func (c Request) extraEndpoints(m *group.Member) {
	var fields []string
	preferred := c.node.settings.Get("cluster-preferred-endpoint-type")
	if preferred != "ip" {
		fields = append(fields, "ip", c.hostOf(m))
	}
	if preferred != "hostname" && m.Hostname != "" {
		fields = append(fields, "hostname", m.Hostname)
	}
	c.Mapping(len(fields) / 2)
	for _, f := range fields {
		c.BulkString(f)
	}
}

// CLUSTER SHARDS
func cmdCLUSTERSHARDS(c Request) error {
	r := c.node.Routes.Load()
	c.Array(len(r.state.Shards))
	for _, sh := range r.state.Shards {
		c.Mapping(2)
		c.BulkString("slots")
		list := cluster.RangesOf(&sh.Slots)
		c.Array(2 * len(list))
		for _, one := range list {
			c.Integer(int64(one.First))
			c.Integer(int64(one.Last))
		}
		c.BulkString("nodes")
		c.Array(len(sh.Group.Members))
		for i := range sh.Group.Members {
			c.shardNode(r, sh, &sh.Group.Members[i])
		}
	}
	return nil
}

func (c Request) shardNode(r *Routes, sh *cluster.Shard, m *group.Member) {
	role, health := "replica", "online"
	if sh.Leads(m.ID) {
		role = "master"
	}
	switch {
	case r.state.IsDown(m.ID):
		health = "fail"
	case role == "replica" && !m.InStep:
		health = "loading"
	}
	offset := int64(0)
	if r.Shard == sh {
		offset = int64(c.node.repl.Changes.End())
	}
	host, _ := c.endpoint(m)
	fields := []any{"id", m.ID}
	if m.Port != m.TLSPort {
		fields = append(fields, "port", cmp.Or(c.clientEndpoint(m).Port, m.Port))
	}
	if m.TLSPort != 0 {
		fields = append(fields, "tls-port", cmp.Or(c.clientEndpoint(m).TLSPort, m.TLSPort))
	}
	fields = append(fields, "ip", c.hostOf(m), "endpoint", host)
	if m.Hostname != "" {
		fields = append(fields, "hostname", m.Hostname)
	}
	fields = append(fields, "role", role, "replication-offset", offset, "health", health)
	c.Mapping(len(fields) / 2)
	for _, f := range fields {
		switch f := f.(type) {
		case string:
			c.BulkString(f)
		case int:
			c.Integer(int64(f))
		case int64:
			c.Integer(f)
		}
	}
}

// lacksQuorum reports whether, as far as this node knows, the cluster cannot commit. No failover is possible then, and
// failed nodes may still be listed as healthy.
func (n *Node) lacksQuorum() bool {
	m := n.repl.Group.Present()
	return m != nil && time.Since(m.Touched()) > n.nodeTimeout()
}

// CLUSTER INFO
func cmdCLUSTERINFO(c Request) error {
	r := c.node.Routes.Load()
	assigned, ok, pfail, size, own := 0, 0, 0, 0, uint64(0)
	for _, sh := range r.state.Shards {
		n := cluster.RangesOf(&sh.Slots).Len()
		if assigned += n; n > 0 {
			size++
		}
		p := sh.Lead()
		if p == nil || r.state.IsDown(p.ID) {
			continue
		}
		if _, suspected := c.node.suspected(r, p.ID); suspected {
			pfail += n
		} else {
			ok += n
		}
	}
	if r.Shard != nil {
		own = r.Shard.Group.Term
	}
	state := "ok"
	if !r.Up || c.node.repl.Group.Unleased(c.node.alert.Load()) || c.node.lacksQuorum() {
		state = "fail"
	}
	var b strings.Builder
	line := func(name string, value any) { fmt.Fprintf(&b, "%s:%v\r\n", name, value) }
	line("cluster_state", state)
	line("cluster_slots_assigned", assigned)
	line("cluster_slots_ok", ok)
	line("cluster_slots_pfail", pfail)
	line("cluster_slots_fail", assigned-ok-pfail)
	line("cluster_known_nodes", max(1, len(r.state.Members())))
	line("cluster_size", size)
	line("cluster_current_epoch", r.state.Epoch)
	line("cluster_my_epoch", own)
	line("cluster_stats_messages_sent", 0)
	line("cluster_stats_messages_received", 0)
	line("total_cluster_links_buffer_limit_exceeded", 0)
	if m := c.node.repl.Group.Present(); m != nil { // in Valkey's format
		leader := m.Leader()
		line("cluster_raft_role", map[bool]string{true: "leader", false: "follower"}[leader == c.node.self()])
		line("cluster_raft_leader", leader)
	}
	c.Verbatim(b.String())
	return nil
}

// CLUSTER LINKS
func cmdCLUSTERLINKS(c Request) error {
	var links []member.Link
	if m := c.node.repl.Group.Present(); m != nil {
		links = m.Links()
	}
	c.Array(len(links))
	for _, l := range links {
		direction := "to"
		if l.Incoming {
			direction = "from"
		}
		c.Mapping(6)
		c.BulkString("direction")
		c.BulkString(direction)
		c.BulkString("node")
		c.BulkString(l.Peer)
		c.BulkString("create-time")
		c.Integer(l.Since.UnixMilli())
		c.BulkString("events")
		c.BulkString("r")
		c.BulkString("send-buffer-allocated")
		c.Integer(0) // senders block until the kernel has accepted the data
		c.BulkString("send-buffer-used")
		c.Integer(0)
	}
	return nil
}

// CLUSTER MYID
func cmdCLUSTERMYID(c Request) error {
	c.BulkString(c.node.self())
	return nil
}

// CLUSTER MYSHARDID
func cmdCLUSTERMYSHARDID(c Request) error {
	if r := c.node.Routes.Load(); r.Shard != nil {
		c.BulkString(r.Shard.ID)
		return nil
	}
	return errJoining
}

// CLUSTER COUNT-FAILURE-REPORTS node-id
func cmdCLUSTERCOUNTFAILUREREPORTS(c Request) error {
	r := c.node.Routes.Load()
	id := string(c.Args[2])
	if _, m := r.state.Find(id); m == nil {
		return command.Errorf("ERR Unknown node %s", id)
	}
	c.Integer(int64(command.FlagOf(r.state.IsDown(id))))
	return nil
}
