//go:build linux

// The members of a global datastore: how secondaries join and leave, and what members cannot do on their own.

package actions

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

const joinMethod = peers.Method[joinRequest, joinResponse]("global.join")

// joinRequest is sent twice: as a dry run, to learn what the new group inherits, and then to add the member.
type joinRequest struct {
	ID, Group, Token string
	Paired           []string // the regions that the sender is paired with
	DryRun           bool

	// From the dry run, so that a late arrival has no effect on a later datastore or member.
	UID      string
	Replaces string // the token of a member that the document lists in the sender's region, which no longer has it
}

type joinResponse struct {
	Document   records.GlobalDocument // with the new member; in a dry run, without the secret
	Replaces   string
	Port       int
	Tokens     []string // of the primary group; not in a dry run
	UserGroups bool     // the primary group has one
}

// createSecondary is CreateReplicationGroup with a GlobalReplicationGroupId. If this service fails after the primary
// region has added the member, the latter removes it again: see global.Exchange.
func createSecondary(ctx context.Context, s *state.State, in *api.CreateReplicationGroupInput) (*api.CreateReplicationGroupOutput, error) {
	group, err := nameOf("ReplicationGroupId", in.ReplicationGroupId, 40)
	if err != nil {
		return nil, err
	}
	s.Reports.Joining.Lock()
	defer s.Reports.Joining.Unlock()
	request := &joinRequest{ID: strings.ToLower(in.GlobalReplicationGroupId), Group: group, Token: rand.Text(), Paired: slices.Collect(maps.Keys(s.Regions().Rows)), DryRun: true}
	region, err := primaryRegionOf(ctx, s, request.ID, group)
	if err != nil {
		return nil, err
	}
	offer, err := askToJoin(ctx, s, region, request)
	if err != nil {
		return nil, err
	}
	if err := s.Rehearse(func(s *state.State) error { return insertSecondary(s, in, request.Token, offer) }); err != nil {
		return nil, err
	}
	request.DryRun, request.UID, request.Replaces = false, offer.Document.UID, offer.Replaces
	if offer, err = askToJoin(ctx, s, region, request); err != nil {
		return nil, err
	}
	out := &api.CreateReplicationGroupOutput{}
	return out, s.Update(func(s *state.State) error {
		err := insertSecondary(s, in, request.Token, offer)
		if err == nil {
			out.ReplicationGroup = renderGroup(s, s.Groups().Rows[group])
		}
		return err
	})
}

// primaryRegionOf finds the region that a new group has to ask for membership.
func primaryRegionOf(ctx context.Context, s *state.State, id, group string) (string, error) {
	if s.Groups().Rows[group] != nil {
		return "", groupExists(group)
	}
	if g := s.GlobalNamed(id); g != nil {
		return "", api.InvalidParameterValueException.New("Global datastore %s already has the member %s: create the secondary in another region.", id, global.Name(g.Own()))
	}
	all, silent := ledElsewhere(ctx, s)
	if g := all[id]; g != nil {
		for _, m := range g.Members {
			if m.Role == rolePrimary {
				return m.ReplicationGroupRegion, nil
			}
		}
	}
	return "", globalNotFound(id, silent)
}

func askToJoin(ctx context.Context, s *state.State, region string, request *joinRequest) (*joinResponse, error) {
	offer, err := joinMethod.Call(ctx, s.Peers, region, request)
	if errors.Is(err, peers.ErrUnreachable) || errors.Is(err, peers.ErrNotPaired) {
		return nil, api.InvalidGlobalReplicationGroupStateFault.New("The primary region %s of global datastore %s cannot be reached: %v.", region, request.ID, err)
	}
	return offer, err
}

func serveJoins(s *state.State) {
	joinMethod.Handle(s.Peers, func(_ context.Context, from string, in *joinRequest) (*joinResponse, error) {
		out := &joinResponse{}
		admit := func(s *state.State) error { return admitSecondary(s, from, in, out) }
		if in.DryRun {
			return out, s.Rehearse(admit)
		}
		return out, s.Update(admit)
	})
}

