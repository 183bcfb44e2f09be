// Restores of more data than a serverless cache starts with.

//go:build campaign

package service

import (
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/internal/workload"
)

func TestServerlessLargeRestores(t *testing.T) {
	s, bucket := newService(t), t.TempDir()
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey")
	keys := workload.Keys{Count: 30_000, ValueSize: 4 << 10}
	keys.Write(t, s.tlsClient(s.Serverless("shop").Endpoint))
	restore := func(name string, shards int, source ...string) {
		t.Helper()
		s.Must("CreateServerlessCache", append(source, "ServerlessCacheName="+name, "Engine=valkey")...)
		keys.Verify(t, s.tlsClient(s.Serverless(name).Endpoint))
		if got := len(s.serverlessRecord(name).Shards); got != shards {
			t.Errorf("%s has %d shards, want %d", name, got, shards)
		}
	}
	withShardSize := func(size string) {
		s.kill()
		s.args = []string{"--serverless-shard-size=" + size}
		s.start()
	}
	s.Must("DeleteServerlessCache", "ServerlessCacheName=shop", "FinalSnapshotName=whole")
	whole := s.awaitServerlessSnapshot("whole")
	withShardSize("100mb")
	restore("sharded", 2, whole)
	s.Must("DeleteServerlessCache", "ServerlessCacheName=sharded", "FinalSnapshotName=parts")
	parts := s.awaitServerlessSnapshot("parts")
	withShardSize("1gb")
	restore("merged", 1, parts)

	s.Must("ExportServerlessCacheSnapshot", "ServerlessCacheSnapshotName=parts", "S3BucketName="+bucket)
	s.awaitServerlessSnapshot("parts")
	restore("imported", 1, "SnapshotArnsToRestore.SnapshotArn.1="+filepath.Join(bucket, "parts-0001.rdb"), "SnapshotArnsToRestore.SnapshotArn.2="+filepath.Join(bucket, "parts-0002.rdb"))

	s.Must("CreateReplicationGroup", "ReplicationGroupId=group", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "ServerlessCacheSnapshotName=parts")
	keys.Verify(t, s.client(s.Available("group").Primary().Endpoint))
}
