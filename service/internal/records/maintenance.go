//go:build linux

// Maintenance: service updates, and modifications that wait for a maintenance window.

package records

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// Pending has the requested values that wait for the maintenance window, in the form of a request.
type Pending struct {
	NodeType string `json:",omitempty"`
	Engine   string `json:",omitempty"`
	Version  string `json:",omitempty"`
	// Parameters is a parameter group that was requested together with Engine or Version, and may depend on them.
	Parameters string `json:",omitempty"`

	Nodes       *int     `json:",omitempty"` // with the next three: the size of a Memcached cluster
	RemoveNodes []string `json:",omitempty"`
	AZMode      string   `json:",omitempty"`
	NewZones    []string `json:",omitempty"`

	AutomaticFailover *bool                                 `json:",omitempty"`
	MultiAZ           *bool                                 `json:",omitempty"`
	TLS               *bool                                 `json:",omitempty"`
	TLSMode           string                                `json:",omitempty"`
	ClusterMode       string                                `json:",omitempty"`
	Logs              []api.LogDeliveryConfigurationRequest `json:",omitempty"`
}

// ServiceUpdate is an installed binary that some nodes did not run when it was detected. Updates are cumulative, so only
// the newest one changes.
type ServiceUpdate struct {
	Name     string
	Released time.Time
	Version  string `json:",omitempty"` // as the binary reports it, if that is known
	// Host and Binary identify the file that the leader had, by its size and modification time.
	Host, Binary string
	Actions      []*UpdateAction
}

// The statuses of an UpdateAction.
const (
	UpdateNotApplied = "not-applied"
	UpdateWaiting    = "waiting-to-start"
	UpdateInProgress = "in-progress"
	UpdateStopping   = "stopping"
	UpdateStopped    = "stopped"
	UpdateComplete   = "complete"
)

// UpdateAction is the progress of an update on one cache.
type UpdateAction struct {
	Cache     Key
	Created   time.Time // of the cache, since names are reused
	Status    string
	Available time.Time
	Modified  time.Time // of Status
	Requested bool      `json:",omitempty"` // the operator has applied it, so it does not wait for the window
	Outdated  []string  `json:",omitempty"` // the nodes that still run another binary
}

// ActionOf returns the action for a cache, or nil if the update does not concern it.
func (u *ServiceUpdate) ActionOf(c *Cache) *UpdateAction {
	for _, a := range u.Actions {
		if a.Cache == KeyOf(c) && a.Created.Equal(c.Created) {
			return a
		}
	}
	return nil
}

// Next returns the action as it is once the cache has settled with these outdated nodes.
func (a UpdateAction) Next(c *Cache, outdated []string, now time.Time) UpdateAction {
	status := UpdateNotApplied
	switch {
	case len(outdated) == 0:
		status = UpdateComplete
	case a.Status == UpdateStopping || a.Status == UpdateStopped:
		status = UpdateStopped
	case c.LosesDataOnRestart():
	case a.Requested || DuringWeekly(c.MaintenanceWindow, now):
		status = UpdateInProgress
	}
	if a.Outdated = outdated; status != a.Status {
		a.Status, a.Modified = status, now
	}
	return a
}

// LosesDataOnRestart reports whether a shard has neither a disk nor a standby.
func (c *Cache) LosesDataOnRestart() bool {
	return !c.Kind().Persistent && slices.ContainsFunc(c.Shards, func(sh *Shard) bool { return len(sh.Nodes) == 1 })
}
