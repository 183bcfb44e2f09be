// The sub-command aws: Amazon's command line, for the service on this machine.

package main

import (
	"context"
	"os"
	"os/signal"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service/api/awscli"
)

func awsCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "aws elasticache|cloudwatch|application-autoscaling|logs|sns subcommand [--options]",
		Short: "Create, modify and describe the caches of a service, using AWS CLI syntax",
		Long: `Create, modify and describe the caches of a service, using AWS CLI syntax.

Requests go to the local service (` + awscli.DefaultEndpoint + `) unless --endpoint-url or AWS_ENDPOINT_URL is set. If the service requires credentials,
they are read from the same sources as in the AWS CLI. Commands wait for the operation to complete unless --no-wait is given.`,
		Example: `  cachesrv aws elasticache create-replication-group --replication-group-id shop --engine redis --num-cache-clusters 3
  cachesrv aws elasticache modify-replication-group --replication-group-id shop --num-cache-clusters 5
  cachesrv aws elasticache describe-replication-groups --query 'ReplicationGroups[].NodeGroups[].PrimaryEndpoint.Address' --output text
  cachesrv aws cloudwatch list-metrics --namespace AWS/ElastiCache
  cachesrv aws help`,
		DisableFlagParsing: true, // these options are not flags of ours
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 1 && (args[0] == "--help" || args[0] == "-h") {
				return c.Help()
			}
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
			defer stop()
			around := awscli.Surroundings{Out: c.OutOrStdout(), Err: c.ErrOrStderr(), Getenv: os.Getenv}
			if status := awscli.Run(ctx, args, around); status != 0 {
				return &exitStatus{status: status}
			}
			return nil
		},
	}
}
