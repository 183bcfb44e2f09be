//go:build linux

// The rules for pairing regions.

package actions

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func pairingOf(name, digit string, addresses ...string) *api.PairRegionInput {
	return &api.PairRegionInput{RegionName: name, Fingerprint: strings.Repeat(digit, 64), Addresses: addresses}
}

func listenForPeers(s *state.State) *state.State {
	s.Mesh.Address = "us.example:4568"
	s.Mesh.Prepare()
	return s
}

func TestPairRegion(t *testing.T) {
	s := statetest.New(t)
	refused := func(in *api.PairRegionInput, want string) {
		t.Helper()
		if _, err := pairRegion(t.Context(), s, in); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", in, err, want)
		}
	}
	refused(pairingOf("eu-west-1", "a", "eu:1"), "--peer-listen")
	listenForPeers(s)
	first := statetest.Must[*api.PairRegionOutput](t)(pairRegion(t.Context(), s, pairingOf("eu-west-1", "a", "eu:1")))
	refused(pairingOf("../x", "b", "ap:1"), "cannot be paired")
	refused(pairingOf("us-east-1", "b", "ap:1"), "another --region")
	refused(pairingOf("ap-south-1", "g", "ap:1"), "hexadecimal")
	refused(pairingOf("ap-south-1", "b"), "addresses")
	refused(pairingOf("ap-south-1", "b", "0.0.0.0:1"), "not a host and port")
	refused(pairingOf("ap-south-1", "b", "ap"), "not a host and port")
	refused(pairingOf("ap-south-1", "a", "ap:1"), "Unpair that first")
	refused(pairingOf("eu-west-1", "b", "eu:1"), "Unpair that first")
	refused(&api.PairRegionInput{RegionName: "ap-south-1", Fingerprint: s.Mesh.Fingerprint(), Addresses: []string{"ap:1"}}, "that of this service")

	statetest.Must[*api.PairRegionOutput](t)(pairRegion(t.Context(), s, pairingOf("eu-west-1", "a", "eu:2")))
	list := statetest.Must[*api.DescribePairedRegionsOutput](t)(describePairedRegions(t.Context(), s, &api.DescribePairedRegionsInput{})).PairedRegions
	if len(list) != 1 || list[0].Addresses[0] != "eu:2" || !list[0].PairTime.Equal(first.PairedRegion.PairTime) {
		t.Errorf("after pairing again: %+v", list)
	}
}

func TestUnpairRegion(t *testing.T) {
	s, in := listenForPeers(statetest.New(t)), &api.UnpairRegionInput{RegionName: "eu-west-1"}
	statetest.Must[*api.PairRegionOutput](t)(pairRegion(t.Context(), s, pairingOf(in.RegionName, "a", "eu:1")))
	g := &records.GlobalDatastore{GlobalDocument: records.GlobalDocument{ID: "ldgnf-shop", Members: []records.GlobalMember{{Region: in.RegionName}}}}
	if err := s.Globals().Put("1", g); err != nil {
		t.Fatal(err)
	}
	if _, err := unpairRegion(t.Context(), s, in); err == nil || !strings.Contains(err.Error(), g.ID) {
		t.Errorf("while a datastore uses the region: %v", err)
	}
	if err := s.Globals().Remove("1"); err != nil {
		t.Fatal(err)
	}
	statetest.Must[*api.UnpairRegionOutput](t)(unpairRegion(t.Context(), s, in))
	if _, err := unpairRegion(t.Context(), s, in); err == nil {
		t.Error("a region was unpaired twice")
	}
}

func TestPairedServiceKeepsItsName(t *testing.T) {
	dir := t.TempDir()
	s := listenForPeers(statetest.OpenIn(t, dir, nil))
	key := s.Mesh.Fingerprint()
	s.Options.Region = "ap-south-1" // statetest always passes us-east-1
	statetest.Must[*api.PairRegionOutput](t)(pairRegion(t.Context(), s, pairingOf("eu-west-1", "a", "eu:1")))
	if s = statetest.OpenIn(t, dir, nil); s.Options.Region != "ap-south-1" || s.Mesh.Region != "ap-south-1" || s.Mesh.Fingerprint() != key {
		t.Errorf("the paired service restarted as %s", s.Options.Region)
	}
	statetest.Must[*api.UnpairRegionOutput](t)(unpairRegion(t.Context(), s, &api.UnpairRegionInput{RegionName: "eu-west-1"}))
	if s = statetest.OpenIn(t, dir, nil); s.Options.Region != "us-east-1" {
		t.Errorf("the unpaired service restarted as %s", s.Options.Region)
	}
}
