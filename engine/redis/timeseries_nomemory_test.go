// Tests of time series commands in an exhausted arena.

package redis

import (
	"fmt"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
)

func TestPartialSampleDeletionIsReplicatedAsItHappened(t *testing.T) {
	r, journal := newRig(t, core.Options{Reserve: 64 << 20}), &recordedWords{}
	c := r.client()
	c.starts("+OK", "ts.create k encoding uncompressed chunk_size 128") // eight samples in a chunk
	for i := 1; i <= 32; i++ {
		c.starts(":", fmt.Sprintf("ts.add k %d 1", i))
	}
	mem, taken := c.worker.Tx.Arena(), map[arena.Ref]int{}
	for n := 1 << 20; n > 0; n -= max(n/8, 1) {
		for ref := mem.Alloc(n, arena.Fixed); ref != 0; ref = mem.Alloc(n, arena.Fixed) {
			taken[ref] = n
		}
	}
	r.store.SetJournal(journal)
	c.starts("-OOM", "ts.del k 1 14") // drops the first chunk, and cannot shrink the second
	for ref, n := range taken {
		mem.Free(ref, n)
	}
	if want := "TS.DEL k 1 8\n"; journal.stream != want {
		t.Errorf("journal %q, want %q", journal.stream, want)
	}
	c.starts(":6", "ts.del k 1 14")
}
