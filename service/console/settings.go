// The tab of a cache for its version, parameters, maintenance and deletion.

package console

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

func (v *visit) settings(c *cache) ([]section, error) {
	versions, err := v.engineVersions(c.Engine)
	if err != nil {
		return nil, err
	}
	current := slices.IndexFunc(versions, func(one api.CacheEngineVersion) bool { return strings.HasPrefix(c.Version+".", one.EngineVersion+".") })
	upgrades, families := versions[max(current, 0):], []string{}
	for _, one := range upgrades {
		families = append(families, one.CacheParameterGroupFamily)
	}
	groups, err := v.parameterGroupOptions(families...)
	if err != nil {
		return nil, err
	}
	general := c.modification("Settings", "Save settings",
		change("EngineVersion", "Engine version", c.Version, versionOptions(upgrades)).help("An upgrade cannot be undone."),
		change("CacheParameterGroupName", "Parameter group", c.parameterGroup(), groups),
		input("PreferredMaintenanceWindow", "Maintenance window (UTC)").with(c.settings.PreferredMaintenanceWindow))
	general.Confirm = "Modify " + c.ID + " now?"
	if c.group != nil {
		general.Fields = append(general.Fields, input("ReplicationGroupDescription", "Description").with(c.group.Description),
			change("AutomaticFailoverEnabled", "Automatic failover", c.group.AutomaticFailover, opposite(c.group.AutomaticFailover)),
			change("MultiAZEnabled", "Multi-AZ", c.group.MultiAZ, opposite(c.group.MultiAZ)))
	}
	return []section{forms(general), forms(c.deletion())}, nil
}

// opposite returns the option that switches a setting which is "enabled" or "disabled".
func opposite(state string) []option {
	if state == "enabled" {
		return []option{{"false", "disabled"}}
	}
	return []option{{"true", "enabled"}}
}

func (c *cache) deletion() form {
	f := form{
		Title: "Delete the cache", About: "Its nodes and their data are removed.", Action: "DeleteCacheCluster", Hidden: []string{c.idMember(), c.ID, "_name", c.ID},
		Fields: []field{retype(c.ID)}, Button: "Delete cache", Confirm: "Delete " + c.ID + " and its data?", Danger: true,
	}
	if c.group != nil {
		f.Action = "DeleteReplicationGroup"
	}
	if c.persistent() {
		f.Fields = append(f.Fields, input("FinalSnapshotIdentifier", "Name of a final backup").optional("no final backup"))
	}
	return f
}

// engineVersions returns the versions of an engine, or of all for "", oldest first.
func (v *visit) engineVersions(engine string) ([]api.CacheEngineVersion, error) {
	out, err := call[api.DescribeCacheEngineVersionsOutput](v, "", "DescribeCacheEngineVersions", &api.DescribeCacheEngineVersionsInput{Engine: engine})
	return orZero(out).CacheEngineVersions, err
}

// versionOptions lists the newest version first.
func versionOptions(versions []api.CacheEngineVersion) (list []option) {
	for _, one := range slices.Backward(versions) {
		list = append(list, option{one.EngineVersion, one.EngineVersion})
	}
	return list
}
