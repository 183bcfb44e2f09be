// The commands that read one series.

package timeseries

import (
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// pending returns, if latest is set, the open bucket of the rule that writes to the series, or nil.
func (h *handle) pending(c *command.Context, latest bool) *series.Sample {
	if !latest || !h.Linked() {
		return nil
	}
	var src handle
	if rule := src.feeder(c, h.key, h.Meta()); rule != nil && src.Count() > 0 {
		if x, ok := rule.Pending(); ok {
			return &x
		}
	}
	return nil
}

// openForRead opens the first key. With linked, the other ends of its links are locked too.
func (h *handle) openForRead(c *command.Context, linked bool) error {
	if linked {
		if err := c.LockLinked(c.Keys, false); err != nil {
			return err
		}
	}
	return h.require(c, 0)
}

// TS.GET key [LATEST]
func cmdGET(c *command.Context) error {
	if len(c.Args) > 3 {
		return command.ErrArity(c.Cmd)
	}
	var h handle
	latest := len(c.Args) == 3
	if err := h.openForRead(c, latest); err != nil {
		return err
	}
	if latest && !command.EqualFold(c.Args[2], "latest") {
		return refusal("wrong 3rd argument")
	}
	h.replyLast(c, latest)
	return nil
}

func (h *handle) replyLast(c *command.Context, latest bool) {
	switch x := h.pending(c, latest); {
	case x != nil:
		replySamples(c, []series.Sample{*x})
	case h.Count() > 0:
		replySamples(c, []series.Sample{h.Last()})
	default:
		c.Array(0)
	}
}

func replySamples(c *command.Context, list []series.Sample) {
	out := c.W.Out
	for _, x := range list {
		out = appendValue(resp.AppendInt(append(out, "*2\r\n"...), x.Time), c.V3, x.Value)
	}
	c.W.Out = out
}

// TS.RANGE key from to [options]
func cmdRANGE(c *command.Context) error { return readRange(c, false) }

// TS.REVRANGE key from to [options]
func cmdREVRANGE(c *command.Context) error { return readRange(c, true) }

func readRange(c *command.Context, reverse bool) error {
	var h handle
	var r request
	bad := r.parse(c, c.Args[2:])
	if err := h.openForRead(c, r.latest); err != nil {
		return err
	}
	if r.Reverse = reverse; bad != nil {
		return bad
	}
	if err := r.checkEmpty(c, []handle{h}); err != nil {
		return err
	}
	return h.replyRange(c, &r)
}

// checkEmpty refuses a query whose empty buckets would make the reply too long, before it takes any memory. Two
// samples can be 2^63 buckets apart.
func (r *request) checkEmpty(c *command.Context, found []handle) error {
	if !r.Empty || len(r.Kinds) == 0 {
		return nil
	}
	size, bucket := 0, make([]byte, 0, 64)
	for i := range found {
		n := int64(0)
		r.Aggregate(&found[i].Series, found[i].pending(c, r.latest), func(t int64, values []float64) bool {
			bucket = appendBucket(bucket[:0], c.V3, t, values)
			size, n = size+len(bucket), n+1
			return n < r.count && size <= c.Server.MaxReply
		})
		if size > c.Server.MaxReply {
			return command.ErrReplyTooLong
		}
	}
	return c.ReserveReply(int64(size))
}

func appendBucket(out []byte, v3 bool, t int64, values []float64) []byte {
	out = resp.AppendInt(resp.AppendArray(out, 1+len(values)), t)
	for _, v := range values {
		out = appendValue(out, v3, v)
	}
	return out
}

// replyRange replies with the result of a query.
func (h *handle) replyRange(c *command.Context, r *request) (err error) {
	mark, n := c.OpenArray(), int64(0)
	if len(r.Kinds) == 0 {
		r.Select(&h.Series, h.pending(c, r.latest), func(list []series.Sample) bool {
			list = list[:min(int64(len(list)), r.count-n)]
			replySamples(c, list)
			n += int64(len(list))
			err = c.ReserveReply(0)
			return n < r.count && err == nil
		})
	} else {
		r.Aggregate(&h.Series, h.pending(c, r.latest), func(t int64, values []float64) bool {
			c.W.Out = appendBucket(c.W.Out, c.V3, t, values)
			n, err = n+1, c.ReserveReply(0)
			return n < r.count && err == nil
		})
	}
	c.CloseArray(mark, int(n))
	return err
}

// openPairs begins a map in RESP3, and an array of arrays in RESP2.
func openPairs(c *command.Context, n int) {
	if c.V3 {
		c.Mapping(n)
	} else {
		c.Array(n)
	}
}

// openEntry begins an entry after openPairs, which has a name and n values.
func openEntry(c *command.Context, name []byte, n int) {
	if !c.V3 {
		c.Array(1 + n)
	}
	if c.Bulk(name); c.V3 && n > 1 {
		c.Array(n)
	}
}

func replyLabels(c *command.Context, l series.Labels) {
	openPairs(c, l.Len())
	for name, value := range l.All() {
		openEntry(c, name, 1)
		c.Bulk(value)
	}
}

// TS.INFO key [DEBUG]
func cmdINFO(c *command.Context) error {
	if len(c.Args) > 3 {
		return command.ErrArity(c.Cmd)
	}
	var h handle
	if err := h.openForRead(c, true); err != nil {
		return err
	}
	number := func(name string, n int64) {
		c.Status(name)
		c.Integer(n)
	}
	debug := options(c.Args[2:]).has("debug")
	m, _ := h.liveLinks(c)
	count, first := h.Retained()
	c.Mapping(14 + 2*command.FlagOf(debug))
	number("totalSamples", count)
	number("memoryUsage", h.item.Bytes())
	number("firstTimestamp", first)
	number("lastTimestamp", h.Last().Time)
	number("retentionTime", h.Retention)
	number("chunkCount", int64(max(h.Chunks(), 1)))
	number("chunkSize", int64(h.ChunkSize))
	c.Status("chunkType")
	c.Status([...]string{"compressed", "uncompressed"}[command.FlagOf(h.Raw)])
	if c.Status("duplicatePolicy"); h.Policy == series.NoPolicy {
		c.Null()
	} else {
		c.Status(policyNames[h.Policy])
	}
	c.Status("labels")
	replyLabels(c, m.Labels)
	if c.Status("sourceKey"); m.HasSource {
		c.Bulk(m.Source)
	} else {
		c.Null()
	}
	c.Status("rules")
	openPairs(c, len(m.Rules))
	for _, r := range m.Rules {
		openEntry(c, r.Dest, 3)
		c.Integer(r.Duration)
		c.Status(strings.ToUpper(kindNames[r.State.Kind]))
		c.Integer(r.Align)
	}
	number("ignoreMaxTimeDiff", h.IgnoreTime)
	c.Status("ignoreMaxValDiff")
	if c.Double(h.IgnoreValue); !debug {
		return nil
	}
	c.Status("keySelfName")
	c.Bulk(h.key.Name)
	c.Status("Chunks")
	c.Array(max(h.Chunks(), 1))
	for i := range max(h.Chunks(), 1) { // clients expect an empty series to have a chunk
		chunk, perSample := series.Chunk{Size: h.ChunkSize, First: series.Sample{Time: -1}, Last: series.Sample{Time: -1}}, float32(0)
		if i < h.Chunks() {
			chunk = h.Chunk(i)
			perSample = float32(chunk.Size) / float32(chunk.Count)
		}
		c.Mapping(5)
		number("startTimestamp", chunk.First.Time)
		number("endTimestamp", chunk.Last.Time)
		number("samples", int64(chunk.Count))
		number("size", int64(chunk.Size))
		c.Status("bytesPerSample")
		c.Double(float64(perSample))
	}
	return nil
}
