// The rows of package replication in INFO and in the metrics.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/stat"
)

func fromReplication(rows []stat.Row[*replication.Report]) (list []infoRow) {
	for _, row := range rows {
		list = append(list, infoRow{Name: row.Name, Kind: row.Kind, Help: row.Help, Metric: row.Metric, Read: func(r *reading) any { return row.Read(r.repl) }})
	}
	return list
}

// replicaRows are the metrics of each replica.
var replicaRows = each[replication.ReplicaStats]{label: "replica", rows: replication.ReplicaRows, visit: func(r *reading, one func(string, replication.ReplicaStats)) {
	for _, f := range r.repl.Replicas() {
		one(f.Name(), f)
	}
}}
