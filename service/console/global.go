// The pages of global datastores.

package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

const (
	globalList  = "global-datastores"
	globalID    = "GlobalReplicationGroupId"
	primaryRole = "PRIMARY"
)

// datastore is a global datastore as seen from one region.
type datastore struct {
	api.GlobalReplicationGroup
	region string // of this service
}

func datastoreLink(id string) cell { return linked(id, link("global-datastore", "id", id)) }

// allDatastores includes those of the paired regions, so it waits for them.
func (v *visit) allDatastores() ([]api.GlobalReplicationGroup, error) {
	out, err := call[api.DescribeGlobalReplicationGroupsResult](v, "", "DescribeGlobalReplicationGroups", &api.DescribeGlobalReplicationGroupsInput{ShowMemberInfo: new(true)})
	return orZero(out).GlobalReplicationGroups, err
}

func (v *visit) datastores() (*screen, error) {
	all, err := v.allDatastores()
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Name", "State", "Primary", "Secondaries", "Engine", "Node type"}, Empty: "No global datastores."}
	for _, g := range all {
		var primary, secondaries []string
		for _, m := range g.Members {
			if m.Role == primaryRole {
				primary = append(primary, m.ReplicationGroupRegion)
			} else {
				secondaries = append(secondaries, m.ReplicationGroupRegion)
			}
		}
		t.add(datastoreLink(g.GlobalReplicationGroupId), status(g.Status), listed(primary), listed(secondaries), text(g.Engine+" "+g.EngineVersion), text(g.CacheNodeType))
	}
	groups, err := ask[api.DescribeReplicationGroupsOutput](v, "", "DescribeReplicationGroups")
	if err != nil {
		return nil, err
	}
	primary := choice("PrimaryReplicationGroupId", "Primary cache")
	for i := range groups.ReplicationGroups {
		if g := &groups.ReplicationGroups[i]; orZero(g.GlobalReplicationGroupInfo).GlobalReplicationGroupId == "" {
			primary.Options = append(primary.Options, optionsOf(g.ReplicationGroupId)...)
		}
	}
	create := section{About: "To start a global datastore, first create the Redis or Valkey cache that becomes its primary."}
	if len(primary.Options) > 0 {
		create = forms(form{Title: "Create a global datastore", Action: "CreateGlobalReplicationGroup", Button: "Create global datastore", Fields: []field{
			input("GlobalReplicationGroupIdSuffix", "Name").help("It gets a prefix for this region."), primary, input("GlobalReplicationGroupDescription", "Description").optional("none"),
		}})
	}
	return &screen{Title: "Global datastores", Search: true, Sections: []section{{Table: t, Live: 5}, create},
		About: "A global datastore replicates a cache to read-only secondaries in up to two paired regions."}, nil
}

// findDatastore waits for other regions only if this one is not a member, so that the page loads during their outage.
func (v *visit) findDatastore(id string) (*datastore, error) {
	own, err := ask[api.DescribePairedRegionsOutput](v, "", "DescribePairedRegions")
	if err != nil || id == "" {
		return nil, cmp.Or(err, errNoPage)
	}
	out, err := ask[api.DescribeGlobalReplicationGroupsResult](v, "", "DescribeGlobalReplicationGroups", globalID, id, "ShowMemberInfo", "true")
	all := orZero(out).GlobalReplicationGroups
	if err != nil {
		if all, err = v.allDatastores(); err != nil {
			return nil, err
		}
	}
	i := slices.IndexFunc(all, func(g api.GlobalReplicationGroup) bool { return g.GlobalReplicationGroupId == id })
	if i < 0 {
		return nil, errNoPage
	}
	return &datastore{all[i], own.RegionName}, nil
}

func (v *visit) datastore() (*screen, error) {
	d, err := v.findDatastore(v.query.Get("id"))
	if err != nil {
		return nil, err
	}
	facts := []fact{
		{"State", status(d.Status)}, {"Engine", text(d.Engine + " " + d.EngineVersion)}, {"Node type", text(d.CacheNodeType)},
		{"Shards", text(strconv.Itoa(max(1, len(d.GlobalNodeGroups))))}, {"Description", prose(strings.TrimSpace(d.GlobalReplicationGroupDescription))},
	}
	var changes []form
	if !d.joined() {
		changes, err = v.joinForms(d)
	} else {
		changes, err = v.datastoreForms(d)
	}
	actions := forms(changes...)
	if d.joined() && len(d.Members) == 1 {
		actions.About = "To add a secondary, open this datastore in the console of a paired region."
	}
	return detail(d.GlobalReplicationGroupId, "Global datastores", globalList, section{Facts: facts, Table: d.memberTable(), Live: 3}, actions), err
}

