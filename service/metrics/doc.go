// Package metrics stores the metrics that caches report each minute, and serves the CloudWatch API from them.
//
// A server's statistics (reading.go) become metrics through the table in metric.go. The store appends them to the
// node's file for the day (store.go, frame.go), and a request selects and aggregates them (series.go, expression.go,
// answers.go). Alarms do the same each minute (alarm.go).
//
// No time series database is used. prometheus/tsdb keeps a write-ahead log and memory for every series, and brings some
// forty modules. Here all metrics of a node arrive together, once a minute, and are read for few nodes at a time. A
// file per node and day needs no log, compaction or memory: a node's minute takes about 130 bytes, expiring a day
// removes a file, and damage to a file affects no other.
//
// Store.mu guards the index of nodes, and Alarms.mu the alarms. Neither is held while the other is taken. Events are
// recorded while Alarms.mu is held.
package metrics
