// The sub-command service recover: a service goes on after most of its hosts have been lost.

package main

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service"
)

const recoverWarning = `Changes through the API that this host had not received are lost, and so are writes that only the lost hosts had.
If the other hosts are in fact running with a quorum, there will be two services, and both will accept writes.`

func serviceRecoverCommand() *cobra.Command {
	var dir string
	var force bool
	c := &cobra.Command{
		Use:   "recover",
		Short: "Make this host the only voter, after more than half of the voters were lost for good",
		Long: `Make this host the only voter, after more than half of the voters were lost for good.

Stop the service on one surviving host, run this there, and start the service again. The caches keep running meanwhile.

` + recoverWarning + `

The secret of the hosts is replaced. On every other host, stop the service, remove the directory "hosts" in its directory,
copy the new secret there, and start it with --host, --zone and --join. It keeps the nodes that have not been replaced.`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if !force {
				return errors.New("not confirmed. " + recoverWarning + "\nTo proceed, add --force")
			}
			dir, err := filepath.Abs(dir)
			if err != nil {
				return err
			}
			secret, err := service.RecoverQuorum(dir, serviceLog())
			if err == nil {
				fmt.Fprintf(c.OutOrStdout(), "This host is the only voter now: start the service again. Other hosts join it with the new %s\n", secret)
			}
			return err
		},
	}
	c.Flags().StringVar(&dir, "dir", "/var/lib/cachesrv/service", "directory of the service")
	c.Flags().BoolVar(&force, "force", false, "accept what may be lost")
	return c
}
