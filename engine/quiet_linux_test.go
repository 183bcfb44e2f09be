// Tests of the quiet mode of an event loop.

package engine

import (
	"testing"
	"time"
)

// Only the alarm can wake the monitor here: the loop is stuck in the first request after a long sleep.
func TestHandOverOfAQuietLoop(t *testing.T) {
	r := start(t, Options{Threads: 1, HandOver: 4 * time.Millisecond})
	entered, release := r.stuck()
	late, other := r.dial(), r.dial()
	late.expect("echo a", "a")
	other.expect("echo b", "b")
	f := r.srv.backend.(*fleet)
	r.eventually("the monitor sleeps", func() bool { return !f.monitor.armed.Load() })
	<-time.After(2 * shortNap * time.Millisecond)
	late.send("stick done\n")
	<-entered
	other.expect("echo c", "c")
	close(release)
	if got := late.line(); got != "done" {
		t.Errorf("got %q", got)
	}
}

func TestOccasionalRequestsDoNotWakeTheMonitor(t *testing.T) {
	l := &loop{}
	f := &fleet{srv: &Server{opts: Options{HandOver: time.Hour}, began: time.Now()}, first: l}
	l.fleet = f
	f.monitor.init(f)
	var err error
	if f.monitor.alarm, err = newAlarm(); err != nil {
		t.Fatal(err)
	}
	defer f.monitor.alarm.close()
	wake := func(slept time.Duration) {
		l.now = f.srv.now() - int64(slept)
		l.watchWork()
	}
	const short = -time.Hour // however long this test is paused
	for range 10 {
		wake(time.Second)
		wake(short) // the socket has become writable again
	}
	if !l.quiet() {
		t.Error("occasional requests have woken the monitor")
	}
	for range busyWakes {
		wake(short)
	}
	if l.quiet() {
		t.Error("a busy loop stays in quiet mode")
	}
}
