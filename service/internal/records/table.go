//go:build linux

// The tables: records of one type by ID.

package records

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// The names of the tables, as directories and in the Raft log.
const (
	TableGroups       = "groups"
	TableClusters     = "clusters"
	TableServerless   = "serverless"
	tableParameters   = "parameters"
	TableSubnetGroups = "subnets"
	TableNetworks     = "networks"
	tableUsers        = "users"
	tableUserGroups   = "usergroups"
	TableSnapshots    = "snapshots"
	tableAddresses    = "addresses"
	tableTopics       = "topics"
	tableScaling      = "scaling"
	tableLogGroups    = "loggroups"
	tableUpdates      = "updates"
	tableReservations = "reservations"
	TableHosts        = "machines"
	TableFiles        = "files"
	tableRevocations  = "revocations"
)

// configTables are the tables, apart from the caches, that node settings are rendered from.
var configTables = []string{tableParameters, TableSubnetGroups, TableNetworks, tableUsers, tableUserGroups, tableRevocations}

// tables is one version of all records. It is immutable, and so are its maps and records.
type tables struct {
	groups          map[string]*Cache
	clusters        map[string]*Cache
	serverless      map[string]*Cache
	parameterGroups map[string]*ParameterGroup
	subnetGroups    map[string]*SubnetGroup
	networks        map[string]*Network
	users           map[string]*User
	userGroups      map[string]*UserGroup
	snapshots       map[string]*Snapshot
	released        map[string]*ReleasedAddresses
	topics          map[string]*Topic
	targets         map[string]*ScalableTarget
	logGroups       map[string]*LogGroup
	updates         map[string]*ServiceUpdate
	reservations    map[string]*Reservation
	globals         map[string]*GlobalDatastore
	guard           map[string]*string
	regions         map[string]*Region
	identities      map[string]*Identity
	hosts           map[string]*Host
	files           map[string]*string
	revocations     map[string]*Revocation

	configVersion int
}

func loadTables(from Backend, multiHost bool) (*tables, error) {
	t := &tables{}
	err := loadTable(from, TableGroups, &t.groups, nil)
	err = loadTable(from, TableClusters, &t.clusters, err)
	err = loadTable(from, TableServerless, &t.serverless, err)
	err = loadTable(from, tableParameters, &t.parameterGroups, err)
	err = loadTable(from, TableSubnetGroups, &t.subnetGroups, err)
	err = loadTable(from, TableNetworks, &t.networks, err)
	err = loadTable(from, tableUsers, &t.users, err)
	err = loadTable(from, tableUserGroups, &t.userGroups, err)
	err = loadTable(from, TableSnapshots, &t.snapshots, err)
	err = loadTable(from, tableAddresses, &t.released, err)
	err = loadTable(guardFilter{from, &t.guard}, tableTopics, &t.topics, err)
	err = loadTable(from, tableScaling, &t.targets, err)
	err = loadTable(from, tableLogGroups, &t.logGroups, err)
	err = loadTable(from, tableUpdates, &t.updates, err)
	err = loadTable(from, tableReservations, &t.reservations, err)
	err = loadTable(from, tableGlobals, &t.globals, err)
	err = loadTable(from, tableRegions, &t.regions, err)
	err = loadTable(from, tableIdentity, &t.identities, err)
	if multiHost {
		err = loadTable(from, TableHosts, &t.hosts, err)
		err = loadTable(from, TableFiles, &t.files, err)
		err = loadTable(from, tableRevocations, &t.revocations, err)
	}
	for _, caches := range []map[string]*Cache{t.groups, t.clusters} {
		for _, c := range caches {
			c.upgradeRecord()
		}
	}
	return t, err
}

// loadTable decodes a table, unless an earlier one has failed.
func loadTable[R any](from Backend, name string, to *map[string]*R, earlier error) error {
	if earlier != nil {
		return earlier
	}
	all, err := from.Load(name)
	if err != nil {
		return err
	}
	*to = map[string]*R{}
	for id, text := range all {
		r := new(R)
		if err := json.Unmarshal(text, r); err != nil {
			return fmt.Errorf("%s: the record %s cannot be read: %w", name, id, err)
		}
		(*to)[id] = r
	}
	return nil
}

