// The migration of large strings.

package redis

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

func TestLargeStringsMigrateInShortCommands(t *testing.T) {
	p := newPair(t)
	source, target := p.sides[0].client(), p.sides[1].client()
	value := strings.Repeat("0123456789abc", 80_000)
	source.must("SET", "{a}large", value, "PXAT", "4000000000000")
	var stream bytes.Buffer
	if err := p.sides[0].e.snapshots.WriteSlots(context.Background(), &stream, &p.slots, func() {}, nil); err != nil {
		t.Fatal(err)
	}
	for rest := stream.Bytes(); len(rest) > 0; {
		_, n, err := changelog.CutCommand(rest, nil)
		if err != nil || n == 0 || n > 70_000 {
			t.Fatalf("a command of %d bytes: %v", n, err)
		}
		rest = rest[n:]
	}
	if handed, why := p.outcome(t, p.move(0)); !handed {
		t.Fatal("the migration failed: ", why)
	}
	if target.do("GET", "{a}large") != bulk(value) {
		t.Error("the value has changed")
	}
	target.want(":4000000000000\r\n", "PEXPIRETIME", "{a}large")
	if used := p.sides[1].store.Memory().Items; used > int64(len(value))+8192 {
		t.Errorf("%d bytes take %d on the target", len(value), used)
	}
}
