//go:build linux

// Revocations among hosts whose files differ.

package state_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/access"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestAnyHostRevokes(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, access.FileName), []byte("A a connect=app@shop"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := statetest.OpenIn(t, dir, statetest.NewFleet(t, statetest.TwoZones...))
	has := s.Local.Access.Current().Summary
	for _, step := range []struct {
		what, host, summary string
		granted             bool
	}{
		{"the leader has the grant", "1", has, true},
		{"a host without the file", "2", "", true},
		{"a host that has yet to get the grant", "2", access.NoGrants, true},
		{"it gets the grant", "2", has, true},
		{"it loses its directory", "2", "", true},
		{"it gets the file again", "2", has, true},
		{"it revokes", "2", access.NoGrants, false},
		{"a host joins with an outdated file", "3", has, false},
		{"that one revokes too", "3", access.NoGrants, false},
		{"a host adds the grant again", "2", has, true},
		{"the leader revokes", "1", access.NoGrants, false},
	} {
		if err := s.RecordHost(step.host, records.Host{Grants: step.summary}); err != nil {
			t.Fatal(err)
		}
		if granted := len(s.Grants()) == 1; granted != step.granted {
			t.Errorf("%s: granted %t", step.what, granted)
		}
	}
	if err := s.RecordHost("2", records.Host{Grants: access.NoGrants}); err != nil || len(s.Revocations().Rows) != 0 {
		t.Errorf("no file has the grant, but %d revocations are kept: %v", len(s.Revocations().Rows), err)
	}
}
