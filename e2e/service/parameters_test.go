// Parameters and tokens that need a feature of the servers.

package service

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestRenamedCommandsAndWritesToAReplica(t *testing.T) {
	s := newService(t)
	s.Must("CreateCacheParameterGroup", "CacheParameterGroupName=strict", "CacheParameterGroupFamily=valkey9", "Description=strict")
	const parameter = "ParameterNameValues.ParameterNameValue."
	s.Must("ModifyCacheParameterGroup", "CacheParameterGroupName=strict",
		parameter+"1.ParameterName=rename-commands", parameter+"1.ParameterValue=flushall blocked set put", parameter+"2.ParameterName=close-on-replica-write", parameter+"2.ParameterValue=yes")
	s.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=shop", "CacheNodeType=cache.t4g.micro", "NumCacheClusters=2",
		"Engine=valkey", "EngineVersion=9.0", "CacheParameterGroupName=strict", "CacheSubnetGroupName=default")
	shard := s.Available("shop").Shards[0]
	if got := s.tell(shard.Primary, "FLUSHALL\r\nPUT k v\r\n", "+OK\r\n"); !strings.HasPrefix(got, "-ERR unknown command") {
		t.Errorf("the primary answers %q", got)
	}
	for _, m := range shard.Members {
		if m.Role == "replica" {
			s.eventually(m.Endpoint, "k", "v")
			if got, err := talk(m.Endpoint, "PUT k w\r\nPING\r\n", "+PONG\r\n"); err == nil || !strings.HasPrefix(got, "-READONLY") {
				t.Errorf("the replica answers %q, %v", got, err)
			}
		}
	}
}

// saslSession logs in to a memcached as the user default, sends one request of the binary protocol, and returns the two statuses.
func (s *service) saslSession(at endpoint, password string, opcode byte, extras, key string) (string, error) {
	authority, err := os.ReadFile(filepath.Join(s.dir, "ca.crt"))
	if err != nil {
		return "", err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	conn, err := tls.Dial("tcp", at.String(), &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12})
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(harness.Patience))
	in, statuses := bufio.NewReader(conn), []uint16{}
	for _, r := range []struct {
		opcode             byte
		extras, key, value string
	}{{0x21, "", "PLAIN", "\x00default\x00" + password}, {opcode, extras, key, ""}} {
		var header [24]byte
		header[0], header[1], header[3], header[4], header[11] = 0x80, r.opcode, byte(len(r.key)), byte(len(r.extras)), byte(len(r.extras+r.key+r.value))
		if _, err := conn.Write(append(header[:], r.extras+r.key+r.value...)); err != nil {
			return "", err
		}
		if _, err := io.ReadFull(in, header[:]); err != nil {
			return "", err
		}
		if _, err := in.Discard(int(binary.BigEndian.Uint32(header[8:]))); err != nil {
			return "", err
		}
		statuses = append(statuses, binary.BigEndian.Uint16(header[6:]))
	}
	return fmt.Sprintf("%x", statuses), nil
}

func TestMemcachedWithSASL(t *testing.T) {
	const first, second, get, set = "first-token-of-16-letters", "second-token-of-16-letters", 0x00, 0x01
	s := newService(t)
	s.Must("CreateCacheCluster", "CacheClusterId=items", "Engine=memcached", "CacheNodeType=cache.t4g.micro", "NumCacheNodes=1",
		"TransitEncryptionEnabled=true", "WarmStandbyEnabled=true", "AuthToken="+first)
	at := s.cluster("items").Nodes[0].Endpoint
	want := func(password string, opcode byte, extras, statuses string) {
		t.Helper()
		if got, err := s.saslSession(at, password, opcode, extras, "k"); err != nil || got != statuses {
			t.Errorf("opcode %d with %s: %s, %v, want %s", opcode, password, got, err, statuses)
		}
	}
	want(first, set, strings.Repeat("\x00", 8), "[0 0]")
	want(second, get, "", "[20 20]")
	s.Must("ModifyCacheCluster", "CacheClusterId=items", "AuthToken="+second, "AuthTokenUpdateStrategy=SET", "ApplyImmediately=true")
	s.cluster("items")
	want(first, get, "", "[20 20]")
	want(second, get, "", "[0 0]")
}

// Slots move although DEL and SET are renamed, and the snapshot of a shard that is not 0001 can be restored without cluster mode.
func TestOwnNodeGroupIds(t *testing.T) {
	s := newService(t)
	s.Must("CreateCacheParameterGroup", "CacheParameterGroupName=strict", "CacheParameterGroupFamily=redis7", "Description=strict")
	s.Must("ModifyCacheParameterGroup", "CacheParameterGroupName=strict",
		"ParameterNameValues.member.1.ParameterName=rename-commands", "ParameterNameValues.member.1.ParameterValue=set put del blocked")
	s.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=shop", "CacheNodeType=cache.t4g.micro", "ClusterMode=enabled",
		"CacheParameterGroupName=strict", "NodeGroupConfiguration.member.1.NodeGroupId=7")
	s.tell(s.Available("shop").Front, "PUT k v\r\n", "+OK\r\n")
	s.Must("ModifyReplicationGroupShardConfiguration", "ReplicationGroupId=shop", "ApplyImmediately=true", "NodeGroupCount=2", "ReshardingConfiguration.member.1.NodeGroupId=3")
	s.Available("shop")
	s.Must("ModifyReplicationGroupShardConfiguration", "ReplicationGroupId=shop", "ApplyImmediately=true", "NodeGroupCount=1", "NodeGroupsToRetain.member.1=0003")
	if g := s.Available("shop"); len(g.Members) != 1 || g.Members[0] != "shop-0003-001" {
		t.Fatalf("the nodes are %v", g.Members)
	}
	s.Must("DeleteReplicationGroup", "ReplicationGroupId=shop", "FinalSnapshotIdentifier=last")
	s.Deleted("shop")
	s.Must("CreateReplicationGroup", "ReplicationGroupId=plain", "ReplicationGroupDescription=plain", "SnapshotName=last", "NumCacheClusters=1")
	s.eventually(s.Available("plain").Shards[0].Primary, "k", "v")
}
