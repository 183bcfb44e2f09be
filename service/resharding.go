//go:build linux

// How far the slots of a group are on their way to other shards.

package service

import (
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/api"
)

// slotRanges are the first and last slots in a text such as 0-5460,8192. What is no slot comes as -1.
func slotRanges(text string) iter.Seq2[int, int] {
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

func slotCount(text string) (count int) {
	for first, last := range slotRanges(text) {
		count += last - first + 1
	}
	return count
}

// eachSlotOnce refuses node groups that leave out a slot, or have one twice.
func eachSlotOnce(groups []string) error {
	var taken [core.SlotCount]bool
	count := 0
	for _, text := range groups {
		for first, last := range slotRanges(text) {
			if first < 0 {
				return api.InvalidParameterValueException.New("Slots must be ranges within 0 to %d, such as 0-8191, not %q", core.SlotCount-1, text)
			}
			for slot := first; slot <= last; slot++ {
				if taken[slot] {
					return api.InvalidParameterValueException.New("Slot %d is in two node groups", slot)
				}
				taken[slot] = true
				count++
			}
		}
	}
	if count < core.SlotCount {
		return api.InvalidParameterValueException.New("The node groups must cover slots 0 to %d: %d are missing", core.SlotCount-1, core.SlotCount-count)
	}
	return nil
}

// misplaced is how many slots have to move until all shards that stay have as many.
func (c *cache) misplaced() (count int) {
	stay := 0
	for _, sh := range c.Shards {
		if len(sh.staying()) > 0 {
			stay++
		}
	}
	for _, sh := range c.Shards {
		share := 0
		if len(sh.staying()) > 0 {
			share = (core.SlotCount + stay - 1) / stay
		}
		count += max(0, slotCount(sh.Slots)-share)
	}
	return count
}

// resharding is the progress as callers see it; nil: no slots are to move.
func (c *cache) resharding() *api.ReshardingStatus {
	if !c.Unbalanced || c.Misplaced == 0 {
		return nil
	}
	return &api.ReshardingStatus{SlotMigration: &api.SlotMigration{ProgressPercentage: 100 * float64(c.Misplaced-min(c.Misplaced, c.misplaced())) / float64(c.Misplaced)}}
}

// countSlots is how often the progress is recorded.
const countSlots = 2 * time.Second

// watchSlots records where the slots are while they move.
func (k *keeper) watchSlots(c *cache) {
	if c.Unbalanced && time.Since(k.counted) > countSlots {
		k.readSlots(c)
		k.counted = time.Now()
	}
}
