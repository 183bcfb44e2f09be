// The sub-command service allow: names for networks, from which clients may connect to caches.

package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service/api/awscli"
)

func serviceAllowCommand() *cobra.Command {
	var remove bool
	var endpoint string
	c := &cobra.Command{
		Use:   "allow [NAME [NETWORK...]]",
		Short: "Set the networks from which clients may connect to caches in a security group",
		Long: `Set the networks from which clients may connect to caches in the security group NAME.

A cache without security groups uses the names of its subnets instead. Clients outside these networks are refused, and are disconnected
when the networks change. Without NETWORK arguments, the command shows the current networks.`,
		Example: `  cachesrv service allow sg-office 10.1.0.0/16 192.168.7.9
  cachesrv aws elasticache create-replication-group --replication-group-id shop --security-group-ids sg-office …
  cachesrv service allow`,
		RunE: func(c *cobra.Command, args []string) error {
			words := []string{"elasticache", "describe-allowed-networks"}
			if len(args) > 1 || remove {
				words[1] = "allow-networks"
			}
			if len(args) > 0 {
				words = append(words, "--name", args[0])
			}
			if len(args) > 1 {
				words = append(append(words, "--networks"), args[1:]...)
			}
			if endpoint != "" {
				words = append(words, "--endpoint-url", endpoint)
			}
			around := awscli.Surroundings{Out: c.OutOrStdout(), Err: c.ErrOrStderr(), Getenv: os.Getenv}
			if status := awscli.Run(c.Context(), words, around); status != 0 {
				return &exitStatus{status: status}
			}
			return nil
		},
	}
	c.Flags().BoolVar(&remove, "remove", false, "delete the entry for NAME")
	c.Flags().StringVar(&endpoint, "endpoint-url", "", "URL of the service, if it is not on the default local port")
	return c
}
