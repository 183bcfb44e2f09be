// What JSON commands replicate, and how they follow a Valkey primary.

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestJSONJournal(t *testing.T) {
	r := newRig(t, core.Options{})
	var d diary
	r.store.SetJournal(&d)
	c, large := r.client(), `"`+strings.Repeat("x", 1100)+`"`
	records := func(line, want string) {
		t.Helper()
		d.lines = nil
		if c.do(strings.Fields(line)...); strings.Join(d.lines, "; ") != want {
			t.Errorf("%s: recorded %q, want %q", line, d.lines, want)
		}
	}
	records(`json.set k $ {"a":[1,2]}`, `0 json.set k $ {"a":[1,2]}`)
	records(`json.set k $.a 1 nx`, ``)
	records(`json.toggle k $.a`, ``)
	records(`json.merge k $ {"b":1}`, `0 json.merge k $ {"b":1}`)

	// Only a replica that knows RFC 9535 could follow the last three paths.
	records(`json.set e $ [1,"ab",[]]`, `0 json.set e $ [1,"ab",[]]`)
	records(`json.set e $[?(@==1)] 2`, `0 json.set e $[?(@==1)] 2`)
	records(`json.del e $[?length(@)==0]`, `0 JSON.SET e $ [2,"ab"]`)
	records(`json.numincrby e $[?!(@=="ab")] 1`, `0 JSON.SET e $ [3,"ab"]`)
	records(`json.merge e $[?match(@,"a.")] 4`, `0 JSON.SET e $ [3,4]`)

	// The second match overflows after the first has been written.
	c.want("+OK\r\n", "json.set", "big", "$", `[9223372036854775806,`+large+`]`)
	records(`json.numincrby big $[0,0] 1`, `0 JSON.SET big $ [9223372036854775807,`+large+`]`)

	r.e.shared.ValkeyReplicas.Store(true)
	records(`json.numincrby k $.b 1`, `0 json.numincrby k $.b 1`)
	records(`json.merge k $ {"b":null}`, `0 JSON.SET k $ {"a":[1,2]}`)
	c.want(":1\r\n", "pexpireat", "k", "1800000000000")
	records(`json.arrtrim k $.a -1 -1`, `0 MULTI; 0 JSON.SET k $ {"a":[2]}; 0 PEXPIREAT k 1800000000000; 0 EXEC`)
	records(`json.del k $.*`, `0 JSON.DEL k $`)
}

func TestJSONFromAValkeyPrimary(t *testing.T) {
	r := newRig(t, core.Options{})
	c, a := r.client(), r.e.NewApplier(0)
	a.Strict, a.c.FromValkey = true, true
	apply := func(words ...string) error {
		_, err := a.Feed([]byte(request(words...)), a.Applied)
		return err
	}
	c.want("+OK\r\n", "json.set", "k", "$", "1")
	c.want(":1\r\n", "expire", "k", "100")
	if err := apply("JSON.SET", "k", "$", "{\"o\":{\"s\":\"\xff\"}}"); err != nil {
		t.Fatal(err)
	}
	c.want(":-1\r\n", "ttl", "k")
	for _, words := range [][]string{{"JSON.CLEAR", "k", "$.o.s"}, {"JSON.DEL", "k", "$.o[?(@.s)]"},
		{"JSON.ARRTRIM", "k", "$", "0", "-1"}, {"JSON.SET", "k", "$.*.added", "1"}} {
		if err := apply(words...); err == nil || !strings.Contains(err.Error(), "different result in Valkey") {
			t.Errorf("%q: %v", words, err)
		}
	}
	if err := apply("JSON.DEL", "k", "$.o"); err != nil {
		t.Fatal(err)
	}
	c.want("$2\r\n{}\r\n", "json.get", "k")
}
