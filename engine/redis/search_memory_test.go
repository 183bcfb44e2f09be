// Tests of aggregations that wait for working memory.

//go:build linux

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestAggregationsWaitForWorkingMemory(t *testing.T) {
	r := newRig(t, core.Options{})
	address, c := r.listen(), r.client()
	user, admin := dial(t, address), dial(t, address)
	c.must("CONFIG", "SET", "search-timeout", "0")
	c.must("FT.CREATE", "i", "SCHEMA", "n", "NUMERIC")
	c.must("EVAL", "for i=1,600 do redis.call('HSET', i, 'n', i, 'body', string.rep('x', 1000)..i) end return 1", "0")
	waits := func(want, request string) {
		t.Helper()
		release := r.exhaustBudget()
		user.send(strings.Fields(request)...)
		r.awaitReason(admin, "working-memory")
		release()
		user.receive(want, request)
	}
	for _, steps := range []string{"", "SORTBY 1 @body LIMIT 599 1", "GROUPBY 1 @body LIMIT 0 1"} {
		request := "FT.AGGREGATE i * LOAD 1 @body " + steps
		waits(c.must(strings.Fields(request)...), request)
	}

	// The read is interrupted in the middle of its page.
	open := func() (id string) {
		page := c.must(strings.Fields("FT.AGGREGATE i * LOAD 1 @body WITHCURSOR COUNT 1")...)
		return strings.TrimSpace(page[strings.LastIndex(page, ":")+1:])
	}
	waits(c.must("FT.CURSOR", "READ", "i", open(), "COUNT", "1000"), "FT.CURSOR READ i "+open()+" COUNT 1000")
}
