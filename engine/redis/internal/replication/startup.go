// What outlives a restart: where the data lies in the history that it belongs to. Snapshots say so of themselves, as those of redis-server do.

package replication

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
)

// CurrentOrigin is where the data lies at this moment; known is false if nobody can tell. The store is held exclusively, and the follower's step.
func (mgr *Manager) CurrentOrigin() (o snapshot.Origin) {
	if mgr.Changes.isComplete() {
		h := mgr.Changes.History()
		o.ID, o.Foreign, o.Was = h.ID, h.Foreign, h.Was
		o.Offset, o.DB = mgr.Changes.Position()
	}
	return o
}

// ResumeHistory has the change log go on where the loaded data lies. A primary begins a new history there: replicas may have seen changes that were lost with its end.
func (mgr *Manager) ResumeHistory() {
	o := &mgr.Origin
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

// StartRole makes the server what it is to be, once the data is loaded.
func (mgr *Manager) StartRole() error {
	mgr.Replica.FindDiscarded()
	if !mgr.StartsAsReplica() {
		mgr.recoverFromReplicas()
		return nil
	}
	return mgr.followAtStart()
}

// StartsAsReplica tells whether the data may be another server's.
func (mgr *Manager) StartsAsReplica() bool {
	return mgr.settings.Get("replicaof") != "" || mgr.Group.On
}

// followAtStart begins to follow the primary that the settings name, or the server's group, once the data is loaded.
func (mgr *Manager) followAtStart() error {
	if mgr.Group.On {
		mgr.markRestored(mgr.Origin.Known()) // that of a former primary has gone to its replicas
		return mgr.joinGroup()
	}
	from := mgr.configuredPrimary("replicaof")
	if from == nil {
		return nil
	}
	mgr.markRestored(mgr.Origin.Foreign)
	return mgr.Replica.follow(from, false)
}

// configuredPrimary gives the server that a setting names, nil if that is empty.
func (mgr *Manager) configuredPrimary(setting string) *primaryLink {
	host, text, ok := strings.Cut(mgr.settings.Get(setting), " ")
	if !ok {
		return nil
	}
	port, _ := strconv.Atoi(text) // the setting has been checked
	return &primaryLink{host: host, port: port}
}

// markRestored takes note of where the data that a replica starts with comes from. elsewhere: others have it too, so it need not be kept when it is replaced.
func (mgr *Manager) markRestored(elsewhere bool) {
	f := mgr.Replica
	f.mu.Lock()
	defer f.mu.Unlock()
	f.restored = mgr.Origin.Known()
	f.unique = !elsewhere && mgr.HasKeys()
}

func (mgr *Manager) HasKeys() bool { return mgr.store.Items() > 0 }
