// The sub-command arbiter: a member of a group that votes and holds no data.

package main

import (
	"errors"

	"github.com/spf13/cobra"
)

func arbiterCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "arbiter",
		Short: "Run an arbiter, which votes in a group but holds no data",
		Long: `Run an arbiter, which votes in a group but holds no data.

A group needs three members to survive the loss of one. With two servers, an arbiter is the third. It uses very few resources and can run
on an application host. Sentinel clients can query it for the primary, by default on the Sentinel port, 26379. It accepts the same
settings as the server.`,
		Example: `  cachesrv arbiter --group=orders --group-join=10.0.0.7:6379 --bind='* -::*' --group-secret=...`,
		Args:    noArguments,
	}
	addSettings(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		plan := planOf(c)
		plan.Defaults = map[string]string{"port": "26379", "group-arbiter": "yes", "save": "", "dbfilename": "arbiter.rdb"} // no server's snapshot is loaded
		if s, err := plan.Load(); err == nil && s.Get("group") == "" {
			return errors.New("an arbiter needs a group: set --group to its name and --group-join to the address of a member")
		}
		return startServer(&launch{plan: plan, style: plainStyle{}})
	}
	return c
}
