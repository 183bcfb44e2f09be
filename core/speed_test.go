//go:build linux

// The CPU time of a read and a write.

package core

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// BenchmarkStore reads and writes random 16-byte keys with 32-byte values, as a session does. cpu-ns/op stays
// meaningful on a busy machine.
func BenchmarkStore(b *testing.B) {
	for _, m := range []struct {
		name string
		o    Options
	}{{"databases", Options{}}, {"slots", Options{Slots: true}}} {
		for _, keys := range []int{10_000, 1_000_000} {
			s := openStore(b, m.o)
			tx := s.NewTx()
			names, value := make([][]byte, keys), make([]byte, 32)
			for i := range names {
				names[i] = fmt.Appendf(nil, "memtier-%08d", i)
			}
			rand.Shuffle(keys, func(i, j int) { names[i], names[j] = names[j], names[i] })
			set := func(name []byte, expireAt int64) {
				k := s.Key(name)
				tx.Enter()
				tx.Lock1(k)
				if err := tx.Put(0, k, Value{Bytes: value, ExpireAt: expireAt}); err != nil {
					b.Fatal(err)
				}
				tx.Unlock()
				tx.Leave()
			}
			for _, name := range names {
				set(name, 0)
			}
			run := func(op string, f func(name []byte)) {
				b.Run(fmt.Sprintf("%s/%d/%s", m.name, keys, op), func(b *testing.B) {
					runtime.LockOSThread()
					defer runtime.UnlockOSThread()
					began := threadTime()
					for i := range b.N {
						f(names[i%keys])
					}
					b.ReportMetric(float64(threadTime()-began)/float64(b.N), "cpu-ns/op")
				})
			}
			run("get", func(name []byte) {
				k := s.Key(name)
				tx.Enter()
				tx.Lock1(k)
				if !tx.Read(0, k).Ok() {
					b.Fatal("a key is missing")
				}
				tx.Unlock()
				tx.Leave()
			})
			run("set", func(name []byte) { set(name, 0) })
			run("expire", func(name []byte) { set(name, tx.Now()+3_600_000) })
			s.Close()
		}
	}
}

// threadTime returns the thread's CPU time in nanoseconds.
func threadTime() int64 {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		panic(err)
	}
	return t.Nano()
}
