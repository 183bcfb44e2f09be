// The subcommand cluster import: online migration of another cluster's data.

package main

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/internal/datacopy"
)

func clusterImportCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "import address",
		Short: "Import the data of a running Redis Cluster, and replicate its changes until cutover",
		Long: `Import the data of a running Redis Cluster. address is any of its nodes; --addr is any node of the new cluster, which may have
a different number of primaries. The old cluster keeps serving its clients during the import.

All data is copied, then changes are replicated. When you press Enter, or immediately with --finish, writes to the old cluster are paused, the
last changes are copied, and the two clusters are compared. Then switch your clients to the new cluster.

State such as functions, indexes and tags is copied too. What cannot be copied is named, and is an error unless you pass --allow-loss.`,
		Example: `  cachesrv cluster import 10.0.0.1:6379 --addr=10.0.1.1:6379`,
		Args:    oneAddress,
	}
	var o datacopy.ImportOptions
	from, to := &clusterFlags{}, addClusterFlags(c, true)
	flags := c.Flags()
	flags.StringVar(&from.user, "from-user", "", "user of the old cluster")
	flags.StringVar(&from.password, "from-password", "", "password of the old cluster")
	fromTLS := flags.Bool("from-tls", false, "connect to the old cluster with TLS")
	flags.DurationVar(&o.Pause, "pause", time.Minute, "how long writes to the old cluster are paused for the cutover")
	flags.IntVar(&o.Check, "check", 1000, "number of keys whose values are compared; all key names are compared")
	finish := flags.Bool("finish", false, "cut over as soon as all data is copied")
	flags.BoolVar(&o.AllowLoss, "allow-loss", false, allowLossHelp)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		from.secure = to.secure
		from.secure.on = *fromTLS
		o.From.Address, o.To.Address = args[0], to.addr
		if o.From.Client, err = from.options(); err != nil {
			return err
		}
		if o.To.Client, err = to.options(); err != nil {
			return err
		}
		o.Progress, o.Cutover = printCopyProgress(c, !*finish, "\nPress Enter to cut over.")
		ctx, stop := untilInterrupt(c.Context())
		defer stop()
		_, err = datacopy.Import(ctx, o)
		return err
	}
	return c
}
