package redis

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// TestMonitorFilters: each monitor receives the matching commands, and the next reply proves that it received no
// others.
func TestMonitorFilters(t *testing.T) {
	r := newRig(t, core.Options{Databases: 16})
	address := r.listen()
	c := dial(t, address)
	c.expect("+OK\r\n", "acl", "setuser", "ann", "on", "nopass", "allkeys", "+@all")
	monitors := map[string]*wire{}
	for _, filter := range []string{"user ann", "match user:* match cart:?", "command get command object", "db 3", "slower 10000000000", "match k command set db 0", "sample 1000000000"} {
		m := dial(t, address)
		m.expect("+OK\r\n", append([]string{"monitor"}, strings.Fields(filter)...)...)
		monitors[filter] = m
	}
	plain, slow := dial(t, address), dial(t, address)
	plain.expect("+OK\r\n", "monitor")
	slow.expect("+OK\r\n", "monitor", "slower", "2000")

	c.expect("+OK\r\n", "set", "k", "1")
	c.expect("$1\r\n1\r\n", "get", "k")
	c.expect("$-1\r\n", "get", "user:7")
	c.expect("$3\r\nint\r\n", "object", "encoding", "k")
	c.expect("*2\r\n$-1\r\n$1\r\n1\r\n", "mget", "cart:1", "k")
	c.expect("+OK\r\n", "select", "3")
	c.expect("+OK\r\n", "auth", "ann", "any")
	c.expect("+PONG\r\n", "ping")
	c.expect(":1\r\n", "eval", "for i = 1, 3e6 do local x = i % 7 end return 1", "0")
	c.expect("+OK\r\n", "select", "0")
	c.expect("+OK\r\n", "set", "k", "2")

	for filter, want := range map[string][]string{
		"user ann":                   {`"auth" "(redacted)" "(redacted)"`, `"ping"`, `"eval" `, `"select" "0"`, `"set" "k" "2"`},
		"match user:* match cart:?":  {`"get" "user:7"`, `"mget" "cart:1" "k"`},
		"command get command object": {`"get" "k"`, `"get" "user:7"`, `"object" "encoding" "k"`},
		"db 3":                       {`"select" "3"`, `"auth" `, `"ping"`, `"eval" `},
		"slower 10000000000":         nil,
		"match k command set db 0":   {`"set" "k" "1"`, `"set" "k" "2"`},
		"sample 1000000000":          nil,
	} {
		m := monitors[filter]
		for _, line := range want {
			if got := m.shown(); !strings.Contains(got, "] "+line) {
				t.Errorf("%s: shown %s, want %s", filter, got, line)
			}
		}
		m.expect("+RESET\r\n", "reset") // nothing more was shown before it
	}
	if got := plain.shown(); !regexp.MustCompile(`^\[0 127\.0\.0\.1:\d+\] "set" "k" "1"$`).MatchString(got) {
		t.Error(got)
	}
	for !strings.Contains(slow.shown(), `"eval" `) { // others may have taken as long on a busy machine
	}
	for _, bad := range []string{"user", "nosuch 1", "db 16", "db x", "sample 0", "slower -1", "command nosuch"} {
		if got := r.client().do(append([]string{"monitor"}, strings.Fields(bad)...)...); got[0] != '-' {
			t.Errorf("MONITOR %s: %q", bad, got)
		}
	}
}
