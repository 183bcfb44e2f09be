// clusterFlags: the connection options of the subcommands that administer servers.

package main

import (
	"cmp"
	"fmt"
	"net"
	"os"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/internal/client"
)

type clusterFlags struct {
	addr, user, password string
	source               net.IP
	secure               secureFlags
}

func addClusterFlags(c *cobra.Command, addr bool) *clusterFlags {
	f := &clusterFlags{}
	flags := c.Flags()
	if addr {
		flags.StringVar(&f.addr, "addr", "127.0.0.1:6379", "address of any node of the cluster")
	}
	flags.StringVar(&f.user, "user", "", "user")
	flags.StringVar(&f.password, "password", "", "password; prefer the REDISCLI_AUTH environment variable")
	flags.IPVar(&f.source, "source", nil, "local address to connect from, for nodes with allow-from")
	f.secure.add(flags)
	return f
}

// seed returns the node in the positional argument, as redis-cli takes it, or in --addr.
func (f *clusterFlags) seed(args []string) string {
	if len(args) > 0 {
		return args[0]
	}
	return f.addr
}

func (f *clusterFlags) options() (client.Options, error) {
	secure, err := f.secure.config("") // the client sets each node's name
	return client.Options{User: f.user, Password: cmp.Or(f.password, os.Getenv("REDISCLI_AUTH")), Source: f.source, TLS: secure}, err
}

// run returns a RunE that calls do with an Admin that prints its progress.
func (f *clusterFlags) run(do func(c *cobra.Command, a *admin.Admin, args []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		o, err := f.options()
		if err != nil {
			return err
		}
		return do(c, &admin.Admin{Client: o, Progress: func(e admin.Event) { fmt.Fprintln(c.OutOrStdout(), e.Message) }}, args)
	}
}
