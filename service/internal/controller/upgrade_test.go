//go:build linux

// Service updates, in virtual time.

package controller

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// install replaces the binary on all hosts.
func (w *world) install() { w.locked(func() { w.installed++ }) }

// updates returns the status and the progress of the first cache's actions, newest update first.
func (w *world) updates() string {
	var list []string
	for _, a := range call(w.t, w.s, "DescribeUpdateActions", &api.DescribeUpdateActionsInput{}).(*api.UpdateActionsMessage).UpdateActions {
		list = append(list, fmt.Sprint(a.UpdateActionStatus, " ", a.NodesUpdated))
	}
	return strings.Join(list, ", ")
}

func (w *world) awaitUpdates(want string) {
	w.t.Helper()
	w.await("updates "+want, func() bool { return w.updates() == want })
}

func (w *world) applyUpdate() {
	w.call("BatchApplyUpdateAction", &api.BatchApplyUpdateActionInput{ServiceUpdateName: w.s.LatestUpdate().Name, ReplicationGroupIds: []string{"shop"}})
}

func (w *world) stopUpdate() {
	w.call("BatchStopUpdateAction", &api.BatchStopUpdateActionInput{ServiceUpdateName: w.s.LatestUpdate().Name, ReplicationGroupIds: []string{"shop"}})
}

// openWindowIn moves the group's maintenance window.
func (w *world) openWindowIn(d time.Duration) {
	from := time.Now().UTC().Add(d)
	w.call("ModifyReplicationGroup", &api.ModifyReplicationGroupInput{ReplicationGroupId: "shop", PreferredMaintenanceWindow: from.Format("Mon:15:04-") + from.Add(time.Hour).Format("Mon:15:04")})
	w.awaitHealthy("new window", 2)
}

func TestUpdateIsAppliedOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createShop()
		time.Sleep(10 * time.Second)
		w.awaitUpdates("")
		w.install()
		w.awaitUpdates("not-applied 0/2")
		time.Sleep(time.Minute)
		w.awaitUpdates("not-applied 0/2")
		w.applyUpdate()
		w.s.Close() // the request outlasts the service
		w.open()
		w.awaitUpdates("complete 2/2")
		w.awaitHealthy("update", 2)

		w.install()
		w.awaitUpdates("not-applied 0/2, complete 2/2")
		list := call(t, w.s, "DescribeServiceUpdates", &api.DescribeServiceUpdatesInput{}).(*api.ServiceUpdatesMessage).ServiceUpdates
		if len(list) != 2 || list[0].ServiceUpdateName != "cachesrv-20000101-002" || list[0].ServiceUpdateStatus != "available" || list[1].ServiceUpdateStatus != "expired" {
			t.Errorf("%+v", list)
		}
	})
}

func TestUpdateRunsInWindowUnlessStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.createShop()
		w.openWindowIn(2 * time.Minute)
		w.install()
		w.awaitUpdates("not-applied 0/2")
		w.awaitUpdates("complete 2/2")
		if at := time.Now().UTC(); at.Minute() != 2 {
			t.Errorf("updated at %v", at)
		}
		w.awaitHealthy("update", 2)

		w.locked(func() { w.launchError = errors.New("held") }) // the first step cannot end
		w.install()
		w.awaitUpdates("in-progress 0/2, complete 2/2")
		w.stopUpdate()
		w.awaitUpdates("stopping 0/2, complete 2/2")
		w.locked(func() { w.launchError = nil })
		w.awaitUpdates("stopped 1/2, complete 2/2")
		time.Sleep(time.Minute)
		w.awaitUpdates("stopped 1/2, complete 2/2")
		w.applyUpdate()
		w.awaitUpdates("complete 2/2, complete 2/2")
		w.awaitHealthy("resumed update", 2)
	})
}

func TestUpdateDoesNotEmptyMemcached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.call("CreateCacheCluster", &api.CreateCacheClusterInput{CacheClusterId: "items", Engine: "memcached", CacheNodeType: "cache.t4g.micro", NumCacheNodes: new(1),
			PreferredMaintenanceWindow: "sat:00:00-sat:01:00"})
		w.await("creation", func() bool { return w.s.Clusters().Rows["items"].Status == records.StatusAvailable })
		w.install()
		w.awaitUpdates("not-applied 0/1")
		out := call(t, w.s, "BatchApplyUpdateAction", &api.BatchApplyUpdateActionInput{ServiceUpdateName: w.s.LatestUpdate().Name, CacheClusterIds: []string{"items", "none"}}).(*api.UpdateActionResultsMessage)
		if list := out.UnprocessedUpdateActions; len(list) != 2 || !strings.Contains(list[0].ErrorMessage, "discard its items") || list[1].ErrorType != "CacheClusterNotFoundFault" {
			t.Errorf("%+v", out)
		}
		time.Sleep(time.Minute)
		w.awaitUpdates("not-applied 0/1")
		w.call("RebootCacheCluster", &api.RebootCacheClusterInput{CacheClusterId: "items", CacheNodeIdsToReboot: []string{"0001"}})
		w.awaitUpdates("complete 1/1")
	})
}
