// Large values are sent straight from the keyspace's pattern, so that the load generator does not copy them.

package bench

// gatherFrom is the value size from which a second I/O vector is cheaper than a copy.
const gatherFrom = 8 << 10

// splice is the part of a value that is missing from a lane's output at an offset.
type splice struct {
	at    int
	bytes []byte
}

// withoutValues returns a copy of q whose encoders write only the version at the start of each value, or nil if the
// values are too small to gain from that.
func (q *requests) withoutValues() *requests {
	if q == nil || q.keys.minimum < gatherFrom {
		return nil
	}
	hollow, keys := *q, *q.keys
	keys.versionOnly, hollow.keys = true, &keys
	return &hollow
}

// encodeSpliced appends a write to the lane's batch, and notes where the rest of its value belongs.
func (g *laneGroup) encodeSpliced(l *lane, key uint64) {
	q := g.hollow
	l.out = g.codecs[rowSet].encode(l.out, q, key, g.version)
	trailer := len("\r\n")
	switch g.target.proto {
	case protoRedis:
		trailer += len(q.respExpiry)
	case protoBinary:
		trailer = 0
	}
	start, length := q.keys.valueOf(key, g.version)
	l.splices = append(l.splices, splice{len(l.out) - trailer, q.keys.pattern[start+versionBytes : start+length]})
}

// gather lists the pieces of a complete batch in the order in which they are sent.
func (l *lane) gather() {
	l.pieces, l.nextPiece = l.pieces[:0], 0
	from := 0
	for _, s := range l.splices {
		l.pieces = append(l.pieces, l.out[from:s.at], s.bytes)
		from = s.at
	}
	if from > 0 && from < len(l.out) {
		l.pieces = append(l.pieces, l.out[from:])
	}
	l.splices = l.splices[:0]
}

// advance notes that n more bytes of the pieces were sent. The batch counts as sent when the last piece is.
func (l *lane) advance(n int) {
	for ; l.nextPiece < len(l.pieces); l.nextPiece++ {
		p := &l.pieces[l.nextPiece]
		if n < len(*p) {
			*p = (*p)[n:]
			return
		}
		n -= len(*p)
	}
	l.pieces, l.nextPiece, l.sent = l.pieces[:0], 0, len(l.out)
}
