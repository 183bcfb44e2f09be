// Tests of the rates, in virtual time.

package tenants

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func TestFloodIsHeldToItsLimit(t *testing.T) {
	const length = 10 * time.Second
	get := Request{User: "app", Cmd: &command.Row{Full: "get"}, Args: [][]byte{[]byte("get"), []byte("key:123")}}
	for _, l := range []limit{{user: "app", commands: 100}, {user: "app", bytes: 100 * 100}} { // 90 bytes are the reply's
		for _, connections := range []int{1, 50} {
			var limits Limits
			limits.define([]limit{l})
			sessions, next := make([]Session, connections), make([]time.Duration, connections)
			served, refused := 0, 0
			for now := time.Duration(0); now < length; now = slices.Min(next) {
				i := slices.Index(next, now)
				delay, err := sessions[i].Admit(&limits, get, func() time.Duration { return now })
				switch {
				case delay > maxDelay || err != nil && !strings.HasPrefix(err.Error(), "THROTTLED "):
					t.Fatal(delay, err)
				case delay > 0:
					next[i] += delay
					continue
				case err != nil:
					refused++
				default:
					served++
				}
				sessions[i].Done(90)
				next[i] += time.Duration(connections) * time.Millisecond // together ten times the limit
			}
			if served < 950 || served > 1050 || (refused > 0) != (connections > 1) {
				t.Errorf("%+v, %d connections: %d served of 1000 allowed, %d refused", l, connections, served, refused)
			}
		}
	}
}

func FuzzFields(f *testing.F) {
	f.Add("quota:a", `"a""PREFIX""\x00""MAXMEMORY""1mb"`)
	f.Add("limit:a", `"a""commands""5"`)
	f.Add("limit:", ``)
	f.Fuzz(func(_ *testing.T, name, value string) {
		read, _ := loadFields(nil)
		_ = read("cachesrv-state-"+name, value) // must not panic
	})
}
