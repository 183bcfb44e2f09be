// Creating a cluster. If rerun after a partial failure, it resumes, or starts over if no node has data.

package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/client"
)

// CreateOptions describe a new cluster.
type CreateOptions struct {
	Addresses []string // of empty servers; the first ones become primaries, spread across hosts
	Replicas  int      // per primary
}

// Create forms a cluster and waits until it serves all slots. It never flushes a server. If the servers already form a
// cluster with as many shards, they keep their present roles and slots.
func (a *Admin) Create(ctx context.Context, o CreateOptions) error {
	members, err := planMembers(o.Addresses, o.Replicas)
	if err != nil {
		return err
	}
	s, err := a.open(ctx, members[0].address)
	if err != nil {
		return err
	}
	defer s.link.Close()
	return s.create(members)
}

// member is a server of a new cluster: its planned role and its observed state.
type member struct {
	address string
	slots   []int   // of a primary
	primary *member // of a replica: its primary

	self   *client.Node
	known  []*client.Node // all nodes of its cluster
	keys   int64
	remote bool // it is on another host than this program
}

// planMembers assigns the roles. Primaries come first.
func planMembers(addresses []string, replicas int) (members []*member, err error) {
	if len(addresses) == 0 {
		return nil, errors.New("a cluster needs at least one server")
	}
	for i, at := range addresses {
		if err := client.CheckAddress(at); err != nil {
			return nil, err
		}
		if slices.Contains(addresses[:i], at) {
			return nil, fmt.Errorf("%s is named twice", at)
		}
	}
	if replicas < 0 || len(addresses)%(replicas+1) != 0 {
		return nil, fmt.Errorf("%d replicas per primary require a multiple of %d servers, but %d were given", replicas, replicas+1, len(addresses))
	}
	n := len(addresses) / (replicas + 1)
	for i, at := range spread(addresses, n) {
		l := &member{address: at}
		if i >= n {
			l.primary = members[i%n]
		} else {
			for slot, last := core.SlotShare(i, n); slot <= last; slot++ {
				l.slots = append(l.slots, slot)
			}
		}
		members = append(members, l)
	}
	return members, nil
}

// spans formats slots as ranges.
func spans(slots []int) string {
	var list []string
	for pair := range slices.Chunk(ranges(slots), 2) {
		list = append(list, pair[0]+" to "+pair[1])
	}
	return strings.Join(list, ", ")
}

// keepShares keeps the primaries' current slots, if each has some and together they cover every slot exactly once.
func keepShares(members []*member) {
	var all []int
	for _, l := range members {
		if l.primary == nil {
			if len(l.self.Slots) == 0 {
				return
			}
			all = append(all, l.self.Slots...)
		}
	}
	slices.Sort(all)
	if len(all) != core.SlotCount || len(slices.Compact(all)) != core.SlotCount {
		return
	}
	for _, l := range members {
		if l.primary == nil {
			l.slots = l.self.Slots
		}
	}
}

// keepRoles replaces the plan with the roles that the seed's cluster has, if that serves all slots with the planned
// number of shards. Failovers may have changed the roles since an earlier run. Servers that still lack a role become
// replicas, in their planned shard unless another has fewer.
func keepRoles(members []*member) {
	nodes := members[0].known // one node's view is consistent, even during a failover
	owners := map[string]*member{}
	planned, served := 0, 0
	for _, l := range members {
		if l.primary == nil {
			planned++
		}
		if n := byID(nodes, l.self.ID); n != nil && len(n.Slots) > 0 {
			owners[n.ID], served = l, served+len(n.Slots)
		}
	}
	if served != core.SlotCount || len(owners) != planned {
		return
	}
	shard, size := map[*member]*member{}, map[*member]int{}
	for _, l := range members {
		n := byID(nodes, l.self.ID)
		if n == nil {
			continue
		}
		if owner := cmp.Or(owners[n.ID], owners[n.PrimaryID]); owner != nil {
			l.self, shard[l] = n, owner
			size[owner]++
		}
	}
	for _, l := range members {
		if shard[l] != nil {
			continue
		}
		best := cmp.Or(owners[l.self.PrimaryID], shard[l.primary])
		for _, other := range members {
			if shard[other] == other && (best == nil || l.self.Primary && size[other] < size[best]) {
				best = other
			}
		}
		shard[l] = best
		size[best]++
	}
	for _, l := range members {
		if l.primary, l.slots = shard[l], nil; l.primary == l {
			l.primary, l.slots = nil, l.self.Slots
		}
	}
}

