//go:build linux

// A modification emits its events once, when it is complete.

package controller

import (
	"fmt"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestChangesBecomeEvents(t *testing.T) {
	s := statetest.New(t, statetest.Sharded(1, 1))
	call(t, s, "IncreaseReplicaCount", &api.IncreaseReplicaCountInput{ReplicationGroupId: "shop", NewReplicaCount: new(2), ApplyImmediately: true})
	newController(s, s.Groups().Rows["shop"]).finish(s.Groups().Rows["shop"])
	if left := s.Groups().Rows["shop"].Changes; left != nil {
		t.Errorf("%q would be told again", left)
	}
	if got := events(s); fmt.Sprint(got) != "[Added cache node shop-0001-003 Added cache node shop-0002-003]" {
		t.Errorf("%q", got)
	}
}
