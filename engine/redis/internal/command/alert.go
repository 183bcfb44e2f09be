// Alerts: the conditions that make the dispatcher check requests more closely.

package command

// The reasons for which the dispatcher looks twice at a request. While there are none, they cost one load of a word that nobody writes.
const (
	AlertMonitor     uint32 = 1 << iota // somebody is shown the commands
	AlertPause                          // clients are paused
	AlertLoading                        // the data is being loaded
	AlertUnsaved                        // snapshots fail
	AlertUnlogged                       // the append-only file cannot be written
	AlertFewReplicas                    // fewer than min-replicas-to-write
	AlertReplica                        // this is a replica
	AlertSizes                          // the size of each request or reply matters to COMMANDLOG
	AlertImport                         // data is being imported
	AlertHotKeys                        // HOTKEYS is tracking
)
