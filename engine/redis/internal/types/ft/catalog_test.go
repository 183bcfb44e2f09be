// Tests of the expiry of temporary indexes, in virtual time.

package ft

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// promotable is an engine that starts as a replica, and counts its calls.
type promotable struct {
	command.Engine
	promoted atomic.Bool
	calls    atomic.Int64
}

func (p *promotable) IsReplica() bool { return !p.promoted.Load() }

func (p *promotable) Call(string, [][]byte, [][]byte) ([]byte, error) {
	p.calls.Add(1)
	return nil, nil
}

func TestIdleTimeStartsWithPromotion(t *testing.T) {
	for _, asReplica := range []time.Duration{900 * time.Millisecond, 9900 * time.Millisecond, 25500 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			server := &promotable{}
			s := &state{server: &command.Server{Engine: server}}
			e := &entry{schema: &schema{def: &index.Definition{Temporary: 10}}, usage: &usage{}, retired: make(chan struct{})}
			defer close(e.retired)
			e.touch()
			go s.expire(e)
			time.Sleep(asReplica)
			server.promoted.Store(true)
			if time.Sleep(10 * time.Second); server.calls.Load() > 0 {
				t.Errorf("promoted after %v: the index is dropped early", asReplica)
			}
			if time.Sleep(time.Second); server.calls.Load() == 0 {
				t.Errorf("promoted after %v: the index is not dropped", asReplica)
			}
		})
	}
}
