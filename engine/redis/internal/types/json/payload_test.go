// Tests of the snapshot encodings.

package json_test

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// payload builds a DUMP payload from integer, double and string fields.
func payload(version int, fields ...any) string {
	var w rdb.Writer
	w.BeginModule(rdb.ModuleType{Name: "ReJSON-RL", Version: version})
	for _, field := range fields {
		switch field := field.(type) {
		case int:
			w.ModuleInt(int64(field))
		case float64:
			w.ModuleDouble(field)
		case string:
			w.ModuleText([]byte(field))
		}
	}
	w.EndModule()
	return string(rdb.AppendFoot(w.Out, 0))
}

func cbor(t *testing.T, digits string) string {
	b, err := hex.DecodeString(strings.ReplaceAll(digits, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

var cborSamples = map[string]string{
	"a3 617a 83f4f5f6 6161 a0 60 62c3a9":                       `{"z":[false,true,null],"a":{},"":"é"}`,
	"85 17 1818 20 1bffffffffffffffff 3b7fffffffffffffff":      `[23,24,-1,18446744073709551615,-9223372036854775808]`,
	"84 f9be00 f90001 fa47c35000 fb3fb999999999999a":           `[-1.5,5.960464477539063e-8,100000.0,0.1]`,
	"84 d840 42ff01 d848 42ff01 d845 42feff d84d 42feff":       `[[255,1],[-1,1],[65534],[-2]]`,
	"83 d846 44ffffffff d84e 44ffffffff d847 40":               `[[4294967295],[-1],[]]`,
	"82 d84f 48feffffffffffffff d856 489a9999999999b93f":       `[[-2],[0.1]]`,
	"83 d854 44003c4256 d855 44cdcccc3d da00010000 44c03f00c0": `[[1.0,100.125],[0.10000000149011612],[1.5,-2.0]]`,
}

func TestEveryVersionLoads(t *testing.T) {
	samples := map[string]string{
		payload(0, 32, 2, 128, "a", 64, 5, 1, 16, "1", 16, "0", 8, -7, 4, 2.0, 128, "b\"", 2, "12"): `{"a":[null,true,false,-7,2.0],"b\"":"12"}`,

		payload(2, `[1]`, 0):                       `[1]`,
		payload(2, `[2]`, 1, "index", "key"):       `[2]`,
		payload(3, `7`):                            `7`,
		payload(3, "{\"f\": 0.10,\"s\":\"\xff\"}"): "{\"f\":0.1,\"s\":\"\xff\"}",
	}
	for digits, text := range cborSamples {
		samples[payload(4, cbor(t, digits))] = text
	}
	c := typetest.New(t)
	for dump, text := range samples {
		c.Want("+OK\r\n", "RESTORE", "k", "0", dump, "REPLACE")
		if got := compact(c.Do("JSON.GET", "k")); got != text {
			t.Errorf("got %s, want %s", got, text)
		}
	}
}

func TestDumpWritesVersion3(t *testing.T) {
	c := typetest.New(t)
	c.Want("+OK\r\n", "JSON.SET", "k", "$", `{"a": [1.0]}`)
	if got, want := c.Do("DUMP", "k"), "\x07\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03\x05\x0b{\"a\":[1.0]}\x00"; !strings.Contains(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestInvalidPayloadsAreRefused(t *testing.T) {
	c := typetest.New(t)
	c.Want("+OK\r\n", "JSON.SET", "k", "$", "1")
	invalid := []string{payload(1, "1"), payload(5, "1"), payload(3), payload(3, "{"), payload(3, "1", "2"), payload(2, "1", 1),
		payload(0, 3), payload(0, 64, 1<<30), payload(0, 32, 1, 1, 1), payload(3, strings.Repeat("[", 129)+strings.Repeat("]", 129))}
	for _, digits := range []string{"", "0101", "9fff", "9b7fffffffffffffff", "a10101", "4100", "f97c00", "f7", "c100", "d845 4100",
		"d840 5a7fffffff", "3bffffffffffffffff", strings.Repeat("81", 5000)} {
		invalid = append(invalid, payload(4, cbor(t, digits)))
	}
	for _, dump := range invalid {
		if got := c.Do("RESTORE", "k", "0", dump, "REPLACE"); !strings.HasPrefix(got, "-ERR Bad data format") {
			t.Errorf("%.60q: %q", dump, got)
		}
	}
	c.Want("$1\r\n1\r\n", "JSON.GET", "k")
}
