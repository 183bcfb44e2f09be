// Service updates, deferred modifications and the cost report, with real processes and the command line.

package service

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// cli runs a subcommand against the service, and returns its output with single spaces.
func (s *service) cli(line string) string {
	s.Helper()
	out, err := exec.Command(harness.Bin(s.T), append(strings.Fields(line), "--endpoint-url=http://"+s.At)...).CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v: %s", line, err, out)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

func TestMaintenanceAndCosts(t *testing.T) {
	t.Parallel()
	s, _ := upgradable(t)
	later := time.Now().UTC().Add(48 * time.Hour)
	create(s, "shop", "2", "Tags.Tag.1.Key=team", "Tags.Tag.1.Value=web", "PreferredMaintenanceWindow="+later.Format("Mon:15:04-")+later.Add(time.Hour).Format("Mon:15:04"))
	front := s.Available("shop").Shards[0].Primary
	s.set(front, "k", "v")
	before := s.servers()
	s.kill()
	install(t, s.program)
	s.args = []string{"--defer-modifications"}
	s.start()

	awaitStatus := func(want string) {
		t.Helper()
		harness.Eventually(t, harness.Patience, "the update is "+want, func() (bool, string) {
			out, err := s.Ask("DescribeUpdateActions")
			return strings.Contains(string(out), "<UpdateActionStatus>"+want+"<"), fmt.Sprint(string(out), err)
		})
	}
	awaitStatus("not-applied")
	name, description, _ := strings.Cut(s.cli("aws elasticache describe-service-updates --output text --query ServiceUpdates[].[ServiceUpdateName,ServiceUpdateDescription]"), " ")
	if !strings.HasPrefix(description, "Restarts the nodes with ") {
		t.Errorf("the update %s is described as %q", name, description)
	}
	s.Must("BatchApplyUpdateAction", "ServiceUpdateName="+name, "ReplicationGroupIds.member.1=shop")
	awaitStatus("complete")
	for id, pid := range s.servers() {
		if before[id] == pid {
			t.Errorf("%s has not restarted", id)
		}
	}
	s.eventually(front, "k", "v")

	s.Must("ModifyReplicationGroup", "ReplicationGroupId=shop", "CacheNodeType=cache.t4g.small")
	if got := s.cli("aws elasticache describe-cache-clusters --output text --query CacheClusters[0].[CacheNodeType,PendingModifiedValues.CacheNodeType]"); got != "cache.t4g.micro cache.t4g.small" {
		t.Errorf("the current and the pending node type are %s", got)
	}

	if err := os.WriteFile(filepath.Join(s.dir, "prices.csv"), []byte("\ufeffItem;Price\r\ncache.t4g.micro;0,50 €\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := s.cli("service costs"); !strings.Contains(got, "shop cache.t4g.micro 2 0 0.00 730.00 € total 730.00 €") || !strings.Contains(got, "team web 1 730.00 €") {
		t.Errorf("the report is %s", got)
	}
}
