//go:build linux && !arenadebug && (amd64 || arm64)

// Memory files that released versions wrote.

package core

import (
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The files in testdata come from servers with four databases. Databases 0, 1 and 3 got key0 to key39 with the values
// "db<database>:<key number>", the odd ones expiring in 2100; then came SWAPDB 0 2 and SWAPDB 0 3.
func TestReleasedMemoryFilesOpen(t *testing.T) {
	const expiry = 4_102_444_800_000
	for _, format := range []string{"format2", "format4"} {
		t.Run(format, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "memory")
			for _, suffix := range []string{"", metaSuffix} {
				gunzip(t, filepath.Join("testdata", format+suffix+".gz"), file+suffix)
			}
			open := func() *Store {
				s := openStore(t, Options{File: file, Identity: "engine redis", Databases: 16, NoActiveSweep: true})
				if warm := s.Warm(); !warm.Restored {
					t.Fatalf("not restored: %v", warm.Why)
				}
				tx := s.NewTx()
				tx.Enter()
				defer tx.Leave()
				for db, origin := range []int{3, 1, 0} {
					for i := range 40 {
						if got, want := valueIn(tx, db, fmt.Sprint("key", i)), fmt.Sprintf("db%d:%d", origin, i); got != want {
							t.Fatalf("database %d has %q, want %q", db, got, want)
						}
					}
				}
				audit(t, s)
				return s
			}
			if err := open().Keep(nil); err != nil {
				t.Fatal(err)
			}
			s := open()
			if before, expired := s.Items(), s.sweepAll(expiry+1000); before != 120 || expired != 60 {
				t.Errorf("%d keys, of which %d expired; want 120 and 60", before, expired)
			}
		})
	}
}

// The server of format 5 got "large", 100,000 times x with an expiry in 2100, and the Bloom filter "filter" (type 7).
func TestLargeValuesOfFormat5GetTheirGap(t *testing.T) {
	file := filepath.Join(t.TempDir(), "memory")
	for _, suffix := range []string{"", metaSuffix} {
		gunzip(t, filepath.Join("testdata", "format5"+suffix+".gz"), file+suffix)
	}
	want := strings.Repeat("x", 100_000)
	for range 3 {
		s := openStore(t, Options{File: file, Identity: "engine redis", Databases: 16, NoActiveSweep: true})
		if warm := s.Warm(); !warm.Restored {
			t.Fatalf("not restored: %v", warm.Why)
		}
		if err := s.CheckTypes(); err == nil || !strings.Contains(err.Error(), "type number 7,") {
			t.Errorf("the defined types are not known: %v", err)
		}
		tx, k, filter := s.NewTx(), s.Key([]byte("large")), s.Key([]byte("filter"))
		tx.Enter()
		tx.Lock([]Key{k, filter})
		if it := tx.Find(0, k); string(it.Value()) != want || it.ExpireAt() != 4_102_444_800_000 || tx.Find(0, filter).Type() != 7 {
			t.Fatalf("%d of %d bytes, expiry %d", len(it.Value()), len(want), it.ExpireAt())
		}
		more := strings.Repeat("y", 5000)
		b, err := tx.Resize(0, k, len(want)+len(more), EncRaw)
		if err != nil || !tx.Find(0, k).hasGap() {
			t.Fatalf("the item has no gap: %v", err)
		}
		copy(b[len(want):], more)
		want += more
		tx.Unlock()
		tx.Leave()
		audit(t, s)
		if err := s.Keep(nil); err != nil {
			t.Fatal(err)
		}
	}
}

func gunzip(t *testing.T, from, to string) {
	t.Helper()
	f, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(z)
	if err == nil {
		err = os.WriteFile(to, data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
