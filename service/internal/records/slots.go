//go:build linux

// The hash slots of shards.

package records

import (
	"iter"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
)

func (c *Cache) LosesShards() bool {
	for _, sh := range c.Shards {
		if len(sh.Staying()) == 0 {
			return true
		}
	}
	return false
}

func SlotCount(text string) (count int) {
	for first, last := range SlotRanges(text) {
		count += last - first + 1
	}
	return count
}

// MisplacedSlots returns the number of slots to migrate until the remaining shards have equal shares.
func (c *Cache) MisplacedSlots() (count int) {
	stay := 0
	for _, sh := range c.Shards {
		if len(sh.Staying()) > 0 {
			stay++
		}
	}
	for _, sh := range c.Shards {
		share := 0
		if len(sh.Staying()) > 0 {
			share = (core.SlotCount + stay - 1) / stay
		}
		count += max(0, SlotCount(sh.Slots)-share)
	}
	return count
}

// SlotRanges iterates over the ranges of a text such as 0-5460,8192. An invalid range yields -1, -1.
func SlotRanges(text string) iter.Seq2[int, int] {
	return func(yield func(first, last int) bool) {
		for part := range strings.SplitSeq(text, ",") {
			if part == "" {
				continue
			}
			from, to, isRange := strings.Cut(part, "-")
			if !isRange {
				to = from
			}
			first, a := strconv.Atoi(from)
			last, b := strconv.Atoi(to)
			if a != nil || b != nil || first > last || last >= core.SlotCount {
				first, last = -1, -1
			}
			if !yield(first, last) {
				return
			}
		}
	}
}
