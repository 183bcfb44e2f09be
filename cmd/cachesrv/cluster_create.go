// The subcommand cluster create. If rerun after a partial failure, it resumes, or starts over if no node has data.

package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

func clusterCreate() *cobra.Command {
	c := &cobra.Command{
		Use:   "create address...",
		Short: "Create a cluster from empty servers",
		Long: `Create a cluster from empty servers that run with --cluster-enabled=yes. The first servers become primaries and share the slots. With
--replicas the others become their replicas, on different hosts where possible. A cluster survives the loss of a server if it has at
least three primaries and each has a replica.

If the command fails partway, run it again: it resumes or starts over. A server that has data is never flushed.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("cluster create takes the addresses of the servers, as host:port")
			}
			return nil
		},
	}
	f := addClusterFlags(c, false)
	replicas := c.Flags().Int("replicas", 0, "number of replicas per primary")
	c.RunE = func(c *cobra.Command, args []string) error {
		members, err := planMembers(args, *replicas)
		if err != nil {
			return err
		}
		l, err := f.dial(members[0].address)
		if err != nil {
			return err
		}
		defer l.close()
		return (&clusterView{clusterFlags: f, out: c.OutOrStdout(), link: l}).create(members)
	}
	return c
}

// clusterMember is a server of a new cluster: its planned role and its observed state.
type clusterMember struct {
	address string
	slots   []int          // of a primary
	primary *clusterMember // of a replica: its primary

	self   *clusterNode
	known  []*clusterNode // all nodes of its cluster
	keys   int64
	remote bool // it is on another host than this program
}

// planMembers assigns the roles. Primaries come first.
func planMembers(addresses []string, replicas int) (members []*clusterMember, err error) {
	for i, at := range addresses {
		if err := checkAddress(at); err != nil {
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
		l := &clusterMember{address: at}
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
func keepShares(members []*clusterMember) {
	var all []int
	for _, l := range members {
		if l.primary == nil {
			if len(l.self.slots) == 0 {
				return
			}
			all = append(all, l.self.slots...)
		}
	}
	slices.Sort(all)
	if len(all) != core.SlotCount || len(slices.Compact(all)) != core.SlotCount {
		return
	}
	for _, l := range members {
		if l.primary == nil {
			l.slots = l.self.slots
		}
	}
}

// knows reports whether two servers are in the same cluster.
func (l *clusterMember) knows(o *clusterMember) bool {
	return slices.ContainsFunc(l.known, func(n *clusterNode) bool { return n.id == o.self.id })
}

// fits reports whether the server has its planned role, or none yet.
func (l *clusterMember) fits(first *clusterMember) bool {
	switch {
	case len(l.known) > 1 && !l.knows(first):
		return false
	case l.self.primary:
		return len(l.self.slots) == 0 || l.primary == nil && slices.Equal(l.self.slots, l.slots)
	}
	return l.primary != nil && l.self.primaryID == l.primary.self.id
}

// survey checks all servers before anything is changed. startOver means that some have other roles but none has data,
// so all can be reset.
func (s *clusterView) survey(members []*clusterMember) (startOver bool, err error) {
	at := map[string]string{} // address by id
	for _, l := range members {
		if err := s.inspect(l); err != nil {
			return false, err
		}
		if other := at[l.self.id]; other != "" {
			return false, fmt.Errorf("%s and %s are the same server", other, l.address)
		}
		at[l.self.id] = l.address
	}
	keepShares(members)
	keys, whole := "", ""
	for _, l := range members {
		served := 0
		for _, n := range l.known {
			if served += len(n.slots); at[n.id] == "" {
				return false, fmt.Errorf("%s is in a cluster already, with %s. CLUSTER RESET, sent to it, takes it out", l.address, n.address)
			}
		}
		if served == core.SlotCount {
			whole = l.address
		}
		if l.keys > 0 {
			if keys = l.address; l.self.primary && len(l.self.slots) == 0 {
				return false, fmt.Errorf("%s has data, and only an empty server can become part of a new cluster", l.address)
			}
		}
		startOver = startOver || !l.fits(members[0])
	}
	switch {
	case !startOver:
		return false, nil
	case keys != "" && !slices.ContainsFunc(members, func(l *clusterMember) bool { return len(l.known) > 1 }):
		return false, fmt.Errorf("%s has data, and only an empty server can become part of a new cluster, unless the primaries already cover all slots (CLUSTER ADDSLOTSRANGE)", keys)
	case keys != "":
		return false, fmt.Errorf("%s is in a cluster already, and has data: cachesrv cluster add brings other servers into that", keys)
	case whole != "":
		return false, fmt.Errorf("%s already belongs to a cluster that serves all slots: use cachesrv cluster add to add servers to it", whole)
	}
	return true, nil
}

// inspect queries a server's state.
func (s *clusterView) inspect(l *clusterMember) error {
	c, err := s.dial(l.address)
	if err != nil {
		return err
	}
	defer c.close()
	if l.known, err = c.nodes(); err != nil {
		return err
	}
	has, err := c.keyspace()
	if err != nil {
		return err
	}
	l.keys, l.remote = has.total(), c.remote()
	i := slices.IndexFunc(l.known, func(n *clusterNode) bool { return n.self })
	if i < 0 {
		return fmt.Errorf("%s did not identify itself in its list of cluster nodes", l.address)
	}
	l.self = l.known[i]
	return nil
}

func (s *clusterView) create(members []*clusterMember) error {
	startOver, err := s.survey(members)
	if err == nil && startOver {
		s.say("These servers belong to an incomplete cluster without data: starting over")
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
	err = forAll(members, func(l *clusterMember) error {
		if l.primary != nil || len(l.self.slots) > 0 {
			return nil
		}
		return s.retry(l.address, "CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(l.slots[0]), strconv.Itoa(l.slots[len(l.slots)-1]))
	})
	if err != nil {
		return err
	}
	for _, l := range members {
		if l.primary == nil {
			s.say("%s is a primary and serves the slots %s", l.address, spans(l.slots))
		}
	}
	meet, err := s.meetCommand(members)
	if err == nil {
		err = forAll(members[1:], func(l *clusterMember) error {
			if l.knows(members[0]) {
				return nil
			}
			return s.retry(l.address, meet...)
		})
	}
	if err != nil {
		return err
	}
	err = forAll(members, func(l *clusterMember) error {
		if l.primary == nil || !l.self.primary {
			return nil
		}
		return s.retry(l.address, "CLUSTER", "REPLICATE", l.primary.self.id)
	})
	if err != nil {
		return err
	}
	for _, l := range members {
		if l.primary != nil {
			s.say("%s is a replica of %s", l.address, l.primary.address)
		}
	}
	if err := s.settle(); err != nil {
		return err
	}
	s.say("The cluster is ready. Clients need the address of any of its servers.")
	return nil
}

// maxParallel is the number of servers that are contacted concurrently.
const maxParallel = 8

// forAll calls do for every server, with bounded concurrency.
func forAll[S any](servers []S, do func(S) error) error {
	var all sync.WaitGroup
	errs, seats := make([]error, len(servers)), make(chan struct{}, maxParallel)
	for i, l := range servers {
		seats <- struct{}{}
		all.Add(1)
		engine.Go("server of a cluster", hclog.Default(), func() {
			defer func() { <-seats; all.Done() }()
			errs[i] = engine.Catch("server of a cluster", hclog.Default(), func() error { return do(l) })
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// meetCommand returns the CLUSTER MEET for the seed node, with an address that the other servers can reach.
func (s *clusterView) meetCommand(members []*clusterMember) ([]string, error) {
	if err := s.refresh(); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(s.nodes, func(n *clusterNode) bool { return n.self })
	if i < 0 {
		return nil, fmt.Errorf("%s did not identify itself in its list of cluster nodes", s.link.address)
	}
	host, port, _ := net.SplitHostPort(s.link.conn.RemoteAddr().String()) // MEET takes no host names
	far := slices.IndexFunc(members, func(l *clusterMember) bool { return l.remote })
	if far >= 0 && net.ParseIP(host).IsLoopback() {
		if host, _, _ = net.SplitHostPort(s.nodes[i].address); net.ParseIP(host) == nil || net.ParseIP(host).IsLoopback() {
			return nil, fmt.Errorf("%s cannot reach %s: start the latter with --bind='* -::*', and use an address that other hosts can reach", members[far].address, s.link.address)
		}
	}
	return []string{"CLUSTER", "MEET", host, port, s.nodes[i].control}, nil
}

// createPollInterval is the interval for polling the cluster's progress.
const createPollInterval = 20 * time.Millisecond

// transientErrors occur while a node is joining or the cluster is electing a Raft leader.
var transientErrors = []string{"not joined yet", "joining one", "try again", "choosing their leader", "Unknown node"}

// retry repeats a command while it fails with a transient error.
func (s *clusterView) retry(address string, words ...string) error {
	return s.retryOn(transientErrors, address, words...)
}

// retryOn repeats a command while its error contains one of the texts.
func (s *clusterView) retryOn(texts []string, address string, words ...string) error {
	for begin := time.Now(); ; time.Sleep(createPollInterval) {
		_, err := s.at(address, words...)
		if err == nil || time.Since(begin) > clusterTimeout || !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) }) {
			return err
		}
	}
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
func (s *clusterView) settle() error {
	for begin := time.Now(); ; time.Sleep(createPollInterval) {
		info, err := s.link.text("CLUSTER", "INFO")
		if err == nil && strings.Contains(info, "cluster_state:ok") {
			return nil
		}
		if time.Since(begin) > clusterTimeout {
			return errors.Join(errors.New("the cluster does not serve all slots yet: run cachesrv cluster status for details"), err)
		}
	}
}
