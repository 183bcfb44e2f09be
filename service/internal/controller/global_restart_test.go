//go:build linux

// The restart of a primary region whose nodes have stopped too.

package controller

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// distantRegions has the copies of the regions that respond, which takes a second. The others are silent.
type distantRegions map[string]*records.GlobalDatastore

func (distantRegions) Handle(string, peers.Handler) {}

func (d distantRegions) Call(ctx context.Context, region, _ string, _ []byte) ([]byte, error) {
	if d[region] == nil {
		<-ctx.Done()
		return nil, peers.ErrUnreachable
	}
	time.Sleep(time.Second)
	return json.Marshal(global.Message{Copy: d[region]})
}

func TestPrimaryRegionRestarts(t *testing.T) {
	own := records.GlobalDatastore{Self: "own", GlobalDocument: records.GlobalDocument{ID: "ldgnf-shop", UID: "uid", Secret: "secret", Term: 1, Primary: "own",
		Members: []records.GlobalMember{{Token: "own", Region: "us-east-1", Group: "shop"}, {Token: "w", Region: "west", Group: "shop"}, {Token: "n", Region: "north", Group: "shop"}}}}
	forced := own
	forced.Self, forced.Primary, forced.Term, forced.Version.Epoch = "w", "w", 2, 1
	for role, others := range map[records.MemberRole]distantRegions{records.MemberSecondary: {"west": &forced}, records.MemberPrimary: {}} {
		t.Run(string(role), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.createShop()
				if err := w.s.Update(func(s *state.State) error { return global.Store(s, new(own)) }); err != nil {
					t.Fatal(err)
				}
				applied := func() bool { return w.s.Observed.Member("shop").Is(w.shop().Membership) }
				w.await("membership", applied)
				w.s.Close()
				s := statetest.OpenIn(t, w.dir, w.fleet)
				s.Peers = others
				w.locked(func() {
					w.s, w.regions.readOnly = s, role == records.MemberSecondary // see checkReadOnly
					for _, p := range w.servers {
						p.Kill()
					}
				})
				begun := time.Now()
				w.manager = startManager(s, w.newAdmin)
				w.await("restart", func() bool { return w.shop().Membership.Role == role && applied() })
				if took := time.Since(begun); took > 5*time.Second {
					t.Errorf("the restart took %s", took)
				}
			})
		})
	}
}