// Groups are the replication groups.
func (v View) Groups() Table[Cache] {
	return newTable(v, TableGroups, func(t *tables) *map[string]*Cache { return &t.groups })
}

// Clusters are the cache clusters that are not nodes of a replication group.
func (v View) Clusters() Table[Cache] {
	return newTable(v, TableClusters, func(t *tables) *map[string]*Cache { return &t.clusters })
}

// ServerlessCaches are the serverless caches.
func (v View) ServerlessCaches() Table[Cache] {
	return newTable(v, TableServerless, func(t *tables) *map[string]*Cache { return &t.serverless })
}

// ParameterGroups does not include the default groups.
func (v View) ParameterGroups() Table[ParameterGroup] {
	return newTable(v, tableParameters, func(t *tables) *map[string]*ParameterGroup { return &t.parameterGroups })
}

// SubnetGroups does not include the built-in default group.
func (v View) SubnetGroups() Table[SubnetGroup] {
	return newTable(v, TableSubnetGroups, func(t *tables) *map[string]*SubnetGroup { return &t.subnetGroups })
}

// Networks back security groups and subnets.
func (v View) Networks() Table[Network] {
	return newTable(v, TableNetworks, func(t *tables) *map[string]*Network { return &t.networks })
}

// Users does not include the built-in default user.
func (v View) Users() Table[User] {
	return newTable(v, tableUsers, func(t *tables) *map[string]*User { return &t.users })
}

// UserGroups are the sets of users that caches can be given.
func (v View) UserGroups() Table[UserGroup] {
	return newTable(v, tableUserGroups, func(t *tables) *map[string]*UserGroup { return &t.userGroups })
}

// Snapshots include those that are being created or deleted.
func (v View) Snapshots() Table[Snapshot] {
	return newTable(v, TableSnapshots, func(t *tables) *map[string]*Snapshot { return &t.snapshots })
}

// Released are the addresses that stay reserved for the names of caches.
func (v View) Released() Table[ReleasedAddresses] {
	return newTable(v, tableAddresses, func(t *tables) *map[string]*ReleasedAddresses { return &t.released })
}

// Topics are the SNS topics.
func (v View) Topics() Table[Topic] {
	return newTable(v, tableTopics, func(t *tables) *map[string]*Topic { return &t.topics })
}

// Targets are the scalable targets of auto scaling.
func (v View) Targets() Table[ScalableTarget] {
	return newTable(v, tableScaling, func(t *tables) *map[string]*ScalableTarget { return &t.targets })
}

// LogGroups are the log groups that have been created explicitly, by LogGroupID.
func (v View) LogGroups() Table[LogGroup] {
	return newTable(v, tableLogGroups, func(t *tables) *map[string]*LogGroup { return &t.logGroups })
}

// Updates are the recent service updates. Their names sort by age.
func (v View) Updates() Table[ServiceUpdate] {
	return newTable(v, tableUpdates, func(t *tables) *map[string]*ServiceUpdate { return &t.updates })
}

// Reservations are the reserved nodes, including those whose term has ended.
func (v View) Reservations() Table[Reservation] {
	return newTable(v, tableReservations, func(t *tables) *map[string]*Reservation { return &t.reservations })
}

// Hosts is empty in a single-host service.
func (v View) Hosts() Table[Host] {
	return newTable(v, TableHosts, func(t *tables) *map[string]*Host { return &t.hosts })
}

// Files holds the content of the keys and certificates that every host needs, by path in the service's directory.
func (v View) Files() Table[string] {
	return newTable(v, TableFiles, func(t *tables) *map[string]*string { return &t.files })
}

