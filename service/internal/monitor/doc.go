// Package monitor collects the metrics and logs of nodes.
package monitor
