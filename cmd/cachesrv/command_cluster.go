// The subcommands cluster status, add and remove.

package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/core"
)

func clusterCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "cluster",
		Short: "Create, inspect and resize a cluster",
		Long: `Create a cluster from servers that run with --cluster-enabled=yes, inspect it, and resize it online.

redis-cli --cluster works as well.`,
		Example: `  cachesrv cluster create 10.0.0.1:6379 10.0.0.2:6379 10.0.0.3:6379 10.0.0.4:6379 10.0.0.5:6379 10.0.0.6:6379 --replicas=1
  cachesrv cluster status --addr=10.0.0.1:6379
  cachesrv cluster add 10.0.0.7:6379 --addr=10.0.0.1:6379
  cachesrv cluster rebalance --addr=10.0.0.1:6379
  cachesrv cluster remove 10.0.0.7:6379 --addr=10.0.0.1:6379`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.SuggestionsMinimumDistance = 2
	c.AddCommand(clusterCreate(), clusterStatus(), clusterAdd(), clusterRemove(), clusterRebalance(), clusterImportCommand())
	return c
}

// oneAddress requires exactly one argument, a server's address.
func oneAddress(c *cobra.Command, args []string) error {
	if len(args) == 1 {
		return nil
	}
	return fmt.Errorf("%s takes the address of one server, as host:port (see %s --help)", c.CommandPath(), c.CommandPath())
}

// clusterView is a cluster seen from one of its nodes.
type clusterView struct {
	*clusterFlags
	out   io.Writer
	link  *clusterLink
	nodes []*clusterNode
}

func (f *clusterFlags) open(out io.Writer, address string) (*clusterView, error) {
	l, err := f.dial(address)
	if err != nil {
		return nil, err
	}
	s := &clusterView{clusterFlags: f, out: out, link: l}
	return s, s.refresh()
}

func (s *clusterView) say(format string, args ...any) { fmt.Fprintf(s.out, format+"\n", args...) }

// refresh fetches the current topology.
func (s *clusterView) refresh() (err error) {
	s.nodes, err = s.link.nodes()
	return err
}

// find returns a node by its address, a host name that reaches it, or a prefix of its ID.
func (s *clusterView) find(name string) (*clusterNode, error) {
	is := func(n *clusterNode) bool {
		return n.address == name || n.name == name || len(name) >= 6 && strings.HasPrefix(n.id, name)
	}
	i := slices.IndexFunc(s.nodes, is)
	if i < 0 && strings.Contains(name, ":") {
		if id, err := s.at(name, "CLUSTER", "MYID"); err == nil {
			i = slices.IndexFunc(s.nodes, func(n *clusterNode) bool { return n.id == id })
		}
	}
	if i >= 0 {
		return s.nodes[i], nil
	}
	return nil, fmt.Errorf("%s is not a node of this cluster: cachesrv cluster status lists the nodes", name)
}

// at sends one request to a node.
func (s *clusterView) at(address string, words ...string) (any, error) {
	l, err := s.dial(address)
	if err != nil {
		return nil, err
	}
	defer l.close()
	return l.do(words...)
}

func clusterStatus() *cobra.Command {
	c := &cobra.Command{
		Use:   "status [address]",
		Short: "Show the nodes of a cluster and any problems; exit status 1 if there are problems",
		Args:  cobra.MaximumNArgs(1),
	}
	f := addClusterFlags(c, true)
	f.patience = 2 * time.Second // status should report a slow node, not wait for it
	c.RunE = func(c *cobra.Command, words []string) error {
		s, err := f.openNamed(c.OutOrStdout(), words)
		if err != nil {
			return err
		}
		defer s.link.close()
		return s.status()
	}
	return c
}

// count fetches the key count of every node.
func (s *clusterView) count() {
	_ = forAll(s.nodes, func(n *clusterNode) error {
		if !n.down {
			var has keyspace
			has, n.silent = s.keyspaceAt(n.address)
			n.keys = has.total()
		}
		return nil
	})
}

