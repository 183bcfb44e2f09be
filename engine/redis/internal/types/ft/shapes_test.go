// Tests of GEOSHAPE fields.

package ft_test

import (
	"fmt"
	"testing"
)

func TestShapes(t *testing.T) {
	c := newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE flat SCHEMA s GEOSHAPE FLAT", "FT.CREATE round SCHEMA s GEOSHAPE",
		"FT.CREATE json ON JSON SCHEMA $.s AS s GEOSHAPE FLAT", `JSON.SET j $ `+"`"+`{"s":"POINT(2 2)"}`+"`",
		"HSET large s `POLYGON((0 0, 9 0, 9 9, 0 9, 0 0))`", "HSET point s `POINT(2 2)`", "HSET bad s `POINT(2)`",
		"HSET pacific s `POLYGON((170 20, -170 20, -170 30, 170 30))`")
	for i := range 50 { // so that the candidates come from a range of western bounds
		c.must(fmt.Sprintf("HSET far:%d s `POINT(%d -50)`", i, 50+i))
	}
	const small = " NOCONTENT DIALECT 2 PARAMS 2 p ´POLYGON((1 1, 3 1, 3 3, 1 3, 1 1))´"
	c.script(`
		FT.SEARCH flat ´@s:[WITHIN $p]´` + small + ` => [1 point]
		FT.SEARCH json ´@s:[WITHIN $p]´` + small + ` => [1 j]
		FT.SEARCH round ´@s:[CONTAINS $p]´` + small + ` => [1 large]
		FT.SEARCH flat ´@s:[INTERSECTS $p] -@s:[WITHIN $p]´` + small + ` => [1 large]
		FT.SEARCH round ´@s:[DISJOINT $p]´` + small + ` LIMIT 0 0 => [51]
		FT.SEARCH round ´@s:[CONTAINS $p]´ NOCONTENT DIALECT 2 PARAMS 2 p ´POINT(-175 25)´ => [1 pacific]
		FT.SEARCH flat ´@s:[CONTAINS $p]´ NOCONTENT DIALECT 2 PARAMS 2 p ´POINT(-175 25)´ => [0]
		FT.SEARCH flat ´@s:[CONTAINS $p]´ DIALECT 2 PARAMS 2 p POINT => -ERR invalid WKT…
		FT.INFO flat => …type GEOSHAPE coord_system FLAT…hash_indexing_failures 1 …
		HSET point s ´POINT(8 8)´
		FT.SEARCH flat ´@s:[WITHIN $p]´` + small + ` => [0]`)
}
