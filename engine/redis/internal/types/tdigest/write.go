// Commands that change a digest.

package tdigest

import (
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const defaultCompression = 100

func parseCompression(arg []byte) (uint64, error) {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return 0, errCompression
	case n <= 0:
		return 0, errCompressionRange
	}
	return uint64(n), nil
}

// TDIGEST.CREATE key [COMPRESSION compression]
func cmdCREATE(c *command.Context) (err error) {
	if len(c.Args) != 2 && len(c.Args) != 4 {
		return command.ErrArity(c.Cmd)
	}
	if err := sketch.Absent(c, id, errExists); err != nil {
		return err
	}
	compression := uint64(defaultCompression)
	if len(c.Args) == 4 {
		if sketch.Index(c.Args[2:], "compression") < 0 {
			return errKeyword
		}
		if compression, err = parseCompression(c.Args[3]); err != nil {
			return err
		}
	}
	size, err := sizeOf(compression)
	if err != nil {
		return errTooLarge
	}
	d, err := sketch.Create(c, id, size)
	if err != nil {
		return err
	}
	digest(d).reset(compression)
	c.Event(command.ClassModule, "tdigest.create", c.Keys[0])
	c.OK()
	return nil
}

// TDIGEST.RESET key
func cmdRESET(c *command.Context) error {
	d, err := sketch.Edit(c, id, errMissing)
	if err != nil {
		return err
	}
	digest(d).reset(digest(d).compression())
	sketch.Changed(c, "tdigest.reset")
	c.OK()
	return nil
}

// TDIGEST.ADD key value [value ...]
func cmdADD(c *command.Context) error {
	b, err := sketch.Edit(c, id, errMissing)
	if err != nil {
		return err
	}
	values := make([]float64, 0, 16)
	for _, arg := range c.Args[2:] {
		x, ok := resp.ParseFloat(arg)
		if !ok {
			return errObservation
		} else if math.IsInf(x, 0) {
			return errInfinite
		}
		values = append(values, x)
	}
	d := digest(b)
	if d.weight()+float64(len(values)) >= weightLimit {
		return errOverflow
	}
	// See observe. Redis has no command that only compresses, but any query does, so one stands for that step.
	if d.observed() && !c.Tx.Replays() {
		if d.compress(); c.Tx.Journalling() {
			c.Host.TellAtOnce([][][]byte{{[]byte("TDIGEST.CDF"), c.Args[1], []byte("0")}, c.Args})
		}
	}
	d[atObserved] = 0
	sketch.Changed(c, "tdigest.add")
	for _, x := range values {
		if !d.add(centroid{x, 1}) { // a replica stops at the same value
			c.ErrorReply(string(errOverflow))
			return nil
		}
	}
	c.OK()
	return nil
}

// replayCompression applies the compression that a primary has recorded as a query.
func replayCompression(c *command.Context) error {
	d, err := sketch.Edit(c, id, errMissing)
	if err != nil {
		return err
	}
	digest(d).compress()
	c.Changed(1)
	c.OK()
	return nil
}

// copied marks a copy as observed, because a snapshot in progress may be about to observe the original.
func copied(c *command.Context, db int, k core.Key) {
	digest(c.Tx.Find(db, k).Value()).markObserved()
}

// TDIGEST.MERGE destination numkeys source [source ...] [COMPRESSION compression] [OVERRIDE]
func cmdMERGE(c *command.Context) error {
	old, err := sketch.Edit(c, id, nil)
	if err != nil {
		return err
	}
	n, compression, override, err := parseMerge(c)
	if err != nil {
		return err
	}
	var sources []digest
	if old != nil && !override {
		sources = append(sources, old)
		if compression == 0 {
			compression = digest(old).compression()
		}
	}
	var largest uint64
	for i := range n {
		d, err := sketch.Read(c, 1+i, id, errMissing)
		if err != nil {
			return err
		}
		sources, largest = append(sources, d), max(largest, digest(d).compression())
	}
	if compression == 0 {
		compression = largest
	}
	size, err := sizeOf(compression)
	if err != nil {
		return errMergeTooLarge
	}
	if err := sketch.Room(c, len(old), size); err != nil {
		return err
	}
	merged := make(digest, size)
	merged.reset(compression)
	if c.Tx.Replays() { // a Redis primary has compressed the sources, and does not record that
		for _, k := range c.Keys[1:] {
			digest(c.Tx.Patch(c.DB, k, c.Tx.Find(c.DB, k))).compress()
		}
	}
	for _, d := range sources {
		if !merged.absorb(d.observe()) {
			return errOverflow
		}
	}
	if err := c.Tx.Put(c.DB, c.Keys[0], core.Value{Type: id, Bytes: merged}); err != nil {
		return command.StoreError(err)
	}
	sketch.Changed(c, "tdigest.merge")
	c.OK()
	return nil
}

// parseMerge returns a compression of zero if none is given.
func parseMerge(c *command.Context) (sources int, compression uint64, override bool, err error) {
	n, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return 0, 0, false, errNumKeys
	case n <= 0:
		return 0, 0, false, errNoSources
	case n > int64(len(c.Args)-3):
		return 0, 0, false, command.ErrArity(c.Cmd)
	}
	options := c.Args[3+n:]
	override = sketch.Index(options, "override") >= 0
	switch at := sketch.Index(options, "compression"); {
	case at >= 0 && at == len(options)-1:
		err = command.ErrArity(c.Cmd)
	case at >= 0:
		compression, err = parseCompression(options[at+1])
	case len(options) > 0 && !override:
		err = errKeyword
	}
	return int(n), compression, override, err
}
