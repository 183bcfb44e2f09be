//go:build linux

package state_test

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestRecordOfAnEarlierRelease: a record of an earlier release that was being restored is marked as fresh, so that lost data is
// staged again.
func TestRecordOfAnEarlierRelease(t *testing.T) {
	s := statetest.New(t)
	for _, c := range []*records.Cache{{ID: "restored", CacheStatus: records.CacheStatus{Status: records.StatusCreating, StagedData: "/elsewhere"}}, {ID: "around-a-cluster", CacheStatus: records.CacheStatus{Status: records.StatusCreating}}, {ID: "old", CacheStatus: records.CacheStatus{Status: records.StatusAvailable}}} {
		if err := s.Clusters().Put(c.ID, c); err != nil {
			t.Fatal(err)
		}
	}
	next := statetest.OpenIn(t, s.Options.Dir, nil)
	for id, c := range next.Clusters().Rows {
		if c.Fresh != (id == "restored") {
			t.Errorf("%s: %t", id, c.Fresh)
		}
	}
}