// Revocations are by the fingerprint of the grant. The table is empty in a single-host service.
func (v View) Revocations() Table[Revocation] {
	return newTable(v, tableRevocations, func(t *tables) *map[string]*Revocation { return &t.revocations })
}

// TableOf returns Groups or Clusters.
func (v View) TableOf(group bool) Table[Cache] {
	if group {
		return v.Groups()
	}
	return v.Clusters()
}

// TableAt returns the table of the cache with a key.
func (v View) TableAt(key Key) Table[Cache] {
	if key.Serverless {
		return v.ServerlessCaches()
	}
	return v.TableOf(key.Group)
}

// CacheAt returns the cache with a key, or nil.
func (v View) CacheAt(key Key) *Cache { return v.TableAt(key).Rows[key.Id] }

// Caches returns the node-based caches, followed by the serverless ones.
func (v View) Caches() []*Cache {
	v = v.Pin()
	return append(v.NodeBasedCaches(), v.ServerlessCaches().All()...)
}

// NodeBasedCaches returns all replication groups, followed by all cache clusters.
func (v View) NodeBasedCaches() []*Cache {
	v = v.Pin()
	return append(v.Groups().All(), v.Clusters().All()...)
}

// ConfigVersion increases whenever parameter groups, users or networks change.
func (v View) ConfigVersion() int { return v.current().configVersion }

// Table is one table of a view. A write joins the view's transaction, or else is a transaction of its own.
type Table[R any] struct {
	Rows map[string]*R // read-only; as of the call that returned the table

	view       View
	name       string
	field      func(*tables) *map[string]*R
	bestEffort bool
}

func newTable[R any](v View, name string, field func(*tables) *map[string]*R) Table[R] {
	return Table[R]{Rows: *field(v.current()), view: v, name: name, field: field}
}

// BestEffort returns the table with writes that do not fail their transaction on a full disk.
func (t Table[R]) BestEffort() Table[R] {
	t.bestEffort = true
	return t
}

// Put stores r, which must not be modified afterwards. A nil r deletes the record.
func (t Table[R]) Put(id string, r *R) (err error) {
	v := t.view.Begin()
	defer v.End(&err)
	next := *v.current()
	old := *t.field(&next)
	w := Write{Table: t.name, ID: id, BestEffort: t.bestEffort, result: &next}
	if w.Text, err = encodeRecord(r); err != nil {
		return err
	}
	if w.Previous, err = encodeRecord(old[id]); err != nil {
		return err
	}
	rows := make(map[string]*R, len(old)+1)
	maps.Copy(rows, old)
	if rows[id] = r; r == nil {
		delete(rows, id)
	}
	*t.field(&next) = rows
	if slices.Contains(configTables, t.name) {
		next.configVersion++
	}
	v.tx.records, v.tx.writes = &next, append(v.tx.writes, w)
	return nil
}

func encodeRecord[R any](r *R) ([]byte, error) {
	if r == nil {
		return nil, nil
	}
	return json.MarshalIndent(r, "", "\t")
}

// Change applies f to a deep copy of a record and stores the result. It returns nil, nil if there is no such record.
func (t Table[R]) Change(id string, f func(r *R) error) (_ *R, err error) {
	t.view = t.view.Begin()
	defer t.view.End(&err)
	old := (*t.field(t.view.current()))[id]
	if old == nil {
		return nil, nil
	}
	text, err := json.Marshal(old)
	if err != nil {
		return nil, err
	}
	r := new(R)
	if err := json.Unmarshal(text, r); err != nil {
		return nil, err
	}
	if err := f(r); err != nil {
		return nil, err
	}
	return r, t.Put(id, r)
}

// Remove deletes a record.
func (t Table[R]) Remove(id string) error { return t.Put(id, nil) }

// All returns the records, sorted by ID.
func (t Table[R]) All() []*R {
	list := make([]*R, 0, len(t.Rows))
	for _, id := range slices.Sorted(maps.Keys(t.Rows)) {
		list = append(list, t.Rows[id])
	}
	return list
}
