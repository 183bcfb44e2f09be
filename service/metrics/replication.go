// Metrics of replication. Only a primary knows of changes that have not reached a replica, so lag comes from there.

package metrics

import "strings"

// lagAtPrimary names the value with a replica's lag in milliseconds, as its primary reports it.
const lagAtPrimary = "primary.lag_ms"

func replicaLagFigure(address string) string { return "replica." + address + ".lag_ms" }

// addReplicaLag names the lag in a slaveN line of INFO by the replica's address, since N changes.
func addReplicaLag(figures map[string]float64, name, line string) {
	rest, isReplica := strings.CutPrefix(line, "ip=")
	if lag, known := figures[name+".lag_ms"]; isReplica && known && strings.Contains(line, ",state=online,") {
		address, _, _ := strings.Cut(rest, ",")
		figures[replicaLagFigure(address)] = lag
	}
}

// AddLag adds what a primary reports about the replica at an address to that replica's reading. A replica that did not
// answer has no Figures; it then gets a reading of its lag alone, since a stalled replica is what alarms are for.
func (r *Reading) AddLag(primary Reading, address string) {
	lag, known := primary.Figures[replicaLagFigure(address)]
	if !known {
		return
	}
	if r.Figures == nil {
		r.Figures = map[string]float64{}
	}
	r.Figures[lagAtPrimary] = lag
}

// onlyLag reports whether the node itself did not answer.
func (r *Reading) onlyLag() bool {
	_, known := r.Figures[lagAtPrimary]
	return known && len(r.Figures) == 1
}

// replicationLag is the age of the oldest change that a replica has not applied. A primary has none.
func replicationLag(s *span) float64 {
	if s.now["role.master"] == 1 {
		return none
	}
	if lag, known := s.now[lagAtPrimary]; known {
		return lag / 1000
	}
	if lag, known := s.now["slave_repl_lag_seconds"]; known {
		return lag
	}
	return s.gauge("master_link_down_since_seconds") // all that a server of an earlier release knows
}

// GlobalLag is the figure for the lag of a secondary member of a global datastore, in seconds.
const GlobalLag = "global.lag"

// globalLagMetric is stored only for the nodes that have that figure.
const globalLagMetric = "GlobalDatastoreReplicationLag"

// replicationBytes is the write load: the growth of the replication stream, however many replicas read it. The offset
// survives restarts and jumps in a full sync, so only two readings of a primary can be compared.
func replicationBytes(s *span) float64 {
	if s.now["role.slave"] == 1 {
		return 0
	}
	if s.before["role.master"] != 1 || s.now["master_repl_offset"] < s.before["master_repl_offset"] {
		return none
	}
	return s.grown("master_repl_offset")
}
