//go:build linux

// Creating, describing and deleting global datastores.

package actions

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// StartGlobal serves the requests of other regions, and starts the coordinators of global datastores.
func StartGlobal(s *state.State) {
	listMethod.Handle(s.Peers, func(context.Context, string, *struct{}) (*[]api.GlobalReplicationGroup, error) {
		return new(ledHere(s)), nil
	})
	serveJoins(s)
	serveChecks(s)
	globalModification.serve(s)
	globalParameters.serve(s)
	globalFailover.serve(s)
	globalDisassociation.serve(s)
	globalResharding.serve(s)
	global.Start(s, memberGroups{})
}

// globalPrefix returns the five letters with which the IDs of a region's datastores begin.
func globalPrefix(region string) string {
	if region == "us-east-1" {
		return "ldgnf" // as in ElastiCache
	}
	sum := sha256.Sum256([]byte(region))
	for i := range 5 {
		sum[i] = 'a' + sum[i]%26
	}
	return string(sum[:5])
}

func createGlobalReplicationGroup(ctx context.Context, s *state.State, in *api.CreateGlobalReplicationGroupInput) (_ *api.CreateGlobalReplicationGroupOutput, err error) {
	suffix, err := nameOf("GlobalReplicationGroupIdSuffix", in.GlobalReplicationGroupIdSuffix, 200)
	if err = cmp.Or(err, checkGlobalDescription(in.GlobalReplicationGroupDescription)); err != nil {
		return nil, err
	}
	id := globalPrefix(s.Options.Region) + "-" + suffix
	if c := s.Groups().Rows[strings.ToLower(in.PrimaryReplicationGroupId)]; c != nil {
		if err := s.CheckCanBeMember(c); err != nil {
			return nil, err
		}
	}
	elsewhere, _ := ledElsewhere(ctx, s) // a datastore that was created here may have failed over and lost this member
	s = s.Begin()
	defer s.End(&err)
	if s.GlobalNamed(id) != nil || elsewhere[id] != nil {
		return nil, api.GlobalReplicationGroupAlreadyExistsFault.New("Global datastore %s already exists.", id)
	}
	c := s.Groups().Rows[strings.ToLower(in.PrimaryReplicationGroupId)]
	if c == nil {
		return nil, state.GroupNotFound(in.PrimaryReplicationGroupId)
	}
	if err := checkFirstMember(s, c); err != nil {
		return nil, err
	}
	token := rand.Text()
	g := &records.GlobalDatastore{Self: token, GlobalDocument: records.GlobalDocument{
		ID: id, UID: rand.Text(), Description: in.GlobalReplicationGroupDescription, Secret: rand.Text(), Version: records.GlobalVersion{Revision: 1}, Term: 1,
		Primary: token, Members: []records.GlobalMember{{Token: token, Region: s.Options.Region, Group: c.ID}}, Shards: global.ShardsOf(c), AuthToken: c.WantsToken(),
		Spec: records.GlobalSpec{Engine: c.Engine, Version: c.Version, NodeType: c.NodeType, Memory: c.Memory, AutomaticFailover: c.HasAutomaticFailover(),
			Mode: c.Mode(), Defaults: c.Defaults, TLS: c.TLS, AtRest: c.AtRest},
	}}
	p := s.FindParameters(c.Parameters)
	if p == nil {
		return nil, parametersNotFound(c.Parameters)
	}
	g.Spec.Family, g.Spec.Parameters = p.Family, maps.Clone(p.Values)
	if exclusiveParameters(s, p, c) {
		g.Spec.CustomGroup, g.Spec.CustomMember = p.Name, token
	}
	global.Draft{GlobalDatastore: g}.Eventf("Global datastore %s created", id)
	if err := applyGlobalSpec(s, g, nil); err != nil {
		return nil, err
	}
	if err := global.Store(s, g); err != nil {
		return nil, err
	}
	return &api.CreateGlobalReplicationGroupOutput{GlobalReplicationGroup: renderGlobal(s, g)}, nil
}

// maxGlobalDescription keeps the document, whose events quote descriptions, far below the size limit of a message
// between regions. Above that limit, the regions could no longer exchange it.
const maxGlobalDescription = 1024

func checkGlobalDescription(text string) error {
	if len(text) > maxGlobalDescription {
		return api.InvalidParameterValueException.New("GlobalReplicationGroupDescription can have at most %d bytes, not %d.", maxGlobalDescription, len(text))
	}
	return nil
}

