// Comparing DUMP payloads by content. Their bytes depend on the server's version, the encoding and the order of hash tables.

package datacopy

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// sameValue reports whether two payloads hold the same value. Those that cannot be decoded must be identical.
func sameValue(a, b []byte) bool {
	if len(a) > rdb.FootBytes && len(b) > rdb.FootBytes && bytes.Equal(a[:len(a)-rdb.FootBytes], b[:len(b)-rdb.FootBytes]) {
		return true
	}
	soon := time.Now().Add(ttlSlack).UnixMilli()
	x, errA := digestPayload(a, soon)
	y, errB := digestPayload(b, soon)
	return errA == nil && errB == nil && x == y
}

// valueDigest is the sink of all types. It sums the hashes of a value's parts, so their order matters only where a part
// includes its position.
type valueDigest struct {
	sum      [4]uint64
	soon     int64  // Unix ms: hash fields that expire before it are left out
	position uint64 // in a list
	group    string // of a stream, to which the following consumers belong
	consumer string
	scratch  []byte
}

func digestPayload(payload []byte, soon int64) (sum [4]uint64, err error) {
	kind, value, err := rdb.Unframe(payload)
	if err != nil {
		return sum, err
	}
	decoder := rdb.Decoder{Extensions: rdb.WellFormed}
	defer decoder.Close()
	if _, err := decoder.Open(kind, value); err != nil {
		return sum, err
	}
	d := &valueDigest{soon: soon}
	d.add('T', uint64(decoder.Type()))
	switch decoder.Type() {
	case rdb.String:
		text := make([]byte, decoder.Text().Len())
		decoder.Text().Fill(text)
		d.add('v', 0, text)
	case rdb.List:
		err = decoder.List(listDigest{d})
	case rdb.Set:
		err = decoder.Set(d)
	case rdb.Hash:
		err = decoder.Hash(d)
	case rdb.SortedSet:
		err = decoder.SortedSet(d)
	case rdb.Stream:
		err = decoder.Stream(d)
	default:
		if kind != rdb.KindModule2 {
			return sum, fmt.Errorf("cannot compare values of kind %d", kind)
		}
		if f := decoder.Fields(); f.Module == vectorSetType {
			err = d.vectorSet(f)
		} else if f.Module == suggestionsType {
			err = d.suggestions(f)
		} else {
			err = d.moduleFields(f)
		}
	}
	return d.sum, err
}

func (d *valueDigest) add(tag byte, number uint64, texts ...[]byte) {
	b := binary.LittleEndian.AppendUint64(append(d.scratch[:0], tag), number)
	for _, text := range texts {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	d.scratch = b
	hash := sha256.Sum256(b)
	for i := range d.sum {
		d.sum[i] += binary.LittleEndian.Uint64(hash[8*i:])
	}
}

// listDigest exists because lists and streams both have a method Node.
type listDigest struct{ *valueDigest }

func (d listDigest) Element(text []byte) error {
	d.position++
	d.add('v', d.position, text)
	return nil
}

func (d listDigest) Node(node []byte, _ int) error {
	lp := pack.Listpack(node)
	for p := lp.First(); p < lp.End(); p = lp.Next(p) {
		if err := d.Element(lp.Get(p).Append(nil)); err != nil {
			return err
		}
	}
	return nil
}

func (d *valueDigest) Member(text []byte) error {
	d.add('v', 0, text)
	return nil
}

func (d *valueDigest) Field(field, value []byte, expireAt int64) error {
	if expireAt == 0 || expireAt >= d.soon {
		d.add('v', uint64(expireAt), field, value)
	}
	return nil
}

func (d *valueDigest) Score(member []byte, score float64) error {
	if score == 0 { // packed encodings lose the sign of -0
		score = 0
	}
	d.add('v', math.Float64bits(score), member)
	return nil
}

func streamIDBytes(id rdb.ID) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, id.Ms), id.Seq)
}

// Flags of a stream entry in a listpack.
const (
	entryDeleted    = 1
	entrySameFields = 2
)

// Node adds the entries of a stream node, which the decoder has validated.
func (d *valueDigest) Node(master rdb.ID, node []byte, _ int) error {
	lp := pack.Listpack(node)
	p := lp.First()
	next := func() pack.Elem {
		e := lp.Get(p)
		p = lp.Next(p)
		return e
	}
	next() // live entries
	next() // deleted entries
	shared := make([][]byte, next().Num)
	for i := range shared {
		shared[i] = next().Append(nil)
	}
	for next(); p < lp.End(); next() { // the header and every entry end in an element for iterating backwards
		flags := next().Num
		texts := [][]byte{streamIDBytes(rdb.ID{Ms: master.Ms + uint64(next().Num), Seq: master.Seq + uint64(next().Num)})}
		if flags&entrySameFields != 0 {
			for _, field := range shared {
				texts = append(texts, field, next().Append(nil))
			}
		} else {
			for range 2 * next().Num {
				texts = append(texts, next().Append(nil))
			}
		}
		if flags&entryDeleted == 0 {
			d.add('v', 0, texts...)
		}
	}
	return nil
}

// Head adds the last ID. The other counters are estimated when a stream comes from a server before Redis 7.
func (d *valueDigest) Head(h rdb.StreamHead) error {
	d.add('h', 0, streamIDBytes(h.Last))
	return nil
}

func (d *valueDigest) Group(g rdb.Group) error {
	d.group = string(g.Name)
	d.add('g', 0, g.Name, streamIDBytes(g.Last))
	return nil
}

func (d *valueDigest) Consumer(c rdb.Consumer) error {
	d.consumer = string(c.Name)
	d.add('c', 0, []byte(d.group), c.Name)
	return nil
}

func (d *valueDigest) Pending(p rdb.Pending) error {
	d.add('p', uint64(p.Count), []byte(d.group), []byte(d.consumer), streamIDBytes(p.ID))
	return nil
}

func (d *valueDigest) Released(p rdb.Pending) error {
	d.add('r', uint64(p.Count), []byte(d.group), streamIDBytes(p.ID))
	return nil
}

// The state of idempotent producers expires by itself, so it is not compared.
func (*valueDigest) Window(rdb.Window) error             { return nil }
func (*valueDigest) Message(_, _ []byte, _ rdb.ID) error { return nil }
func (*valueDigest) Sent(_, _ uint64) error              { return nil }
