// Merge: the rules that combine the replies of all shards, for Context.Gather and for gateways.

package command

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/internal/replies"
)

// Merge is a rule that makes one reply of those of all shards. Except with OneSucceeded, any error is the result.
type Merge uint8

const (
	AllSucceeded Merge = iota + 1 // the first reply
	OneSucceeded                  // the first reply that is not NOTBUSY
	Sum                           // of integers, or of those at the same position of arrays
	LogicalAnd                    // likewise, of 0 and 1
	Concatenate                   // of arrays, sets or maps
	AnyNonNull                    // chosen at random
)

// responsePolicies has the rules that Redis has a tip for. Without one, clients concatenate.
var responsePolicies = map[Merge]string{
	AllSucceeded: "all_succeeded", OneSucceeded: "one_succeeded", Sum: "agg_sum", LogicalAnd: "agg_logical_and",
}

// Apply merges one or more complete replies. The result may be one of them.
func (m Merge) Apply(list [][]byte) []byte {
	if m == OneSucceeded {
		i := slices.IndexFunc(list, func(r []byte) bool { return !bytes.HasPrefix(r, []byte("-NOTBUSY")) })
		return list[max(i, 0)]
	}
	if i := slices.IndexFunc(list, func(r []byte) bool { return r[0] == '-' }); i >= 0 || len(list) == 1 {
		return list[max(i, 0)]
	}
	switch m {
	case Sum:
		return fold(list, func(a, b int64) int64 { return a + b })
	case LogicalAnd:
		return fold(list, func(a, b int64) int64 { return min(a, b) })
	case Concatenate:
		return concatenate(list)
	case AnyNonNull:
		if found := slices.DeleteFunc(slices.Clone(list), isNull); len(found) > 0 {
			return found[rand.IntN(len(found))]
		}
	}
	return list[0]
}

func isNull(reply []byte) bool {
	h, _ := replies.ReadHeader(reply)
	return h.Null
}

func unexpected(reply []byte) []byte {
	return resp.AppendError(nil, fmt.Sprintf("ERR another shard has replied %.40q", reply))
}

// concatenate gives the result the type of the first reply, which the others may have in its RESP2 form.
func concatenate(list [][]byte) []byte {
	var elements []byte
	count := 0
	for _, r := range list {
		h, err := replies.ReadHeader(r)
		if err != nil || h.Kind != '*' && h.Kind != '~' && h.Kind != '%' {
			return unexpected(r)
		}
		elements, count = append(elements, r[h.Size:]...), count+h.Elements
	}
	if list[0][0] == '%' {
		count /= 2
	}
	return append(fmt.Appendf(nil, "%c%d\r\n", list[0][0], count), elements...)
}

// fold returns the first reply, with each of its integers combined with those at the same position of the others.
func fold(list [][]byte, combine func(a, b int64) int64) (out []byte) {
	for rest := slices.Clone(list); len(rest[0]) > 0; {
		var first []byte
		var total int64
		for i, r := range rest {
			h, err := replies.ReadHeader(r)
			if i == 0 {
				first = r[:h.Size]
			}
			if err != nil || h.Size == 0 || (h.Kind == ':') != (first[0] == ':') {
				return unexpected(list[i])
			}
			n, _ := resp.ParseInt(h.Text)
			if i > 0 {
				n = combine(total, n)
			}
			total, rest[i] = n, r[h.Size:]
		}
		if first[0] == ':' {
			out = resp.AppendInt(out, total)
		} else {
			out = append(out, first...)
		}
	}
	return out
}
