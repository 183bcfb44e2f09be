//go:build linux

// Running the operations of package admin on the nodes of a cache.

package controller

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"github.com/cachesrv/cachesrv/engine/certs"
	"github.com/cachesrv/cachesrv/internal/admin"
	"github.com/cachesrv/cachesrv/internal/client"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// clusterAdmin is the part of admin.Admin that the controller uses.
type clusterAdmin interface {
	Create(context.Context, admin.CreateOptions) error
	Add(context.Context, admin.AddOptions) error
	Rebalance(context.Context, admin.RebalanceOptions) (admin.Result, error)
	Remove(context.Context, admin.RemoveOptions) (admin.Result, error)
}

// adminFactory returns a clusterAdmin that connects with the options. Tests substitute a fake cluster.
type adminFactory func(client.Options) clusterAdmin

func newAdmin(o client.Options) clusterAdmin { return &admin.Admin{Client: o} }

// runCluster runs an operation as a job, which is canceled if the host of a node at one of the addresses is lost.
func (ctl *controller) runCluster(c *records.Cache, name string, addresses []string, op func(context.Context, clusterAdmin) error, then func(err error)) {
	o := client.Options{User: machine.ServiceUser, Password: c.Secret}
	if ctl.s.NetworkRules().NodesAllowFrom(c) != "" { // which need not include this host's default address
		o.Source = net.ParseIP(c.FallbackNode().Address)
	}
	ctl.startJob("cluster "+name, func(ctx context.Context) error {
		if c.TLS {
			roots, err := certs.Authorities(ctl.s.CA.Path())
			if err != nil {
				return err
			}
			o.TLS = &tls.Config{RootCAs: roots}
		}
		return op(ctx, ctl.newAdmin(o))
	}, then)
	for _, n := range c.Processes() {
		if slices.Contains(addresses, c.HostPort(n.Address)) {
			ctl.job.needs = append(ctl.job.needs, n.ID)
		}
	}
}
