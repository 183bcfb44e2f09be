//go:build arenadebug

// Setting a TTL when the arena has no block for the longer item.

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestExpireWithoutMemoryFails(t *testing.T) {
	r := newRig(t, core.Options{})
	c, mem := r.client(), r.store.NewTx().Arena()
	c.must("SET", "k", "v")
	for _, line := range []string{"EXPIRE k 100", "PEXPIRE k 100000 NX", "EXPIREAT k 4102444800", "PEXPIREAT k 4102444800000", "GETEX k EX 100"} {
		mem.RefuseAfter(0)
		c.want("-OOM out of memory\r\n", strings.Fields(line)...)
		mem.RefuseAfter(-1)
		c.want(":-1\r\n", "TTL", "k")
	}
	c.want(":1\r\n", "EXPIRE", "k", "100")
	c.want(bulk("v"), "GET", "k")
}
