// CLUSTERSCAN: iterates over the keys of a whole cluster, a few at each call.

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
		k.Reply(c.Context, slotCursor{slot: max(only, 0)}.text("0"))
		return nil
	case only != NoSlot && only != at.slot:
		return errCursorSlot
	}
	k.Reply(c.Context, c.scanSlots(&k, at, only != NoSlot))
	return nil
}

// scanSlots goes on from a place, through slots in a row that one shard serves, unless it is to stay in the first. It gives the next cursor.
func (c Request) scanSlots(k *generic.KeyScan, at slotCursor, stay bool) string {
	r := c.node.Routes.Load()
	if r.ShardOf(at.slot) != r.Shard {
		return at.text("0") // the slot has left since a transaction was begun: whoever serves it will go on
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
			return at.text(c.storeMark())
		}
	}
}

// slotCursor is where CLUSTERSCAN goes on. Its text is MARK-{TAG}-POSITION: clients send it to the node that serves the tag's slot, as they would a key. The position in the slot means
// something only to a store with that mark; another one begins with the slot anew.
type slotCursor struct {
	slot     int
	position uint64
}

func (s slotCursor) text(mark string) string {
	tag := slotTags()[s.slot]
	return mark + "-{" + string(bytes.TrimRight(tag[:], "\x00")) + "}-" + strconv.FormatUint(s.position, 10)
}

// clusterCursor reads a cursor; false: it is none.
func (c Request) clusterCursor(word []byte) (at slotCursor, ok bool) {
	mark, rest, _ := bytes.Cut(word, []byte("-"))
	_, digits, ok := bytes.Cut(rest, []byte("-"))
	if !ok {
		return at, false
	}
	position, err := strconv.ParseUint(string(digits), 10, 64)
	if string(mark) != c.storeMark() {
		position = 0
	}
	return slotCursor{core.Slot(word), position}, err == nil
}

// storeMark tells stores apart that keep the same keys in another order.
func (c Request) storeMark() string {
	const least = 36 * 36 * 36 * 36 * 36 // with six digits
	return strconv.FormatUint(least+c.Tx.Hash([]byte("cursor"))%(35*least), 36)
}

// slotTags gives for each slot the first of the shortest names that lie in it, filled up with zeroes: all of three letters or digits at most.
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
