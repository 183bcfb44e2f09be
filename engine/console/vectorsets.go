// The key page of vector sets.

package console

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

const vectorSetType = "vectorset"

// readVectorSet shows a set's parameters, and its first elements by name with their attributes.
func (s *redisServer) readVectorSet(key string, it item) (item, error) {
	info, err := s.do("VINFO", key)
	if err != nil {
		return it, err
	}
	property := map[string]string{}
	for _, p := range pairsOf(info) {
		property[p[0]] = p[1]
	}
	size, _ := strconv.Atoi(property["size"])
	it.Facts = [][2]string{
		{"Type", "Vector set"}, {"Elements", page.Count(float64(size))}, {"Memory", it.Size}, {"Expires in", it.Expires},
		{"Dimensions", property["vector-dim"]}, {"Quantization", property["quant-type"]}, {"Links (M)", property["hnsw-m"]},
	}
	names, err := s.do("VRANGE", key, "-", "+", strconv.Itoa(partsShown))
	if err != nil {
		return it, err
	}
	var requests [][]string
	for _, name := range names.List {
		requests = append(requests, []string{"VGETATTR", key, name.Text})
	}
	attributes, err := s.all(requests)
	if err != nil {
		return it, err
	}
	it.Parts.Columns, it.More = []string{"@Element", "@Attributes"}, size > len(names.List)
	for i, name := range names.List {
		if err := errorOf(attributes[i]); err != nil {
			return it, err
		}
		text := ""
		if !attributes[i].Null {
			text = quote(short(attributes[i].Text))
		}
		it.Parts.add(quote(short(name.Text)), text)
	}
	return it, nil
}
