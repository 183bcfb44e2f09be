// Commands with many keys: locking and prefetching.

package core

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

func TestManyKeysLockEachShardOnceInOrder(t *testing.T) {
	s := openStore(t, Options{})
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	for _, n := range []int{bitmapFrom - 1, bitmapFrom, 2 * prefetchMax, 20} {
		var keys []Key
		var want []int32
		for i := range n {
			keys = append(keys, s.Key([]byte(strconv.Itoa(n+i/2))))
			want = append(want, int32(keys[i].Hash>>s.shift))
		}
		slices.Sort(want)
		tx.large = true
		tx.PrefetchKeys(0, keys)
		tx.Lock(keys)
		if want = slices.Compact(want); !slices.Equal(tx.held, want) {
			t.Errorf("%d keys locked the shards %v, want %v", n, tx.held, want)
		}
		tx.Unlock()
	}
}

// BenchmarkReadManyKeys reads 20 random keys of a million, as MGET does.
func BenchmarkReadManyKeys(b *testing.B) {
	s := openStore(b, Options{})
	tx := s.NewTx()
	tx.Enter()
	defer tx.Leave()
	all := make([]Key, 1<<20)
	for i := range all {
		all[i] = s.Key([]byte("key:" + strconv.Itoa(i)))
		tx.Lock1(all[i])
		if err := tx.Put(0, all[i], Value{Bytes: make([]byte, 32)}); err != nil {
			b.Fatal(err)
		}
		tx.Unlock()
	}
	for _, prefetch := range []bool{false, true} {
		b.Run("prefetch="+strconv.FormatBool(prefetch), func(b *testing.B) {
			for b.Loop() {
				keys := all[rand.IntN(len(all)-20):][:20]
				if prefetch {
					tx.PrefetchKeys(0, keys)
				}
				tx.Lock(keys)
				for _, k := range keys {
					tx.Read(0, k)
				}
				tx.Unlock()
			}
		})
	}
}