// checkFirstMember refuses a group that cannot become the primary of a new datastore.
func checkFirstMember(s *state.State, c *records.Cache) error {
	switch g := s.GlobalOf(c); {
	case g != nil:
		return api.InvalidReplicationGroupStateFault.New("Replication group %s is already a member of global datastore %s.", c.ID, g.ID)
	case c.Status != records.StatusAvailable:
		return busyGroup(c)
	case c.Migration != nil:
		return api.InvalidReplicationGroupStateFault.New("Replication group %s is migrating data from %s: complete the migration first.", c.ID, c.Migration.Host)
	case c.Pending != nil:
		return api.InvalidReplicationGroupStateFault.New("Replication group %s has pending modifications: apply or cancel them first.", c.ID)
	case len(scalables(s, shardsDimension, "replication-group/"+c.ID)) > 0:
		return api.InvalidParameterCombinationException.New("The shards of %s are scaled automatically, which a global datastore does not support: deregister the scalable target first", c.ID)
	}
	return nil
}

// exclusiveParameters reports whether p is a custom group that no cache but c uses. Only then may other regions change it.
func exclusiveParameters(s *state.State, p *records.ParameterGroup, c *records.Cache) bool {
	return !strings.HasPrefix(p.Name, parameters.DefaultPrefix) &&
		!slices.ContainsFunc(s.Caches(), func(other *records.Cache) bool {
			return other.Parameters == p.Name && records.KeyOf(other) != records.KeyOf(c)
		})
}

func deleteGlobalReplicationGroup(ctx context.Context, s *state.State, in *api.DeleteGlobalReplicationGroupInput) (_ *api.DeleteGlobalReplicationGroupOutput, err error) {
	s = s.Begin()
	defer s.End(&err)
	g, err := findGlobal(s, in.GlobalReplicationGroupId)
	if err != nil {
		return nil, err
	}
	if others := g.Secondaries(); len(others) > 0 {
		return nil, api.InvalidGlobalReplicationGroupStateFault.New("Global datastore %s still has the secondary %s: disassociate it first.", g.ID, global.Name(&others[0]))
	}
	out := renderGlobal(s, g)
	out.Status = records.StatusDeleting
	if err := global.Leave(s, g, g.GlobalDocument, "the datastore was deleted"); err != nil {
		return nil, err
	}
	if !in.RetainPrimaryReplicationGroup {
		if _, err := deleteReplicationGroup(ctx, s, &api.DeleteReplicationGroupInput{ReplicationGroupId: g.Own().Group}); err != nil {
			return nil, err
		}
	}
	return &api.DeleteGlobalReplicationGroupOutput{GlobalReplicationGroup: out}, nil
}

// findGlobal returns a datastore that this region is a member of.
func findGlobal(s *state.State, id string) (*records.GlobalDatastore, error) {
	if g := s.GlobalNamed(strings.ToLower(id)); g != nil {
		return g, nil
	}
	return nil, api.GlobalReplicationGroupNotFoundFault.New("Global datastore %s not found, or it has no member in region %s.", id, s.Options.Region)
}

func describeGlobalReplicationGroups(ctx context.Context, s *state.State, in *api.DescribeGlobalReplicationGroupsInput) (*api.DescribeGlobalReplicationGroupsResult, error) {
	id := strings.ToLower(in.GlobalReplicationGroupId)
	awaitGlobal(ctx, s, id)
	all := map[string]*api.GlobalReplicationGroup{}
	var silent []string
	if s.GlobalNamed(id) == nil {
		all, silent = ledElsewhere(ctx, s)
	}
	s = s.Pin()
	for _, g := range s.ActiveGlobals() {
		all[g.ID] = renderGlobal(s, g)
	}
	if id != "" && all[id] == nil {
		return nil, globalNotFound(id, silent)
	}
	out := &api.DescribeGlobalReplicationGroupsResult{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !value(in.ShowMemberInfo, false) {
			all[name].Members = nil
		}
		if id == "" || id == name {
			out.GlobalReplicationGroups = append(out.GlobalReplicationGroups, *all[name])
		}
	}
	return out, nil
}

