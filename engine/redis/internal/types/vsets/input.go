// The vector of a request: parsing it, and converting it to the stored form.

package vsets

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// input is the vector of one request, and scratch space that the next request reuses.
type input struct {
	floats []float32
	data   []byte
	rows   []*byte
}

// parse reads "FP32 blob" or "VALUES count value...", and returns the arguments that follow.
func (in *input) parse(args [][]byte) (rest [][]byte, err error) {
	switch {
	case len(args) < 2:
		return nil, errVector
	case command.EqualFold(args[0], "fp32"):
		blob := args[1]
		if len(blob) == 0 || len(blob)%4 != 0 || len(blob) > 4*vector.MaxDim {
			return nil, errVector
		}
		floats := slices.Grow(in.floats[:0], len(blob)/4)[:len(blob)/4]
		for i := range floats {
			floats[i] = math.Float32frombits(binary.LittleEndian.Uint32(blob[4*i:]))
		}
		in.floats = floats
		return args[2:], nil
	case command.EqualFold(args[0], "values"):
		n, ok := resp.ParseInt(args[1])
		if !ok || n < 1 || n > int64(min(len(args)-2, vector.MaxDim)) {
			return nil, errVector
		}
		in.floats = in.floats[:0]
		for _, arg := range args[2 : 2+n] {
			f, ok := resp.ParseFloat(arg)
			if !ok {
				return nil, errVector
			}
			in.floats = append(in.floats, float32(f))
		}
		return args[2+n:], nil
	}
	return nil, errVector
}

// encode converts the floats, which must have the set's dimensions or those of its projection's input. The result
// aliases the input's scratch space.
func (in *input) encode(s *set) (vector.Vector, error) {
	if s.projection.matrix != 0 && len(in.floats) == s.projection.in {
		s.projection.apply(s.a, in)
	}
	v, err := s.graph.Options().Encode(in.data, in.floats)
	if err != nil {
		return v, errNotFinite
	}
	in.data = v.Data
	return v, nil
}
