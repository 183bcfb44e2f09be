//go:build linux

// Applying the records of a Memcached node to Redis.

package transfer

import (
	"bytes"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/service/internal/gateway/gatewaytest"
)

func TestTagsSurviveUpdatesButNotOverwrites(t *testing.T) {
	port := harness.FreePort(t)
	node := gatewaytest.StartNode(t, port)
	conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	to := &toRedis{out: newRedis(conn), prefixes: map[string]bool{}, last: true}
	for record := range strings.SplitSeq(`item updated 0 0 1 0 1; tag updated t; item updated 0 0 2 0 2; append updated 3
		; item overwritten 0 0 3 0 1; tag overwritten t; item overwritten 0 0 4 0 2; untag overwritten
		; item expired 0 1 5 0 1; tag expired t; item p:1 0 0 6 0 1; prefix p:; prefix up; prefix_done up`, ";") {
		if err := to.do(bytes.Fields([]byte(record))); err != nil {
			t.Fatal(err)
		}
	}
	if err := to.complete(); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, harness.Patience, "the prefix is invalidated", func() (bool, string) {
		got := fmt.Sprint(node.Do(t, "MGET", "updated", "overwritten", "p:1"))
		return got == "[23 2 <nil>]", got
	})
	if got := fmt.Sprint(node.Do(t, "CACHESRV", "TAGS", "updated"), node.Do(t, "CACHESRV", "TAGS", "overwritten")); got != "[t] []" {
		t.Errorf("the tags are %s", got)
	}
}
