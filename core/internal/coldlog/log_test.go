// Tests of the log: its records, its space, and its directory.

package coldlog

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/core/vfs"
)

func options(dir string, size int64) Options {
	return Options{FS: vfs.OS, Dir: dir, Size: size, Spawn: func(_ string, f func()) { go f() }}
}

func open(t testing.TB, o Options) *Log {
	l, err := Open(o)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })
	return l
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(l *Log, a Addr, hash uint64) ([]byte, error) {
	b, err := l.NewRead(a, 0).Value(hash)
	if err != nil {
		return nil, err
	}
	return b[len(b)-int(a.Len):], nil
}

// index is the part of the store: an address for each hash.
type index map[uint64]Addr

func (x index) put(t testing.TB, l *Log, hash uint64, value []byte) {
	if a, ok := x[hash]; ok {
		delete(x, hash)
		l.Release(a)
	}
	for {
		switch l.RoomFor(len(value)) {
		case Available:
			x[hash] = l.Append(Owner{Hash: hash}, value)
			return
		case NeedFlush:
			must(t, l.Flush())
		case NeedCompaction:
			x.compact(t, l)
		case Full:
			t.Fatalf("full: %+v", l.Stats())
		}
	}
}

func (x index) compact(t testing.TB, l *Log) {
	switch r, ok := l.NextRecord(); {
	case !ok && !l.CanCompact():
		t.Fatalf("nothing to compact: %+v", l.Stats())
	case !ok:
		must(t, errors.Join(l.ReadBlock(), l.DeleteDead()))
	case x[r.Owner.Hash] != r.Addr:
		l.Skip(r)
	case l.RoomToRewrite(r) == Available:
		a, err := l.Rewrite(r)
		must(t, err)
		x[r.Owner.Hash] = a
	case l.RoomToRewrite(r) == NeedFlush:
		must(t, l.Flush())
	default:
		t.Fatalf("no room for compaction: %+v", l.Stats())
	}
}

func TestOverwritesOfAllSizes(t *testing.T) {
	racing.Alone(t)
	for _, encrypt := range []bool{false, true} {
		o := options(t.TempDir(), 4<<20)
		o.Encrypt = encrypt
		l, x, model, r := open(t, o), index{}, map[uint64][]byte{}, rand.New(rand.NewPCG(1, 2))
		for i := range 3000 {
			hash, n := r.Uint64N(500), 1+r.IntN(8000)
			if hash < 3 {
				n = r.IntN(200_000) + 1 // beyond a segment
			}
			model[hash] = bytes.Repeat([]byte{byte(i), 's', 'e', 'c', 'r', 'e', 't'}, n/7+1)[:n]
			x.put(t, l, hash, model[hash])
			if s := l.Stats(); s.FileBytes > s.Size {
				t.Fatalf("over the size: %+v", s)
			}
		}
		for hash, want := range model {
			if got, err := read(l, x[hash], hash); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("value %d: %d bytes, want %d: %v", hash, len(got), len(want), err)
			}
		}
		must(t, l.Flush())
		var all []byte
		names, _ := filepath.Glob(filepath.Join(o.Dir, "*.seg"))
		for _, name := range names {
			b, err := os.ReadFile(name)
			must(t, err)
			all = append(all, b...)
		}
		if s := l.Stats(); s.Rewritten == 0 || s.FileBytes != int64(len(all)) || bytes.Contains(all, []byte("secret")) == encrypt {
			t.Errorf("encryption %v: %d bytes in files, %+v", encrypt, len(all), s)
		}
		for _, a := range x {
			l.Release(a)
		}
		if must(t, l.DeleteDead()); l.Stats().Segments > 2 || l.Stats().LiveBytes != 0 { // the active one, and that of compaction
			t.Errorf("after releasing everything: %+v", l.Stats())
		}
	}
}

func TestPaddingAloneIsNotCompacted(t *testing.T) {
	l := open(t, options(t.TempDir(), MinSize))
	for hash := range uint64(3) {
		index{}.put(t, l, hash, make([]byte, 33_000)) // one in each segment
	}
	if l.CanCompact() {
		t.Error("compaction would gain nothing, and never end")
	}
}

func TestEveryDamagedByteIsDetected(t *testing.T) {
	l := open(t, options(t.TempDir(), MinSize))
	a, twin := l.Append(Owner{Hash: 7}, []byte("some value")), l.Append(Owner{Hash: 7}, []byte("other text"))
	record := l.block.data[:twin.Offset]
	for i := range record {
		record[i] ^= 0x10
		if _, err := read(l, a, 7); !errors.Is(err, ErrDamaged) {
			t.Errorf("byte %d: %v", i, err)
		}
		record[i] ^= 0x10
	}
	if _, err := read(l, a, 8); !errors.Is(err, ErrDamaged) {
		t.Errorf("another key's record: %v", err)
	}
	copy(record, l.block.data[twin.Offset:])
	if _, err := read(l, a, 7); !errors.Is(err, ErrDamaged) {
		t.Errorf("an intact record in the wrong place: %v", err)
	}
}

func TestPinKeepsReleasedRecord(t *testing.T) {
	l, x := open(t, options(t.TempDir(), MinSize)), index{}
	x.put(t, l, 1, []byte("old"))
	a := x[1]
	l.Pin(a)
	for range 40 {
		x.put(t, l, 1, make([]byte, 60_000))
	}
	if got, err := read(l, a, 1); string(got) != "old" {
		t.Errorf("%q, %v", got, err)
	}
	l.Unpin(a)
	must(t, l.DeleteDead())
	if _, err := os.Stat(l.path(a.Segment)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the segment after Unpin: %v", err)
	}
}

func TestDirectory(t *testing.T) {
	o := options(t.TempDir(), MinSize)
	stale, foreign := filepath.Join(o.Dir, fileName(9)), filepath.Join(o.Dir, "tier-notes.seg")
	must(t, errors.Join(os.WriteFile(stale, nil, 0o600), os.WriteFile(foreign, nil, 0o600)))
	open(t, o)
	if _, err := os.Stat(stale); err == nil {
		t.Error("the segment of an earlier process is still there")
	}
	if _, err := os.Stat(foreign); err != nil {
		t.Error(err)
	}
	if _, err := Open(o); !errors.Is(err, vfs.ErrLocked) {
		t.Errorf("a second log in the directory: %v", err)
	}
}

// FuzzBlock parses arbitrary bytes as compaction would.
func FuzzBlock(f *testing.F) {
	f.Add(append([]byte{0, 0, 0, 0, 3}, make([]byte, 40)...))
	f.Add(bytes.Repeat([]byte{0xff}, 64))
	f.Fuzz(func(t *testing.T, block []byte) {
		l := &Log{}
		l.compaction = compaction{seg: &segment{}, rest: block}
		for r, ok := l.NextRecord(); ok; r, ok = l.NextRecord() {
			_, _ = l.decode(l.compaction.rest[:l.recordBytes(int(r.Addr.Len))], r.Addr, r.Owner.Hash)
			l.Skip(r)
		}
		if l.compaction.scanned != int64(len(block)) {
			t.Fatalf("scanned %d of %d bytes", l.compaction.scanned, len(block))
		}
	})
}
