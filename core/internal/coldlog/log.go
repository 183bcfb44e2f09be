// Log: the segments of the disk tier, their accounting, and the directory that holds them.

// Package coldlog stores the values that data tiering has moved out of memory. It has no index: the store keeps each
// value's Addr with its key, and releases it when the value is no longer needed.
//
// A segment is a file that is written once, from start to end, in blocks of up to 1 MB. A block is a sequence of
// records, padded with zeros to the alignment of direct I/O. The newest block is in memory, where it serves reads until
// it has been written; a failed write therefore loses nothing. Addresses are never reused, and a segment is deleted only
// when all its records are released and no read has it pinned. Compaction releases the records of the emptiest
// segment by having the store append them again.
//
// The log does not survive the process, so it is never synced. Measure and the methods in write.go and compact.go are
// for one goroutine at a time, the writer. All others may be called concurrently. Log.mu is a leaf lock, never held
// during I/O.
package coldlog

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// MinSize is the smallest Options.Size.
const MinSize = 1 << 20

const (
	// With many segments, the two that are reserved for compaction add little to write amplification. Each keeps a file
	// descriptor open.
	segmentsPerLog = 256
	minSegment     = 64 << 10
	maxSegment     = 2 << 30 // offsets have 32 bits
	reservedCount  = 2

	maxBlock = 1 << 20

	// fillPercent of the size may be live records. The rest bounds write amplification: the emptiest segment has at
	// most the average utilization.
	fillPercent = 85

	filePrefix, fileSuffix = "tier-", ".seg"
	lockName               = "tier.lock"
)

// Options configures Open.
type Options struct {
	FS      vfs.FS
	Dir     string
	Size    int64 // the limit on the total size of the files
	Encrypt bool  // with a random key that exists only in this process
	Spawn   func(name string, f func())
	Account func(bytes int64) // counts the memory that grows with the records, and must not block; may be nil
}

// Log is an open log.
type Log struct {
	fs      vfs.FS
	dir     string
	lock    io.Closer   // only the writer replaces it
	sector  int         // the alignment of reads
	aead    cipher.AEAD // nil without encryption
	queue   *vfs.ReadQueue
	account func(bytes int64)

	// These are changed under mu. available is what the files could take of their file system, and size the limit that
	// is in effect.
	configured, available, size, segmentBytes atomic.Int64
	undersized                                atomic.Bool

	outOfSpace atomic.Bool
	overdue    atomic.Int64 // reads that Await has given up on, and that are still running

	mu        sync.Mutex // guards the fields below and those of segments; only the writer changes block
	segments  map[uint32]*segment
	dead      []*segment // to be deleted by the writer
	block     block
	lastID    uint32
	longPins  int    // of all segments
	resizedAt uint32 // lastID when the size was last set or lowered

	reassigned map[Addr]Owner // see Reassign

	unreadable    map[Addr]struct{} // see MarkUnreadable
	anyUnreadable atomic.Bool       // it may have entries; changed under mu

	writer

	fileBytes, liveBytes, liveRecords atomic.Int64 // fileBytes includes the block in memory
	counters                          counters
}

// segment is one file.
type segment struct {
	id       uint32
	file     vfs.File // nil until the first block is written
	size     int64    // of the blocks that have been written
	ends     []uint32 // the end offset of each of them
	live     int64    // bytes of records that have not been released
	released int64
	longPins int // those of pins that are from Pin, not from a read or compaction
	pins     int
	sealed   bool // no more blocks are added

	// A compaction can leave records that it cannot read or find. The next attempt is delayed, longer each time.
	retryAt time.Time
	backoff time.Duration
}

type counters struct {
	queued, dequeued                            atomic.Int64
	reads, bytesRead, readErrors, damaged       atomic.Int64
	appended, bytesAppended                     atomic.Int64
	bytesWritten, writeErrors                   atomic.Int64
	rewritten, compacted, created, deletedFiles atomic.Int64
}

// Open locks the directory, which it creates if necessary, and deletes the segments of an earlier process.
func Open(o Options) (*Log, error) {
	if o.Size < MinSize {
		return nil, fmt.Errorf("the size is %d bytes, and must be at least %d", o.Size, MinSize)
	}
	l := &Log{fs: o.FS, dir: o.Dir, account: o.Account, segments: map[uint32]*segment{}}
	if l.account == nil {
		l.account = func(int64) {}
	}
	l.configured.Store(o.Size)
	if err := l.lockDir(); err != nil {
		return nil, err
	}
	err := errors.Join(l.deleteFiles(), l.Measure())
	if err == nil && o.Encrypt {
		l.aead, err = newCipher()
	}
	if err != nil {
		return nil, errors.Join(err, l.lock.Close())
	}
	l.sector = l.probeSector()
	l.queue = vfs.NewReadQueue(o.Spawn)
	return l, nil
}

