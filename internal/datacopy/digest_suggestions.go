// Comparing auto-complete dictionaries by their entries. The order in a payload depends on the server that wrote it.

package datacopy

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var suggestionsType = rdb.ModuleType{Name: "trietype0", Version: 1}

// suggestions adds each entry's text, score and payload.
func (d *valueDigest) suggestions(f *rdb.Reader) error {
	var text []byte
	for entries := f.Uint(); entries > 0 && f.Err() == nil; entries-- {
		text = append(text[:0], f.Bytes()...)
		score, payload := f.Double(), f.Bytes()
		d.add('g', math.Float64bits(score), text, payload[:max(len(payload)-1, 0)]) // Redis adds an arbitrary byte
	}
	return f.Finish()
}
