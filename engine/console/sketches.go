// The key page of Bloom filters, Cuckoo filters, Count-Min Sketch, Top-K and t-digest.

package console

import (
	"slices"
	"strings"
)

// sketchView is how to show one of these types. None can list what was added to it, so the page shows its properties,
// or what it estimates.
type sketchView struct {
	title, info string
	estimates   func(s *redisServer, key string, it *item) error // nil if there are none without an item to ask about
}

var sketchViews = map[string]sketchView{
	"MBbloom--": {"Bloom filter", "BF.INFO", nil},
	"bloomfltr": {"Bloom filter", "BF.INFO", nil},
	"MBbloomCF": {"Cuckoo filter", "CF.INFO", nil},
	"CMSk-TYPE": {"Count-Min Sketch", "CMS.INFO", nil},
	"TopK-TYPE": {"Top-K", "TOPK.INFO", (*redisServer).readTopItems},
	"TDIS-TYPE": {"t-digest", "TDIGEST.INFO", (*redisServer).readQuantiles},
}

func (s *redisServer) readSketch(key string, it item, view sketchView) (item, error) {
	info, err := s.do(view.info, key)
	if err != nil {
		return it, err
	}
	it.Facts = [][2]string{{"Type", view.title + " (" + it.Type + ")"}, {"Memory", it.Size}, {"Expires in", it.Expires}}
	properties := slices.DeleteFunc(pairsOf(info), func(p [2]string) bool { return p[0] == "" || p[1] == "" })
	for i, p := range properties {
		properties[i][0] = strings.ToUpper(p[0][:1]) + p[0][1:]
	}
	if view.estimates != nil {
		it.Facts = append(it.Facts, properties...)
		err = view.estimates(s, key, &it)
		return it, err
	}
	it.Parts.Columns = []string{"Property", "#Value"}
	for _, p := range properties {
		it.Parts.add(p[0], p[1])
	}
	return it, nil
}

func (s *redisServer) readTopItems(key string, it *item) error {
	list, err := s.do("TOPK.LIST", key, "WITHCOUNT")
	items := pairsOf(list)
	it.Parts.Columns, it.More = []string{"@Item", "#Count"}, len(items) > partsShown
	for _, p := range items[:min(len(items), partsShown)] {
		it.Parts.add(quote(short(p[0])), p[1])
	}
	return err
}

func (s *redisServer) readQuantiles(key string, it *item) error {
	quantiles := []string{"0", "0.01", "0.1", "0.25", "0.5", "0.75", "0.9", "0.99", "0.999", "1"}
	values, err := s.do(append([]string{"TDIGEST.QUANTILE", key}, quantiles...)...)
	it.Parts.Columns = []string{"#Quantile", "#Value"}
	for i, v := range values.List[:min(len(values.List), len(quantiles))] {
		it.Parts.add(quantiles[i], v.Text)
	}
	return err
}