// admitSecondary adds a member in the primary region. s is in a transaction.
func admitSecondary(s *state.State, region string, in *joinRequest, out *joinResponse) error {
	g, err := findGlobal(s, in.ID)
	if err != nil {
		return err
	}
	c := s.Groups().Rows[g.Own().Group]
	if old := g.Member(region); old != nil {
		out.Replaces = old.Token
	}
	duplicate := out.Replaces == in.Token
	if in.Token == "" || !duplicate && g.MemberWith(in.Token) != nil {
		return api.InvalidParameterValueException.New("A new member of global datastore %s needs a token of its own.", g.ID)
	}
	if !g.Leads() || c == nil || !in.DryRun && (in.UID != g.UID || !duplicate && in.Replaces != out.Replaces || slices.Contains(g.Removed, in.Token)) || out.Replaces == g.Self {
		return changedMeanwhile(g.ID)
	}
	if !duplicate {
		if err := checkAdmission(s, g, region, in.Paired); err != nil {
			return err
		}
		if err := global.Edit(s, g, func(d global.Draft) {
			if out.Replaces != "" {
				d.Remove(out.Replaces, "its region no longer has it")
			}
			d.Members = append(d.Members, records.GlobalMember{Token: in.Token, Region: region, Group: in.Group})
			d.Eventf("Adding %s to global datastore %s as a secondary", global.Name(d.Member(region)), d.ID)
		}); err != nil {
			return err
		}
	}
	out.Document, out.Port, out.UserGroups = s.Globals().Rows[g.UID].GlobalDocument, c.Port, len(c.Users) > 0
	if in.DryRun { // it leaves no event, and its sender is not a member
		out.Document.Secret = ""
	} else if c.WantsToken() {
		out.Tokens = c.Tokens
	}
	return nil
}

func checkAdmission(s *state.State, g *records.GlobalDatastore, region string, paired []string) error {
	if g.Member(region) == nil && len(g.Members) >= records.MaxGlobalMembers {
		return api.InvalidParameterValueException.New("Global datastore %s already has %d secondaries, which is the limit.", g.ID, records.MaxGlobalMembers-1)
	}
	for _, m := range g.Members {
		if m.Region != region && (!slices.Contains(paired, m.Region) || s.Regions().Rows[region] == nil) {
			return api.InvalidParameterCombinationException.New("Region %s is not paired with %s, which has a member of global datastore %s: run cachesrv service pair", region, m.Region, g.ID)
		}
	}
	return checkIdle(g)
}

// insertSecondary stores the document and the new group. s is in a transaction.
func insertSecondary(s *state.State, in *api.CreateReplicationGroupInput, token string, offer *joinResponse) error {
	g := &records.GlobalDatastore{GlobalDocument: offer.Document, Self: token}
	if g.Own() == nil || g.PrimaryMember() == nil || s.GlobalNamed(g.ID) != nil {
		return changedMeanwhile(g.ID)
	}
	for _, m := range g.Members {
		if m.Token != token && s.Regions().Rows[m.Region] == nil {
			return changedMeanwhile(g.ID)
		}
	}
	if s.Groups().Rows[g.Own().Group] != nil {
		return groupExists(g.Own().Group)
	}
	if err := checkInherited(in, g); err != nil {
		return err
	}
	ownLogin := in.AuthToken != "" || len(in.UserGroupIds) > 0
	if offer.UserGroups && !ownLogin {
		return api.InvalidParameterCombinationException.New("The primary of global datastore %s has a user group, and users belong to one region: specify UserGroupIds or an AuthToken", g.ID)
	}
	p := global.Parameters(s, g)
	if err := errors.Join(global.Store(s, g), s.ParameterGroups().Put(p.Name, p)); err != nil {
		return err
	}
	request := inheritedRequest(*in, g, offer.Port)
	request.CacheParameterGroupName = p.Name
	if _, err := newGroup(s, request, nil); err != nil {
		return err
	}
	if _, err := changeGroup(s, g.Own().Group, func(c *records.Cache) error {
		if c.Defaults = g.Spec.Defaults; !ownLogin && len(offer.Tokens) > 0 {
			c.Tokens, c.TokenSet = offer.Tokens, c.Created
		}
		for i, sh := range c.Shards {
			sh.Slots = g.Shards[i].Slots
		}
		return checkMemberMemory(g, c)
	}); err != nil {
		return err
	}
	return global.Store(s, g) // gives the group its role
}

