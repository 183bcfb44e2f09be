//go:build linux

// The snapshots and costs of serverless caches.

package actions

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// addServerless stores an available cache, which has no servers.
func addServerless(t *testing.T, s *state.State, name, engine string) *records.Cache {
	t.Helper()
	statetest.Must[*api.CreateServerlessCacheOutput](t)(createServerlessCache(t.Context(), s, &api.CreateServerlessCacheInput{ServerlessCacheName: name, Engine: engine}))
	return changeRecord(t, s, name, func(c *records.Cache) { c.Status = records.StatusAvailable })
}

func changeRecord(t *testing.T, s *state.State, name string, f func(c *records.Cache)) *records.Cache {
	t.Helper()
	return statetest.Must[*records.Cache](t)(changeServerless(s, name, func(c *records.Cache) error {
		f(c)
		return nil
	}))
}

// addSnapshot stores an available snapshot of one shard, with files that have no content.
func addSnapshot(t *testing.T, s *state.State, r *records.Snapshot) {
	t.Helper()
	r.Status, r.Sizes, r.Created = records.StatusAvailable, map[string]int64{"0001": 1 << 30}, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	file := filepath.Join(s.Options.Dir, "backups", r.Name, "0001.rdb")
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600), os.WriteFile(file+".keys", nil, 0o600), s.Snapshots().Put(r.Name, r)); err != nil {
		t.Fatal(err)
	}
}

const snapshotARNPrefix = "arn:aws:elasticache:us-east-1:000000000000:serverlesscachesnapshot:"

func TestServerlessSnapshotActions(t *testing.T) {
	s := statetest.New(t)
	addServerless(t, s, "shop", "valkey")
	shop := changeRecord(t, s, "shop", func(c *records.Cache) { c.SnapshotRetention = 2 })
	addSnapshot(t, s, &records.Snapshot{Name: records.ServerlessSnapshotName("monday"), Source: records.SourceManual, Of: shop})
	addSnapshot(t, s, &records.Snapshot{Name: records.ServerlessSnapshotName("automatic.shop"), Source: records.SourceAutomated, Of: shop})
	addSnapshot(t, s, &records.Snapshot{Name: records.ServerlessSnapshotName("pages"), Source: records.SourceManual, Of: addServerless(t, s, "pages", "memcached")})
	addSnapshot(t, s, &records.Snapshot{Name: "monday", Source: records.SourceManual, Of: statetest.Group(0)})
	aws := serve(t, s)
	const (
		describe, names = "describe-serverless-cache-snapshots ", " --query ServerlessCacheSnapshots[].ServerlessCacheSnapshotName"
		copyMonday      = "copy-serverless-cache-snapshot --source-serverless-cache-snapshot-name Monday --target-serverless-cache-snapshot-name "
		create          = "create-serverless-cache-snapshot --serverless-cache-snapshot-name "
	)
	for _, step := range [][2]string{
		{describe + "--page-size 1 --output json --query join(',',ServerlessCacheSnapshots[].ServerlessCacheSnapshotName)", `"automatic.shop,monday,pages"`},
		{describe + "--serverless-cache-name shop --snapshot-type manual" + names, "monday"},
		{describe + "--snapshot-type automated --query ServerlessCacheSnapshots[0].[ExpiryTime,BytesUsedForCache]", "2030-01-03T00:00:00+00:00 1073741824"},
		{describe + "--serverless-cache-name pages --query ServerlessCacheSnapshots[0].ServerlessCacheConfiguration.[Engine,MajorEngineVersion]", "memcached 1.6"},
		{describe + "--serverless-cache-name blog", "(ServerlessCacheNotFoundFault)"},
		{describe + "--serverless-cache-snapshot-name sunday", "(ServerlessCacheSnapshotNotFoundFault)"},
		{describe + "--snapshot-type other", "(InvalidParameterValue)"},
		{"describe-snapshots --query Snapshots[].SnapshotName", "monday"},
		{"delete-snapshot --snapshot-name serverless.monday", "(SnapshotNotFoundFault)"},
		{create + "monday --serverless-cache-name shop", "(ServerlessCacheSnapshotAlreadyExistsFault)"},
		{create + "sunday --serverless-cache-name blog", "(ServerlessCacheNotFoundFault)"},
		{create + "a.b --serverless-cache-name shop", "(InvalidParameterValue)"},
		{copyMonday + "pages", "(ServerlessCacheSnapshotAlreadyExistsFault)"},
		{copyMonday + "copy --tags Key=team,Value=web --query ServerlessCacheSnapshot.[ARN,Status]", snapshotARNPrefix + "copy available"},
		{"add-tags-to-resource --resource-name " + snapshotARNPrefix + "copy --tags Key=a,Value=b --query TagList[].Key", "a team"},
		{"export-serverless-cache-snapshot --serverless-cache-snapshot-name pages --s3-bucket-name " + t.TempDir(), "(InvalidParameterValue)"},
		{"delete-serverless-cache-snapshot --serverless-cache-snapshot-name monday --query ServerlessCacheSnapshot.Status", "deleting"},
		{"describe-events --source-type serverless-cache-snapshot --source-identifier monday --query Events[].Message", "Snapshot monday deleted"},
		{describe + names, "automatic.shop copy pages"},
		{"describe-snapshots --query Snapshots[].SnapshotName", "monday"},
	} {
		aws.want("elasticache "+step[0], step[1])
	}
}

