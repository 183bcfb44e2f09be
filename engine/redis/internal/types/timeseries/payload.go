// Time series in RDB files and DUMP payloads.

package timeseries

import (
	"errors"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// The versions of the format, by what they have changed.
const (
	withEncoding  = 1
	withChunks    = 2 // instead of a list of samples
	withPolicy    = 3
	withOverflow  = 4
	withAlignment = 6
	withBareSums  = 7
	withIgnore    = 8
	withNaN       = 9
)

var module = rdb.ModuleType{Name: "TSDB-TYPE", Version: withNaN}

// The bits of the field that says how chunks are encoded.
const rawChunks, compressedChunks = 1, 2

func putInts(w *rdb.Writer, list ...int64) {
	for _, n := range list {
		w.ModuleInt(n)
	}
}

func bit(v bool) int64 { return int64(command.FlagOf(v)) }

// save writes links too, which Redis leaves out of DUMP payloads: slot migration and the AOF use the same bytes.
func save(c *command.Context, w *rdb.Writer, it core.Item) {
	var s series.Series
	s.Open(c.Tx.Arena(), it.Value())
	m := s.Meta()
	w.BeginModule(module)
	w.ModuleText(it.Name())
	putInts(w, s.Retention, int64(s.ChunkSize), compressedChunks-bit(s.Raw), s.Last().Time)
	w.ModuleDouble(s.Last().Value)
	if putInts(w, s.Count(), int64(s.Policy), bit(m.HasSource)); m.HasSource {
		w.ModuleText(m.Source)
	}
	w.ModuleInt(s.IgnoreTime)
	w.ModuleDouble(s.IgnoreValue)
	w.ModuleInt(int64(m.Labels.Len()))
	for name, value := range m.Labels.All() {
		w.ModuleText(name)
		w.ModuleText(value)
	}
	w.ModuleInt(int64(len(m.Rules)))
	for _, r := range m.Rules {
		w.ModuleText(r.Dest)
		putInts(w, r.Duration, r.Align, int64(r.State.Kind), r.Start, bit(r.Filled))
		saveState(w, r.State)
	}
	var data []byte
	w.ModuleInt(int64(max(s.Chunks(), 1)))
	for i := range max(s.Chunks(), 1) { // Redis needs a chunk to append to
		k := series.EmptyChunk(s.Raw, s.ChunkSize)
		if i < s.Chunks() {
			k = s.Chunk(i)
		}
		if k.Raw {
			putInts(w, k.First.Time, int64(k.Count), int64(k.Size))
		} else {
			putInts(w, int64(k.Size), int64(k.Count), int64(k.Bits), int64(math.Float64bits(k.First.Value)), k.First.Time,
				k.Last.Time, k.Delta, int64(math.Float64bits(k.Last.Value)), int64(k.Leading), int64(k.Trailing))
		}
		data = slices.Grow(data[:0], k.Size)[:k.Size]
		clear(data[copy(data, k.Data[:k.Used()]):])
		w.ModuleText(data)
	}
	w.EndModule()
}

func saveState(w *rdb.Writer, a series.Aggregator) {
	switch w.ModuleDouble(a.A); a.Kind {
	case series.Min, series.Max, series.Spread:
		w.ModuleDouble(a.B)
	case series.Avg:
		w.ModuleDouble(float64(a.N))
		w.ModuleInt(bit(a.Flag))
	case series.First:
		w.ModuleInt(bit(!a.Flag))
	case series.StdP, series.StdS, series.VarP, series.VarS:
		w.ModuleDouble(a.B)
		w.ModuleUint(a.N)
	case series.TWA:
		w.ModuleInt(a.Prev)
		w.ModuleDouble(a.B)
		putInts(w, a.Entry, a.Exit, a.From, a.To, bit(!a.Flag), int64(a.N), 0)
	}
}

// reader reads a series of any version.
type reader struct{ *rdb.Reader }

func (f reader) since(version int) bool { return f.Module.Version >= version }

// between reads an integer that must be in a range.
func (f reader) between(low, high int64, what string) int64 {
	n := f.Int()
	if n < low || n > high {
		f.Fail("invalid " + what)
		return low
	}
	return n
}

func (f reader) count() int { return int(f.between(0, int64(f.Left()), "count")) }

// head reads everything before the samples.
func (f reader) head() (set series.Settings, m series.Meta) {
	if f.Module.Version > module.Version {
		f.Fail("unsupported version")
	}
	f.Text() // the key
	set.Retention = f.between(0, math.MaxInt64, "retention")
	set.ChunkSize = int(f.between(1, math.MaxInt32/32, "chunk size"))
	if !f.since(withChunks) {
		set.ChunkSize *= 16 // it counts samples
	}
	set.ChunkSize = min(max((set.ChunkSize+7)&^7, minChunk), maxChunk)
	set.Raw = !f.since(withEncoding) || f.Uint()&rawChunks != 0
	if f.since(withChunks) {
		f.Uint() // the last sample and the count follow from the chunks
		f.Double()
		f.Uint()
		if f.since(withPolicy) {
			set.Policy = series.Policy(f.between(0, int64(series.AddUp), "duplicate policy"))
		}
		if m.HasSource = f.Uint() != 0; m.HasSource {
			m.Source = slices.Clone(f.Bytes())
		}
	}
	if f.since(withIgnore) {
		set.IgnoreTime, set.IgnoreValue = f.Int(), f.Double()
	}
	for n := f.count(); n > 0 && f.Err() == nil; n-- {
		name := slices.Clone(f.Bytes())
		m.Labels = m.Labels.With(name, f.Bytes())
	}
	seen := map[string]bool{}
	for n := f.count(); n > 0 && f.Err() == nil; n-- {
		r := f.rule()
		if seen[string(r.Dest)] {
			f.Fail("two rules have one destination")
		}
		seen[string(r.Dest)], m.Rules = true, append(m.Rules, r)
	}
	return set, m
}

func (f reader) rule() (r series.Rule) {
	r.Dest, r.Duration = slices.Clone(f.Bytes()), f.between(1, math.MaxInt64, "bucket duration")
	if f.since(withAlignment) {
		r.Align = f.between(0, math.MaxInt64, "alignment")
	}
	a := &r.State
	a.Kind = series.Kind(f.between(1, int64(series.CountAll), "aggregator"))
	r.Start = f.between(series.NoBucket, math.MaxInt64, "bucket")
	r.Filled = !f.since(withNaN) || f.Uint() != 0
	switch a.A = f.Double(); a.Kind {
	case series.Min, series.Max, series.Spread:
		if a.B = f.Double(); !f.since(withAlignment) {
			f.Text()
		}
	case series.Avg:
		if n := f.Double(); n >= 0 && n < 1<<63 {
			a.N = uint64(n)
		} else {
			f.Fail("invalid count")
		}
		a.Flag = f.since(withOverflow) && f.Uint() != 0
	case series.First:
		a.Flag = f.since(withPolicy) && f.Uint() == 0
	case series.StdP, series.StdS, series.VarP, series.VarS:
		a.B, a.N = f.Double(), f.Uint()
	case series.TWA:
		a.Prev, a.B, a.Entry, a.Exit, a.From, a.To = f.Int(), f.Double(), f.Int(), f.Int(), f.Int(), f.Int()
		a.Flag, a.N = f.Uint() == 0, f.Uint()
		f.Uint() // the direction, which is forward in a rule
	default:
		if f.since(withPolicy) && !f.since(withBareSums) {
			f.Uint()
		}
	}
	return r
}

// chunks validates the samples, and passes them on in chunks that are not empty.
func (f reader) chunks(set series.Settings, each func(*series.Chunk) error) error {
	last := int64(-1)
	for n := f.count(); n > 0 && f.Err() == nil; {
		var k series.Chunk
		if f.since(withChunks) {
			k, n = f.chunk(set.Raw), n-1
		} else {
			k = f.samples(set, min(n, set.ChunkSize/16))
			n -= k.Count
		}
		if f.Err() != nil || k.Count == 0 {
			continue
		}
		if k.First.Time <= last {
			return errors.New("samples out of order")
		}
		if err := each(&k); err != nil {
			return err
		}
		last = k.Last.Time
	}
	return f.Err()
}

func (f reader) chunk(raw bool) series.Chunk {
	k := series.Chunk{Raw: raw}
	number := func() int { return int(f.between(0, math.MaxInt32, "chunk header")) }
	if raw {
		f.Uint()
		k.Count, k.Size = number(), number()
	} else {
		k.Size, k.Count, k.Bits = number(), number(), number()
		k.First.Value, k.First.Time = math.Float64frombits(f.Uint()), f.Int()
		for range 5 { // the encoder's state follows from the data
			f.Uint()
		}
	}
	// A payload has the whole capacity. If it could claim more, save would write megabytes for each of its few bytes.
	if k.Data = f.Bytes(); f.Err() == nil && (k.Size > len(k.Data) || !k.Import()) {
		f.Fail("damaged chunk")
	}
	return k
}

func (f reader) samples(set series.Settings, n int) series.Chunk {
	list, last := make([]series.Sample, n), int64(-1)
	for i := range list {
		if list[i] = (series.Sample{Time: f.Int(), Value: f.Double()}); list[i].Time <= last {
			f.Fail("samples out of order")
			return series.Chunk{}
		}
		last = list[i].Time
	}
	return series.Encode(set.Raw, set.ChunkSize, list)
}

func check(r *rdb.Reader) (int64, error) {
	f := reader{r}
	set, m := f.head()
	head := 128 + len(m.Labels) + len(m.Source)
	for _, rule := range m.Rules {
		head += len(rule.Dest) + series.RuleBytes + 8
	}
	size := int64(arena.SizeOf(head)) + 128
	err := f.chunks(set, func(k *series.Chunk) error {
		size += series.ChunkBytes(k)
		return nil
	})
	return size, err
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	f := reader{d.Fields()}
	set, m := f.head()
	s, err := series.New(c.Tx.Arena(), set, m)
	if err != nil {
		return core.ErrNoMemory
	}
	if f.chunks(set, s.AppendChunk) != nil {
		s.Free()
		return core.ErrNoMemory
	}
	return put(c, k, &s)
}

// digest leaves out the key's name, the links and the chunk boundaries, in which equal series can differ.
func digest(c *command.Context, d *command.Digest, it core.Item) {
	var s series.Series
	s.Open(c.Tx.Arena(), it.Value())
	var w rdb.Writer
	putInts(&w, s.Retention, int64(s.ChunkSize), bit(s.Raw), int64(s.Policy), s.IgnoreTime, int64(math.Float64bits(s.IgnoreValue)))
	d.Mix(append(w.Out, s.Labels()...))
	s.Scan(0, math.MaxInt64, false, func(list []series.Sample) bool {
		for _, x := range list {
			if w.Out = w.Out[:0]; math.IsNaN(x.Value) {
				x.Value = math.NaN() // CPUs differ in the bits of one
			}
			putInts(&w, x.Time, int64(math.Float64bits(x.Value)))
			d.Mix(w.Out)
		}
		return true
	})
}
