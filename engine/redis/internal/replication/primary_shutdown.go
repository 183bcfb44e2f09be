// Shutdown of a primary: its replicas catch up first, since one of them may be promoted.

package replication

import (
	"context"
	"fmt"
	"time"
)

// behind returns the online replicas that have not acknowledged an offset.
func (r *Primary) behind(end uint64) (list []*ReplicaLink) {
	for _, l := range r.Online() {
		if l.AckedOffset() < end {
			list = append(list, l)
		}
	}
	return list
}

// AwaitReplicas waits up to shutdown-timeout for the replicas to catch up. The caller has paused writes.
func (mgr *Manager) AwaitReplicas(ctx context.Context) {
	if mgr.Replica.Following.Load() || len(mgr.Primary.Online()) == 0 {
		return // no replicas, or the stream comes from another primary
	}
	end := mgr.Changes.End()
	if timeout := time.Duration(mgr.settings.Int("shutdown-timeout")) * time.Second; timeout > 0 && len(mgr.Primary.behind(end)) > 0 {
		mgr.log.Info("Waiting for replicas before shutting down.")
		mgr.ShutdownDeadline.Store(time.Now().Add(timeout).UnixMilli())
		defer mgr.ShutdownDeadline.Store(0)
		mgr.Changes.Say([]byte("REPLCONF"), []byte("GETACK"), []byte("*"))
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		mgr.Primary.awaitOffset(ctx, end)
	}
	if ctx.Err() != nil {
		return
	}
	late := mgr.Primary.behind(end)
	for _, l := range late {
		mgr.log.Warn("Lagging replica: it does not have everything", "replica", l.name(), "offset", l.AckedOffset(), "of", end)
	}
	all := max(len(mgr.Primary.Online()), len(late))
	mgr.log.Info(fmt.Sprintf("%d of %d replicas are in sync when shutting down.", all-len(late), all))
}

// awaitOffset returns when no replica is behind an offset.
func (r *Primary) awaitOffset(ctx context.Context, end uint64) {
	tick := time.NewTicker(catchUpPoll)
	defer tick.Stop()
	for len(r.behind(end)) > 0 {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
