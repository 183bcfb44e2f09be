// The form that creates a cache: its steps, their defaults, and which fields apply.

package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

// creationForm identifies the form in a request. Without it, unchecked boxes have their defaults.
const creationForm = "create"

// creation is the form with the values of a request. The browser reloads it after every change, to update which fields
// apply and the review.
type creation struct {
	Steps   []step
	Warning string
	Facts   []fact
	Command snippet

	sent  url.Values
	sizes map[string]int64 // of node types
	stale []string         // the labels of fields whose value is no longer offered
}

type step struct {
	Number int
	Title  string
	Fields []field
}

// How clients authenticate.
const (
	byPassword = "password"
	byUsers    = "users"
	byNothing  = "none"
)

func (v *visit) create() (*screen, error) {
	c, err := v.creation()
	if err != nil {
		return nil, err
	}
	c.review(v.r)
	s := detail("Create a cache", "Caches", "")
	s.Creation = c
	return s, nil
}

// creation fills the form from the request, whose query may preset fields.
func (v *visit) creation() (c *creation, err error) {
	c = &creation{sent: v.query}
	if v.r.Method == http.MethodPost {
		c.sent = v.r.PostForm
	}
	for _, add := range []func(*creation) error{v.engineStep, v.sizeStep, v.configurationStep, v.networkStep, v.securityStep} {
		if err := add(c); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (c *creation) begin(title string) {
	c.Steps = append(c.Steps, step{Number: len(c.Steps) + 1, Title: title})
}

// add appends a field to the current step, with the value that was sent in place of its default. A choice that is not
// offered, such as a version of another engine, falls back to the default, and no cache is created until the user has
// seen that.
func (c *creation) add(f field, applies bool) {
	preset := f.Value
	if c.sent.Has(f.Name) || strings.HasPrefix(f.Type, "checkbox") && c.sent.Get("_form") == creationForm {
		f.restore(c.sent)
	}
	if f.Value != preset && f.Type != "checkboxes" && len(f.Options) > 0 && !slices.ContainsFunc(f.Options, func(o option) bool { return o.Value == f.Value }) {
		if f.Value = preset; applies {
			c.stale = append(c.stale, strings.ToLower(f.Label))
		}
	}
	if f.Type == "number" { // a required field would block the form while it is hidden
		f.Value, f.Placeholder, f.Required = cmp.Or(f.Value, preset), preset, false
	}
	f.ID, f.Hidden = "field-"+f.Name, !applies
	last := &c.Steps[len(c.Steps)-1]
	last.Fields = append(last.Fields, f)
}

// field returns a field that applies, or the zero value.
func (c *creation) field(name string) field {
	for _, s := range c.Steps {
		for _, f := range s.Fields {
			if f.Name == name && !f.Hidden {
				return f
			}
		}
	}
	return field{}
}

func (c *creation) value(name string) string { return strings.TrimSpace(c.field(name).Value) }

func (c *creation) replicated() bool { return c.value("Engine") != memcached }

func checkbox(name, label, help string, checked bool) field {
	f := field{Name: name, Label: label, Type: "checkbox", Help: help}
	if checked {
		f.Value = "true"
	}
	return f
}

func (v *visit) engineStep(c *creation) error {
	c.begin("Engine and name")
	c.add(field{Name: "Engine", Label: "Engine", Type: "radio", Value: "valkey", Options: []option{{"valkey", "Valkey"}, {"redis", "Redis"}, {memcached, "Memcached"}}}, true)
	c.add(input("Name", "Name").help("Letters, digits and hyphens"), true)
	c.add(input("Description", "Description").optional("optional"), c.replicated())
	return nil
}

func (v *visit) sizeStep(c *creation) (err error) {
	if c.sizes, err = v.nodeTypes(); err != nil {
		return err
	}
	hosts, err := ask[api.DescribeHostsOutput](v, "", "DescribeHosts")
	if err != nil {
		return err
	}
	// A single host counts as several zones.
	zones := len(hosts.Hosts) == 1 || slices.ContainsFunc(hosts.Hosts, func(h api.Host) bool { return h.AvailabilityZone != hosts.Hosts[0].AvailabilityZone })
	c.begin("Size and availability")
	c.add(choice("CacheNodeType", "Node type", nodeTypeOptions(c.sizes)...).with("cache.t4g.micro"), true)
	c.add(counter("ReplicasPerNodeGroup", "Replicas per shard", 1, 0, maxReplicas).help("With a replica, failover is automatic."), c.replicated())
	c.add(counter("NumNodeGroups", "Shards", 1, 1, maxShards).help("More than one enables cluster mode."), c.replicated())
	c.add(counter("NumCacheNodes", "Nodes", 1, 1, maxMemcachedNodes), !c.replicated())
	c.add(checkbox("MultiAZEnabled", "Multi-AZ", "Place nodes in different zones.", zones), c.count("ReplicasPerNodeGroup") > 0 || c.count("NumCacheNodes") > 1)
	return nil
}

func (v *visit) configurationStep(c *creation) error {
	versions, err := v.engineVersions(c.value("Engine"))
	if err != nil {
		return err
	}
	standard, err := call[api.DescribeCacheEngineVersionsOutput](v, "", "DescribeCacheEngineVersions", &api.DescribeCacheEngineVersionsInput{Engine: c.value("Engine"), DefaultOnly: true})
	if err != nil {
		return err
	}
	version := choice("EngineVersion", "Engine version", versionOptions(versions)...)
	for _, one := range standard.CacheEngineVersions {
		version.Value = one.EngineVersion
	}
	c.begin("Configuration")
	c.add(version, true)
	family := ""
	for _, one := range versions {
		if one.EngineVersion == c.value("EngineVersion") {
			family = one.CacheParameterGroupFamily
		}
	}
	groups, err := v.parameterGroupOptions(family)
	if err != nil {
		return err
	}
	groups = slices.DeleteFunc(groups, func(o option) bool { return builtIn(o.Value) }) // the API chooses it by cluster mode
	c.add(choice("CacheParameterGroupName", "Parameter group", append([]option{{"", "default." + family}}, groups...)...), true)
	c.add(counter("SnapshotRetentionLimit", "Keep daily backups (days)", 1, 0, maxRetention).help("0 turns daily backups off."), c.replicated())
	snapshots, err := v.snapshots()
	source := choice("SnapshotName", "Restore from backup", option{"", "none: start empty"})
	for i := range snapshots {
		source.Options = append(source.Options, optionsOf(snapshots[i].SnapshotName)...)
	}
	if name := c.sent.Get(source.Name); name != "" && !slices.Contains(source.Options, option{name, name}) {
		source.Options = append(source.Options, option{name, name + " (not found)"}) // the API refuses it, rather than start empty
	}
	c.add(source, c.replicated() && len(source.Options) > 1)
	return err
}

func (v *visit) networkStep(c *creation) error {
	groups, err := v.securityGroupOptions()
	if err != nil {
		return err
	}
	subnets, err := ask[api.DescribeCacheSubnetGroupsOutput](v, "", "DescribeCacheSubnetGroups")
	if err != nil {
		return err
	}
	subnet := choice("CacheSubnetGroupName", "Subnet group", option{"", "none"})
	for _, g := range subnets.CacheSubnetGroups {
		subnet.Options = append(subnet.Options, optionsOf(g.CacheSubnetGroupName)...)
	}
	help := "Without a security group or a subnet group, all networks that reach the endpoint are admitted."
	if len(groups) == 0 {
		help = "There are none yet. " + help
	}
	c.begin("Network")
	c.add(checkboxes("SecurityGroupIds", "Security groups", groups).help(help), true)
	c.add(subnet, len(subnet.Options) > 1 || c.sent.Get(subnet.Name) != "")
	return nil
}

func (v *visit) securityStep(c *creation) error {
	groups, err := v.userGroupOptions()
	if err != nil {
		return err
	}
	c.begin("Encryption and access")
	c.add(checkbox("TransitEncryptionEnabled", "Encryption in transit", "Clients must use TLS. Passwords and users need it.", true), true)
	c.add(checkbox("AtRestEncryptionEnabled", "Encryption at rest", "Back up keys/ in the service directory.", true), c.replicated())
	access := choice("Access", "Authentication", option{byPassword, "Password"}).with(byPassword)
	if c.replicated() && len(groups) > 0 {
		access.Options = append(access.Options, option{byUsers, "Users of a user group"})
	}
	access.Options = append(access.Options, option{byNothing, "None: open to all clients"})
	c.add(access, c.value("TransitEncryptionEnabled") != "")
	c.add(password("AuthToken", "Password").optional("generate one"), c.value("Access") == byPassword)
	group := choice("UserGroup", "User group", groups...)
	if len(groups) > 0 {
		group.Value = groups[0].Value
	}
	c.add(group, c.value("Access") == byUsers)
	return nil
}