func TestSnapshotsOfAScalingCache(t *testing.T) {
	s := statetest.New(t)
	addServerless(t, s, "shop", "valkey")
	changeRecord(t, s, "shop", func(c *records.Cache) { c.Status = records.StatusModifying })
	if _, err := deleteServerlessCache(t.Context(), s, &api.DeleteServerlessCacheInput{ServerlessCacheName: "shop", FinalSnapshotName: "last"}); !strings.Contains(fmt.Sprint(err), "is scaling") {
		t.Errorf("a final snapshot: %v", err)
	}
	for name, want := range []string{"<nil>", "Another snapshot"} {
		_, err := createServerlessCacheSnapshot(t.Context(), s, &api.CreateServerlessCacheSnapshotInput{ServerlessCacheName: "shop", ServerlessCacheSnapshotName: fmt.Sprint("s", name)})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("snapshot %d: %v", name, err)
		}
	}
	if _, err := deleteServerlessCacheSnapshot(t.Context(), s, &api.DeleteServerlessCacheSnapshotInput{ServerlessCacheSnapshotName: "s0"}); !strings.Contains(fmt.Sprint(err), "InvalidServerlessCacheSnapshotState") {
		t.Errorf("deleting a pending snapshot: %v", err)
	}
	if _, err := deleteServerlessCache(t.Context(), s, &api.DeleteServerlessCacheInput{ServerlessCacheName: "shop"}); !strings.Contains(fmt.Sprint(err), "Snapshot s0 is waiting") {
		t.Errorf("deleting the cache of a pending snapshot: %v", err)
	}
}

func TestRestoresThatAreRefused(t *testing.T) {
	s := statetest.New(t)
	addSnapshot(t, s, &records.Snapshot{Name: records.ServerlessSnapshotName("shop"), Of: addServerless(t, s, "shop", "valkey"), Memory: 2 << 30})
	addSnapshot(t, s, &records.Snapshot{Name: records.ServerlessSnapshotName("pages"), Of: addServerless(t, s, "pages", "memcached")})
	addSnapshot(t, s, &records.Snapshot{Name: "group", Of: statetest.Group(0)})
	for _, c := range []struct {
		engine, arns string
		maximum      int
		want         string
	}{
		{"memcached", snapshotARNPrefix + "shop", 0, "cannot be restored into memcached"},
		{"memcached", s.ARN("snapshot", "group"), 0, "cannot be restored into memcached"},
		{"memcached", "/dump.rdb", 0, "not from RDB files"},
		{"redis", snapshotARNPrefix + "pages", 0, "cannot be restored into redis"},
		{"redis", snapshotARNPrefix + "shop", 1, "exceeds a DataStorage Maximum"},
		{"redis", snapshotARNPrefix + "other", 0, "ServerlessCacheSnapshotNotFoundFault"},
		{"redis", snapshotARNPrefix + "shop /dump.rdb", 0, "one snapshot, or only RDB files"},
		{"redis", s.ARN("user", "shop"), 0, "not the ARN of a snapshot"},
		{"redis", filepath.Join(t.TempDir(), "dump.rdb"), 0, "cannot be read"},
	} {
		_, err := createServerlessCache(t.Context(), s, &api.CreateServerlessCacheInput{ServerlessCacheName: "new", Engine: c.engine, SnapshotArnsToRestore: strings.Fields(c.arns),
			CacheUsageLimits: &api.CacheUsageLimits{DataStorage: &api.DataStorage{Maximum: &c.maximum, Unit: "GB"}}})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s from %s: %v", c.engine, c.arns, err)
		}
	}
	_, err := createReplicationGroup(t.Context(), s, &api.CreateReplicationGroupInput{ReplicationGroupId: "new", CacheNodeType: "cache.t4g.micro", ServerlessCacheSnapshotName: "pages"})
	if !strings.Contains(fmt.Sprint(err), "is of the engine memcached") {
		t.Errorf("a group from a Memcached snapshot: %v", err)
	}
}

func TestServerlessCost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := statetest.New(t)
		if err := os.WriteFile(filepath.Join(s.Options.Dir, pricesFile), []byte("item,price\nserverless-storage,1\nserverless-ecpu,10\nbackup,5\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		addServerless(t, s, "shop", "valkey")
		shop := changeRecord(t, s, "shop", func(c *records.Cache) { c.Serverless.MinStorageGB = 1 })
		addSnapshot(t, s, &records.Snapshot{Name: records.ServerlessSnapshotName("monday"), Of: shop})
		recorder := metrics.NewRecorder(s.Metrics)
		for minute, gb := range []float64{0, 0, 3} { // the first reading is a baseline, and the second is raised to the minimum
			figures := map[string]float64{"used_memory": gb * (1 << 30), "ecpus": float64(minute) * 60_000}
			if err := recorder.Record(time.Now(), []metrics.Reading{{Node: metrics.Node{Cluster: "shop", Serverless: true}, Figures: figures}}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
		}
		out := statetest.Must[*api.DescribeCostsOutput](t)(describeCosts(t.Context(), s, &api.DescribeCostsInput{}))
		const want = 2*730 + 1000*3600*730/1e6*10 + 5
		if out.MonthlyCost != want || !out.Caches[0].Priced {
			t.Errorf("%+v, want %v", out, want)
		}
	})
}
