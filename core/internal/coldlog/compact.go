// Compaction: reading the emptiest segment block by block, so that the store can move its live records.

package coldlog

import (
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
)

const (
	minGainShare = 20 // of a segment's size

	minBackoff = 100 * time.Millisecond
	maxBackoff = 10 * time.Minute
)

// compaction is the position in the segment that is being compacted, which is pinned.
type compaction struct {
	seg     *segment // nil between segments
	next    int      // the next block to read
	scanned int64    // the offset of rest
	rest    []byte   // the remainder of the last block read
	buffer  []byte
}

// Record is a record that compaction has found. It may be garbage, and only its checksum tells whether it is intact.
type Record struct {
	Addr  Addr
	Owner Owner // the current one; see Reassign
}

// CanCompact reports whether ReadBlock would make progress.
func (l *Log) CanCompact() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.compaction.seg != nil || len(l.dead) > 0 || l.emptiest() != nil
}

// emptiest returns the best segment to compact, or nil. l.mu is held.
func (l *Log) emptiest() (best *segment) {
	now := time.Now()
	for _, s := range l.segments {
		if !s.sealed || s.live == 0 || s.longPins > 0 || !s.worthCompacting() || now.Before(s.retryAt) {
			continue
		}
		if best == nil || s.live*best.size < best.live*s.size {
			best = s
		}
	}
	return best
}

// worthCompacting excludes segments whose records would come out with as much padding as they have now. Compaction
// would otherwise rewrite them for ever.
func (s *segment) worthCompacting() bool {
	const newPadding = 3 * vfs.DirectAlign
	least := s.size / minGainShare
	return s.released > least || s.size-s.live > least+newPadding
}

// ReadBlock reads the next block for NextRecord, or finishes the current segment. After an error the block's records stay
// where they are.
func (l *Log) ReadBlock() error {
	c := &l.compaction
	if len(c.rest) > 0 || !l.advance() {
		return nil
	}
	end := int64(c.seg.ends[c.next])
	c.next++
	if len(c.buffer) != l.blockBytes() {
		c.buffer = vfs.AlignedBuffer(l.blockBytes())
	}
	data := c.buffer
	if n := int(end - c.scanned); n > len(data) {
		data = vfs.AlignedBuffer(n)
	}
	data = data[:end-c.scanned]
	if _, err := c.seg.file.ReadAt(data, c.scanned); err != nil {
		l.counters.readErrors.Add(1)
		c.scanned = end
		return err
	}
	c.rest = data
	return nil
}

// advance starts or finishes a segment if necessary, and reports whether there is a block to read.
func (l *Log) advance() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := &l.compaction
	if c.seg == nil {
		if len(l.dead) > 0 { // deleting these may be enough
			return false
		}
		if c.seg = l.emptiest(); c.seg == nil {
			return false
		}
		c.seg.pins++
	}
	s := c.seg
	if s.live > 0 && c.next < len(s.ends) {
		return true
	}
	s.backoff = min(max(2*s.backoff, minBackoff), maxBackoff)
	s.retryAt = time.Now().Add(s.backoff)
	s.pins--
	l.retireIfUnused(s)
	l.counters.compacted.Add(1)
	*c = compaction{buffer: c.buffer}
	return false
}

// NextRecord returns the current record of the block that was read, or false at the end of the block. Skip or Rewrite
// moves on.
func (l *Log) NextRecord() (Record, bool) {
	c := &l.compaction
	if len(c.rest) >= headerBytes {
		// Padding has the length 0. After a damaged length, the rest of the block cannot be parsed.
		if n, o := decodeHeader(c.rest); n > 0 && int64(n) <= int64(len(c.rest)-l.recordBytes(0)) {
			a := Addr{c.seg.id, uint32(c.scanned), n}
			return Record{a, l.ownerOf(a, o)}, true
		}
	}
	c.scanned += int64(len(c.rest))
	c.rest = nil
	return Record{}, false
}

// Skip passes over the current record.
func (l *Log) Skip(r Record) {
	c, n := &l.compaction, l.recordBytes(int(r.Addr.Len))
	c.rest, c.scanned = c.rest[n:], c.scanned+int64(n)
}

// RoomToRewrite is RoomFor for Rewrite, which may use the reserved space.
func (l *Log) RoomToRewrite(r Record) Room {
	switch after := l.fileBytes.Load() + int64(l.recordBytes(int(r.Addr.Len))+vfs.DirectAlign); {
	case l.OutOfSpace() || after > l.available.Load():
		return NoSpace
	case after > l.rewriteLimit():
		return Full
	case !l.blockTakes(int(r.Addr.Len)):
		return NeedFlush
	}
	return Available
}

// rewriteLimit is the size, unless the segment predates a change of it: the files may then exceed the size already, and the
// reserve may be too small for it.
func (l *Log) rewriteLimit() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.compaction.seg.id <= l.resizedAt {
		return unlimited
	}
	return l.size.Load()
}

// Take passes over the current record and returns its value, which is valid until the next ReadBlock.
func (l *Log) Take(r Record) ([]byte, error) {
	record := l.compaction.rest[:l.recordBytes(int(r.Addr.Len))]
	l.Skip(r)
	_, written := decodeHeader(record)
	return l.decode(record, r.Addr, written.Hash)
}

// Rewrite appends the current record again, releases it, and returns the new address. A damaged record stays where it
// is, so that a read of it fails too.
func (l *Log) Rewrite(r Record) (Addr, error) {
	value, err := l.Take(r)
	if err != nil {
		return r.Addr, err
	}
	a := l.add(r.Owner, value)
	l.Release(r.Addr)
	l.counters.rewritten.Add(1)
	return a, nil
}
