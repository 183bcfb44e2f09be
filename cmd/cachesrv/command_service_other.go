//go:build !linux

// The sub-command service, where there is none.

package main

import (
	"errors"

	"github.com/spf13/cobra"
)

func serviceCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "service",
		Short: "Run a self-hosted service with the ElastiCache API (Linux only)",
		RunE:  func(*cobra.Command, []string) error { return errors.New("the service needs Linux") },
	}
}

func gatewayCommand() *cobra.Command {
	c := serviceCommand()
	c.Use, c.Hidden = "gateway", true
	return c
}
