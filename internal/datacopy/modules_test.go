// Tests of comparing module values.

package datacopy

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func TestCopyComparesModuleValuesByContent(t *testing.T) {
	payload := func(module string, version int, text string, compress bool) string {
		w := rdb.Writer{Compress: compress}
		w.BeginModule(rdb.ModuleType{Name: module, Version: version})
		w.ModuleText([]byte(text))
		w.EndModule()
		w.Foot()
		return string(w.Out)
	}
	json := func(text string) string { return payload("ReJSON-RL", 3, text, false) }
	long := strings.Repeat("abc", 50)
	c := comparison{copyJob: &copyJob{}}
	defer c.modules.close()
	for name, test := range map[string]struct {
		a, b string
		same bool
	}{
		"spelling":               {json(`{"a": 0.10, "b": "\u00e9"}`), json(`{"a":0.1,"b":"é"}`), true},
		"CBOR and text":          {payload("ReJSON-RL", 4, "\xa1\x61a\x01", false), json(`{"a":1}`), true},
		"another number":         {json(`{"a":1}`), json(`{"a":2}`), false},
		"both invalid":           {json(`{`), json(`[`), false},
		"unknown, compressed":    {payload("some-type", 1, long, true), payload("some-type", 1, long, false), true},
		"unknown, another value": {payload("some-type", 1, "a", false), payload("some-type", 1, "b", false), false},
		"another module":         {payload("some-type", 1, "a", false), payload("next-type", 1, "a", false), false},
	} {
		what, err := c.difference(dumpedKey{payload: test.a}, dumpedKey{payload: test.b})
		if err != nil || (what == "") != test.same {
			t.Errorf("%s: %q, %v", name, what, err)
		}
	}
}
