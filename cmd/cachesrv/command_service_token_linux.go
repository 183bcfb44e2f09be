// The sub-command service token: the password with which an IAM user logs in to a cache.

package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/awscli"
)

func serviceTokenCommand() *cobra.Command {
	var login api.Login
	var profile string
	c := &cobra.Command{
		Use:   "token USER CACHE",
		Short: "Print a token with which an IAM user can log in to a cache for 15 minutes",
		Long: `Print a token with which an IAM user can log in to a cache for 15 minutes.

The token is signed with the access key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or in the AWS credentials file. The service is not contacted.`,
		Example: `  REDISCLI_AUTH=$(cachesrv service token app shop) redis-cli --tls --cacert ca.pem -h HOST --user app`,
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			key, err := awscli.FindKey(profile, os.Getenv)
			if err != nil {
				return err
			}
			if key.ID == "" || key.Secret == "" {
				return errors.New("no access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or pass --profile")
			}
			login.User, login.Cache = args[0], args[1]
			login.Region = cmp.Or(login.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"), "us-east-1")
			_, err = fmt.Fprintln(c.OutOrStdout(), login.Token(key, time.Now()))
			return err
		},
	}
	c.Flags().BoolVar(&login.Serverless, "serverless", false, "CACHE is a serverless cache")
	c.Flags().StringVar(&login.Region, "region", "", "region of the service; the default is AWS_REGION, AWS_DEFAULT_REGION or us-east-1")
	c.Flags().StringVar(&profile, "profile", "", "profile of the AWS credentials file")
	return c
}
