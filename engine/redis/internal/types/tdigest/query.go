// Commands that read a digest.

package tdigest

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// view is a digest that a command reads. It is observed only if an estimate is needed.
type view struct{ stored, estimates digest }

func (v *view) compressed() digest {
	if v.estimates == nil {
		v.estimates = v.stored.observe()
	}
	return v.estimates
}

// query parses every argument after the key, and then replies with an array that has an answer for each.
func query[T any](c *command.Context, parse func(arg []byte) (T, error), answer func(v *view, arg T)) error {
	d, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	args := make([]T, len(c.Args)-2)
	for i := range args {
		if args[i], err = parse(c.Args[2+i]); err != nil {
			return err
		}
	}
	c.Array(len(args))
	v := view{stored: d}
	for _, arg := range args {
		answer(&v, arg)
	}
	return nil
}

// number returns a parser that fails with invalid.
func number(invalid error) func(arg []byte) (float64, error) {
	return func(arg []byte) (float64, error) {
		x, ok := resp.ParseFloat(arg)
		if !ok {
			return 0, invalid
		}
		return x, nil
	}
}

// TDIGEST.QUANTILE key quantile [quantile ...]
func cmdQUANTILE(c *command.Context) error {
	parse := func(arg []byte) (float64, error) {
		q, err := number(errQuantile)(arg)
		if q < 0 || q > 1 {
			err = errQuantileRange
		}
		return q, err
	}
	return query(c, parse, func(v *view, q float64) { c.Double(v.compressed().quantile(q)) })
}

// TDIGEST.CDF key value [value ...]
func cmdCDF(c *command.Context) error {
	if c.Tx.Replays() {
		return replayCompression(c)
	}
	return query(c, number(errCDF), func(v *view, x float64) { c.Double(v.compressed().cdf(x)) })
}

// TDIGEST.RANK key value [value ...]
func cmdRANK(c *command.Context) error {
	return query(c, number(errValue), func(v *view, x float64) { c.Integer(v.rank(x, false)) })
}

// TDIGEST.REVRANK key value [value ...]
func cmdREVRANK(c *command.Context) error {
	return query(c, number(errValue), func(v *view, x float64) { c.Integer(v.rank(x, true)) })
}

// rank is -2 for an empty digest, and -1 for a value before the first observation. Halves are rounded down.
func (v *view) rank(x float64, reverse bool) int64 {
	d := v.stored
	switch below, above := x < d.min(), x > d.max(); {
	case d.weight() == 0:
		return -2
	case below && !reverse || above && reverse:
		return -1
	case below || above:
		return int64(d.weight())
	}
	rank := float64(v.compressed().cdf(x) * d.weight())
	if reverse {
		return int64(d.weight() - math.Round(rank))
	}
	whole, fraction := math.Modf(rank)
	if fraction > 0.5 {
		whole++
	}
	return int64(whole)
}

func parseRank(arg []byte) (float64, error) {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return 0, errRank
	case n < 0:
		return 0, errRankRange
	}
	return float64(n), nil
}

// TDIGEST.BYRANK key rank [rank ...]
func cmdBYRANK(c *command.Context) error {
	return query(c, parseRank, func(v *view, rank float64) { c.Double(v.byRank(rank, false)) })
}

// TDIGEST.BYREVRANK key rank [rank ...]
func cmdBYREVRANK(c *command.Context) error {
	return query(c, parseRank, func(v *view, rank float64) { c.Double(v.byRank(rank, true)) })
}

func (v *view) byRank(rank float64, reverse bool) float64 {
	d := v.stored
	first, beyond := d.min(), math.Inf(1)
	if reverse {
		first, beyond = d.max(), math.Inf(-1)
	}
	switch {
	case d.weight() == 0:
		return math.NaN()
	case rank == 0:
		return first
	case rank >= d.weight():
		return beyond
	case reverse:
		rank = d.weight() - rank - 1
	}
	estimates, q := v.compressed(), rank/d.weight()
	if estimates.merged() > 1 && q*d.weight() < 1 {
		return d.min()
	}
	return estimates.quantile(q)
}

// TDIGEST.TRIMMED_MEAN key low-quantile high-quantile
func cmdTRIMMEDMEAN(c *command.Context) error {
	d, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	low, lowOK := resp.ParseFloat(c.Args[2])
	high, highOK := resp.ParseFloat(c.Args[3])
	switch {
	case !lowOK:
		return errLowCut
	case !highOK:
		return errHighCut
	case min(low, high) < 0 || max(low, high) > 1:
		return errCutRange
	case low >= high:
		return errCutOrder
	}
	c.Double(digest(d).observe().trimmedMean(low, high))
	return nil
}

// TDIGEST.MIN key
func cmdMIN(c *command.Context) error { return extreme(c, digest.min) }

// TDIGEST.MAX key
func cmdMAX(c *command.Context) error { return extreme(c, digest.max) }

func extreme(c *command.Context, get func(digest) float64) error {
	d, err := sketch.Read(c, 0, id, errMissing)
	switch {
	case err != nil:
		return err
	case digest(d).weight() == 0:
		c.Double(math.NaN())
	default:
		c.Double(get(d))
	}
	return nil
}

// TDIGEST.INFO key
func cmdINFO(c *command.Context) error {
	b, err := sketch.Read(c, 0, id, errMissing)
	if err != nil {
		return err
	}
	d := digest(b)
	if d.observed() {
		d = d.compressed()
	}
	c.Mapping(9)
	sketch.Field(c, "Compression", d.compression())
	sketch.Field(c, "Capacity", uint64(d.capacity()))
	sketch.Field(c, "Merged nodes", uint64(d.merged()))
	sketch.Field(c, "Unmerged nodes", uint64(d.buffered()))
	sketch.Field(c, "Merged weight", uint64(d.mergedWeight()))
	sketch.Field(c, "Unmerged weight", uint64(d.bufferedWeight()))
	sketch.Field(c, "Observations", uint64(d.weight()))
	sketch.Field(c, "Total compressions", d.compressions())
	sketch.Field(c, "Memory usage", uint64(80+d.capacity()*centroidSize)) // with the overhead that Redis has
	return nil
}
