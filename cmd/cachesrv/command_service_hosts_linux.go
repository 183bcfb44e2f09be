// The sub-command service hosts: the machines of a service, and what runs there.

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/awscli"
)

func serviceHostsCommand() *cobra.Command {
	var endpoint string
	c := &cobra.Command{
		Use:   "hosts",
		Short: "List the hosts of the service with their zone, state, free memory and nodes",
		Long: `List the hosts of the service with their zone, state, memory available for caches, and nodes. Primaries are marked with an asterisk.

A silent host has not responded for several seconds, and its primaries do not accept writes. After cachesrv service drain, a host is
draining while it has primaries or gateways, and then drained. In scripts, use cachesrv aws elasticache describe-hosts.`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			words := []string{"elasticache", "describe-hosts", "--output", "json"}
			if endpoint != "" {
				words = append(words, "--endpoint-url", endpoint)
			}
			var text bytes.Buffer
			if status := awscli.Run(c.Context(), words, awscli.Surroundings{Out: &text, Err: c.ErrOrStderr(), Getenv: os.Getenv}); status != 0 {
				return &exitStatus{status: status}
			}
			var out api.DescribeHostsOutput
			if err := json.Unmarshal(text.Bytes(), &out); err != nil {
				return err
			}
			return printHosts(c.OutOrStdout(), out.Hosts)
		},
	}
	c.Flags().StringVar(&endpoint, "endpoint-url", "", "URL of the service, if it is not on the default local port")
	return c
}

func printHosts(out io.Writer, hosts []api.Host) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "HOST\tZONE\tSTATE\tMEMORY LEFT\tNODES")
	for _, h := range hosts {
		memory := "not known"
		if h.MemoryMB != nil && h.MemoryLeftMB != nil {
			memory = fmt.Sprintf("%d of %d MB", *h.MemoryLeftMB, *h.MemoryMB)
		}
		nodes := make([]string, len(h.CacheNodes))
		for i, n := range h.CacheNodes {
			if nodes[i] = n.CacheClusterId; n.CurrentRole == "primary" {
				nodes[i] += "*"
			}
		}
		state := h.Status
		if h.DrainStatus != "" {
			state += "," + h.DrainStatus
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", h.Address, h.AvailabilityZone, state, memory, strings.Join(nodes, " "))
	}
	return w.Flush()
}
