//go:build linux

// DescribePairedRegions, PairRegion and UnpairRegion, which extend ElastiCache's API.

package actions

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

var (
	regionName        = regexp.MustCompile(`^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$`)
	regionFingerprint = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// The states of a paired region.
const (
	regionConnected   = "connected"
	regionUnreachable = "unreachable"
)

// regionPingTimeout limits how long DescribePairedRegions waits for a region.
const regionPingTimeout = 5 * time.Second

func pairedRegion(r *records.Region) api.PairedRegion {
	return api.PairedRegion{RegionName: r.Name, Fingerprint: r.Fingerprint, Addresses: r.Addresses, FixedAddresses: new(r.FixedAddresses), PairTime: r.Paired}
}

// describePairedRegions describes this service, and tests the link to each paired one if ShowStatus is set.
func describePairedRegions(ctx context.Context, s *state.State, in *api.DescribePairedRegionsInput) (*api.DescribePairedRegionsOutput, error) {
	out := &api.DescribePairedRegionsOutput{RegionName: s.Options.Region, Fingerprint: s.Mesh.Fingerprint(), Addresses: s.Mesh.Addresses()}
	for _, r := range s.Regions().All() {
		out.PairedRegions = append(out.PairedRegions, pairedRegion(r))
	}
	if in.ShowStatus == nil || !*in.ShowStatus {
		return out, nil
	}
	ctx, cancel := context.WithTimeout(ctx, regionPingTimeout)
	defer cancel()
	var pings sync.WaitGroup
	for i := range out.PairedRegions {
		r := &out.PairedRegions[i]
		pings.Add(1)
		engine.Go("ping of a region", s.Log, func() {
			defer pings.Done()
			if took, err := s.Mesh.Ping(ctx, r.RegionName); err != nil {
				r.Status, r.StatusMessage = regionUnreachable, strings.TrimPrefix(err.Error(), r.RegionName+": "+peers.ErrUnreachable.Error()+": ")
			} else {
				r.Status, r.RoundTripMilliseconds = regionConnected, new(int(took.Milliseconds()))
			}
		})
	}
	pings.Wait()
	return out, nil
}

// pairRegion makes this service trust another one, which needs the same call in turn. Repeating it replaces the addresses.
func pairRegion(_ context.Context, s *state.State, in *api.PairRegionInput) (_ *api.PairRegionOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	if err := checkPairing(s, in); err != nil {
		return nil, err
	}
	r := &records.Region{Name: in.RegionName, Fingerprint: in.Fingerprint, Addresses: in.Addresses, Paired: time.Now().UTC(),
		FixedAddresses: in.FixedAddresses != nil && *in.FixedAddresses}
	if old := s.Regions().Rows[r.Name]; old != nil {
		r.Paired = old.Paired
	}
	if _, err := s.Identities().Change(records.IdentityID, func(id *records.Identity) error {
		id.Region = s.Options.Region
		return nil
	}); err != nil {
		return nil, err
	}
	s.AfterCommit(func() { s.Log.Info("paired with a region", "region", r.Name, "fingerprint", r.Fingerprint) })
	return &api.PairRegionOutput{PairedRegion: new(pairedRegion(r))}, s.Regions().Put(r.Name, r)
}

func checkPairing(s *state.State, in *api.PairRegionInput) error {
	invalid, own := api.InvalidParameterValueException, s.Mesh.Fingerprint()
	for _, name := range []string{s.Options.Region, in.RegionName} {
		if !regionName.MatchString(name) {
			return invalid.New("The region %q cannot be paired: its name must have up to 40 lowercase letters, digits and hyphens, such as eu-west-1.", name)
		}
	}
	switch {
	case own == "" || len(s.Mesh.Addresses()) == 0:
		return api.InvalidParameterCombinationException.New("The service of %s does not listen for other regions. Start it with --peer-listen.", s.Options.Region)
	case !regionFingerprint.MatchString(in.Fingerprint):
		return invalid.New("Fingerprint must be the 64 hexadecimal digits that DescribePairedRegions returns in %s.", in.RegionName)
	case in.Fingerprint == own:
		return invalid.New("The fingerprint is that of this service, or of a copy of its directory.")
	case in.RegionName == s.Options.Region:
		return invalid.New("Both services have the region name %s. Start one of them with another --region.", in.RegionName)
	}
	if err := peers.CheckAddresses(in.Addresses); err != nil {
		return invalid.New("Addresses: %v", err)
	}
	for _, r := range s.Regions().All() {
		if (r.Name == in.RegionName) != (r.Fingerprint == in.Fingerprint) {
			return api.InvalidParameterCombinationException.New("%s is already paired with %s, whose fingerprint is %s. Unpair that first.", s.Options.Region, r.Name, r.Fingerprint)
		}
	}
	return nil
}

// unpairRegion ends this service's trust in a region. It does not contact that, which may no longer exist.
func unpairRegion(_ context.Context, s *state.State, in *api.UnpairRegionInput) (_ *api.UnpairRegionOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	r := s.Regions().Rows[in.RegionName]
	if r == nil {
		return nil, api.InvalidParameterValueException.New("%s is not paired with %s.", s.Options.Region, in.RegionName)
	}
	if ids := s.GlobalsWith(r.Name); len(ids) > 0 {
		return nil, api.InvalidGlobalReplicationGroupStateFault.New("%s has members of global datastores: %s. Disassociate them first.", r.Name, strings.Join(ids, ", "))
	}
	s.AfterCommit(func() { s.Log.Info("unpaired a region", "region", r.Name) })
	return &api.UnpairRegionOutput{PairedRegion: new(pairedRegion(r))}, s.Regions().Remove(r.Name)
}
