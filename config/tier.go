// Settings of data tiering, and memcached's options for extstore.

package config

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

const minTierSize = 1 << 20

func tierRows() []Row {
	return []Row{
		{Name: "tier-dir", Kind: Text("path", nil), Engines: Both, Memcached: "-o ext_path",
			Doc: "Directory, on a local SSD, for values that do not fit into maxmemory. Its contents do not survive a restart. Requires `tier-size` and `maxmemory`, and cannot be combined with `memory-file`."},
		{Name: "tier-size", Kind: Mem(0, math.MaxInt64), Default: "0", Engines: Both, Live: true, Memcached: "-o ext_path",
			Doc: "Limit on the files in tier-dir, at least 1mb. Values can fill 85% of it; the rest is for compaction."},
		{Name: "tier-min-value-size", Kind: Mem(0, math.MaxInt32), Default: "64", Engines: Both, Memcached: "-o ext_item_size",
			Doc: "Smaller values always stay in memory."},
		{Name: "tier-stress", Kind: Bool(), Default: "no", Engines: Both,
			Doc: "Suspend every command until all values have moved to disk (for testing)."},
	}
}

// extPathFlag is the source of tier-dir if it comes from memcached's option.
const extPathFlag = "-o ext_path"

// TierIsOptional reports whether the server should start without a disk tier that cannot be used. That holds for
// ext_path, which earlier versions accepted and ignored.
func (s *Settings) TierIsOptional() bool { return s.Source("tier-dir").Name == extPathFlag }

func (s *Settings) checkTier() error {
	var problem string
	switch {
	case s.Get("tier-dir") == "" && s.Int("tier-size") != 0:
		return &Error{s.Source("tier-size"), "tier-size", errors.New("requires tier-dir")}
	case s.Get("tier-dir") == "" || s.TierIsOptional():
		return nil
	case s.Int("tier-size") < minTierSize:
		problem = "requires a tier-size of at least 1mb"
	case s.Int("maxmemory") == 0:
		problem = "requires maxmemory: values move to disk only when that is reached"
	case s.Get("memory-file") != "":
		problem = "cannot be combined with memory-file: a warm restart would lose the values on disk"
	default:
		return nil
	}
	return &Error{s.Source("tier-dir"), "tier-dir", errors.New(problem)}
}

// takeExtPath reads FILE:SIZE[:BUCKET]. The segments go to the directory FILE.tier, so that memcached's own file is left
// alone.
func takeExtPath(m *memArgs, arg string) error {
	path, rest, _ := strings.Cut(arg, ":")
	size, _, _ := strings.Cut(rest, ":")
	unit := -1
	if size != "" {
		unit = strings.IndexByte("mgtp", size[len(size)-1]|0x20)
	}
	n, shift := atoi(size), 20+10*unit
	switch {
	case unit < 0 || n <= 0 || n > math.MaxInt64>>shift:
		m.note(fmt.Sprintf("-o ext_path=%s is ignored, and values stay in memory: the size must be a number with M, G, T or P", arg))
	case m.tiered:
		m.note(fmt.Sprintf("-o ext_path=%s is ignored: only the first path is used", arg))
	default:
		m.tiered = true
		m.set("tier-dir", path+".tier")
		m.set("tier-size", strconv.FormatInt(n<<shift, 10))
	}
	return nil
}

func takeExtItemSize(m *memArgs, arg string) error {
	m.set("tier-min-value-size", strconv.FormatInt(min(atoi(arg), math.MaxInt32), 10))
	return nil
}

// tunesExtstore is for the other ext_ options.
func tunesExtstore(m *memArgs, _ string) error {
	m.note("the ext_… options of -o other than ext_path and ext_item_size are accepted but ignored: the disk tier needs no tuning")
	return nil
}
