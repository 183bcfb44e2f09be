// The state that cluster import copies besides keys. The replication stream has it only in records that clients cannot send,
// so it is read from the old cluster before the keys, and again while writes are paused.

package main

import (
	"cmp"
	"context"
	"errors"

	"github.com/cachesrv/cachesrv/core"
)

// errImportBusy asks for another cutover: the old cluster does not finish its work in progress while writes are paused.
var errImportBusy = errors.New("the old cluster has work in progress")

// withState runs f with new connections to both clusters, since earlier ones may have timed out.
func (i *clusterImport) withState(f func() error) error {
	old := make([]*clusterNode, len(i.shards))
	for n, s := range i.shards {
		old[n] = s.node
	}
	i.state.from, i.state.to = &copyEndpoint{flags: i.from}, &copyEndpoint{flags: i.to}
	defer i.state.from.close()
	defer i.state.to.close()
	if err := errors.Join(i.state.from.connectNodes(old), i.state.to.connectNodes(i.nodes)); err != nil {
		return err
	}
	return f()
}

// connectNodes connects to the primaries among nodes.
func (e *copyEndpoint) connectNodes(nodes []*clusterNode) error {
	e.owners = make([]*clusterLink, core.SlotCount)
	for _, n := range nodes {
		if !n.primary || len(n.slots) == 0 {
			continue
		}
		l, err := e.flags.dial(n.address)
		if err != nil {
			return err
		}
		e.nodes = append(e.nodes, l)
		for _, slot := range n.slots {
			e.owners[slot] = l
		}
	}
	for slot, l := range e.owners {
		e.owners[slot] = cmp.Or(l, e.nodes[0]) // a slot without an owner has no keys
	}
	return e.openStates()
}

// finish compares the keys, and copies and compares the state. Writes are paused. With patient set it returns errImportBusy
// rather than lose work in progress.
func (i *clusterImport) finish(ctx context.Context, old []*clusterLink, patient bool) error {
	s := &i.state
	entries, err := s.readSource(ctx, true)
	if err != nil {
		return err
	}
	if patient && len(uncopied(entries)) > 0 {
		return errImportBusy
	}
	if err := i.compare(ctx, old); err != nil {
		return err
	}
	used, err := s.from.keyspace()
	if err != nil {
		return err
	}
	for _, db := range used.databases() {
		if err := s.copyAllKeyStates(ctx, db); err != nil {
			return err
		}
	}
	if err := s.finish(ctx, entries); err != nil {
		return err
	}
	s.report()
	return nil
}
