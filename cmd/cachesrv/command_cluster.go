// The subcommands cluster create, status, add, remove and rebalance.

package main

import (
	"errors"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/internal/admin"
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
	c.RunE = f.run(func(c *cobra.Command, a *admin.Admin, args []string) error {
		return a.Create(c.Context(), admin.CreateOptions{Addresses: args, Replicas: *replicas})
	})
	return c
}

func clusterStatus() *cobra.Command {
	c := &cobra.Command{
		Use:   "status [address]",
		Short: "Show the nodes of a cluster and any problems; exit status 1 if there are problems",
		Args:  cobra.MaximumNArgs(1),
	}
	f := addClusterFlags(c, true)
	c.RunE = f.run(func(c *cobra.Command, a *admin.Admin, args []string) error {
		status, err := a.Status(c.Context(), f.seed(args))
		if err != nil {
			return err
		}
		return printStatus(c.OutOrStdout(), status)
	})
	return c
}

// printStatus returns exit status 1 if there are problems.
func printStatus(out io.Writer, status admin.Status) error {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "SERVER\tROLE\tSLOTS\tKEYS\tID")
	for _, shard := range status.Shards {
		printNode(w, shard.Primary, "primary")
		for _, r := range shard.Replicas {
			printNode(w, r, "  replica")
		}
	}
	if err := w.Flush(); err != nil || len(status.Problems) == 0 {
		return err
	}
	fmt.Fprintln(out)
	for _, p := range status.Problems {
		fmt.Fprintln(out, p.Message)
	}
	return &exitStatus{status: 1}
}

func printNode(w io.Writer, n admin.NodeStatus, role string) {
	keys := "-"
	if n.Down {
		role += ", down"
	} else if n.Err == nil {
		keys = fmt.Sprint(n.Keys)
	}
	fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\n", n.Address, role, len(n.Slots), keys, n.ID)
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
	c.RunE = f.run(func(c *cobra.Command, a *admin.Admin, args []string) error {
		return a.Add(c.Context(), admin.AddOptions{Seed: f.addr, Address: args[0], ReplicaOf: *of})
	})
	return c
}

func clusterRemove() *cobra.Command {
	c := &cobra.Command{
		Use:   "remove address",
		Short: "Remove a server from a cluster, after migrating its slots to the other primaries",
		Args:  oneAddress,
	}
	f := addClusterFlags(c, true)
	c.RunE = f.run(func(c *cobra.Command, a *admin.Admin, args []string) error {
		_, err := a.Remove(c.Context(), admin.RemoveOptions{Seed: f.addr, Address: args[0]})
		return err
	})
	return c
}

func clusterRebalance() *cobra.Command {
	c := &cobra.Command{
		Use:   "rebalance [address]",
		Short: "Spread slots evenly across primaries",
		Long: `Migrate slots and their keys until they are spread evenly across the primaries. The cluster keeps serving, and clients are redirected.
Unassigned slots, such as those of a lost server that was removed, are assigned too.`,
		Args: cobra.MaximumNArgs(1),
	}
	f := addClusterFlags(c, true)
	without := c.Flags().StringSlice("without", nil, "addresses of primaries to drain of all slots before removal")
	c.RunE = f.run(func(c *cobra.Command, a *admin.Admin, args []string) error {
		_, err := a.Rebalance(c.Context(), admin.RebalanceOptions{Seed: f.seed(args), Without: *without})
		return err
	})
	return c
}