// joined reports whether this region has a member.
func (d *datastore) joined() bool {
	return slices.ContainsFunc(d.Members, func(m api.GlobalReplicationGroupMember) bool { return m.ReplicationGroupRegion == d.region })
}

func (d *datastore) memberTable() *table {
	t := &table{Columns: []string{"Region", "Cache", "Role", "State", "#Replication lag"}}
	for _, m := range d.Members {
		region, name, state, lag := text(m.ReplicationGroupRegion), prose(m.ReplicationGroupId), status(m.Status), "–"
		if m.ReplicationGroupRegion == d.region {
			region, name = region.noted("this region"), linked(m.ReplicationGroupId, summary{ID: m.ReplicationGroupId, Kind: group}.url(""))
		}
		if m.Status == "associated" && m.LinkStatus == "down" {
			state = cell{Text: "link down", Tone: "bad"}
		}
		if m.ReplicationLagSeconds != nil {
			lag = fmt.Sprintf("%.2f s", *m.ReplicationLagSeconds)
		}
		if row := t.add(region, name, text(strings.ToLower(m.Role)), state, number(lag)); m.Role != primaryRole && d.joined() {
			row.Actions = d.secondaryActions(m)
		}
	}
	return t
}

func (d *datastore) secondaryActions(m api.GlobalReplicationGroupMember) []form {
	id, name := d.GlobalReplicationGroupId, m.ReplicationGroupId+" in "+m.ReplicationGroupRegion
	question := "Make " + name + " the primary? Writes pause briefly, and none are lost."
	if m.ReplicationGroupRegion == d.region {
		question = "Make " + name + " the primary? If the primary region is unreachable, the failover is forced, and writes that have not been replicated are lost."
	}
	return []form{
		{Action: "FailoverGlobalReplicationGroup", Hidden: []string{globalID, id, "PrimaryReplicationGroupId", m.ReplicationGroupId, "PrimaryRegion", m.ReplicationGroupRegion},
			Button: "Promote", Confirm: question},
		{Action: "DisassociateGlobalReplicationGroup", Hidden: []string{globalID, id, "ReplicationGroupId", m.ReplicationGroupId, "ReplicationGroupRegion", m.ReplicationGroupRegion},
			Button: "Disassociate", Danger: true, Confirm: "Remove " + name + " from " + id + "? It keeps its data, accepts writes, and cannot join again."},
	}
}

func (v *visit) joinForms(d *datastore) ([]form, error) {
	f := form{
		Title: "Add a secondary in " + d.region, About: "It gets the primary's engine, node type, shards, parameters and encryption.", Action: "CreateReplicationGroup",
		Hidden: []string{globalID, d.GlobalReplicationGroupId, "ReplicationGroupDescription", "Secondary of " + d.GlobalReplicationGroupId}, Button: "Add secondary",
		Fields: []field{input("ReplicationGroupId", "Name of the cache"), counter("ReplicasPerNodeGroup", "Replicas per shard", 1, 0, maxReplicas)},
	}
	if !orZero(d.TransitEncryptionEnabled) {
		return []form{f}, nil
	}
	f.Fields = append(f.Fields, password("AuthToken", "Password").optional("none").help("Passwords and users are not replicated."))
	groups, err := v.userGroupOptions()
	if len(groups) > 0 {
		f.Fields = append(f.Fields, choice("UserGroupIds.member.1", "User group", append([]option{{"", "none"}}, groups...)...))
	}
	return []form{f}, err
}

func (v *visit) datastoreForms(d *datastore) ([]form, error) {
	sizes, err := v.nodeTypes()
	if err != nil {
		return nil, err
	}
	id := d.GlobalReplicationGroupId
	list := []form{{
		Title: "Settings", Action: "ModifyGlobalReplicationGroup", Hidden: []string{globalID, id, "ApplyImmediately", "true"}, Button: "Save settings", Confirm: "Modify " + id + " in all regions now?",
		Fields: []field{change("CacheNodeType", "Node type", d.CacheNodeType, nodeTypeOptions(sizes)),
			input("GlobalReplicationGroupDescription", "Description").with(strings.TrimSpace(d.GlobalReplicationGroupDescription)).optional("none")},
	}}
	if len(d.Members) == 1 {
		f := removal("", "DeleteGlobalReplicationGroup", "the global datastore "+id, globalID, id, "RetainPrimaryReplicationGroup", "true")
		f.Title, f.About, f.To = "Delete the global datastore", "Its cache remains, with all its data.", link(globalList)
		list = append(list, f)
	}
	return list, nil
}

// membership returns the fact that links a cache to its datastore. It has no text for an independent cache.
func (c *cache) membership() fact {
	of := orZero(orZero(c.group).GlobalReplicationGroupInfo)
	return fact{"Global datastore", datastoreLink(of.GlobalReplicationGroupId).noted(strings.ToLower(of.GlobalReplicationGroupMemberRole))}
}
