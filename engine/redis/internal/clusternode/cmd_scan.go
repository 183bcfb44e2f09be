// CLUSTERSCAN: iterates over the keys of a whole cluster, a few per call.

package clusternode

import (
	"bytes"
	"strconv"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/generic"
)

var (
	errClusterCursor error = command.ReplyError("ERR Invalid cursor")
	errSlotTwice     error = command.ReplyError("ERR SLOT option can only be specified once")
	errCursorSlot    error = command.ReplyError("ERR Cursor slot mismatch with SLOT argument")
)

// CLUSTERSCAN cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot]
func cmdCLUSTERSCAN(c Request) error {
	begin := string(c.Args[1]) == "0"
	at, ok := c.clusterCursor(c.Args[1])
	if !begin && !ok {
		return errClusterCursor
	}
	k, s, only := generic.NewKeyScan(c.Context), command.Scanner{Args: c.Args[2:]}, NoSlot
	for s.More() {
		if v, ok := s.Option("slot"); ok {
			if only != NoSlot {
				s.Fail(errSlotTwice)
			}
			slot, err := slotNumber(v)
			if only = slot; err != nil {
				s.Fail(err)
			}
		} else if !k.Option(&s) {
			s.Fail(command.ErrSyntax)
		}
	}
	switch {
	case s.Err != nil:
		return s.Err
	case k.Typ != nil && !c.Server.Types.Named(k.Typ):
		return command.Errorf("ERR unknown type name '%s'", command.CString(k.Typ, 128))
	case begin:
		return k.Reply(slotCursor{slot: max(only, 0)}.text("0"))
	case only != NoSlot && only != at.slot:
		return errCursorSlot
	}
	return k.Reply(c.scanSlots(&k, at, only != NoSlot))
}

// scanSlots scans from a cursor through consecutive slots of this shard, or only the first if stay is set. It returns
// the next cursor.
func (c Request) scanSlots(k *generic.KeyScan, at slotCursor, stay bool) string {
	r := c.node.Routes.Load()
	if r.ShardOf(at.slot) != r.Shard {
		return at.text("0") // the slot has migrated since the transaction began: its new owner continues the scan
	}
	for {
		at.position = c.Tx.ScanSlot(c.DB, at.slot, at.position, k.Count-k.Seen, k.Visit)
		if at.position == 0 {
			switch at.slot++; {
			case stay || at.slot == core.SlotCount:
				return "0"
			case r.ShardOf(at.slot) != r.Shard:
				return at.text("0")
			}
		}
		if k.Seen >= k.Count {
			return at.text(c.storeFingerprint())
		}
	}
}

// slotCursor is a CLUSTERSCAN cursor. Its text is MARK-{TAG}-POSITION, so clients route it to the owner of the tag's
// slot, as they would a key. The position is valid only in a store whose fingerprint is MARK; any other store restarts
// the slot.
type slotCursor struct {
	slot     int
	position uint64
}

func (s slotCursor) text(mark string) string {
	tag := slotTags()[s.slot]
	return mark + "-{" + string(bytes.TrimRight(tag[:], "\x00")) + "}-" + strconv.FormatUint(s.position, 10)
}

// clusterCursor parses a cursor; ok is false if it is malformed.
func (c Request) clusterCursor(word []byte) (at slotCursor, ok bool) {
	mark, rest, _ := bytes.Cut(word, []byte("-"))
	_, digits, ok := bytes.Cut(rest, []byte("-"))
	if !ok {
		return at, false
	}
	position, err := strconv.ParseUint(string(digits), 10, 64)
	if string(mark) != c.storeFingerprint() {
		position = 0
	}
	return slotCursor{core.Slot(word), position}, err == nil
}

// storeFingerprint distinguishes stores that iterate over the same keys in different orders.
func (c Request) storeFingerprint() string {
	const least = 36 * 36 * 36 * 36 * 36 // the smallest six-digit number in base 36
	return strconv.FormatUint(least+c.Tx.Hash([]byte("cursor"))%(35*least), 36)
}

// slotTags returns, for each slot, the first of the shortest names that hash to it, padded with zero bytes. All have at
// most three letters or digits.
var slotTags = sync.OnceValue(func() *[core.SlotCount][3]byte {
	const letters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	tags := new([core.SlotCount][3]byte)
	var try func(name []byte, more int)
	try = func(name []byte, more int) {
		if more == 0 {
			if tag := &tags[core.Slot(name)]; tag[0] == 0 {
				copy(tag[:], name)
			}
			return
		}
		for i := range len(letters) {
			try(append(name, letters[i]), more-1)
		}
	}
	for length := 1; length <= 3; length++ {
		try(make([]byte, 0, 3), length)
	}
	return tags
})
