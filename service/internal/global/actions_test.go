//go:build linux

// What the actions accept, refuse and report across regions.

package global_test

import (
	"encoding/json"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func (w *world) describe(at string) api.GlobalReplicationGroup {
	w.t.Helper()
	out := w.call(at, &api.DescribeGlobalReplicationGroupsInput{GlobalReplicationGroupId: datastore, ShowMemberInfo: new(true)})
	return out.(*api.DescribeGlobalReplicationGroupsResult).GlobalReplicationGroups[0]
}

func TestDescribe(t *testing.T) {
	simulate(t, three, func(w *world) {
		w.createGroup(2)
		w.call(us, createRequest())
		w.call(eu, joinRequest())
		w.await("association", w.converged)
		for _, at := range three { // the last is not a member
			g := w.describe(at)
			want := api.GlobalReplicationGroupMember{ReplicationGroupId: "shop", ReplicationGroupRegion: eu, Role: "SECONDARY", AutomaticFailover: "enabled", Status: "associated",
				LinkStatus: "up", ReplicationLagSeconds: new(0.0)}
			if g.Status != "available" || g.ARN != "arn:aws:elasticache::000000000000:globalreplicationgroup:ldgnf-shop" || len(g.Members) != 2 || !reflect.DeepEqual(g.Members[1], want) ||
				g.GlobalNodeGroups[1] != (api.GlobalNodeGroup{GlobalNodeGroupId: "ldgnf-shop-0002", Slots: "8192-16383"}) {
				w.t.Errorf("at %s: %+v", at, g)
			}
		}
		all := w.call(eu, &api.DescribeGlobalReplicationGroupsInput{}).(*api.DescribeGlobalReplicationGroupsResult).GlobalReplicationGroups
		if len(all) != 1 || all[0].Members != nil {
			w.t.Errorf("without ShowMemberInfo: %+v", all)
		}
		group := w.call(eu, &api.DescribeReplicationGroupsInput{}).(*api.DescribeReplicationGroupsOutput).ReplicationGroups[0]
		if info := group.GlobalReplicationGroupInfo; info == nil || *info != (api.GlobalReplicationGroupInfo{GlobalReplicationGroupId: datastore, GlobalReplicationGroupMemberRole: "SECONDARY"}) {
			w.t.Errorf("membership: %+v", info)
		}
		w.isolatePrimary()
		if g := w.describe(eu); g.Status != "modifying" || g.Members[0].Status != "unreachable" {
			w.t.Errorf("without the primary: %+v", g)
		}
		w.wantEvent(eu, "shop in us-east-1, a member of global datastore ldgnf-shop, is unreachable")
		w.refused(ap, &api.DescribeGlobalReplicationGroupsInput{GlobalReplicationGroupId: datastore}, "did not respond: us-east-1")
	})
}

func TestRefusals(t *testing.T) {
	simulate(t, three, func(w *world) {
		w.createGroup(2)
		w.refused(eu, joinRequest(), "GlobalReplicationGroupNotFoundFault")
		w.do(us, createRequest(), w.has(us, us))
		w.refused(us, createRequest(), "GlobalReplicationGroupAlreadyExistsFault")
		w.refused(us, &api.CreateGlobalReplicationGroupInput{GlobalReplicationGroupIdSuffix: "again", PrimaryReplicationGroupId: "shop"}, "already a member")
		w.refused(us, &api.CreateReplicationGroupInput{ReplicationGroupId: "near", GlobalReplicationGroupId: datastore}, "in another region")
		w.refused(eu, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", GlobalReplicationGroupId: datastore, CacheNodeType: "cache.t4g.small", NumNodeGroups: new(3)}, "CacheNodeType, NumNodeGroups cannot")
		w.refused(eu, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", GlobalReplicationGroupId: datastore, SnapshotName: "monday"}, "SnapshotName cannot")
		w.refused(eu, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", GlobalReplicationGroupId: datastore, CacheSubnetGroupName: "none"}, "CacheSubnetGroupNotFound")
		if got := w.members(us); got != us {
			w.t.Errorf("a refused secondary has left a trace: %s", got)
		}
		w.do(eu, joinRequest(), w.has(eu, us, eu))
		w.check(w.service(ap).Regions().Remove(eu))
		w.refused(ap, joinRequest(), "not paired with eu-west-1")
		for _, at := range two {
			w.refused(at, &api.DeleteReplicationGroupInput{ReplicationGroupId: "shop"}, "InvalidReplicationGroupState")
			w.refused(at, &api.ModifyReplicationGroupShardConfigurationInput{ReplicationGroupId: "shop", NodeGroupCount: 3, ApplyImmediately: true}, "is a member")
			w.refused(at, &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.small", Engine: "valkey"}, "CacheNodeType, Engine cannot")
			w.refused(at, &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", TransitEncryptionEnabled: new(true), TransitEncryptionMode: "preferred"}, "must agree")
			w.refused(at, &api.StartMigrationInput{ReplicationGroupId: "shop", CustomerNodeEndpointList: make([]api.CustomerNodeEndpoint, 2)}, "would replace its data")
			w.refused(at, &api.TestMigrationInput{ReplicationGroupId: "shop", CustomerNodeEndpointList: make([]api.CustomerNodeEndpoint, 2)}, "would replace its data")
			w.refused(at, deleteRequest(true), "InvalidGlobalReplicationGroupState")
			w.refused(at, disassociate(us), "is the primary")
			w.refused(at, disassociate(ap), "is not associated with Global Replication Group")
			w.refused(at, failoverTo(us), "already the primary")
			w.refused(at, resize("cache.huge"), "not a valid node type")
			w.refused(at, &api.ModifyGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, EngineVersion: "6.2", ApplyImmediately: true}, "downgrade")
			w.refused(at, &api.IncreaseNodeGroupsInGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, NodeGroupCount: 2, ApplyImmediately: true}, "more than the current 2")
		}
		w.call(eu, &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", SnapshotRetentionLimit: new(3)})
		w.await("a local modification", w.converged)
		w.locked(func() { w.stalled = true })
		w.call(eu, &api.RebalanceSlotsInGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, ApplyImmediately: true})
		w.refused(us, failoverTo(eu), "being resharded")
		w.locked(func() { w.stalled = false })
		w.await("rebalance", w.converged)
		w.sever(us, eu)
		w.refused(us, resize("cache.t4g.small"), "Region eu-west-1 cannot be reached")
		w.call(us, disassociate(eu))
		w.call(us, deleteRequest(false))
		w.await("deletion of the primary group", func() bool { return w.shop(us) == nil })
	})
}

func TestSecondaryInheritsSecurity(t *testing.T) {
	simulate(t, three, func(w *world) {
		w.do(us, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro", Engine: "valkey", Port: new(7000), NumCacheClusters: new(3),
			AutomaticFailoverEnabled: new(true), TransitEncryptionEnabled: new(true), AuthToken: "the-primary's-token"}, func() bool { return true })
		w.call(us, createRequest())
		w.call(eu, joinRequest())
		own := joinRequest()
		own.AuthToken = "a-token-of-its-own"
		w.call(ap, own)
		primary, c := w.shop(us), w.shop(eu)
		if !c.TLS || !c.AutomaticFailover || c.NodeCount() != 2 || c.Port != 7000 || c.Engine != "valkey" || c.Version != primary.Version || !slices.Equal(c.Tokens, primary.Tokens) || c.Secret == primary.Secret {
			w.t.Errorf("the secondary is %+v", c.CacheSpec)
		}
		if tokens := w.shop(ap).Tokens; len(tokens) != 1 || tokens[0] == primary.Tokens[0] {
			w.t.Errorf("tokens: %v", tokens)
		}
	})
}

func TestParametersReachAllMembers(t *testing.T) {
	simulate(t, two, func(w *world) {
		w.call(us, &api.CreateCacheParameterGroupInput{CacheParameterGroupName: "mine", CacheParameterGroupFamily: "redis7"})
		w.do(us, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro", CacheParameterGroupName: "mine"}, func() bool { return true })
		w.associate()
		everywhere := func(value string) func() bool {
			return func() bool {
				return !slices.ContainsFunc(two, func(at string) bool {
					return w.service(at).FindParameters(w.shop(at).Parameters).Values["timeout"] != value
				})
			}
		}
		for i, at := range two {
			value := []string{"10", "20"}[i]
			w.do(at, &api.ModifyCacheParameterGroupInput{CacheParameterGroupName: w.shop(at).Parameters, ParameterNameValues: []api.ParameterNameValue{{ParameterName: "timeout", ParameterValue: value}}}, everywhere(value))
		}
		before := w.shop(eu).Parameters
		if w.shop(us).Parameters != "mine" || !strings.HasPrefix(before, "global-datastore-shop-") {
			w.t.Errorf("the groups are %s and %s", w.shop(us).Parameters, before)
		}
		w.do(eu, &api.ModifyGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, Engine: "valkey", EngineVersion: "8.0", ApplyImmediately: true},
			func() bool { return w.shop(us).Version == "8.0" && w.shop(eu).Engine == "valkey" && everywhere("20")() })
		if w.service(eu).FindParameters(before) != nil || w.service(us).FindParameters("mine") == nil {
			w.t.Error("only the service's own parameter groups are deleted after an upgrade")
		}
		w.do(us, &api.ResetCacheParameterGroupInput{CacheParameterGroupName: w.shop(us).Parameters, ResetAllParameters: true}, everywhere(""))
	})
}

// TestActionsRightAfterJoining: a caller that has waited for the new group need not wait for the datastore too.
func TestActionsRightAfterJoining(t *testing.T) {
	for _, request := range []any{failoverTo(eu), &api.RebalanceSlotsInGlobalReplicationGroupInput{GlobalReplicationGroupId: datastore, ApplyImmediately: true}} {
		simulate(t, two, func(w *world) {
			w.createGroup(2)
			w.call(us, createRequest())
			w.call(eu, joinRequest())
			w.call(eu, &api.DescribeReplicationGroupsInput{ReplicationGroupId: "shop"})
			w.call(us, request)
		})
	}
}

// TestLateRequestHasNoEffect repeats a forwarded failover after the roles have changed back.
func TestLateRequestHasNoEffect(t *testing.T) {
	simulate(t, two, func(w *world) {
		planned(1)(w)
		g := w.service(eu).GlobalNamed(datastore)
		late, err := json.Marshal(map[string]any{"UID": g.UID, "Version": g.Version, "Input": failoverTo(eu)})
		w.check(err)
		_, err = w.deliver(eu, us, "global.failover", late)
		w.check(err)
		w.await("failover", func() bool { return w.has(eu, eu, us)() && w.converged() })
		w.do(us, failoverTo(us), w.has(us, us, eu))
		_, err = w.deliver(eu, us, "global.failover", late)
		w.check(err)
		time.Sleep(global.SilenceLimit)
		w.wantWriters(us)
	})
}

// TestEarlierReleasesRefuseTheRecords decodes the topics as they do.
func TestEarlierReleasesRefuseTheRecords(t *testing.T) {
	simulate(t, two, func(w *world) {
		readable := func() bool {
			rows, err := w.region(eu).Load("topics")
			w.check(err)
			for _, text := range rows {
				if json.Unmarshal(text, new(records.Topic)) != nil {
					return false
				}
			}
			return true
		}
		w.build(1)
		w.locked(w.region(eu).crash)
		w.await("restart", w.converged)
		if readable() || len(w.service(eu).Topics().Rows) > 0 {
			w.t.Error("the guard is missing, or shows as a topic")
		}
		if w.call(eu, disassociate(eu)); !readable() {
			w.t.Error("the guard has outlived the membership")
		}
	})
}

// TestPairedRegionIsNoMember: without joining, a region can neither change the document nor read its secret.
func TestPairedRegionIsNoMember(t *testing.T) {
	simulate(t, three, func(w *world) {
		w.do(us, &api.CreateReplicationGroupInput{ReplicationGroupId: "shop", CacheNodeType: "cache.t4g.micro", TransitEncryptionEnabled: new(true), AuthToken: "the-primary's-token"},
			func() bool { return true })
		w.do(us, createRequest(), w.has(us, us))
		g := w.service(us).GlobalNamed(datastore)
		forced := &records.GlobalDatastore{GlobalDocument: g.GlobalDocument, Self: "other"}
		forced.Secret, forced.Primary, forced.Version.Epoch = "", "other", 1
		forced.Members = append(slices.Clone(g.Members), records.GlobalMember{Token: "other", Region: ap, Group: "shop"})
		for _, call := range []struct {
			method  string
			request any
			refused bool
		}{
			{"global.exchange", global.Message{Copy: forced}, false},
			{"global.modify", map[string]any{"UID": g.UID, "Version": g.Version, "Input": map[string]any{"Request": resize("cache.t4g.small")}}, false},
			{"global.join", map[string]any{"ID": datastore, "Group": "shop", "Token": "other", "Paired": three, "DryRun": true}, false},
			{"global.join", map[string]any{"ID": datastore, "Group": "shop", "UID": g.UID, "Paired": three}, true},
			{"global.join", map[string]any{"ID": datastore, "Group": "shop", "UID": g.UID, "Token": g.Self, "Paired": three}, true},
		} {
			request, err := json.Marshal(call.request)
			w.check(err)
			response, err := w.deliver(ap, us, call.method, request)
			if (err != nil) != call.refused || strings.Contains(string(response), g.Secret) || strings.Contains(string(response), w.shop(us).Tokens[0]) {
				w.t.Errorf("%s %s: %s, %v", call.method, request, response, err)
			}
			if now := w.service(us).GlobalNamed(datastore); now == nil || now.Version != g.Version {
				w.t.Fatalf("%s has changed the document to %+v", call.method, now)
			}
		}
	})
}

func TestShardsOfMembersAreNotScaled(t *testing.T) {
	simulate(t, two, func(w *world) {
		const resource, shards = "replication-group/shop", "elasticache:replication-group:NodeGroups"
		scaling := func(at, action string, in any) error {
			server := api.NewServer(nil, api.Options{}).Add(autoscaling.Model, actions.AutoScaling(w.service(at)))
			_, err := server.Call(w.t.Context(), autoscaling.Model.Version, action, in)
			return err
		}
		target := &autoscaling.RegisterScalableTargetInput{ServiceNamespace: "elasticache", ResourceId: resource, ScalableDimension: shards, MinCapacity: new(2), MaxCapacity: new(3)}
		w.createGroup(2)
		w.check(scaling(us, "RegisterScalableTarget", target))
		w.refused(us, createRequest(), "deregister the scalable target")
		w.check(scaling(us, "DeregisterScalableTarget", &autoscaling.DeregisterScalableTargetInput{ServiceNamespace: "elasticache", ResourceId: resource, ScalableDimension: shards}))
		w.associate()
		for _, at := range two {
			if err := scaling(at, "RegisterScalableTarget", target); err == nil || !strings.Contains(err.Error(), "cannot be scaled automatically") {
				w.t.Errorf("at %s: %v", at, err)
			}
		}
	})
}

func TestDescription(t *testing.T) {
	simulate(t, two, func(w *world) {
		long, create := strings.Repeat("x", 1025), createRequest()
		create.GlobalReplicationGroupDescription = long
		w.refused(us, create, "at most 1024 bytes")
		w.build(1)
		for _, step := range []struct {
			given         []string
			refusal, want string
		}{{given: []string{"carts"}, want: "carts"}, {refusal: "No modifications", want: "carts"}, {given: []string{long}, refusal: "at most 1024 bytes", want: "carts"}, {given: []string{""}}} {
			form := url.Values{"GlobalReplicationGroupId": {datastore}, "ApplyImmediately": {"true"}}
			if step.given != nil {
				form["GlobalReplicationGroupDescription"] = step.given
			}
			_, err := api.NewServer(actions.ElastiCache(w.service(eu)), api.Options{}).Do(w.t.Context(), "", "ModifyGlobalReplicationGroup", form)
			if got := w.service(us).GlobalNamed(datastore).Description; got != step.want || (err == nil) != (step.refusal == "") || err != nil && !strings.Contains(err.Error(), step.refusal) {
				w.t.Errorf("%.20q: the description is %q, and the error %v", step.given, got, err)
			}
		}
	})
}
