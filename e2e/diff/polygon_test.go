// GEOSEARCH BYPOLYGON beside valkey-server, which has it since 9.0.

package diff

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestPolygonsAsValkeys(t *testing.T) {
	valkey := harness.Valkey.Start(t, harness.FreePort(t))
	ours, theirs := harness.Redis(t).Dial(t), valkey.Dial(t)
	if theirs.Do("GEOSEARCH", "no", "BYPOLYGON", "3", "0", "0", "1", "0", "1", "1").IsError() {
		t.Skip("this valkey-server knows no polygons")
	}
	same := func(line string) {
		t.Helper()
		words := strings.Fields(line)
		if a, b := ours.Do(words...), theirs.Do(words...); a.Raw != b.Raw {
			t.Errorf("%s\nours:   %q\ntheirs: %q", line, a.Raw, b.Raw)
		}
	}
	same("GEOADD g 0 0 o 1 1 a 2 1 b 1 2 c 5 5 far 3 3 corner 1.5 0 edge 0.5 0.5 d")
	const three = " 3 0 0 3 0 3 3"
	for _, rest := range []string{
		three, three + " WITHDIST WITHCOORD WITHHASH", three + " COUNT 2", three + " COUNT 1 ANY", three + " BYPOLYGON 3 0 0 3 3 0 3", " 4 0 0 3 3 3 0 0 3 DESC", " 3 1 1 1 1 1 1",
		three + " FROMLONLAT 0 0", three + " FROMMEMBER a", three + " BYRADIUS 1 km", three + " BYBOX 1 1 km", three + " km", " 2 0 0 3 0 3 3", " -1 0 0 3 0 3 3", " x 0 0 3 0 3 3", " 4 0 0 3 0 3 3",
		" 9999999999 0 0 3 0 3 3", " 3 0 0 3 0 3 x", " 3 0 0 3 0 3 99", " 3 0 0 3 0 181 3", "", " 3", " 3 0 0 3 0",
	} {
		for _, before := range []string{"", "FROMLONLAT 0 0 ", "FROMMEMBER a ", "BYRADIUS 1 km ", "FROMMEMBER a BYBOX 1 1 km "} {
			same("GEOSEARCH g " + before + "BYPOLYGON" + rest)
		}
		same("GEOSEARCH no BYPOLYGON" + rest)
		same("GEOSEARCHSTORE to g BYPOLYGON" + rest + " STOREDIST")
		same("ZRANGE to 0 -1") // the last digits of distances follow the C library's
		same("GEOSEARCHSTORE to g BYPOLYGON" + rest)
		same("ZRANGE to 0 -1 WITHSCORES")
	}
	r := rand.New(rand.NewPCG(harness.Seed(t), 1))
	for range 100 {
		size, lon, lat := []float64{0.01, 1, 8}[r.IntN(3)], r.Float64()*340-170, r.Float64()*120-60
		near := func(n int) string {
			var b strings.Builder
			for i := range n {
				fmt.Fprintf(&b, " %v %v", lon+size*(r.Float64()-0.5), lat+size*(r.Float64()-0.5))
				if n == 50 {
					fmt.Fprint(&b, " m", i)
				}
			}
			return b.String()
		}
		same("DEL r")
		same("GEOADD r" + near(50))
		n := 3 + r.IntN(5)
		polygon := fmt.Sprint("GEOSEARCH r BYPOLYGON ", n, near(n))
		same(polygon + " ASC WITHCOORD")
		same(polygon + " DESC COUNT 3 WITHHASH")
	}
}
