// The sub-command leave: scaling a group in, one member at a time.

package main

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/internal/admin"
)

func leaveCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "leave address...",
		Short: "Remove members from a group of Redis servers before they are shut down",
		Long: `Remove members from a group of Redis servers before they are shut down.

Each member is sent SENTINEL LEAVE, the primary last, and only while every replica that stays is in sync. A removed member
keeps running, and joins again if it is restarted. Addresses that are not members are skipped, so the command can be repeated.`,
		Example: `  cachesrv leave 10.0.0.4:6379 10.0.0.5:6379 --addr=10.0.0.1:6379`,
		Args:    cobra.MinimumNArgs(1),
	}
	f := addClusterFlags(c, false)
	c.Flags().StringVar(&f.addr, "addr", "127.0.0.1:6379", "address of a member that stays")
	timeout := c.Flags().Duration("timeout", time.Minute, "how long each step waits for the group to be in sync")
	c.RunE = f.run(func(c *cobra.Command, a *admin.Admin, args []string) error {
		return a.Leave(c.Context(), admin.LeaveOptions{Seed: f.addr, Addresses: args, Timeout: *timeout})
	})
	return c
}
