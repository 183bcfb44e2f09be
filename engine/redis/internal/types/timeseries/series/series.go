// Series: the samples of one time series, and how they are added and deleted.

// Package series stores a time series in the arena, and aggregates it. It knows no commands and no other keys: a
// compaction rule names its destination, and the caller carries results there.
//
// A series is a blocks.List. Block 0 has the settings, labels and rules; the others are chunks, none of them empty,
// keyed by their first time.
package series

import (
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/blocks"
)

// Policy says what becomes of a sample whose time is taken. The numbers are those of RDB files.
type Policy uint8

// The policies. NoPolicy, which old files have, acts like Block.
const (
	NoPolicy Policy = iota
	Block
	KeepLast
	KeepFirst
	KeepMin
	KeepMax
	AddUp
)

// Errors of writes.
var (
	ErrNoMemory  = errors.New("series: out of memory")
	ErrDuplicate = errors.New("series: the duplicate policy refuses the sample")
)

// merge returns the value that results from writing v over old.
func (p Policy) merge(old, v float64) (float64, error) {
	switch {
	case p <= Block, p >= KeepMin && math.IsNaN(old) != math.IsNaN(v):
		return 0, ErrDuplicate
	case math.IsNaN(old):
		return v, nil
	case math.IsNaN(v), p == KeepFirst, p == KeepMin && old < v, p == KeepMax && old > v:
		return old, nil
	case p == AddUp:
		return old + v, nil
	}
	return v, nil
}

// Series is an open series. It is valid while its key is locked.
type Series struct {
	blocks.List
	Settings
}

// New creates a series without samples.
func New(a *arena.Arena, set Settings, m Meta) (Series, error) {
	s := Series{List: blocks.New(a)}
	if _, ok := s.Insert(0, 0, settingsBytes); ok {
		s.SetSettings(set)
		if s.SetMeta(m) == nil {
			return s, nil
		}
	}
	s.Free()
	return s, ErrNoMemory
}

// Open decodes a root.
func (s *Series) Open(a *arena.Arena, root []byte) {
	s.List = blocks.Open(a, root)
	s.open(s.Block(0))
}

// Count is the number of stored samples, including those past retention that have not been freed yet.
func (s *Series) Count() int64 { return int64(s.Words[0]) }

// Chunks is the number of chunks.
func (s *Series) Chunks() int { return s.Len() - 1 }

// Chunk returns the i-th chunk. Its Data aliases the arena.
func (s *Series) Chunk(i int) (c Chunk) {
	c.open(s.Block(i + 1))
	return c
}

// Last is the newest sample, and zero if there is none.
func (s *Series) Last() Sample {
	if s.Chunks() == 0 {
		return Sample{}
	}
	return getSample(s.Block(s.Chunks())[lastAt:])
}

// Horizon is the oldest time within retention.
func (s *Series) Horizon() int64 {
	if s.Retention == 0 {
		return 0
	}
	return max(s.Last().Time-s.Retention, 0)
}

// Ignores reports whether a sample follows the last one within the limits of the settings.
func (s *Series) Ignores(x Sample) bool {
	last := s.Last()
	return s.Count() > 0 && x.Time >= last.Time && x.Time-last.Time <= s.IgnoreTime && math.Abs(x.Value-last.Value) <= s.IgnoreValue
}

// Retained returns the number of samples within retention, and the time of the first.
func (s *Series) Retained() (count, first int64) {
	count, horizon := s.Count(), s.Horizon()
	for i := range s.Chunks() {
		c := s.Chunk(i)
		if c.Last.Time < horizon {
			count -= int64(c.Count)
			continue
		}
		for d := c.decoder(); ; count-- {
			if t := d.next().Time; t >= horizon {
				return count, t
			}
		}
	}
	return 0, 0
}

// find returns the chunk that a time belongs in.
func (s *Series) find(t int64) int { return s.Floor(1, uint64(max(t, 0))) - 1 }

// store copies a chunk from Go memory over the i-th, or inserts it there. It keeps Count.
func (s *Series) store(i int, c *Chunk, insert bool) error {
	var b []byte
	var ok bool
	n, replaced := chunkHead+c.Used()+slack, 0
	if insert {
		b, ok = s.Insert(i+1, 0, n)
	} else {
		replaced = s.Chunk(i).Count
		b, ok = s.Resize(i+1, n)
	}
	if !ok {
		return ErrNoMemory
	}
	c.putHead(b)
	copy(b[chunkHead:], c.Data[:c.Used()])
	s.SetKey(i+1, uint64(c.First.Time))
	s.Words[0] += uint64(c.Count - replaced)
	return nil
}

// drop frees the chunks from i up to, but not including, j.
func (s *Series) drop(i, j int) {
	for at := i; at < j; at++ {
		s.Words[0] -= uint64(s.Chunk(at).Count)
	}
	s.Delete(i+1, j+1)
}

// ChunkBytes is an upper bound of the memory that AppendChunk takes.
func ChunkBytes(c *Chunk) int64 {
	return int64(arena.SizeOf(chunkHead+c.Used()+slack) + 2*blocks.EntryBytes)
}