func newCipher() (cipher.AEAD, error) {
	key := make([]byte, 32)
	if _, err := rand.Read(key); err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

func fileName(id uint32) string { return fmt.Sprintf("%s%08x%s", filePrefix, id, fileSuffix) }

func (l *Log) path(id uint32) string { return filepath.Join(l.dir, fileName(id)) }

// deleteFiles deletes all segments in the directory, and nothing else.
func (l *Log) deleteFiles() error {
	entries, err := l.fs.ReadDir(l.dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if name := e.Name(); len(name) == len(fileName(0)) && strings.HasPrefix(name, filePrefix) && strings.HasSuffix(name, fileSuffix) {
			err = errors.Join(err, l.fs.Remove(filepath.Join(l.dir, name)))
		}
	}
	return err
}

// probeSector returns 512 if the disk allows direct reads of that size, which saves nearly half of the bytes of a 4 KB
// value, and otherwise an alignment that always works. It uses segment number 0, which holds no records.
func (l *Log) probeSector() int {
	const small = 512
	f, err := l.fs.Open(l.path(0), os.O_RDWR|os.O_CREATE|vfs.Direct, 0o600)
	if err != nil {
		return vfs.DirectAlign
	}
	buf := vfs.AlignedBuffer(vfs.DirectAlign)
	if _, err = f.Write(buf); err == nil {
		_, err = f.ReadAt(buf[small:2*small], small)
	}
	if errors.Join(err, f.Close(), l.fs.Remove(l.path(0))) != nil {
		return vfs.DirectAlign
	}
	return small
}

// Close waits for running reads and deletes the segments. The writer must have stopped.
func (l *Log) Close() error {
	l.queue.Close()
	var err error
	l.mu.Lock()
	all := l.dead
	for _, s := range l.segments {
		all = append(all, s)
	}
	l.mu.Unlock()
	for _, s := range all {
		if s.file != nil {
			err = errors.Join(err, s.file.Close())
		}
	}
	return errors.Join(err, l.deleteFiles(), l.lock.Close())
}

// Capacity is the most bytes of live records.
func (l *Log) Capacity() int64 { return l.size.Load() / 100 * fillPercent }

// Free is the unused part of Capacity.
func (l *Log) Free() int64 { return l.Capacity() - l.liveBytes.Load() }

// Release marks a record as garbage. Each address must be released once.
func (l *Log) Release(a Addr) {
	n := int64(l.recordBytes(int(a.Len)))
	l.liveBytes.Add(-n)
	l.liveRecords.Add(-1)
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.segments[a.Segment]
	s.live, s.released = s.live-n, s.released+n
	delete(l.unreadable, a)
	l.forgetOwner(a)
	l.retireIfUnused(s)
}

// Pin keeps a record readable until Unpin, even if it is released meanwhile.
func (l *Log) Pin(a Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.segments[a.Segment]
	s.pins, s.longPins = s.pins+1, s.longPins+1
	l.longPins++
}

// Pinned reports whether a Pin is in effect.
func (l *Log) Pinned() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.longPins > 0
}

// Unpin ends a Pin.
func (l *Log) Unpin(a Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.segments[a.Segment]
	s.pins, s.longPins = s.pins-1, s.longPins-1
	l.longPins--
	l.retireIfUnused(s)
}

// endRead ends the pin of a read.
func (l *Log) endRead(a Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.segments[a.Segment]
	s.pins--
	l.retireIfUnused(s)
}

// retireIfUnused hands a segment to the writer for deletion. l.mu is held.
func (l *Log) retireIfUnused(s *segment) {
	if s.sealed && s.live == 0 && s.pins == 0 {
		delete(l.segments, s.id)
		l.dead = append(l.dead, s)
	}
}

// Stats are the state of a log and its counters since Open.
type Stats struct {
	Size, Capacity, SegmentBytes int64
	Segments                     int64
	FileBytes                    int64
	LiveBytes, LiveRecords       int64

	Reads, BytesRead        int64 // of values, without those of compaction
	Queued                  int64 // background reads in progress
	ReadErrors, Damaged     int64
	Appended, BytesAppended int64 // new records
	BytesWritten            int64 // to files: BytesAppended times the write amplification
	WriteErrors             int64
	Rewritten, Compacted    int64 // records; segments
	Created, Deleted        int64 // segments
}

// Stats reads them.
func (l *Log) Stats() Stats {
	l.mu.Lock()
	segments := len(l.segments) + len(l.dead)
	l.mu.Unlock()
	c := &l.counters
	return Stats{
		Size: l.size.Load(), Capacity: l.Capacity(), SegmentBytes: l.segmentBytes.Load(), Segments: int64(segments),
		FileBytes: l.fileBytes.Load(), LiveBytes: l.liveBytes.Load(), LiveRecords: l.liveRecords.Load(),
		Queued: c.queued.Load(), Reads: c.reads.Load(), BytesRead: c.bytesRead.Load(), ReadErrors: c.readErrors.Load(), Damaged: c.damaged.Load(),
		Appended: c.appended.Load(), BytesAppended: c.bytesAppended.Load(),
		BytesWritten: c.bytesWritten.Load(), WriteErrors: c.writeErrors.Load(),
		Rewritten: c.rewritten.Load(), Compacted: c.compacted.Load(), Created: c.created.Load(), Deleted: c.deletedFiles.Load(),
	}
}
