package redis

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/delivery"
)

// TestSlowlogIsDelivered: entries reach the configured destination without secrets, as text and with the fields of
// ElastiCache's log.
func TestSlowlogIsDelivered(t *testing.T) {
	for _, test := range []struct {
		json bool
		want string
	}{
		{false, `^\S+Z slowlog: id=0 duration_us=\d+ client=\S+ name="me" command=set k "a b"\n\S+ slowlog: id=1 .* command=auth \(redacted\)\n`},
		{true, `^{"Id":0,"Timestamp":\d{10},"Duration \(us\)":\d+,"Command":"set k \\"a b\\"","ClientAddress":"[^"]+","ClientName":"me"}\n{"Id":1,.*"Command":"auth \(redacted\)"`},
	} {
		r, path := newRig(t, core.Options{}), filepath.Join(t.TempDir(), "slow.log")
		out, err := delivery.New(path, test.json)
		if err != nil {
			t.Fatal(err)
		}
		out.Start(hclog.NewNullLogger())
		r.e.slow.out, r.e.slow.json = out, test.json
		c := r.client()
		c.want("+OK\r\n", "client", "setname", "me")
		c.want("+OK\r\n", "config", "set", "slowlog-log-slower-than", "0")
		c.do("slowlog", "reset")
		r.e.slow.next = 0
		r.e.slow.out = out
		c.do("set", "k", "a b")
		c.do("auth", "secret")
		out.Close()
		if text, err := os.ReadFile(path); err != nil || !regexp.MustCompile(test.want).Match(last(text, 2)) {
			t.Errorf("%v\n%s", err, text)
		}
	}
}

// last returns the last n lines.
func last(text []byte, n int) []byte {
	for i := len(text) - 2; i >= 0; i-- {
		if text[i] == '\n' {
			if n--; n == 0 {
				return text[i+1:]
			}
		}
	}
	return text
}