// AppendChunk appends an imported chunk that is not empty, and later than the last sample.
func (s *Series) AppendChunk(c *Chunk) error { return s.store(s.Chunks(), c, true) }

// Append adds a sample that is later than the last. When it begins a chunk, it frees those past retention.
func (s *Series) Append(x Sample) error {
	if last := s.Chunks(); last > 0 {
		var c Chunk
		b := s.Block(last)
		c.open(b)
		if need := c.Used() + slack; len(c.Data) < need {
			var ok bool
			if b, ok = s.Resize(last, chunkHead+min(need+need/2, c.Size+slack)); !ok {
				return ErrNoMemory
			}
			c.Data = b[chunkHead:]
		}
		if c.add(x) {
			c.putHead(b)
			s.Words[0]++
			return nil
		}
	}
	expired, horizon := 0, s.Horizon()
	for expired < s.Chunks() && s.Chunk(expired).Last.Time < horizon {
		expired++
	}
	c := Encode(s.Raw, s.ChunkSize, []Sample{x})
	if err := s.AppendChunk(&c); err != nil {
		return err
	}
	s.drop(0, expired)
	return nil
}

// buffers hold decoded chunks.
var buffers = sync.Pool{New: func() any { return new([]Sample) }}

// Put adds a sample at any time.
func (s *Series) Put(x Sample, p Policy) error {
	if s.Chunks() == 0 {
		return s.Append(x)
	}
	buf := buffers.Get().(*[]Sample)
	defer buffers.Put(buf)
	i := s.find(x.Time)
	c := s.Chunk(i)
	*buf = c.samples((*buf)[:0], 0, math.MaxInt64)
	list := *buf
	at, taken := slices.BinarySearchFunc(list, x, byTime)
	if taken {
		var err error
		if x.Value, err = p.merge(list[at].Value, x.Value); err != nil {
			return err
		}
	}
	if 5*c.Size > 6*s.ChunkSize && c.Count > 1 { // it has grown by a fifth
		half := (c.Count + 1) / 2
		if err := s.split(i, list[:half], list[half:]); err != nil {
			return err
		}
		if x.Time >= list[half].Time {
			i, at, list = i+1, at-half, list[half:]
		} else {
			list = list[:half]
		}
	}
	if taken {
		list[at] = x
	} else {
		list = slices.Insert(list, at, x)
	}
	c = Encode(s.Raw, s.Chunk(i).Size, list)
	return s.store(i, &c, false)
}

// split replaces the i-th chunk by two that have little spare capacity.
func (s *Series) split(i int, first, second []Sample) error {
	size := s.Chunk(i).Size
	a, b := Encode(s.Raw, size, first), Encode(s.Raw, size, second)
	for _, c := range []*Chunk{&a, &b} {
		if c.Raw {
			c.Size = c.Used()
		} else if c.Size-c.Used() > 1 {
			c.Size = (c.Used()+1)&^7 + 8
		}
	}
	if err := s.store(i+1, &b, true); err != nil {
		return err
	}
	err := s.store(i, &a, false)
	if err != nil {
		s.drop(i+1, i+2)
	}
	return err
}

// Remove deletes the samples from one time to another, both included, and returns how many there were.
func (s *Series) Remove(from, to int64) (int64, error) {
	n, _, err := s.RemoveUpTo(from, to)
	return n, err
}

// RemoveUpTo is Remove, and also returns the end of the range that it has emptied, which is before to after an error.
func (s *Series) RemoveUpTo(from, to int64) (n, reached int64, err error) {
	before := s.Count()
	for i := s.find(from); i < s.Chunks() && from <= to; {
		end := i
		for ; end < s.Chunks(); end++ {
			if c := s.Chunk(end); c.First.Time < from || c.Last.Time > to {
				break
			}
		}
		if s.drop(i, end); i == s.Chunks() {
			break
		}
		c := s.Chunk(i)
		if c.First.Time > to {
			break
		}
		if c.Last.Time >= from {
			first := c.First.Time
			kept := slices.DeleteFunc(c.samples(nil, 0, math.MaxInt64), func(x Sample) bool { return x.Time >= from && x.Time <= to })
			c = Encode(s.Raw, c.Size, kept)
			if err := s.store(i, &c, false); err != nil {
				return before - s.Count(), first - 1, err
			}
		}
		i++
	}
	return before - s.Count(), to, nil
}

// Scan passes the samples from one time to another that are within retention to yield, a chunk at a time, until it
// returns false. The slice is yield's to modify, but not to keep.
func (s *Series) Scan(from, to int64, reverse bool, yield func([]Sample) bool) bool {
	if from = max(from, s.Horizon()); from > to || s.Chunks() == 0 {
		return true
	}
	buf := buffers.Get().(*[]Sample)
	defer buffers.Put(buf)
	first, last := s.find(from), s.find(to)
	for n := range last - first + 1 {
		i := first + n
		if reverse {
			i = last - n
		}
		c := s.Chunk(i)
		if *buf = c.samples((*buf)[:0], from, to); reverse {
			slices.Reverse(*buf)
		}
		if !yield(*buf) {
			return false
		}
	}
	return true
}
