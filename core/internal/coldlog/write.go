// Writing: appending records to the block in memory, and writing that to its segment.

package coldlog

import (
	"errors"
	"os"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// block is the part of the active segment that has not been written yet.
type block struct {
	seg  *segment // the active segment; nil if the next record starts one
	data []byte   // records from the offset seg.size on
}

// writer is the state that only the writer uses.
type writer struct {
	buffer     []byte // for blocks; a record that exceeds it gets a buffer of its own
	torn       bool   // a write has failed, and the file may end with a part of the block
	compaction compaction
}

// Room is what has to happen before a record can be appended.
type Room uint8

const (
	Available      Room = iota
	NeedFlush           // the block is full
	NeedCompaction      // the files are at their limit, and hold garbage
	Full                // records have to be released
	NoSpace             // the file system has no room even for compaction
)

func padded(n int) int { return (n + vfs.DirectAlign - 1) &^ (vfs.DirectAlign - 1) }

func (l *Log) blockBytes() int { return int(min(l.segmentBytes.Load(), maxBlock)) }

// MaxValue is the length of the longest value that the log takes.
func (l *Log) MaxValue() int { return int(min(l.Capacity()/2, 1<<30)) }

// RoomFor checks whether Append can take a value of n bytes.
//
// What compaction has scanned of its current segment counts as free already. New records and compaction thus alternate
// block by block, and writers never wait for a whole segment.
func (l *Log) RoomFor(n int) Room {
	need := int64(padded(l.recordBytes(n)))
	switch {
	case l.liveBytes.Load()+need > l.Capacity():
		return Full
	case l.fileBytes.Load()-l.compaction.scanned+need > l.size.Load()-reservedCount*l.segmentBytes.Load():
		return NeedCompaction
	case !l.blockTakes(n):
		return NeedFlush
	}
	return Available
}

func (l *Log) blockTakes(n int) bool {
	b := &l.block
	end := len(b.data) + l.recordBytes(n)
	return len(b.data) == 0 || !l.torn && end <= cap(b.data) && b.seg.size+int64(end) <= l.segmentBytes.Load()
}

// Append copies a non-empty value to the block, after RoomFor has returned Available. It does no I/O.
func (l *Log) Append(o Owner, value []byte) Addr {
	l.counters.appended.Add(1)
	l.counters.bytesAppended.Add(int64(len(value)))
	return l.add(o, value)
}

func (l *Log) add(o Owner, value []byte) Addr {
	n, b := l.recordBytes(len(value)), &l.block
	if len(b.data) == 0 {
		l.startBlock(n)
	}
	at := len(b.data)
	a := Addr{Segment: b.seg.id, Offset: uint32(b.seg.size) + uint32(at), Len: uint32(len(value))}
	l.encode(b.data[at:at+n], a, o, value)
	l.mu.Lock()
	b.data = b.data[:at+n]
	b.seg.live += int64(n)
	l.mu.Unlock()
	l.fileBytes.Add(int64(n))
	l.liveBytes.Add(int64(n))
	l.liveRecords.Add(1)
	return a
}

// startBlock chooses the buffer and the segment for a block whose first record has n bytes.
func (l *Log) startBlock(n int) {
	if len(l.buffer) != l.blockBytes() {
		l.buffer = vfs.AlignedBuffer(l.blockBytes())
	}
	data := l.buffer
	if n > len(data) {
		data = vfs.AlignedBuffer(padded(n))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	b := &l.block
	if b.seg != nil && b.seg.size+int64(n) > l.segmentBytes.Load() {
		l.seal()
	}
	if b.seg == nil {
		l.lastID++
		b.seg = &segment{id: l.lastID}
		l.segments[b.seg.id] = b.seg
		l.counters.created.Add(1)
	}
	b.data = data[:0]
}

// seal ends the active segment. l.mu is held.
func (l *Log) seal() {
	s := l.block.seg
	l.block.seg, s.sealed = nil, true
	l.retireIfUnused(s)
}

// Flush writes the block. After an error its records remain readable, no more can be appended, and Flush may be
// retried.
func (l *Log) Flush() error {
	b := &l.block
	if len(b.data) == 0 {
		return nil
	}
	data := b.data[:padded(len(b.data))]
	clear(data[len(b.data):])
	err := l.write(b.seg, data)
	l.outOfSpace.Store(isOutOfSpace(err))
	if l.torn = err != nil; l.torn {
		l.counters.writeErrors.Add(1)
		if l.OutOfSpace() {
			return errors.Join(err, l.Measure())
		}
		return err
	}
	l.counters.bytesWritten.Add(int64(len(data)))
	l.fileBytes.Add(int64(len(data) - len(b.data)))
	l.mu.Lock()
	defer l.mu.Unlock()
	b.seg.size += int64(len(data))
	b.seg.ends = append(b.seg.ends, uint32(b.seg.size))
	b.data = nil
	if b.seg.size >= l.segmentBytes.Load() {
		l.seal()
	}
	return nil
}

func (l *Log) write(s *segment, data []byte) error {
	if s.file == nil { // readers use the field only once a block has been written
		if err := l.Measure(); err != nil {
			return err
		}
		f, err := l.fs.Open(l.path(s.id), os.O_RDWR|os.O_CREATE|os.O_TRUNC|vfs.Direct, 0o600)
		if err != nil {
			return err
		}
		s.file = f
	} else if l.torn {
		if err := s.file.Truncate(s.size); err != nil {
			return err
		}
	}
	_, err := s.file.Write(data)
	return err
}

// HasDead reports whether DeleteDead has work.
func (l *Log) HasDead() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.dead) > 0
}

// DeleteDead deletes the segments that are no longer used. A file that cannot be deleted is left for Close, and no
// longer counts toward the size.
func (l *Log) DeleteDead() (err error) {
	l.mu.Lock()
	dead := l.dead
	l.dead = nil
	l.mu.Unlock()
	for _, s := range dead {
		err = errors.Join(err, s.file.Close())
		if failure := l.fs.Remove(l.path(s.id)); !errors.Is(failure, os.ErrNotExist) {
			err = errors.Join(err, failure)
		}
		l.fileBytes.Add(-s.size)
		l.counters.deletedFiles.Add(1)
	}
	return err
}
