// Digests in snapshots and DUMP payloads. The format has merged centroids only.

package tdigest

import (
	"bytes"
	"cmp"
	"errors"
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var moduleType = rdb.ModuleType{Name: "TDIS-TYPE", Version: 0}

// save may run without the shard's lock. Observing is safe even then: it only ever sets the mark, and the writers that
// clear it wait for the snapshot.
func save(_ *command.Context, w *rdb.Writer, it core.Item) {
	d := digest(it.Value()).observe()
	w.BeginModule(moduleType)
	w.ModuleDouble(float64(d.compression()))
	w.ModuleDouble(d.min())
	w.ModuleDouble(d.max())
	w.ModuleInt(int64(d.capacity()))
	w.ModuleInt(int64(d.merged()))
	w.ModuleInt(0) // buffered centroids
	w.ModuleInt(int64(d.compressions()))
	w.ModuleDouble(d.mergedWeight())
	w.ModuleDouble(0) // their weight
	for i := range d.merged() {
		w.ModuleDouble(d.mean(i))
	}
	for i := range d.merged() {
		w.ModuleDouble(d.at(i).weight)
	}
	w.EndModule()
}

// decode returns a digest without room to add to, and the size that it needs in the store.
func decode(f *rdb.Reader) (d digest, size int, err error) {
	if f.Module != moduleType {
		return nil, 0, sketch.ErrVersion
	}
	compression, low, high := f.Double(), f.Double(), f.Double()
	capacity, merged, buffered, compressions := f.Int(), f.Int(), f.Int(), f.Int()
	weight, bufferedWeight := f.Double(), f.Double()
	if !isCount(compression) {
		return nil, 0, cmp.Or(f.Err(), errors.New("the compression is not a positive integer"))
	}
	if size, err = sizeOf(uint64(compression)); err != nil {
		return nil, 0, err
	}
	// Redis never merges a lone observation, and so omits its centroid.
	lone := merged == 0 && buffered == 1 && weight == 0 && bufferedWeight == 1
	if capacity != int64(capacityOf(uint64(compression))) || merged < 0 || merged > min(capacity, int64(f.Left())) ||
		!lone && (buffered != 0 || bufferedWeight != 0) {
		return nil, 0, cmp.Or(f.Err(), errors.New("a number of centroids is out of range"))
	}
	d = make(digest, headerSize+max(merged, 1)*centroidSize)
	d.reset(uint64(compression))
	for i := range int(merged) {
		d.set(i, centroid{mean: f.Double()})
	}
	for i := range int(merged) {
		d.set(i, centroid{d.mean(i), f.Double()})
	}
	if lone {
		d.set(0, centroid{low, 1})
		merged, weight = 1, 1
	}
	if merged > 0 {
		sketch.PutF64(d, atMin, low)
		sketch.PutF64(d, atMax, high)
	}
	sketch.PutF64(d, atMergedWeight, weight)
	sketch.PutU64(d, atCompressions, uint64(compressions))
	d.setMerged(int(merged))
	return d, size, cmp.Or(f.Err(), d.validate())
}

func isCount(x float64) bool  { return x >= 1 && x < weightLimit && x == math.Trunc(x) }
func isFinite(x float64) bool { return math.Abs(x) <= math.MaxFloat64 }

// validate checks the numbers of a digest whose buffer is empty.
func (d digest) validate() error {
	if d.merged() > 0 && !(isFinite(d.min()) && isFinite(d.max()) && d.min() <= d.max()) {
		return errors.New("the minimum or the maximum is invalid")
	}
	sum := 0.0
	for i := range d.merged() {
		c := d.at(i)
		if !isFinite(c.mean) || !isCount(c.weight) {
			return errors.New("a centroid is invalid")
		}
		sum += c.weight
	}
	const exact = 1 << 53 // larger sums are rounded
	if total := d.mergedWeight(); total != sum && (sum < exact || !(math.Abs(total-sum) <= sum/(1<<20))) || total >= weightLimit {
		return errors.New("the centroids do not add up to the total weight")
	}
	return nil
}

func check(f *rdb.Reader) (int64, error) {
	_, size, err := decode(f)
	return int64(size), err
}

func load(c *command.Context, from *rdb.Decoder, k core.Key) error {
	d, size, err := decode(from.Fields())
	if err != nil {
		return err
	}
	d[atObserved] = 1 // other servers may still have the form that this one had before it was saved
	b, err := sketch.Allocate(c, k, id, size)
	copy(b, d)
	return err
}

// pending returns a digest as it was before save compressed it. The mark is left out, since it may change meanwhile.
func pending(it core.Item) []byte {
	d := digest(it.Value())
	if d.buffered() == 0 {
		return nil
	}
	state := make([]byte, d.used())
	copy(state, d[:atObserved])
	copy(state[atMin:], d[atMin:])
	return state
}

// setPending undoes the compression of a loaded digest, if the untrusted state compresses to the same centroids.
func setPending(value, state []byte) {
	d, before := digest(value), digest(state)
	if len(before) < headerSize || before.compression() != d.compression() {
		return
	}
	merged, buffered := uint64(sketch.U32(before, atMerged)), uint64(sketch.U32(before, atBuffered))
	if merged+buffered > uint64(d.capacity()) || len(before) != before.used() {
		return
	}
	before[atObserved] = d[atObserved]
	all := digest(bytes.Clone(before))
	if all.setMerged(int(merged + buffered)); all.validate() != nil || min(before.mergedWeight(), before.bufferedWeight()) < 0 {
		return
	}
	if after := before.compressed(); bytes.Equal(after[:after.used()], d[:d.used()]) {
		copy(d, before)
	}
}
