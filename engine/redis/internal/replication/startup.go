// Startup: restoring the replication position and the role. Snapshots record the position, as those of redis-server do.

package replication

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
)

// CurrentOrigin returns the current replication position, or the zero value if it is unknown. The caller holds
// Replica.Step, and the store exclusively.
func (mgr *Manager) CurrentOrigin() (o snapshot.Origin) {
	if mgr.hasPosition() {
		h := mgr.Changes.History()
		o.ID, o.Foreign, o.Was = h.ID, h.Foreign, h.Was
		o.Offset, o.DB = mgr.Changes.Position()
	}
	return o
}

// ResumeHistory continues the change log at the position of the loaded data. A primary starts a new history there,
// because replicas may have received changes that it lost when it stopped.
func (mgr *Manager) ResumeHistory() {
	o := &mgr.Origin
	if mgr.data.Fitter().Evicted() > 0 { // the data is not that of its position any more: other servers need a full sync
		*o = snapshot.Origin{Foreign: o.Foreign}
		mgr.Replica.markPartial()
	}
	if !o.Known() {
		return
	}
	if err := mgr.Changes.Adopt(changelog.History{ID: o.ID, Foreign: o.Foreign, Was: o.Was}, o.Offset, o.DB); err != nil {
		mgr.log.Warn("Cannot resume the replication history", "error", err)
		*o = snapshot.Origin{}
		return
	}
	if !mgr.StartsAsReplica() {
		mgr.Changes.Promote()
		if len(mgr.Primary.Former()) > 0 {
			mgr.ExpectReplicas()
		}
	}
}

// StartRole assumes the configured role once the data is loaded.
func (mgr *Manager) StartRole() error {
	mgr.Replica.FindDiscarded()
	if !mgr.StartsAsReplica() {
		mgr.recoverFromReplicas()
	} else if err := mgr.followAtStart(); err != nil {
		return err
	}
	mgr.Global.start()
	return nil
}

// StartsAsReplica reports whether the server starts as a replica, so that its data may come from another server.
func (mgr *Manager) StartsAsReplica() bool {
	return mgr.settings.Get("replicaof") != "" || mgr.Group.On || mgr.Global.ReadOnly()
}

// followAtStart starts replicating from the configured primary, or joins the group, once the data is loaded.
func (mgr *Manager) followAtStart() error {
	if mgr.Group.On {
		mgr.markRestored(mgr.Origin.Known()) // a former primary's data has been replicated
		return mgr.joinGroup()
	}
	from := mgr.configuredPrimary("replicaof")
	if from == nil { // the primary of a region that refuses writes
		mgr.markRestored(mgr.Origin.Known())
		return mgr.Replica.Promote()
	}
	mgr.markRestored(mgr.Origin.Foreign)
	return mgr.Replica.follow(from, false)
}

// configuredPrimary returns a link to the server that a setting names, or nil if the setting is empty.
func (mgr *Manager) configuredPrimary(setting string) *primaryLink {
	return linkFromSetting(mgr.settings.Get(setting))
}

// linkFromSetting returns a link to "host port", or nil if the value is empty.
func linkFromSetting(value string) *primaryLink {
	host, text, ok := strings.Cut(value, " ")
	if !ok {
		return nil
	}
	port, _ := strconv.Atoi(text) // the setting has been validated
	return &primaryLink{host: host, port: port, outside: true}
}

// markRestored records the origin of the data that a replica starts with. elsewhere means that other servers have it
// too, so it need not be saved before it is replaced.
func (mgr *Manager) markRestored(elsewhere bool) {
	f := mgr.Replica
	f.mu.Lock()
	defer f.mu.Unlock()
	f.restored = mgr.Origin.Known()
	f.unique = !elsewhere && mgr.HasKeys()
}

// markPartial records that keys were evicted while loading. The server then joins its group without a position, so that
// an election prefers any server that has one.
func (f *Replica) markPartial() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.partial = f.mgr.StartsAsReplica()
}

func (mgr *Manager) HasKeys() bool { return mgr.store.Items() > 0 }
