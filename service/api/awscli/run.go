// Running a command line to its exit status.

package awscli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"
)

// The exit statuses of the AWS CLI.
const (
	statusFailed  = 255
	statusRefused = 254 // the service returned an error
	statusUsage   = 252
)

const usageLine = "cachesrv aws [options] <service> <subcommand> [parameters]\nFor help, run: cachesrv aws help, or cachesrv aws elasticache <subcommand> help"

// Surroundings are the environment and the streams of a command.
type Surroundings struct {
	Out, Err io.Writer
	Getenv   func(string) string
}

// usageError is an invalid command line.
type usageError struct{ text string }

func (e *usageError) Error() string { return e.text }

func usage(format string, values ...any) error { return &usageError{fmt.Sprintf(format, values...)} }

// refusal is an error response of the service.
type refusal struct {
	action, code, message string
}

func (e *refusal) Error() string {
	return fmt.Sprintf("An error occurred (%s) when calling the %s operation: %s", e.code, e.action, e.message)
}

// Run executes the arguments after "aws" and returns the exit status.
func Run(ctx context.Context, args []string, s Surroundings) int {
	err := run(ctx, args, s)
	var wrong *usageError
	var refused *refusal
	switch {
	case err == nil:
		return 0
	case errors.As(err, &wrong):
		fmt.Fprintf(s.Err, "\nusage: %s\n\naws: error: %s\n", usageLine, wrong.text)
		return statusUsage
	case errors.As(err, &refused):
		fmt.Fprintf(s.Err, "\n%v\n", err)
		return statusRefused
	}
	fmt.Fprintf(s.Err, "\n%v\n", err)
	return statusFailed
}

func run(ctx context.Context, args []string, s Surroundings) error {
	c, err := parse(args)
	if err != nil {
		return err
	}
	if c.help {
		return c.printHelp(s.Out)
	}
	if c.skeleton != "" {
		return c.printSkeleton(s.Out)
	}
	show, err := c.printer()
	if err != nil {
		return err
	}
	form, err := c.form()
	if err != nil {
		return err
	}
	client, err := newClient(c, s.Getenv)
	if err != nil {
		return err
	}
	defer func() {
		if client.warning != "" {
			fmt.Fprintln(s.Err, "warning:", client.warning)
		}
	}()
	if c.waiter != nil {
		return client.await(ctx, c.waiter, form)
	}
	begun := time.Now()
	result, err := client.whole(ctx, c, form)
	if err != nil {
		return err
	}
	if !c.noWait && c.service == elasticache {
		if err := client.follow(ctx, c.action, begun, result, s.Err); err != nil {
			return err
		}
		if err := checkFailover(c.action.Name, form, result); err != nil {
			return err
		}
	}
	return show(s.Out, result)
}

// whole returns all pages of a response, unless the options limit it.
func (c *client) whole(ctx context.Context, cmd *command, form url.Values) (*answer, error) {
	if p, lists := paging(cmd.action); p != nil && !cmd.noPaginate && !form.Has(p.Marker) && !form.Has(p.Limit) {
		return c.pages(ctx, cmd, form, p, lists)
	}
	return c.call(ctx, cmd.action, form)
}
