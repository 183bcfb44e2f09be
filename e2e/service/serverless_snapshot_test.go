// Snapshots of serverless caches, and IAM logins through their endpoints.

package service

import (
	"crypto/tls"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const arnPrefix = "arn:aws:elasticache:us-east-1:000000000000:"

// awaitServerlessSnapshot returns the parameter that restores a snapshot, once that is available.
func (s *service) awaitServerlessSnapshot(name string) string {
	s.Helper()
	harness.Eventually(s, harness.Patience, name+" is available", func() (bool, string) {
		text, err := s.Ask("DescribeServerlessCacheSnapshots", "ServerlessCacheSnapshotName="+name)
		return strings.Contains(string(text), "<Status>available"), fmt.Sprint(string(text), err)
	})
	return "SnapshotArnsToRestore.SnapshotArn.1=" + arnPrefix + "serverlesscachesnapshot:" + name
}

// TestServerlessSnapshots passes a key from a serverless cache through a group and an exported file to another one.
func TestServerlessSnapshots(t *testing.T) {
	t.Parallel()
	s, bucket := newService(t), t.TempDir()
	hasGreeting := func(name string) {
		t.Helper()
		if got, err := s.tlsClient(s.Serverless(name).Endpoint).Get(t.Context(), "greeting").Result(); got != "hello" {
			t.Errorf("%s has %q, %v", name, got, err)
		}
		s.Must("DeleteServerlessCache", "ServerlessCacheName="+name)
	}
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey")
	s.succeeds(s.tlsClient(s.Serverless("shop").Endpoint).Set(t.Context(), "greeting", "hello", time.Hour))
	s.Must("DeleteServerlessCache", "ServerlessCacheName=shop", "FinalSnapshotName=last")
	s.awaitServerlessSnapshot("last")

	s.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "ServerlessCacheSnapshotName=last")
	s.eventually(s.Available("shop").Primary().Endpoint, "greeting", "hello")
	s.Must("DeleteReplicationGroup", "ReplicationGroupId=shop", "FinalSnapshotIdentifier=last")
	s.Deleted("shop")
	s.Must("CreateServerlessCache", "ServerlessCacheName=from-group", "Engine=valkey", "SnapshotArnsToRestore.SnapshotArn.1="+arnPrefix+"snapshot:last")
	hasGreeting("from-group")

	s.Must("ExportServerlessCacheSnapshot", "ServerlessCacheSnapshotName=last", "S3BucketName="+bucket)
	s.awaitServerlessSnapshot("last")
	s.Must("CreateServerlessCache", "ServerlessCacheName=from-file", "Engine=redis", "KmsKeyId=other", "SnapshotArnsToRestore.SnapshotArn.1="+filepath.Join(bucket, "last-0001.rdb"))
	hasGreeting("from-file")
}

// TestServerlessMemcachedSnapshot also deletes the cache while it is being saved.
func TestServerlessMemcachedSnapshot(t *testing.T) {
	t.Parallel()
	s := newService(t)
	exchange := func(name, request, want string) {
		t.Helper()
		conn, err := tls.Dial("tcp", s.Serverless(name).Endpoint.String(), s.trust())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(harness.Patience))
		got := make([]byte, len(want))
		if _, err = io.WriteString(conn, request); err == nil {
			_, err = io.ReadFull(conn, got)
		}
		if string(got) != want {
			t.Fatalf("%q: %q, %v", request, got, err)
		}
	}
	s.Must("CreateServerlessCache", "ServerlessCacheName=pages", "Engine=memcached")
	exchange("pages", "set greeting 7 0 5\r\nhello\r\n", "STORED\r\n")
	s.Must("CreateServerlessCacheSnapshot", "ServerlessCacheName=pages", "ServerlessCacheSnapshotName=monday")
	s.Must("DeleteServerlessCache", "ServerlessCacheName=pages")
	s.Must("CreateServerlessCache", "ServerlessCacheName=again", "Engine=memcached", s.awaitServerlessSnapshot("monday"))
	exchange("again", "get greeting\r\n", "VALUE greeting 7 5\r\nhello\r\nEND\r\n")
}

func TestServerlessIAMLogins(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.writeKeys("WEB web connect-only connect=app@shop")
	s.Must("CreateUser", "UserId=app", "UserName=app", "Engine=valkey", "AuthenticationMode.Type=iam", "AccessString=on ~* +@all")
	s.Must("CreateUserGroup", "UserGroupId=apps", "Engine=valkey", "UserIds.member.1=app")
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey", "UserGroupId=apps")
	at, token := s.Serverless("shop").Endpoint, s.sdkToken("WEB", "shop/?User=app&ResourceType=ServerlessCache")
	c := s.awaitLogin(at, "app", token)
	s.refusesLogin(at, "app", s.sdkToken("WEB", "shop/?User=app"))
	s.writeKeys("# none")
	harness.Eventually(s, harness.Patience, "the connection of the revoked key is closed", func() (bool, string) { return c.Get(t.Context(), "a").Err() != nil, "" })
	harness.Eventually(s, harness.Patience, "every node refuses the key", func() (bool, string) {
		err := s.loginAs(at, "app", token).Ping(t.Context()).Err()
		return strings.HasPrefix(fmt.Sprint(err), "WRONGPASS"), fmt.Sprint(err)
	})
}
