// The sub-command copy: all data of one Redis server or cluster into another, with ordinary commands only.

package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/internal/datacopy"
)

const allowLossHelp = "go on, and succeed, if the source cannot show or the target cannot take state such as indexes or tags"

func copyCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "copy FROM TO",
		Short: "Copy all keys and their state from one running Redis server or cluster to another, and compare the two",
		Long: `Copy all databases, with their TTLs, and all other state, such as functions, indexes and tags, from one running Redis server or
cluster to another. Keys are read with SCAN and DUMP, so this also works where replication is blocked, as on ElastiCache. Users and
settings are not copied.

FROM and TO are host:port or redis://user:password@host:port (rediss:// for TLS); of a cluster, name any node. The passwords can
also be given in CACHESRV_FROM_PASSWORD and CACHESRV_TO_PASSWORD.

Keys that change during the copy are copied again if the source allows CLIENT TRACKING. With --follow that goes on until you press
Enter: stop the writers, press Enter, and start them on the target. At the end every key is compared by value and TTL, and so is
the state. The exit status is 0 only if nothing is missing or different. State that the source cannot show or the target cannot
take is named, and is an error unless you pass --allow-loss.`,
		Example: `  cachesrv copy old.example.com:6379 127.0.0.1:6379
  cachesrv copy --follow rediss://app@old.example.com:6379 127.0.0.1:6379`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return fmt.Errorf("copy takes two addresses, FROM and TO, not %d", len(args))
			}
			return nil
		},
	}
	var o datacopy.CopyOptions
	var secure secureFlags
	flags := c.Flags()
	existing := flags.String("existing", string(datacopy.Refuse), "if the target has keys: refuse to start, keep its values, or replace them")
	follow := flags.Bool("follow", false, "keep copying changes until Enter is pressed")
	flags.BoolVar(&o.AllowLoss, "allow-loss", false, allowLossHelp)
	secure.add(flags)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if o.From, err = parseCopyAddress("FROM", args[0], secure); err != nil {
			return err
		}
		if o.To, err = parseCopyAddress("TO", args[1], secure); err != nil {
			return err
		}
		o.Existing = datacopy.Existing(*existing)
		o.Progress, o.Follow = printCopyProgress(c, *follow, " Stop the writers of the source, then press Enter.")
		ctx, stop := untilInterrupt(c.Context())
		defer stop()
		_, err = datacopy.Copy(ctx, o)
		return err
	}
	return c
}

// untilInterrupt returns a context that ends at the first signal. A second one ends the command at once.
func untilInterrupt(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}

// printCopyProgress returns a callback that prints events. With wait, it appends the prompt to the Following event, and
// closes the returned channel when the user then presses Enter.
func printCopyProgress(c *cobra.Command, wait bool, prompt string) (datacopy.Progress, <-chan struct{}) {
	var entered chan struct{}
	if wait {
		entered = make(chan struct{})
	}
	return func(e datacopy.Event) {
		if e.Step != datacopy.Following || !wait {
			fmt.Fprintln(c.OutOrStdout(), e.Message)
			return
		}
		fmt.Fprintln(c.OutOrStdout(), e.Message+prompt)
		engine.Go("terminal", hclog.Default(), func() { // ends with the process, since a terminal read cannot be interrupted
			_, _ = bufio.NewReader(c.InOrStdin()).ReadString('\n')
			close(entered)
		})
	}, entered
}

// parseCopyAddress reads host:port or a URL. Its errors never repeat the text, which may contain a password.
func parseCopyAddress(side, text string, secure secureFlags) (s datacopy.Server, err error) {
	if !strings.Contains(text, "://") {
		text = "redis://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.RawQuery != "" || u.Fragment != "" || strings.Trim(u.Path, "/0123456789") != "" {
		return s, fmt.Errorf("%s is neither host:port nor redis://user:password@host:port; special characters in a password must be percent-encoded", side)
	}
	if u.Path != "" && u.Path != "/" && u.Path != "/0" {
		return s, fmt.Errorf("%s names a database, but copy takes all of them and keeps their numbers", side)
	}
	switch u.Scheme {
	case "redis", "valkey":
	case "rediss", "valkeys":
		secure.on = true
	default:
		return s, fmt.Errorf("%s must begin with redis:// or rediss://", side)
	}
	password, _ := u.User.Password()
	f := clusterFlags{user: u.User.Username(), password: cmp.Or(password, os.Getenv("CACHESRV_"+side+"_PASSWORD")), secure: secure}
	if s.Client, err = f.options(); err != nil {
		return s, fmt.Errorf("%s: %w", side, err)
	}
	s.Address = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "6379"))
	return s, nil
}