// knows reports whether two servers are in the same cluster.
func (l *member) knows(o *member) bool {
	return byID(l.known, o.self.ID) != nil
}

// fits reports whether the server has its planned role, or none yet.
func (l *member) fits(first *member) bool {
	switch {
	case len(l.known) > 1 && !l.knows(first):
		return false
	case l.self.Primary:
		return len(l.self.Slots) == 0 || l.primary == nil && slices.Equal(l.self.Slots, l.slots)
	}
	return l.primary != nil && l.self.PrimaryID == l.primary.self.ID
}

// survey checks all servers before anything is changed. startOver means that some have other roles but none has data,
// so all can be reset.
func (s *view) survey(members []*member) (startOver bool, err error) {
	at := map[string]string{} // address by id
	for _, l := range members {
		if err := s.inspect(l); err != nil {
			return false, err
		}
		if other := at[l.self.ID]; other != "" {
			return false, fmt.Errorf("%s and %s are the same server", other, l.address)
		}
		at[l.self.ID] = l.address
	}
	keepShares(members)
	if slices.ContainsFunc(members, func(l *member) bool { return !l.fits(members[0]) }) {
		keepRoles(members)
	}
	keys, whole := "", ""
	for _, l := range members {
		served := 0
		for _, n := range l.known {
			if served += len(n.Slots); at[n.ID] == "" {
				return false, fmt.Errorf("%s is in a cluster already, with %s. CLUSTER RESET, sent to it, takes it out", l.address, n.Address)
			}
		}
		if served == core.SlotCount {
			whole = l.address
		}
		if l.keys > 0 {
			if keys = l.address; l.self.Primary && len(l.self.Slots) == 0 {
				return false, fmt.Errorf("%s has data, and only an empty server can become part of a new cluster", l.address)
			}
		}
		startOver = startOver || !l.fits(members[0])
	}
	switch {
	case !startOver:
		return false, nil
	case keys != "" && !slices.ContainsFunc(members, func(l *member) bool { return len(l.known) > 1 }):
		return false, fmt.Errorf("%s has data, and only an empty server can become part of a new cluster, unless the primaries already cover all slots (CLUSTER ADDSLOTSRANGE)", keys)
	case keys != "":
		return false, fmt.Errorf("%s is in a cluster already, and has data: cachesrv cluster add brings other servers into that", keys)
	case whole != "":
		return false, fmt.Errorf("%s already belongs to a cluster that serves all slots: use cachesrv cluster add to add servers to it", whole)
	}
	return true, nil
}

// inspect queries a server's state.
func (s *view) inspect(l *member) error {
	c, err := s.Client.Dial(s.ctx, l.address)
	if err != nil {
		return err
	}
	defer c.Close()
	if l.known, err = c.Nodes(); err != nil {
		return err
	}
	has, err := c.Keyspace()
	if err != nil {
		return err
	}
	l.keys, l.remote = has.Total(), c.Remote()
	i := slices.IndexFunc(l.known, func(n *client.Node) bool { return n.Self })
	if i < 0 {
		return fmt.Errorf("%s did not identify itself in its list of cluster nodes", l.address)
	}
	l.self = l.known[i]
	return nil
}

