// A global datastore across two paired services.

package service

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// datastoreID is the ID that us-east-1 gives to the datastore of the group shop.
const datastoreID = "ldgnf-shop"

// region is a service that listens for peers. Its member of the datastore is the group shop.
type region struct {
	*service
	name, peerAddress string
}

func newRegion(t *testing.T, name string) *region {
	t.Helper()
	at := fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	return &region{newService(t, "--region="+name, "--peer-listen="+at), name, at}
}

// command runs a sub-command of cachesrv service, and expects a text in its output.
func (r *region) command(succeeds bool, want string, args ...string) {
	r.Helper()
	c := exec.Command(r.program, append([]string{"service"}, args...)...)
	c.Env = append(harness.CleanEnv(), "AWS_ENDPOINT_URL=http://"+r.At, "AWS_ACCESS_KEY_ID=any", "AWS_SECRET_ACCESS_KEY=any")
	if out, err := c.CombinedOutput(); (err == nil) != succeeds || !strings.Contains(string(out), want) {
		r.Fatalf("service %q: %v, want %q in:\n%s", args, err, want, out)
	}
}

func (r *region) pair(other *region) {
	r.Helper()
	r.command(true, other.name+" -> "+r.name+": connected", "pair", "http://"+r.At, "http://"+other.At)
}

// createDatastore makes the group shop the primary of a new datastore.
func (r *region) createDatastore() {
	r.Helper()
	r.Available("shop")
	r.Must("CreateGlobalReplicationGroup", "GlobalReplicationGroupIdSuffix=shop", "PrimaryReplicationGroupId=shop")
	r.DatastoreReady(datastoreID, r.name, 1)
}

// join creates a secondary.
func (r *region) join(more ...string) *group {
	r.Helper()
	r.Must("CreateReplicationGroup", append(more, "ReplicationGroupId=shop", "ReplicationGroupDescription=secondary", "GlobalReplicationGroupId="+datastoreID)...)
	return r.Available("shop")
}

// promotion returns the members of the request that makes r the primary region.
func (r *region) promotion() []string {
	return []string{"GlobalReplicationGroupId=" + datastoreID, "PrimaryRegion=" + r.name, "PrimaryReplicationGroupId=shop"}
}

func (r *region) disassociate(member *region) {
	r.Helper()
	r.Must("DisassociateGlobalReplicationGroup", "GlobalReplicationGroupId="+datastoreID, "ReplicationGroupRegion="+member.name, "ReplicationGroupId=shop")
}

func (r *region) refusesWrites(at endpoint) {
	r.Helper()
	if err := r.client(at).Set(r.Context(), "refused", "yes", 0).Err(); err == nil || !strings.HasPrefix(err.Error(), "READONLY") {
		r.Errorf("a write in %s: %v, want READONLY", r.name, err)
	}
}

func TestGlobalDatastore(t *testing.T) {
	t.Parallel()
	us, eu := newRegion(t, "us-east-1"), newRegion(t, "eu-west-1")
	us.command(false, "another --region", "pair", "http://"+us.At, "http://"+us.At)
	us.pair(eu)
	create(us.service, "shop", "1")
	west := us.Available("shop").Shards[0].Primary
	us.set(west, "before", "the full sync")
	us.createDatastore()
	east := eu.join("NumCacheClusters=1").Shards[0].Primary
	eu.DatastoreReady(datastoreID, us.name, 2)
	eu.eventually(east, "before", "the full sync")
	eu.refusesWrites(east)
	us.command(false, datastoreID, "unpair", eu.name)

	us.set(west, "last", "in us")
	us.Must("FailoverGlobalReplicationGroup", eu.promotion()...)
	eu.write(east, "first", "in eu")
	if got, err := eu.client(east).Get(t.Context(), "last").Result(); got != "in us" {
		t.Errorf("the new primary region lacks the last write: %q, %v", got, err)
	}
	us.refusesWrites(west)
	us.eventually(west, "first", "in eu")

	eu.DatastoreReady(datastoreID, eu.name, 2)
	eu.disassociate(us)
	us.write(west, "independent", "yes")
	us.eventually(west, "first", "in eu")
	eu.DatastoreReady(datastoreID, eu.name, 1)
	eu.Must("DeleteGlobalReplicationGroup", "GlobalReplicationGroupId="+datastoreID, "RetainPrimaryReplicationGroup=true")
	eu.Refused("GlobalReplicationGroupNotFoundFault", "DescribeGlobalReplicationGroups", "GlobalReplicationGroupId="+datastoreID)
	eu.write(east, "independent", "yes")
	us.command(true, "", "unpair", eu.name)
	eu.command(true, "unreachable", "regions")
}
