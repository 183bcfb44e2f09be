// The end of a primary: its replicas get everything first, since one of them may take over.

package redis

import (
	"context"
	"fmt"
	"time"
)

// behind are the replicas that have not acknowledged an offset.
func (r *replicas) behind(end uint64) (list []*replicaLink) {
	for _, l := range r.online() {
		if l.has() < end {
			list = append(list, l)
		}
	}
	return list
}

// awaitReplicas waits for them, for shutdown-timeout at most. Writes are held back.
func (e *Engine) awaitReplicas(ctx context.Context) {
	if _, _, follows := e.follower.primary(); follows || len(e.replicas.online()) == 0 {
		return // without replicas, or with a stream that is not this server's
	}
	end := e.changelog.End()
	if timeout := time.Duration(e.settings.Int("shutdown-timeout")) * time.Second; timeout > 0 && len(e.replicas.behind(end)) > 0 {
		e.log.Info("Waiting for replicas before shutting down.")
		e.stopping.deadline.Store(time.Now().Add(timeout).UnixMilli())
		defer e.stopping.deadline.Store(0)
		e.changelog.Say([]byte("REPLCONF"), []byte("GETACK"), []byte("*"))
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		e.replicas.reach(ctx, end)
	}
	if ctx.Err() != nil {
		return
	}
	late := e.replicas.behind(end)
	for _, l := range late {
		e.log.Warn("Lagging replica: it does not have everything", "replica", l.name(), "offset", l.has(), "of", end)
	}
	all := max(len(e.replicas.online()), len(late))
	e.log.Info(fmt.Sprintf("%d of %d replicas are in sync when shutting down.", all-len(late), all))
}

// reach returns when no replica is behind an offset.
func (r *replicas) reach(ctx context.Context, end uint64) {
	tick := time.NewTicker(heirTick)
	defer tick.Stop()
	for len(r.behind(end)) > 0 {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// begun reports that the server is shutting down.
func (s *stopping) begun() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cancel != nil
}
