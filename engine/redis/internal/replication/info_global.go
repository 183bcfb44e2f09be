// The fields of a global datastore in the Replication section of INFO.

package replication

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// globalRows are part of ReplicationRows.
var globalRows = []infoRow{
	stat.Text("global_role", func(r *Report) any { return r.global.role }),
	stat.Text("global_epoch", func(r *Report) any {
		if !r.global.member() {
			return nil
		}
		return r.global.epoch
	}),
	stat.Text("global_upstream", func(r *Report) any {
		if l := linkFromSetting(r.global.upstream); l != nil {
			return l.address()
		}
		return nil
	}),
	stat.Gauge("global_link_status", "1 while this server receives the stream of the primary region.", "global_link_up", asSecondaryHead(func(_ *Global, l *primaryLink) any {
		switch {
		case l != nil && l.stage() == stageConnected:
			return stat.Shown{Text: "up", Value: 1}
		case l != nil && l.stage() == stageSync:
			return stat.Shown{Text: "sync"}
		}
		return stat.Shown{Text: "down"}
	})),
	stat.Text("global_link_error", asSecondaryHead(func(g *Global, l *primaryLink) any {
		if l == nil || l.stage() == stageConnected {
			return nil
		}
		if failure := l.failure.Load(); failure != nil && g.mgr.Replica.Fault() == "" {
			return oneLine(*failure)
		}
		return unlessEmpty(g.mgr.Replica.Fault())
	})),
	stat.Gauge("global_lag_ms", "Age of the oldest write of the primary region that this server lacks.", "global_lag_seconds", asSecondaryHead(func(g *Global, _ *primaryLink) any {
		lag := g.lag.current(g.mgr.clock())
		return stat.Shown{Text: strconv.FormatInt(lag.Milliseconds(), 10), Value: lag.Seconds()}
	})),
	stat.Text("global_discarded_file", func(r *Report) any {
		if file := r.mgr.Global.savedCopy.Load(); file != nil {
			return oneLine(*file)
		}
		return nil
	}),
	stat.Gauge("global_secondaries_missing", "Secondary regions that do not receive this server's stream.", "", func(r *Report) any {
		if !r.global.servesLinks() || !r.mgr.Replica.Leads() {
			return nil
		}
		return r.mgr.Global.missingRegions()
	}),
	stat.Text("global_slots", asClusterMember(func(_ *Manager, own *core.Slots) any {
		return unlessEmpty(strings.ReplaceAll(cluster.RangesOf(own).String(), " ", ","))
	})),
	stat.Gauge("global_foreign_keys", "Keys in slots that this node's shard does not serve: being imported, or kept for a secondary region.", "", asClusterMember(func(mgr *Manager, own *core.Slots) any {
		keys := 0
		for slot := range core.SlotCount {
			if !own.Has(slot) {
				keys += mgr.store.InSlot(slot)
			}
		}
		return keys
	})),
}

// asClusterMember shows a row only on a member in cluster mode. read gets the slots of its shard.
func asClusterMember(read func(mgr *Manager, own *core.Slots) any) func(*Report) any {
	return func(r *Report) any {
		if !r.global.member() || !r.mgr.clustered() {
			return nil
		}
		return read(r.mgr, new(r.mgr.Cluster.OwnSlots()))
	}
}

// asSecondaryHead shows a row only on the primary of a secondary region. Its link may be nil.
func asSecondaryHead(read func(g *Global, l *primaryLink) any) func(*Report) any {
	return func(r *Report) any {
		f := r.mgr.Replica
		if r.global.role != roleSecondary || !f.head.Load() {
			return nil
		}
		f.mu.Lock()
		l := f.link
		f.mu.Unlock()
		if l != nil && l.upstream == nil {
			l = nil
		}
		return read(&r.mgr.Global, l)
	}
}
