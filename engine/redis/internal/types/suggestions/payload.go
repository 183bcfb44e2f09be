// Dictionaries in snapshots, DUMP payloads and slot migration.

package suggestions

import (
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/rank"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// A value is the number of entries, and for each its text, its score and, from version 1, its payload. Strings have one
// more byte, which after a payload of Redis is arbitrary.
var module = rdb.ModuleType{Name: "trietype0", Version: 1}

func save(c *command.Context, w *rdb.Writer, it core.Item) {
	d := dictionaryOf(c, it)
	w.BeginModule(module)
	w.ModuleUint(uint64(d.tree.Len()))
	var buf []byte
	for e := range d.all {
		text, score, payload := e.parts()
		buf = append(append(buf[:0], text...), 0)
		w.ModuleText(buf)
		w.ModuleDouble(float64(score))
		buf = append(append(buf[:0], payload...), 0)
		w.ModuleText(buf)
	}
	w.EndModule()
}

// decode passes each entry of an untrusted value to add. Errors latch in f.
func decode(f *rdb.Reader, add func(entry)) {
	var text, payload []byte
	for count := f.Uint(); count > 0 && f.Err() == nil; count-- {
		text = append(text[:0], textOf(f.Bytes())...)
		score := f.Double()
		if f.Module.Version > 0 {
			payload = f.Bytes()
			payload = payload[:max(len(payload)-1, 0)]
		}
		if len(text) == 0 || len(text) > 4*maxTextRunes || math.IsNaN(score) || len(payload) > core.MaxValue {
			f.Fail("a suggestion is invalid")
		} else {
			add(newEntry(text, float32(score), payload))
		}
	}
}

func check(f *rdb.Reader) (int64, error) {
	const firstNodes, perEntry = 4096, 48 // of the tree
	if f.Module.Version > module.Version {
		return 0, rdb.ErrUnsupported
	}
	size := int64(rootBytes + firstNodes)
	decode(f, func(e entry) { size += int64(arena.SizeOf(rank.MemberBytes(len(e)))) + perEntry })
	return size, f.Err()
}

// load accepts an empty dictionary, which Redis 7 keeps.
func load(c *command.Context, from *rdb.Decoder, k core.Key) error {
	d, ok := empty(c.Tx.Arena()), true
	decode(from.Fields(), func(e entry) {
		text, _ := e.split()
		ok = ok && d.set(d.find(text), e)
	})
	if !ok {
		d.free()
		return core.ErrNoMemory
	}
	return put(c, k, &d)
}

func pieces(c *command.Context, p *command.Pieces, it core.Item) {
	d, name := dictionaryOf(c, it), []byte("FT.SUGADD")
	for e := range d.all {
		text, score, payload := e.parts()
		given := score
		if score == 0 { // only an increment leads there
			given = 1
		}
		p.After(name, p.Key, text, strconv.AppendFloat(nil, float64(given), 'g', -1, 64), []byte("PAYLOAD"), payload)
		if score == 0 {
			p.After(name, p.Key, text, []byte("-1"), []byte("INCR"))
		}
		p.FlushIfFull()
	}
}
