// The sub-commands service drain and undrain: taking a host out of service for maintenance.

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service/api"
)

const drainPoll = 200 * time.Millisecond

func serviceDrainCommand() *cobra.Command {
	var e regionEndpoint
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "drain HOST",
		Short: "Move the primaries off a host before maintenance, and place nothing new there",
		Long: `Move the primaries off a host before maintenance, and place nothing new there.

HOST is an address from cachesrv service hosts; the port is optional. Its primaries hand over to replicas on other hosts without losing
writes, and the gateways of serverless caches move. Its replicas stay. The command waits for that, and fails with a list of what could
not be moved. Either way, the host stays drained until cachesrv service undrain.`,
		Example: `  cachesrv service drain 10.0.0.2 && ssh 10.0.0.2 reboot`,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			var out api.DrainHostOutput
			if err := e.call(c, &out, "drain-host", "--address", args[0]); err != nil {
				return err
			}
			err := awaitDrained(*out.Host, timeout, func() ([]api.Host, error) {
				var out api.DescribeHostsOutput
				err := e.call(c, &out, "describe-hosts")
				return out.Hosts, err
			})
			if err == nil {
				fmt.Fprintf(c.OutOrStdout(), "%s is drained\n", out.Host.Address)
			}
			return err
		},
	}
	c.Flags().StringVar(&e.url, "endpoint-url", "", "URL of the service, if it is not on the default local port")
	c.Flags().DurationVar(&timeout, "timeout", 5*time.Minute, "how long to wait for the primaries to move")
	return c
}

// awaitDrained polls until nothing more can move off a host. A failed poll is repeated, because the leader may be changing.
func awaitDrained(h api.Host, timeout time.Duration, describe func() ([]api.Host, error)) error {
	pending := func(n api.HostCacheNode) bool { return n.DrainStatus == "pending" }
	var failure error
	for end := time.Now().Add(timeout); slices.ContainsFunc(h.CacheNodes, pending) && time.Now().Before(end); {
		time.Sleep(drainPoll)
		var hosts []api.Host
		if hosts, failure = describe(); failure != nil {
			continue
		}
		address := h.Address
		h = api.Host{Address: address}
		for _, one := range hosts {
			if one.Address == address && one.DrainStatus != "" {
				h.DrainStatus, h.CacheNodes = one.DrainStatus, append(h.CacheNodes, one.CacheNodes...)
			}
		}
		if h.DrainStatus == "" {
			return fmt.Errorf("%s has been undrained or removed meanwhile", address)
		}
	}
	if failure != nil {
		return failure
	}
	var left []string
	for _, n := range h.CacheNodes {
		if n.DrainStatus != "" {
			left = append(left, fmt.Sprintf("  %s (%s): %s", n.CacheClusterId, n.CurrentRole, n.DrainMessage))
		}
	}
	if len(left) > 0 {
		return fmt.Errorf("%s gets no new nodes, but these could not be moved:\n%s", h.Address, strings.Join(left, "\n"))
	}
	return nil
}

func serviceUndrainCommand() *cobra.Command {
	var e regionEndpoint
	c := &cobra.Command{
		Use:   "undrain HOST",
		Short: "Let a drained host have new nodes and primaries again; none moves back",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return e.call(c, nil, "undrain-host", "--address", args[0])
		},
	}
	c.Flags().StringVar(&e.url, "endpoint-url", "", "URL of the service, if it is not on the default local port")
	return c
}
