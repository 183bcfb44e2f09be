// A primary that stops or restarts must not cost the writes that some node still has.

package service

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// admin runs a command on a node as the service's own user, which may do what clients may not.
func (s *service) admin(group string, at endpoint, words ...any) {
	s.Helper()
	var record struct{ Secret string }
	text, err := os.ReadFile(filepath.Join(s.dir, "groups", group+".json"))
	if err := errors.Join(err, json.Unmarshal(text, &record)); err != nil {
		s.Fatal(err)
	}
	c := redis.NewClient(&redis.Options{Addr: at.String(), Username: "cachesrv-service", Password: record.Secret, Protocol: 2, ReadTimeout: harness.Patience})
	defer c.Close()
	if err := c.Do(context.Background(), words...).Err(); err != nil {
		s.Fatalf("%v at %s: %v", words, at, err)
	}
}

// parameters creates a parameter group with one value.
func (s *service) parameters(group, name, value string) {
	s.Helper()
	s.Must("CreateCacheParameterGroup", "CacheParameterGroupName="+group, "CacheParameterGroupFamily=redis7", "Description=for a test")
	s.Must("ModifyCacheParameterGroup", "CacheParameterGroupName="+group,
		"ParameterNameValues.ParameterNameValue.1.ParameterName="+name, "ParameterNameValues.ParameterNameValue.1.ParameterValue="+value)
}

// finds waits for a writable primary, and then requires a value at once: a lost write does not come back.
func (s *service) finds(at endpoint, key, value string) {
	s.Helper()
	s.write(at, "probe", "1")
	if got, err := s.client(at).Get(context.Background(), key).Result(); got != value {
		s.Fatalf("%s is %q, want %q: %v", key, got, value, err)
	}
}

func TestOrderlyStopWithAReplicaBehind(t *testing.T) {
	t.Parallel()
	s := newService(t)
	create(s, "shop", "2", "AutomaticFailoverEnabled=true")
	g := s.Available("shop")
	front, replica := g.Shards[0].Primary, g.Shards[0].Members[1].Endpoint
	s.set(front, "count", "0")
	s.eventually(replica, "count", "0")
	s.admin("shop", replica, "CONFIG", "SET", "masterauth", "wrong")
	s.admin("shop", front, "CLIENT", "KILL", "TYPE", "replica")
	s.set(front, "count", "100")
	pid := s.servers()[g.Primary().ID]
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, harness.Patience, "the primary has exited", func() (bool, string) { return !runs(pid), "" })
	s.finds(front, "count", "100")
}

func TestPrimaryRestartsWithAnOlderSnapshot(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.parameters("no-aof", "appendonly", "no")
	create(s, "shop", "2", "CacheParameterGroupName=no-aof")
	g := s.Available("shop")
	front, replica, first := g.Shards[0].Primary, g.Shards[0].Members[1].Endpoint, g.Primary().ID
	s.set(front, "count", "1")
	s.admin("shop", front, "SAVE")
	s.set(front, "count", "1000")
	s.eventually(replica, "count", "1000")
	end(t, s.servers()[first])
	s.told("Finished recovery for cache nodes " + first)
	harness.Eventually(t, harness.Patience, "without automatic failover the primary keeps its role", func() (bool, string) {
		now := s.Available("shop").Primary().ID
		return now == first, now
	})
	s.finds(front, "count", "1000")
}

func TestFinalSnapshotAfterACrash(t *testing.T) {
	t.Parallel()
	s := newService(t)
	create(s, "shop", "2", "AutomaticFailoverEnabled=true")
	g := s.Available("shop")
	s.set(g.Shards[0].Primary, "kettle", "39")
	servers := s.servers()
	for _, pid := range servers { // so that the snapshot cannot be done before the crash
		if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
	}
	s.Must("DeleteReplicationGroup", "ReplicationGroupId=shop", "FinalSnapshotIdentifier=last")
	s.kill()
	for _, pid := range servers {
		end(t, pid)
	}
	s.start()
	s.snapshot("last")
	s.Deleted("shop")
	create(s, "again", "1", "SnapshotName=last")
	s.finds(s.Available("again").Shards[0].Primary, "kettle", "39")
}

func TestAddressesStayWithTheirName(t *testing.T) {
	t.Parallel()
	s := newService(t)
	create(s, "shop", "1")
	before := s.Available("shop").Shards[0]
	s.Must("DeleteReplicationGroup", "ReplicationGroupId=shop")
	s.Deleted("shop")
	s.kill()
	s.start()
	create(s, "other", "1")
	if other := s.Available("other").Shards[0]; other.Primary == before.Primary {
		t.Errorf("another cache has the endpoint %s", other.Primary)
	}
	create(s, "shop", "1")
	after := s.Available("shop").Shards[0]
	if after.Primary != before.Primary || after.Reader != before.Reader || after.Members[0].Endpoint != before.Members[0].Endpoint {
		t.Errorf("before %+v, after %+v", before, after)
	}
	s.set(after.Primary, "kettle", "39")
}

func TestAuthorityIsReplaced(t *testing.T) {
	t.Parallel()
	s := newService(t)
	create(s, "shop", "2", "TransitEncryptionEnabled=true", "AutomaticFailoverEnabled=true")
	g := s.Available("shop")
	servers := s.servers()

	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	about := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "next"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	cert, certErr := x509.CreateCertificate(rand.Reader, about, about, &signer.PublicKey, signer)
	key, keyErr := x509.MarshalECPrivateKey(signer)
	cert, key = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: key})
	if err := errors.Join(certErr, keyErr, os.WriteFile(s.dir+"/ca-next.key", key, 0o600), os.WriteFile(s.dir+"/ca-next.crt", cert, 0o600)); err != nil {
		t.Fatal(err)
	}
	onlyNext := &tls.Config{RootCAs: x509.NewCertPool()}
	onlyNext.RootCAs.AppendCertsFromPEM(cert)
	for i, m := range g.Shards[0].Members { // the primary comes first
		c := redis.NewClient(&redis.Options{Addr: m.Endpoint.String(), Protocol: 2, TLSConfig: onlyNext, MaxRetries: -1})
		t.Cleanup(func() { _ = c.Close() })
		harness.Eventually(t, harness.Patience, m.ID+" has a certificate of the next authority", func() (bool, string) {
			if i == 0 {
				if err := c.Set(context.Background(), "kettle", "39", 0).Err(); err != nil {
					return false, err.Error()
				}
			}
			got, err := c.Get(context.Background(), "kettle").Result()
			return got == "39", fmt.Sprint(got, err)
		})
	}
	if now := s.servers(); fmt.Sprint(now) != fmt.Sprint(servers) {
		t.Errorf("servers have restarted: %v, then %v", servers, now)
	}
}
