//go:build linux

// SCAN over the whole cache, with a cursor that stays valid through failovers and resharding.

package gateway

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"strconv"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Clients parse cursors as integers, so they have 63 bits. A position is meaningful only to the process that returned
// it, which the cursor identifies by a 16-bit hash. With any other process the iteration steps back, to the start of the
// slot or, without cluster mode, of the cache: SCAN may repeat keys, but must not miss any.
//
//	without cluster mode:  0 (1 bit) | hash of the run ID (16) | the node's cursor (46)
//	in cluster mode:       1 (1 bit) | hash of the mark (16)   | slot (14) | position (32), as in a cursor of CLUSTERSCAN
const (
	clusterCursor = 1 << 62
	hashShift     = 46
	slotShift     = 32
)

const errCursor replyError = "ERR invalid cursor"

func cursorHash(id string) uint64 { return uint64(uint16(crc32.ChecksumIEEE([]byte(id)))) }

// scanMarks has the marks of CLUSTERSCAN cursors by their hash.
type scanMarks struct {
	mu    sync.Mutex // guards marks
	marks map[uint64]string
}

func (m *scanMarks) add(mark string) (hash uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.marks == nil {
		m.marks = map[uint64]string{}
	}
	hash = cursorHash(mark)
	m.marks[hash] = mark
	return hash
}

// find returns "0", which restarts the slot, for an unknown hash.
func (m *scanMarks) find(hash uint64) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if mark, ok := m.marks[hash]; ok {
		return mark
	}
	return "0"
}

// slotTags has, for each slot, a number whose digits hash to it.
var slotTags = sync.OnceValue(func() *[core.SlotCount]uint32 {
	tags := new([core.SlotCount]uint32)
	var digits []byte
	for n, missing := uint32(1), core.SlotCount; missing > 0; n++ {
		digits = strconv.AppendUint(digits[:0], uint64(n), 10)
		if tag := &tags[core.Slot(digits)]; *tag == 0 {
			*tag = n
			missing--
		}
	}
	return tags
})

// SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
func cmdSCAN(s *redisSession, args [][]byte) error {
	cursor, err := strconv.ParseUint(string(args[1]), 10, 63)
	if err != nil {
		return errCursor
	}
	for i := 2; i < len(args); i += 2 {
		if bytes.EqualFold(args[i], []byte("slot")) { // an option of CLUSTERSCAN only
			return errSyntax
		}
	}
	s.run()
	for wait := (backoff{}); ; {
		if reply := s.scanOnce(cursor, args[2:]); reply != nil {
			return s.answer(reply)
		}
		if !s.c.hold(&wait) {
			return errUnavailable
		}
	}
}

// scanOnce returns nil if the topology was out of date.
func (s *redisSession) scanOnce(cursor uint64, options [][]byte) []byte {
	g, t := s.c.g, s.c.g.topology.Load()
	hash, position, slot := cursor>>hashShift&0xffff, cursor&(1<<hashShift-1), 0
	if t.cluster != (cursor&clusterCursor != 0) || !t.cluster && hash != cursorHash(t.ranges[0].runID) {
		position = 0
	}
	command, from := "SCAN", strconv.AppendUint(nil, position, 10)
	if t.cluster {
		slot = int(position >> slotShift)
		command, from = "CLUSTERSCAN", fmt.Appendf(nil, "%s-{%d}-%d", g.scanMarks.find(hash), slotTags()[slot], uint32(position))
	}
	owner := t.rangeOf(slot)
	if owner.owner == nil {
		return nil
	}
	var raw []byte
	s.c.batch.add(changelog.AppendCommand(s.c.batch.requests, append([][]byte{[]byte(command), from}, options...)), call{node: owner.owner, replies: 1, repeatable: true})
	s.c.round(t, func(_ int, reply []byte) { raw = bytes.Clone(reply) })
	s.c.batch.reset()
	if raw == nil || g.topology.Load().epoch != t.epoch { // a new link has revealed that the node has restarted
		return nil
	}
	page, err := ParseReply(raw)
	if err != nil || len(page.Elements) != 2 {
		return raw
	}
	next, ok := g.encodeCursor(string(page.Elements[0].Text), t.cluster, owner.runID)
	if !ok {
		return replyError("ERR the position of the scan does not fit into a cursor").reply()
	}
	return append(resp.AppendBulkString(resp.AppendArray(nil, 2), strconv.FormatUint(next, 10)), page.Elements[1].Raw...)
}

// encodeCursor converts a node's cursor to the client's.
func (g *Gateway) encodeCursor(text string, cluster bool, runID string) (cursor uint64, ok bool) {
	if text == "0" {
		return 0, true
	}
	if !cluster {
		position, err := strconv.ParseUint(text, 10, hashShift)
		return cursorHash(runID)<<hashShift | position, err == nil
	}
	parts := bytes.Split([]byte(text), []byte("-"))
	if len(parts) != 3 {
		return 0, false
	}
	position, err := strconv.ParseUint(string(parts[2]), 10, slotShift)
	return clusterCursor | g.scanMarks.add(string(parts[0]))<<hashShift | uint64(core.Slot(parts[1]))<<slotShift | position, err == nil
}
