//go:build linux

package rbac

import (
	"slices"
	"strings"
	"testing"
)

// Nodes keep running the previous release after the service is upgraded, and reject an ACL file that names a command
// they do not know. Check that before adding a name here.
const wantRestricted = `
	-acl|deluser -acl|load -acl|save -acl|setuser -bgrewriteaof -bgsave -cluster|addslots -cluster|addslotsrange
	-cluster|bumpepoch -cluster|cancelslotmigrations -cluster|delslots -cluster|delslotsrange -cluster|failover
	-cluster|flushslots -cluster|forget -cluster|meet -cluster|migrateslots -cluster|replicate -cluster|reset
	-cluster|saveconfig -cluster|set-config-epoch -cluster|setslot -cluster|syncslots -config -debug -failover -migrate
	-module -pfdebug -pfselftest -psync -replconf -replicaof -save -shutdown -slaveof -sync`

func TestRestrictedCommands(t *testing.T) {
	if got, want := strings.Fields(RestrictedRules()), strings.Fields(wantRestricted); !slices.Equal(got, want) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