func (s *clusterView) status() error {
	s.count()
	w := tabwriter.NewWriter(s.out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "SERVER\tROLE\tSLOTS\tKEYS\tID")
	var wrong []string
	served := 0
	for _, p := range s.nodes {
		if !p.primary {
			continue
		}
		served += len(p.slots)
		replicas := 0
		s.row(w, p, "primary")
		for _, r := range s.nodes {
			if r.primaryID == p.id {
				s.row(w, r, "  replica")
				if !r.down {
					replicas++
				}
			}
		}
		if len(p.slots) > 0 && replicas == 0 {
			wrong = append(wrong, fmt.Sprintf("%s has no replica: if it fails, its slots are not served", p.address))
		}
	}
	for _, n := range s.nodes {
		switch {
		case n.down:
			wrong = append(wrong, fmt.Sprintf("%s does not answer. If it will not come back: cachesrv cluster remove %s", n.address, n.address))
		case n.silent != nil:
			wrong = append(wrong, n.silent.Error())
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	switch info, err := s.link.text("CLUSTER", "INFO"); {
	case err != nil:
		return err
	case !strings.Contains(info, "cluster_raft_leader:\r"):
		if served < core.SlotCount {
			wrong = append(wrong, fmt.Sprintf("%d of %d slots are unassigned: run cachesrv cluster rebalance to assign them", core.SlotCount-served, core.SlotCount))
		}
	default: // this node may not know the previous owners
		wrong = append(wrong, "no quorum, so nothing can be decided: a majority of the Raft voters is unreachable. If they are permanently lost, send CLUSTER FAILOVER TAKEOVER to a surviving node")
	}
	if len(wrong) > 0 {
		s.say("")
		for _, line := range wrong {
			s.say("%s", line)
		}
		return &exitStatus{status: 1}
	}
	return nil
}

func (s *clusterView) row(w io.Writer, n *clusterNode, role string) {
	keys := "-"
	if n.down {
		role += ", down"
	} else if n.silent == nil {
		keys = fmt.Sprint(n.keys)
	}
	fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\n", n.address, role, len(n.slots), keys, n.id)
}

func clusterAdd() *cobra.Command {
	c := &cobra.Command{
		Use:   "add address",
		Short: "Add an empty server to a cluster",
		Long: `Add an empty server to a cluster: as a replica with --replica-of, otherwise as a primary. Run cachesrv cluster rebalance
to assign slots to a new primary.`,
		Args: oneAddress,
	}
	f := addClusterFlags(c, true)
	of := c.Flags().String("replica-of", "", "address of the primary to replicate")
	c.RunE = func(c *cobra.Command, args []string) error {
		s, err := f.open(c.OutOrStdout(), f.addr)
		if err != nil {
			return err
		}
		defer s.link.close()
		return s.add(args[0], *of)
	}
	return c
}

func (s *clusterView) add(address, of string) error {
	var primary *clusterNode
	if of != "" {
		var err error
		if primary, err = s.find(of); err != nil {
			return err
		}
		if !primary.primary {
			return fmt.Errorf("%s is a replica itself", of)
		}
	}
	l := &clusterMember{address: address}
	if err := s.inspect(l); err != nil {
		return err
	}
	// otherwise it has joined earlier and only lacks its role
	comes := !slices.ContainsFunc(s.nodes, func(n *clusterNode) bool { return n.id == l.self.id })
	if comes {
		switch {
		case len(l.known) > 1 || len(l.self.slots) > 0 && l.keys == 0: // a new node claims the slots of its keys
			return fmt.Errorf("%s is in another cluster already. CLUSTER RESET, sent to it, takes it out", address)
		case l.keys > 0:
			return fmt.Errorf("%s has data, and only an empty server can become part of a cluster", address)
		}
		meet, err := s.meetCommand([]*clusterMember{l})
		if err == nil {
			err = s.retry(address, meet...)
		}
		if err != nil {
			return err
		}
	}
	switch {
	case primary != nil:
	case comes || l.self.primary && len(l.self.slots) == 0:
		s.say("%s is part of the cluster. cachesrv cluster rebalance gives it slots", address)
		return nil
	default:
		s.say("%s is part of the cluster already", address)
		return nil
	}
	if err := s.retry(address, "CLUSTER", "REPLICATE", primary.id); err != nil {
		return err
	}
	s.say("%s is a replica of %s", address, primary.address)
	return nil
}

func clusterRemove() *cobra.Command {
	c := &cobra.Command{
		Use:   "remove address",
		Short: "Remove a server from a cluster, after migrating its slots to the other primaries",
		Args:  oneAddress,
	}
	f := addClusterFlags(c, true)
	c.RunE = func(c *cobra.Command, args []string) error {
		s, err := f.open(c.OutOrStdout(), f.addr)
		if err != nil {
			return err
		}
		defer s.link.close()
		return s.remove(args[0])
	}
	return c
}

func (s *clusterView) remove(name string) error {
	n, err := s.find(name)
	if err != nil {
		return err
	}
	if len(n.slots) > 0 && !n.down {
		if err := s.shift(balance(s.nodes, n.id)); err != nil {
			return err
		}
	}
	for _, r := range s.nodes { // its replicas move to the primary with the fewest
		if r.primaryID != n.id || r.down {
			continue
		}
		if to := s.fewestReplicas(n.id); to != nil {
			if err := s.retry(r.address, "CLUSTER", "REPLICATE", to.id); err != nil {
				return err
			}
			r.primaryID = to.id
			s.say("%s is a replica of %s now", r.address, to.address)
		}
	}
	if !n.down {
		if err := s.reset(n.address, len(n.slots) > 0); err != nil {
			return err
		}
	}
	if err := s.forget(n); err != nil && len(s.nodes) > 1 { // it may have left without the other nodes noticing
		return err
	}
	s.say("%s has been removed from the cluster", n.address)
	if n.down && len(n.slots) > 0 {
		s.say("Its %d slots are now unassigned: run cachesrv cluster rebalance to assign them, without data", len(n.slots))
	}
	return nil
}

// reset takes a node out of the cluster. One whose slots have just migrated may learn of that later than the node that
// reported it, and refuses until then, because it still has their keys.
func (s *clusterView) reset(address string, migrated bool) error {
	texts := transientErrors
	if migrated {
		texts = slices.Concat(texts, []string{"containing keys"})
	}
	return s.retryOn(texts, address, "CLUSTER", "RESET")
}

// forget removes a node that is down. It tries each node in turn, because the lost node's replicas refuse. The seed
// node comes first, since others may be unresponsive without being marked as down yet.
func (s *clusterView) forget(n *clusterNode) error {
	if _, err := s.link.do("CLUSTER", "FORGET", n.id); err == nil {
		return nil
	}
	last := errors.New("no other server answers")
	for _, o := range s.nodes {
		if o.id != n.id && !o.down {
			if _, last = s.at(o.address, "CLUSTER", "FORGET", n.id); last == nil {
				return nil
			}
		}
	}
	return last
}

// fewestReplicas finds the primary with the fewest replicas, other than except.
func (s *clusterView) fewestReplicas(except string) (best *clusterNode) {
	replicas := func(n *clusterNode) (count int) {
		for _, r := range s.nodes {
			if r.primaryID == n.id {
				count++
			}
		}
		return count
	}
	for _, n := range s.nodes {
		if n.primary && n.id != except && !n.down && (best == nil || replicas(n) < replicas(best)) {
			best = n
		}
	}
	return best
}
