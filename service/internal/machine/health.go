//go:build linux

// The conditions of a server, as it reports them in INFO.

package machine

import (
	"slices"
	"strings"
)

// Health is the zero value for a healthy server, and for one of an earlier release.
type Health struct {
	Conditions []string
	Reason     string
	NotReady   bool
	StepDown   bool // a primary that should give up its role
	Election   Election
}

// Election says how suitable a replica is for a promotion. Lower is better.
type Election int

// The values of Election.
const (
	ElectNormal Election = iota
	ElectLater           // loses among replicas with equal data
	ElectLast            // loses to every healthy replica that is in sync
	ElectNever
)

// The conditions behind Stalled.
const (
	conditionStalled     = "stalled"
	conditionDiskStalled = "disk-stalled"
)

var elections = map[string]Election{"later": ElectLater, "last": ElectLast, "never": ElectNever}

func parseHealth(lines map[string]string) Health {
	h := Health{Reason: lines["health_reason"], NotReady: lines["health_ready"] == "0", StepDown: lines["health_step_down"] == "1", Election: elections[lines["health_election"]]}
	if list := lines["health_conditions"]; list != "" && list != "none" {
		h.Conditions = strings.Split(list, ",")
	}
	return h
}

// Stalled reports whether a script or the disk holds the server up, so that it cannot complete a FAILOVER.
func (h Health) Stalled() bool {
	return slices.Contains(h.Conditions, conditionStalled) || slices.Contains(h.Conditions, conditionDiskStalled)
}
