// Package cgroup reads the memory and CPU limits that Linux control groups, v1 and v2, impose on this process.
package cgroup

import (
	"io/fs"
	"math"
	"path"
	"strconv"
	"strings"
)

// Memory returns the lowest memory limit of the process's cgroups in bytes, or 0 without one. root is the file system
// that contains /proc and /sys.
func Memory(root fs.FS) int64 {
	least := int64(math.MaxInt64)
	take := func(text string) {
		// v1 reports no limit as the highest multiple of the page size, and v2 as "max".
		if n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64); err == nil && n > 0 && n < 1<<62 {
			least = min(least, n)
		}
	}
	for _, g := range groups(root, "memory") {
		for _, dir := range g.ancestors() {
			if g.old {
				take(read(root, path.Join(dir, "memory.limit_in_bytes")))
			} else {
				take(read(root, path.Join(dir, "memory.max")))
			}
		}
		for _, line := range lines(read(root, path.Join(g.dir, "memory.stat"))) {
			// v1: includes ancestors that are not visible here
			if n, found := strings.CutPrefix(line, "hierarchical_memory_limit "); found {
				take(n)
			}
		}
	}
	if least == math.MaxInt64 {
		return 0
	}
	return least
}

// Processors returns the lowest CPU quota in CPUs, or 0 without one. A process that exhausts it is throttled, with all
// its threads, until the next period, usually 100 ms.
func Processors(root fs.FS) float64 {
	least := math.Inf(1)
	for _, g := range groups(root, "cpu") {
		for _, dir := range g.ancestors() {
			quota, period, _ := strings.Cut(read(root, path.Join(dir, "cpu.max")), " ")
			if g.old {
				quota, period = read(root, path.Join(dir, "cpu.cfs_quota_us")), read(root, path.Join(dir, "cpu.cfs_period_us"))
			}
			most, none := strconv.ParseInt(strings.TrimSpace(quota), 10, 64) // no limit is -1 in v1, and "max" in v2
			of, wrong := strconv.ParseInt(strings.TrimSpace(period), 10, 64)
			if none == nil && wrong == nil && most > 0 && of > 0 {
				least = min(least, float64(most)/float64(of))
			}
		}
	}
	if math.IsInf(least, 1) {
		return 0
	}
	return least
}

// Available returns the lower of the cgroup limit and the machine's memory, or 0 if neither is known.
func Available(root fs.FS) int64 {
	limit := Memory(root)
	for _, line := range lines(read(root, "proc/meminfo")) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "MemTotal:" {
			if kb, err := strconv.ParseInt(f[1], 10, 64); err == nil && (limit == 0 || kb<<10 < limit) {
				return kb << 10
			}
		}
	}
	return limit
}

// group is the process's cgroup in one hierarchy.
type group struct {
	top, dir string // the mount, and the group's directory in it
	old      bool   // cgroup v1
}

// ancestors returns the directories of the cgroup and of its ancestors.
func (g group) ancestors() (dirs []string) {
	for dir := g.dir; ; dir = path.Dir(dir) {
		dirs = append(dirs, dir)
		if dir == g.top || len(dir) <= len(g.top) {
			return dirs
		}
	}
}

// groups finds the v1 and v2 hierarchies that may have a controller, such as memory.
func groups(root fs.FS, what string) (found []group) {
	within := map[string]string{} // by the kind of the mount
	for _, line := range lines(read(root, "proc/self/cgroup")) {
		if f := strings.SplitN(line, ":", 3); len(f) == 3 {
			switch {
			case f[1] == "":
				within["cgroup2"] = f[2]
			case has(f[1], what):
				within["cgroup"] = f[2]
			}
		}
	}
	for _, line := range lines(read(root, "proc/self/mountinfo")) {
		place, kind, _ := strings.Cut(line, " - ")
		at, of := strings.Fields(place), strings.Fields(kind)
		if len(at) < 5 || len(of) < 3 {
			continue
		}
		own, member := within[of[0]]
		if !member || of[0] == "cgroup" && !has(of[2], what) {
			continue
		}
		g := group{top: strings.TrimPrefix(unescape.Replace(at[4]), "/"), old: of[0] == "cgroup"}
		// The mount's root is some cgroup, in a container often the process's own.
		shown := strings.TrimSuffix(unescape.Replace(at[3]), "/")
		below, inside := strings.CutPrefix(own+"/", shown+"/")
		if !inside || strings.HasPrefix(own, "/..") {
			below = ""
		}
		g.dir = path.Join(g.top, below)
		found = append(found, g)
	}
	return found
}

// unescape reverses the octal escapes of mountinfo.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

func has(list, word string) bool {
	for w := range strings.SplitSeq(list, ",") {
		if w == word {
			return true
		}
	}
	return false
}

func read(root fs.FS, name string) string {
	text, _ := fs.ReadFile(root, name)
	return string(text)
}

func lines(text string) []string { return strings.Split(strings.TrimSuffix(text, "\n"), "\n") }
