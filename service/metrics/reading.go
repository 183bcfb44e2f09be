// Reading: the statistics of a server and its host at one time, by name.

package metrics

import (
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// Reading is the statistics of a node.
type Reading struct {
	Node    Node
	Figures map[string]float64
}

// InfoFigures reads the reply of INFO. cmdstat_get:calls=1,usec=9 becomes cmdstat_get.calls and cmdstat_get.usec;
// role:master becomes role.master.
func InfoFigures(text string) map[string]float64 {
	figures := map[string]float64{}
	for line := range strings.SplitSeq(text, "\r\n") {
		name, value, is := strings.Cut(line, ":")
		if !is {
			continue
		}
		if v, err := strconv.ParseFloat(value, 64); err == nil {
			figures[name] = v
			continue
		}
		if name == "role" || name == "master_link_status" {
			figures[name+"."+value] = 1
			continue
		}
		for part := range strings.SplitSeq(value, ",") {
			if key, value, is := strings.Cut(part, "="); is {
				if v, err := strconv.ParseFloat(value, 64); err == nil {
					figures[name+"."+key] = v
				}
			}
		}
		addReplicaLag(figures, name, value)
	}
	return figures
}

// StatsFigures reads the lines of memcached's stats.
func StatsFigures(lines []string) map[string]float64 {
	figures := map[string]float64{}
	for _, line := range lines {
		if words := strings.Fields(line); len(words) == 3 {
			if v, err := strconv.ParseFloat(words[2], 64); err == nil {
				figures[words[1]] = v
			}
		}
	}
	return figures
}

// MachineFigures reads the host's counters from Linux, and omits those that are unavailable. The boot time identifies
// the host.
func MachineFigures() map[string]float64 {
	figures := map[string]float64{machineProcessors: float64(runtime.NumCPU())}
	if text, err := os.ReadFile("/proc/stat"); err == nil {
		line, rest, _ := strings.Cut(string(text), "\n")
		_, started, _ := strings.Cut(rest, "\nbtime ")
		started, _, _ = strings.Cut(started, "\n")
		if v, err := strconv.ParseFloat(started, 64); err == nil {
			figures[machineStart] = v
		}
		for i, word := range strings.Fields(line) {
			v, err := strconv.ParseFloat(word, 64)
			if err != nil || i > 8 { // guest time is already included in user time
				continue
			}
			figures["machine.ticks"] += v
			if i != 4 && i != 5 { // idle, waiting for disks
				figures["machine.busy"] += v
			}
		}
	}
	if text, err := os.ReadFile("/proc/meminfo"); err == nil {
		for line := range strings.SplitSeq(string(text), "\n") {
			if words := strings.Fields(line); len(words) == 3 {
				if v, err := strconv.ParseFloat(words[1], 64); err == nil {
					figures["machine."+strings.TrimSuffix(words[0], ":")] = v * 1024
				}
			}
		}
	}
	return figures
}

const (
	machineStart      = "machine.btime"
	machineProcessors = "machine.processors"
)

// span is two readings of a node, from which its metrics are made. before is nil after a start.
type span struct {
	now, before map[string]float64
	time        time.Duration
	families    Families
	called      []string // see commands
}

// gauge returns none if the server does not report the value.
func (s *span) gauge(name string) float64 {
	if v, is := s.now[name]; is {
		return v
	}
	return none
}

// grown returns the increase of a counter. A decrease means that it was reset.
func (s *span) grown(name string) float64 {
	now, is := s.now[name]
	if !is || s.before == nil {
		return none
	}
	if before := s.before[name]; before <= now {
		return now - before
	}
	return now
}