func globalNotFound(id string, silent []string) error {
	if len(silent) > 0 {
		return api.GlobalReplicationGroupNotFoundFault.New("Global datastore %s not found. These paired regions did not respond: %s.", id, strings.Join(silent, ", "))
	}
	return api.GlobalReplicationGroupNotFoundFault.New("Global datastore %s not found in this region or in those that are paired with it.", id)
}

// awaitGlobal is awaitSettled for a datastore. It polls, because the status also depends on reports, which are not
// committed.
func awaitGlobal(ctx context.Context, s *state.State, id string) {
	for end := time.Now().Add(describeWait); time.Now().Before(end) && ctx.Err() == nil; {
		if g := s.GlobalNamed(id); g == nil || global.Ready(s, g) || s.Pause() != nil {
			return
		}
	}
}

const (
	listMethod  = peers.Method[struct{}, []api.GlobalReplicationGroup]("global.list")
	listTimeout = 2 * time.Second
)

// ledHere returns the datastores whose primary region this is.
func ledHere(s *state.State) (list []api.GlobalReplicationGroup) {
	s = s.Pin()
	for _, g := range s.ActiveGlobals() {
		if g.Leads() {
			list = append(list, *renderGlobal(s, g))
		}
	}
	return list
}

// ledElsewhere returns the datastores of the paired regions by ID, and the regions that did not respond.
func ledElsewhere(ctx context.Context, s *state.State) (all map[string]*api.GlobalReplicationGroup, silent []string) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	regions := slices.Sorted(maps.Keys(s.Regions().Rows))
	lists := make([]*[]api.GlobalReplicationGroup, len(regions))
	var calls sync.WaitGroup
	for i, region := range regions {
		calls.Add(1)
		engine.Go("list the global datastores of "+region, s.Log, func() {
			defer calls.Done()
			if list, err := listMethod.Call(ctx, s.Peers, region, &struct{}{}); err == nil {
				lists[i] = list
			}
		})
	}
	calls.Wait()
	all = map[string]*api.GlobalReplicationGroup{}
	for i, list := range lists {
		if list == nil {
			silent = append(silent, regions[i])
			continue
		}
		for _, g := range *list {
			all[g.GlobalReplicationGroupId] = &g
		}
	}
	return all, silent
}

// The values of a member's role.
const (
	rolePrimary   = "PRIMARY"
	roleSecondary = "SECONDARY"
)

func globalRole(g *records.GlobalDatastore, token string) string {
	if token == g.Primary {
		return rolePrimary
	}
	return roleSecondary
}

func renderGlobal(s *state.State, g *records.GlobalDatastore) *api.GlobalReplicationGroup {
	out := &api.GlobalReplicationGroup{
		GlobalReplicationGroupId: g.ID, GlobalReplicationGroupDescription: cmp.Or(g.Description, " "), Status: global.Status(s, g),
		ARN:           "arn:aws:elasticache::" + state.Account + ":globalreplicationgroup:" + g.ID,
		CacheNodeType: g.Spec.NodeType, Engine: g.Spec.Engine, EngineVersion: g.Spec.Version, ClusterEnabled: new(g.Spec.Mode != records.ModeDisabled),
		AuthTokenEnabled: new(g.AuthToken), TransitEncryptionEnabled: new(g.Spec.TLS), AtRestEncryptionEnabled: new(g.Spec.AtRest),
	}
	for _, sh := range g.Shards {
		if g.Spec.Mode == records.ModeEnabled {
			out.GlobalNodeGroups = append(out.GlobalNodeGroups, api.GlobalNodeGroup{GlobalNodeGroupId: g.ID + "-" + sh.ID, Slots: sh.Slots})
		}
	}
	for _, m := range g.Members {
		link, lag := global.LinkOf(s, g, m)
		out.Members = append(out.Members, api.GlobalReplicationGroupMember{ReplicationGroupId: m.Group, ReplicationGroupRegion: m.Region, Role: globalRole(g, m.Token),
			AutomaticFailover: enabled(g.Spec.AutomaticFailover), Status: global.MemberStatus(s, g, m), LinkStatus: link, ReplicationLagSeconds: lag})
	}
	return out
}

// renderMembership returns nil for an independent group.
func renderMembership(s *state.State, c *records.Cache) *api.GlobalReplicationGroupInfo {
	g := s.GlobalOf(c)
	if g == nil {
		return nil
	}
	return &api.GlobalReplicationGroupInfo{GlobalReplicationGroupId: g.ID, GlobalReplicationGroupMemberRole: globalRole(g, g.Self)}
}
