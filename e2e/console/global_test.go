//go:build linux

// The pages of regions and global datastores, with a second service as the other region.

package console

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// startRegion starts the service of eu-west-1, and returns its API and its address for peers.
func (s *service) startRegion() (eu *harness.Caches, peerAddress string) {
	port, dir := harness.FreePort(s), s.TempDir()
	eu, peerAddress = &harness.Caches{T: s.TB.(*testing.T), At: fmt.Sprint("127.0.0.1:", port)}, fmt.Sprint("127.0.0.1:", harness.FreePort(s))
	s.shell("cp node-types " + strconv.Quote(dir))
	cmd := exec.Command(harness.Bin(s), "service", "--dir="+dir, "--listen="+eu.At, "--region=eu-west-1", "--peer-listen="+peerAddress,
		fmt.Sprintf("--addresses=127.%d.%d.0/24", 100+port%100, port/100%256))
	if err := cmd.Start(); err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		if out, err := exec.Command(harness.Bin(s), "service", "stop", "--dir="+dir).CombinedOutput(); err != nil {
			s.Errorf("%v: %s", err, out)
		}
	})
	harness.Eventually(s, harness.Patience, "the other region responds", func() (bool, string) {
		_, err := eu.Ask("DescribePairedRegions")
		return err == nil, fmt.Sprint(err)
	})
	return eu, peerAddress
}

func (s *service) global() {
	eu, peerAddress := s.startRegion()
	eu.Must("CreateReplicationGroup", "ReplicationGroupId=origin", "ReplicationGroupDescription=origin", "CacheNodeType=cache.t4g.micro", noDailyBackups)
	aws := "cachesrv aws elasticache --output text "
	awsEU := aws + "--endpoint-url http://" + eu.At + " "
	s.open(s.at + "regions")
	s.send("Pair region", "unreachable", "RegionName=eu-west-1", "Addresses.member.1="+peerAddress, "Fingerprint="+s.shell(awsEU+"describe-paired-regions --query Fingerprint"))
	s.shell(`cachesrv service pair "$AWS_ENDPOINT_URL" http://` + eu.At)
	s.open(s.at + "regions")
	s.sees("us-east-1", "connected")

	eu.Available("origin")
	id := s.shell(awsEU + "create-global-replication-group --no-wait --global-replication-group-id-suffix world --primary-replication-group-id origin --query GlobalReplicationGroup.GlobalReplicationGroupId")
	eu.DatastoreReady(id, "eu-west-1", 1)
	ready := func(primary string, members int) {
		s.Helper()
		s.await("global-datastore?id="+id, fmt.Sprintf("(?s)%s<(?:[^/]|/[^t]|/t[^r])*>primary<", primary))
		s.poll("global-datastore?id="+id, func(html []byte) bool { return strings.Count(string(html), ">associated<") == members })
		s.open(s.at + "global-datastore?id=" + id)
	}
	s.open(s.at + "global-datastores")
	s.follow(id)
	s.send("Add secondary", "The cache is being created", "ReplicationGroupId=near", "ReplicasPerNodeGroup=0")
	ready("eu-west-1", 2)
	s.follow("near")
	s.sees(id, "secondary")
	s.follow(id)
	s.asks("near: Promote", "Failover started")
	ready("us-east-1", 2)
	s.asks("Save settings", evil, "GlobalReplicationGroupDescription="+evil)
	ready("us-east-1", 2)
	s.asks("origin: Disassociate", "independent")
	ready("us-east-1", 1)
	s.asks("Delete", "Global datastore deleted")
	s.settled("near")
	s.send("Create global datastore", "ldgnf-again", "GlobalReplicationGroupIdSuffix=again")
	s.await("global-datastores", "primary-only")
	s.shell(aws + "delete-global-replication-group --global-replication-group-id ldgnf-again --no-retain-primary-replication-group")
	s.open(s.at + "regions")
	s.asks("eu-west-1: Unpair", "No paired regions.")
}
