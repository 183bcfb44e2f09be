//go:build linux

package state

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/internal/machine"
)

// TestClose: Close waits for all goroutines, and none starts afterwards.
func TestClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(Options{Dir: t.TempDir(), Addresses: "127.99.0.0/16", Log: hclog.NewNullLogger()}, machine.NewLocal(t.TempDir(), "", hclog.NewNullLogger()), nil)
		if err != nil {
			t.Fatal(err)
		}
		ended := false
		s.Start("work", func() {
			<-s.Ctx.Done()
			time.Sleep(time.Second) // virtual time
			ended = true
		})
		if s.Close(); !ended {
			t.Error("something was still running")
		}
		s.Start("late work", func() { t.Error("something has begun after the end") })
	})
}