// checkInherited refuses parameters that contradict the datastore. Those that agree with it are accepted.
func checkInherited(in *api.CreateReplicationGroupInput, g *records.GlobalDatastore) error {
	spec, layoutDiffers := &g.Spec, len(in.NodeGroupConfiguration) > 0 && len(in.NodeGroupConfiguration) != len(g.Shards)
	for i, n := range in.NodeGroupConfiguration {
		layoutDiffers = layoutDiffers || spec.Mode == records.ModeEnabled && differs(n.Slots, g.Shards[i].Slots) ||
			n.NodeGroupId != "" && strings.TrimLeft(n.NodeGroupId, "0") != strings.TrimLeft(g.Shards[i].ID, "0")
	}
	return cmp.Or(rejectOverrides("a secondary gets its data from global datastore "+g.ID, map[string]bool{
		"PrimaryClusterId":            in.PrimaryClusterId != "",
		"SnapshotName":                in.SnapshotName != "",
		"SnapshotArns":                len(in.SnapshotArns) > 0,
		"ServerlessCacheSnapshotName": in.ServerlessCacheSnapshotName != "",
	}), rejectOverrides("a secondary inherits this from global datastore "+g.ID, map[string]bool{
		"Engine":                   differs(in.Engine, spec.Engine),
		"EngineVersion":            parameters.DiffersFrom(in.EngineVersion, spec.Version),
		"CacheNodeType":            differs(in.CacheNodeType, spec.NodeType),
		"CacheParameterGroupName":  in.CacheParameterGroupName != "",
		"ClusterMode":              differs(in.ClusterMode, spec.Mode),
		"NumNodeGroups":            value(in.NumNodeGroups, len(g.Shards)) != len(g.Shards),
		"NodeGroupConfiguration":   layoutDiffers,
		"AutomaticFailoverEnabled": value(in.AutomaticFailoverEnabled, spec.AutomaticFailover) != spec.AutomaticFailover,
		"TransitEncryptionEnabled": value(in.TransitEncryptionEnabled, spec.TLS) != spec.TLS,
		"AtRestEncryptionEnabled":  value(in.AtRestEncryptionEnabled, spec.AtRest) != spec.AtRest,
		"DataTieringEnabled":       value(in.DataTieringEnabled, nodetype.Tiered(spec.NodeType)) != nodetype.Tiered(spec.NodeType),
	}))
}

// inheritedRequest turns the request for a secondary into that for an ordinary group with the same settings.
func inheritedRequest(in api.CreateReplicationGroupInput, g *records.GlobalDatastore, port int) *api.CreateReplicationGroupInput {
	spec := g.Spec
	in.GlobalReplicationGroupId, in.Engine, in.EngineVersion, in.CacheNodeType, in.ClusterMode = "", spec.Engine, spec.Version, spec.NodeType, spec.Mode
	in.AutomaticFailoverEnabled, in.TransitEncryptionEnabled, in.AtRestEncryptionEnabled = &spec.AutomaticFailover, &spec.TLS, &spec.AtRest
	in.DataTieringEnabled, in.Port = new(nodetype.Tiered(spec.NodeType)), cmp.Or(in.Port, &port)
	if in.NumCacheClusters == nil && in.ReplicasPerNodeGroup == nil && spec.AutomaticFailover {
		in.ReplicasPerNodeGroup = new(1)
	}
	if spec.Mode != records.ModeEnabled {
		return &in
	}
	if in.NumCacheClusters != nil && in.ReplicasPerNodeGroup == nil { // the caller need not know the number of shards
		in.NumCacheClusters, in.ReplicasPerNodeGroup = nil, new(*in.NumCacheClusters-1)
	}
	shards := make([]api.NodeGroupConfiguration, len(g.Shards))
	copy(shards, in.NodeGroupConfiguration)
	for i, sh := range g.Shards {
		shards[i].NodeGroupId, shards[i].Slots = sh.ID, "" // a shard may have no slots, which a request cannot express
	}
	in.NodeGroupConfiguration = shards
	return &in
}

var globalDisassociation = primaryAction[api.DisassociateGlobalReplicationGroupInput]{"global.disassociate", removeSecondary}