func (s *view) create(members []*member) error {
	startOver, err := s.survey(members)
	if err == nil && startOver {
		s.report(StartingOver, "", "These servers belong to an incomplete cluster without data: starting over")
		for _, l := range slices.Backward(members) { // replicas first
			if err := s.retry(l.address, "CLUSTER", "RESET"); err != nil {
				return err
			}
		}
		startOver, err = s.survey(members)
	}
	switch {
	case err != nil:
		return err
	case startOver:
		return errors.New("the servers did not leave their previous, incomplete cluster: send CLUSTER RESET to each of them")
	}
	err = forAll(members, func(l *member) error {
		if l.primary != nil || len(l.self.Slots) > 0 {
			return nil
		}
		return s.retry(l.address, "CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(l.slots[0]), strconv.Itoa(l.slots[len(l.slots)-1]))
	})
	if err != nil {
		return err
	}
	for _, l := range members {
		if l.primary == nil {
			s.report(SlotsAssigned, l.address, "%s is a primary and serves the slots %s", l.address, spans(l.slots))
		}
	}
	meet, err := s.meetCommand(members)
	if err == nil {
		err = forAll(members[1:], func(l *member) error {
			if l.knows(members[0]) {
				return nil
			}
			return s.retry(l.address, meet...)
		})
	}
	if err != nil {
		return err
	}
	err = forAll(members, func(l *member) error {
		if l.primary == nil || !l.self.Primary {
			return nil
		}
		return s.retry(l.address, "CLUSTER", "REPLICATE", l.primary.self.ID)
	})
	if err != nil {
		return err
	}
	for _, l := range members {
		if l.primary != nil {
			s.report(ReplicaAttached, l.address, "%s is a replica of %s", l.address, l.primary.address)
		}
	}
	if err := s.settle(); err != nil {
		return err
	}
	s.report(Ready, "", "The cluster is ready. Clients need the address of any of its servers.")
	return nil
}

// meetCommand returns the CLUSTER MEET for the seed node, with an address that the other servers can reach.
func (s *view) meetCommand(members []*member) ([]string, error) {
	if err := s.refresh(); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(s.nodes, func(n *client.Node) bool { return n.Self })
	if i < 0 {
		return nil, fmt.Errorf("%s did not identify itself in its list of cluster nodes", s.link.Address)
	}
	host, port, _ := net.SplitHostPort(s.link.Socket.RemoteAddr().String()) // MEET takes no host names
	far := slices.IndexFunc(members, func(l *member) bool { return l.remote })
	if far >= 0 && net.ParseIP(host).IsLoopback() {
		if host, _, _ = net.SplitHostPort(s.nodes[i].Address); net.ParseIP(host) == nil || net.ParseIP(host).IsLoopback() {
			return nil, fmt.Errorf("%s cannot reach %s: start the latter with --bind='* -::*', and use an address that other hosts can reach", members[far].address, s.link.Address)
		}
	}
	return []string{"CLUSTER", "MEET", host, port, s.nodes[i].Control}, nil
}

// spread orders the servers. The first n become primaries, spread across hosts; replicas are placed on a different host
// than their primary where possible.
func spread(addresses []string, n int) []string {
	byHost := map[string][]string{}
	var hosts []string
	for _, at := range addresses {
		host, _, _ := net.SplitHostPort(at)
		if byHost[host] == nil {
			hosts = append(hosts, host)
		}
		byHost[host] = append(byHost[host], at)
	}
	var order []string
	for len(order) < len(addresses) {
		for _, host := range hosts {
			if list := byHost[host]; len(list) > 0 {
				order, byHost[host] = append(order, list[0]), list[1:]
			}
		}
	}
	hostOf := func(at string) string { host, _, _ := net.SplitHostPort(at); return host }
	for i := n; i < len(order); i++ { // a replica on its primary's host would fail with it
		for j := i + 1; j < len(order) && hostOf(order[i]) == hostOf(order[i%n]); j++ {
			if hostOf(order[j]) != hostOf(order[i%n]) {
				order[i], order[j] = order[j], order[i]
			}
		}
	}
	return order
}

// settle waits until all slots are served.
func (s *view) settle() error {
	for begin := time.Now(); ; s.sleep(pollInterval) {
		info, err := s.link.Text("CLUSTER", "INFO")
		if err == nil && strings.Contains(info, "cluster_state:ok") {
			return nil
		}
		if s.ctx.Err() != nil {
			return s.ctx.Err()
		}
		if time.Since(begin) > client.DefaultTimeout {
			return errors.Join(errors.New("the cluster does not serve all slots yet: run cachesrv cluster status for details"), err)
		}
	}
}
