package api

import (
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"
)

func asJSON(r *http.Request) { r.Header.Set("X-Amz-Target", "2015-02-02.DescribeUpdateActions") }

func asCBOR(r *http.Request) {
	r.Header.Set("Smithy-Protocol", protocolCBOR)
	r.URL.Path = "/service/2015-02-02/operation/DescribeUpdateActions"
}

func TestTooManyValuesAreRefusedBeforeDecoding(t *testing.T) {
	nested, err := cbor.Marshal(map[string][][50000]int{"CacheClusterIds": make([][50000]int, 10)})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		body string
		as   func(*http.Request)
	}{
		"JSON":               {`{"CacheClusterIds":[` + strings.Repeat("1,", 499999) + `1]}`, asJSON},
		"JSON, empty values": {`{"CacheClusterIds":[` + strings.Repeat("{},", 300000) + `1]}`, asJSON},
		"JSON, just above":   {`{"CacheClusterIds":[` + strings.Repeat("1,", maxValues) + `1]}`, asJSON},
		"CBOR":               {string(nested), asCBOR},
		"form":               {describe + strings.Repeat("&a", 500000), nil},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		status, body := post(t, Table{}, Options{}, c.body, c.as)
		runtime.ReadMemStats(&after)
		if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; status != http.StatusRequestEntityTooLarge || allocated > 20 {
			t.Errorf("%s: status %d, %d MB allocated: %.200s", name, status, allocated, body)
		}
	}
	long := `{"CacheClusterIds":["\"` + strings.Repeat(",[", 100000) + `"` + strings.Repeat(`,"a"`, 9000) + `]}`
	if status, body := post(t, Table{}, Options{}, long, asJSON); status != http.StatusOK {
		t.Errorf("a request within the limits: %d %.200s", status, body)
	}
}

func TestTextMustBeUTF8(t *testing.T) {
	for body, as := range map[string]func(*http.Request){describe + "&ServiceUpdateName=caf%E9": nil, "{\"ServiceUpdateName\":\"caf\xe9\"}": asJSON} {
		if status, answer := post(t, Table{}, Options{}, body, as); status != http.StatusBadRequest || !strings.Contains(answer, "UTF-8") {
			t.Errorf("%q: %d %s", body, status, answer)
		}
	}
}

func FuzzTokens(f *testing.F) {
	f.Add([]byte(`{"a":["\",",1]}`), "a,b")
	f.Add([]byte("\xa1\x61a\x9f\x7b\xff\xff\xff\xff\xff\xff\xff\xff"), strings.Repeat("x", 300))
	f.Fuzz(func(t *testing.T, body []byte, text string) {
		if jsonTokens(body) > len(body) || cborTokens(body) > len(body) {
			t.Error("more tokens than bytes")
		}
		encoded, err := cbor.Marshal([]any{body, text, len(text), 1.5})
		if n := cborTokens(encoded); err != nil || n != 5 {
			t.Errorf("%x has %d items: %v", encoded, n, err)
		}
	})
}
