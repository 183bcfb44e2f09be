// geoHits: what a search finds: collected, sorted, replied or stored.

package geos

import (
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/geo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/zsets"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// geoHit is one member in the shape. Its name lies in the store, which does not change before the reply is made.
type geoHit struct {
	name            pack.Elem
	score, distance float64 // in meters
}

// geoHits is the memory of a search that has to look at all results before the first is replied. It is used again.
type geoHits struct {
	all   []geoHit
	order []geo.Ranking
}

// hitBytes is the memory of a hit and its ranking, in slices that grow.
const hitBytes = 128

// keepHits is how many results a kept memory has room for.
const keepHits = 1 << 14

var spareHits sync.Pool // of *geoHits

func takeHits() *geoHits {
	if h, ok := spareHits.Get().(*geoHits); ok {
		return h
	}
	return &geoHits{}
}

func giveHits(h *geoHits) {
	if cap(h.all) <= keepHits {
		h.all, h.order = h.all[:0], h.order[:0]
		spareHits.Put(h)
	}
}

// answer does the search. What comes in the order of the walk is replied as it is found.
func (q *geoQuery) answer() error {
	c := q.c
	if q.dest == nil && q.order == asFound {
		mark := len(c.W.Out)
		n, err := q.find(nil)
		c.ArrayAt(mark, n)
		return err
	}
	h := takeHits()
	defer giveHits(h)
	n, err := q.find(h)
	if err != nil {
		return err
	}
	if q.count > 0 {
		n = int(min(q.count, int64(n)))
	}
	h.sort(q.order, n)
	if q.dest != nil {
		return q.store(h, n)
	}
	c.Array(n)
	for i := range n {
		q.reply(h.at(i))
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}

// find walks over the cells and takes what the shape holds, to h or if that is nil to the reply. It tells how many they are.
func (q *geoQuery) find(h *geoHits) (n int, err error) {
	if !q.source.Ok() {
		return 0, nil
	}
	search, cover := q.shape.Search(), geo.Cover{}
	if q.polygon != nil {
		cover = q.polygon.Cover()
	} else {
		cover = q.shape.Cover()
	}
	measured := q.withDist || q.storeDist || q.order != asFound
	for _, cell := range cover.Cells() {
		from, to := cell.Scores()
		r := value.ScoreRange{Min: from, Max: to, MaxEx: true}
		s := q.source.ScoreSpan(&r)
		w := q.source.From(s.From, false)
		for range s.Len() {
			w.Step()
			score := w.Score()
			at := geo.FromScore(score)
			if q.polygon != nil && !q.polygon.Holds(at) {
				continue
			}
			d, ok := search.Holds(at, measured)
			if !ok {
				continue
			}
			hit := geoHit{w.Member(), score, d}
			if n++; h != nil {
				h.all = append(h.all, hit)
				err = q.c.Reserve(hitBytes)
			} else {
				q.reply(&hit)
				err = q.c.ReserveReply(0)
			}
			if err != nil || q.any && int64(n) == q.count {
				return n, err
			}
		}
	}
	return n, nil
}

// reply is one result.
func (q *geoQuery) reply(h *geoHit) {
	c := q.c
	if q.withDist || q.withHash || q.withCoord {
		n := 1
		for _, more := range [...]bool{q.withDist, q.withHash, q.withCoord} {
			if more {
				n++
			}
		}
		c.Array(n)
	}
	c.Elem(h.name)
	if q.withDist {
		distance(c, h.distance/q.shape.Unit)
	}
	if q.withHash {
		c.Integer(geo.HashOf(h.score))
	}
	if q.withCoord {
		position(c, geo.FromScore(h.score))
	}
}

// store makes the first n results the destination's value and replies with their number.
func (q *geoQuery) store(h *geoHits, n int) error {
	c := q.c
	if c.Limited() {
		need := int64((zsets.SortedEach + zsets.SortEach) * n)
		for i := range n {
			need += int64(h.at(i).name.Len())
		}
		if err := c.Room(need); err != nil {
			return err
		}
	}
	d, ok := q.source.Draft()
	for i := 0; ok && i < n; i++ {
		hit := h.at(i)
		score := hit.score
		if q.storeDist {
			score = hit.distance / q.shape.Unit
		}
		var digits [32]byte
		name := hit.name.Text
		if hit.name.IsNum() {
			name = hit.name.Append(digits[:0])
		}
		ok = d.Insert(c.Tx.Hash(name), name, command.OrZero(score))
	}
	z, err := zsets.Result(c, &d, ok)
	if err != nil {
		return err
	}
	k := c.Server.Store.Key(q.dest)
	c.Overwriting(c.DB, k)
	p := value.At(c.Tx, c.Server.Limits, c.DB, k, c.Tx.Find(c.DB, k))
	changed, err := p.ReplaceSorted(z)
	if err != nil {
		return command.StoreError(err)
	}
	if changed {
		if q.polygon != nil && c.Tx.Journalling() {
			c.RecordValue(k)
		}
		c.Changed(max(n, 1))
		zsets.Stored(c, n, q.event(), k)
	}
	c.Integer(int64(n))
	return nil
}

// event is how a stored result is told.
func (q *geoQuery) event() string {
	if q.searching {
		return "geosearchstore"
	}
	return "georadiusstore"
}

// at is the i-th result in order, which must have been sorted that far.
func (h *geoHits) at(i int) *geoHit { return &h.all[h.order[i].At] }

// sort puts the first n results in order.
func (h *geoHits) sort(order geoOrder, n int) {
	h.order = slices.Grow(h.order[:0], len(h.all))
	for i := range h.all {
		d := h.all[i].distance
		if order == farthest {
			d = -d
		}
		h.order = append(h.order, geo.Ranking{Key: d, At: int32(i)})
	}
	if order != asFound {
		geo.SortFirst(h.order, n)
	}
}
