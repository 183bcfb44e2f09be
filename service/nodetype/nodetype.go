// Package nodetype lists ElastiCache's node types with their memory, as its documents do, and reads the operator's
// prices for them.
package nodetype

import "strings"

// sizes are GiB of memory by generations and size.
var sizes = []struct {
	generations string
	memory      map[string]float64
}{
	{"t2", map[string]float64{"micro": 0.555, "small": 1.55, "medium": 3.22}},
	{"t3 t4g", map[string]float64{"micro": 0.5, "small": 1.37, "medium": 3.09}},
	{"m4", map[string]float64{"large": 6.42, "xlarge": 14.28, "2xlarge": 29.7, "4xlarge": 60.78, "10xlarge": 154.64}},
	{"m5 m6g m7g", map[string]float64{"large": 6.38, "xlarge": 12.93, "2xlarge": 26.04, "4xlarge": 52.26, "8xlarge": 103.68, "12xlarge": 157.12, "16xlarge": 209.55, "24xlarge": 314.32}},
	{"r6gd", map[string]float64{"xlarge": 26.32, "2xlarge": 52.82, "4xlarge": 105.81, "8xlarge": 209.55, "12xlarge": 317.77, "16xlarge": 419.09}},
	{"r4", map[string]float64{"large": 12.3, "xlarge": 25.05, "2xlarge": 50.47, "4xlarge": 101.38, "8xlarge": 203.26, "16xlarge": 407}},
	{"r5 r6g r7g", map[string]float64{"large": 13.07, "xlarge": 26.32, "2xlarge": 52.82, "4xlarge": 105.81, "8xlarge": 209.55, "12xlarge": 317.77, "16xlarge": 419.09, "24xlarge": 635.61}},
}

// Tiered reports whether a type has data tiering.
func Tiered(name string) bool { return strings.HasPrefix(name, "cache.r6gd.") }

// TierSize returns the bytes of SSD of a type with so much memory, and 0 for a type without data tiering.
func TierSize(name string, memory int64) int64 {
	if !Tiered(name) {
		return 0
	}
	return memory / 10 * 38
}

// Memory returns the GiB of each type by name, such as cache.t4g.micro. The caller owns the map.
func Memory() map[string]float64 {
	all := map[string]float64{}
	for _, row := range sizes {
		for _, generation := range strings.Fields(row.generations) {
			for size, gib := range row.memory {
				all["cache."+generation+"."+size] = gib
			}
		}
	}
	return all
}