func disassociateGlobalReplicationGroup(ctx context.Context, s *state.State, in *api.DisassociateGlobalReplicationGroupInput) (*api.DisassociateGlobalReplicationGroupOutput, error) {
	g, err := findGlobal(s, in.GlobalReplicationGroupId)
	if err != nil {
		return nil, err
	}
	m := memberNamed(g, in.ReplicationGroupId, in.ReplicationGroupRegion)
	own := m != nil && m.Token == g.Self
	defer func() {
		if own && s.GlobalNamed(g.ID) == nil { // so that the caller can write at once
			awaitSettled(ctx, s, true, m.Group)
		}
	}()
	if own && primaryUnreachable(ctx, s, g) { // it learns of this when it is back
		err := global.Leave(s, g, g.GlobalDocument, "it was disassociated while the primary region could not be reached")
		if errors.Is(err, global.ErrStale) {
			err = changedMeanwhile(g.ID)
		}
		return &api.DisassociateGlobalReplicationGroupOutput{GlobalReplicationGroup: renderGlobal(s, s.Globals().Rows[g.UID])}, err
	}
	out, err := globalDisassociation.do(ctx, s, g.ID, in)
	if err == nil && m != nil && !own { // so that the group can be deleted at once
		ctx, cancel := context.WithTimeout(ctx, listTimeout)
		defer cancel()
		_ = global.Exchange(ctx, s, g.UID, *m) // otherwise its region finds out with its own next exchange
	}
	return &api.DisassociateGlobalReplicationGroupOutput{GlobalReplicationGroup: out}, err
}

func removeSecondary(_ context.Context, s *state.State, g *records.GlobalDatastore, in *api.DisassociateGlobalReplicationGroupInput) error {
	m := memberNamed(g, in.ReplicationGroupId, in.ReplicationGroupRegion)
	switch {
	case m == nil:
		return notAssociated(g, in.ReplicationGroupId, in.ReplicationGroupRegion)
	case m.Token == g.Primary:
		return api.InvalidParameterValueException.New("%s is the primary of global datastore %s: fail over first, or delete the datastore.", global.Name(m), g.ID)
	}
	if g.Resharding != nil && !global.Silent(s, g, m.Token) { // its slots may be half migrated
		return checkIdle(g)
	}
	return global.Edit(s, g, func(d global.Draft) { d.Remove(m.Token, "it was disassociated") })
}

// checkIndependent refuses an action on a member of a global datastore. advice ends the message.
func checkIndependent(s *state.State, c *records.Cache, advice string) error {
	if g := s.GlobalOf(c); g != nil {
		return api.InvalidReplicationGroupStateFault.New("Replication group %s is a member of global datastore %s: %s.", c.ID, g.ID, advice)
	}
	return nil
}

// modifyOwnSettings is modifyGroup for a caller's request, which must not change what the members of a datastore share.
func modifyOwnSettings(s *state.State, in *api.ModifyReplicationGroupInput, used map[string]machine.Usage) error {
	if c := s.Groups().Rows[strings.ToLower(in.ReplicationGroupId)]; c != nil && s.GlobalOf(c) != nil {
		member := c.ID + " is a member of global datastore " + s.GlobalOf(c).ID
		if err := cmp.Or(rejectOverrides(member+", so use ModifyGlobalReplicationGroup", map[string]bool{
			"Engine":                   differs(in.Engine, c.Engine),
			"EngineVersion":            parameters.DiffersFrom(in.EngineVersion, c.Version),
			"CacheNodeType":            differs(in.CacheNodeType, c.NodeType),
			"CacheParameterGroupName":  differs(in.CacheParameterGroupName, c.Parameters),
			"AutomaticFailoverEnabled": value(in.AutomaticFailoverEnabled, c.AutomaticFailover) != c.AutomaticFailover,
		}), rejectOverrides(member+", whose members must agree on it", map[string]bool{
			"ClusterMode":              differs(in.ClusterMode, c.Mode()),
			"TransitEncryptionEnabled": value(in.TransitEncryptionEnabled, c.TLS) != c.TLS,
		})); err != nil {
			return err
		}
		if in.EngineVersion != "" { // in the spelling that the datastore has
			same := *in
			same.EngineVersion, in = c.Version, &same
		}
	}
	return modifyGroup(s, in, used)
}
