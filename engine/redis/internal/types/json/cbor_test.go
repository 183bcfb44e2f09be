// Fuzzing of the CBOR reader.

package json

import (
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// FuzzCBOR checks that whatever is converted is valid JSON text.
func FuzzCBOR(f *testing.F) {
	f.Add([]byte("\xa2\x61k\x84\xf5\xf6\x38\x20\xf9\x3e\x00\x61v\xd8\x55\x44\x00\x00\xc0\x3f"))
	f.Fuzz(func(t *testing.T, data []byte) {
		text, err := cborToText(data)
		if err != nil {
			return
		}
		if _, err := (&jsondoc.Parser{Lenient: true}).Parse(text); err != nil {
			t.Fatalf("%q: %v", text, err)
		}
	})
}
