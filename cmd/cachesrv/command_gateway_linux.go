// The subcommand gateway, which the service starts for each serverless cache.

package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service"
)

func gatewayCommand() *cobra.Command {
	var settingsFile, pidFile string
	c := &cobra.Command{
		Use:    "gateway",
		Short:  "Run the gateway of a serverless cache (started by the service)",
		Hidden: true,
		Args:   noArguments,
		RunE: func(*cobra.Command, []string) error {
			if settingsFile == "" {
				return errors.New("a gateway needs the settings file that the service writes for it: set --config")
			}
			return service.RunGateway(settingsFile, pidFile, releaseStartMemory)
		},
	}
	c.Flags().StringVar(&settingsFile, "config", "", "settings file")
	c.Flags().StringVar(&pidFile, "pidfile", "", "file that holds the process ID while the gateway runs")
	return c
}
