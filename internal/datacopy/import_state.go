// The state that cluster import copies besides keys. The replication stream has it only in records that clients cannot send,
// so it is read from the old cluster before the keys, and again while writes are paused.

package datacopy

import (
	"cmp"
	"context"
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/client"
)

// errImportBusy asks for another cutover: the old cluster does not finish its work in progress while writes are paused.
var errImportBusy = errors.New("the old cluster has work in progress")

// withState runs f with new connections to both clusters, since earlier ones may have timed out.
func (i *clusterImport) withState(ctx context.Context, f func() error) error {
	old := make([]*client.Node, len(i.shards))
	for n, s := range i.shards {
		old[n] = s.node
	}
	i.state.from, i.state.to = &endpoint{address: i.From.Address, options: i.From.Client}, &endpoint{address: i.To.Address, options: i.To.Client}
	defer i.state.from.close()
	defer i.state.to.close()
	if err := errors.Join(i.state.from.connectNodes(ctx, old), i.state.to.connectNodes(ctx, i.nodes)); err != nil {
		return err
	}
	return f()
}

// connectNodes connects to the primaries among nodes.
func (e *endpoint) connectNodes(ctx context.Context, nodes []*client.Node) error {
	e.owners = make([]*client.Conn, core.SlotCount)
	for _, n := range nodes {
		if !n.Primary || len(n.Slots) == 0 {
			continue
		}
		l, err := e.options.Dial(ctx, n.Address)
		if err != nil {
			return err
		}
		e.nodes = append(e.nodes, l)
		for _, slot := range n.Slots {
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
func (i *clusterImport) finish(ctx context.Context, old []*client.Conn, patient bool) error {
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
	for _, db := range used.Databases() {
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
