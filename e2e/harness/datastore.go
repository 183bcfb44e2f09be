// Global datastores, as the API describes them.

package harness

import (
	"encoding/xml"
	"fmt"
)

// Datastore is a global datastore.
type Datastore struct {
	Status  string
	Slots   []string `xml:"GlobalNodeGroups>GlobalNodeGroup>Slots"`
	Members []struct {
		Region       string `xml:"ReplicationGroupRegion"`
		Role, Status string
	} `xml:"Members>GlobalReplicationGroupMember"`
}

// Datastore describes a global datastore.
func (c *Caches) Datastore(id string) (*Datastore, error) {
	text, err := c.Ask("DescribeGlobalReplicationGroups", "GlobalReplicationGroupId="+id, "ShowMemberInfo=true")
	if err != nil {
		return nil, err
	}
	var out struct {
		Datastore Datastore `xml:"DescribeGlobalReplicationGroupsResult>GlobalReplicationGroups>GlobalReplicationGroup"`
	}
	return &out.Datastore, xml.Unmarshal(text, &out)
}

// DatastoreReady waits until a global datastore has a primary region and a number of members, all associated, and no
// operation in progress.
func (c *Caches) DatastoreReady(id, primary string, members int) (d *Datastore) {
	c.T.Helper()
	Eventually(c.T, Patience, fmt.Sprintf("%s is ready with %d members and the primary %s", id, members, primary), func() (ready bool, seen string) {
		var err error
		if d, err = c.Datastore(id); err != nil {
			return false, err.Error()
		}
		ready = (d.Status == "available" || d.Status == "primary-only") && len(d.Members) == members
		for _, m := range d.Members {
			ready = ready && m.Status == "associated" && (m.Role == "PRIMARY") == (m.Region == primary)
		}
		return ready, fmt.Sprintf("%+v", d)
	})
	return d
}
