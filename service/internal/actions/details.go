//go:build linux

// The creation parameters that groups and clusters share.

package actions

import (
	"cmp"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

type details struct {
	tiering                           bool
	version, nodeType, parameters     string
	tags                              []api.Tag
	retention                         *int
	snapshotWindow, maintenanceWindow string
	minorUpgrades                     *bool
	subnetGroup, topic                string
	securityGroups                    []string
}

func groupDetails(in *api.CreateReplicationGroupInput) *details {
	return &details{
		version: in.EngineVersion, nodeType: in.CacheNodeType, parameters: in.CacheParameterGroupName, tags: in.Tags,
		retention: in.SnapshotRetentionLimit, snapshotWindow: in.SnapshotWindow, maintenanceWindow: in.PreferredMaintenanceWindow, minorUpgrades: in.AutoMinorVersionUpgrade,
		subnetGroup: in.CacheSubnetGroupName, securityGroups: in.SecurityGroupIds, topic: in.NotificationTopicArn,
	}
}

func clusterDetails(in *api.CreateCacheClusterInput) *details {
	return &details{
		version: in.EngineVersion, nodeType: in.CacheNodeType, parameters: in.CacheParameterGroupName, tags: in.Tags,
		retention: in.SnapshotRetentionLimit, snapshotWindow: in.SnapshotWindow, maintenanceWindow: in.PreferredMaintenanceWindow, minorUpgrades: in.AutoMinorVersionUpgrade,
		subnetGroup: in.CacheSubnetGroupName, securityGroups: in.SecurityGroupIds, topic: in.NotificationTopicArn,
	}
}

// setDetails validates the details of a new cache and sets them in its record.
func setDetails(s *state.State, c *records.Cache, d *details) error {
	if d.nodeType == "" {
		return api.InvalidParameterCombinationException.New("CacheNodeType is required, for example cache.t4g.micro")
	}
	if c.Port < 1 || c.Port > 65535 {
		return api.InvalidParameterValueException.New("%d is not a valid port", c.Port)
	}
	v, err := parameters.VersionOf(c.Engine, d.version)
	if err != nil {
		return err
	}
	if err := errors.Join(checkAccess(s, d.securityGroups, d.subnetGroup), checkTopic(s, d.topic)); err != nil {
		return err
	}
	if c.Memory, err = memoryOf(s, d.nodeType); err != nil {
		return err
	}
	if err := checkTiering(c, d.nodeType, d.tiering); err != nil {
		return err
	}
	if c.Parameters, err = parametersFor(s, d.parameters, v); err != nil {
		return err
	}
	if c.ServesClusterClients() && d.parameters == "" {
		c.Parameters += parameters.ClusterSuffix
	}
	c.Version, c.NodeType, c.Status, c.Created = v.Displayed(d.version), d.nodeType, records.StatusCreating, time.Now().UTC()
	if err := setWindows(c, d.retention, d.snapshotWindow, d.maintenanceWindow); err != nil {
		return err
	}
	c.Secret, c.Defaults = rand.Text(), parameters.CurrentDefaults
	c.MinorUpgrades, c.SubnetGroup, c.SecurityGroups, c.Topic = value(d.minorUpgrades, true), strings.ToLower(d.subnetGroup), d.securityGroups, d.topic
	c.Tags, err = tagsOf(d.tags)
	return err
}

// setSourceSnapshot makes a snapshot the initial data of a new cache, and the default for its node type and encryption.
func setSourceSnapshot(s *state.State, c *records.Cache, name string, d *details) error {
	if name == "" {
		return nil
	}
	if len(c.FromFiles) > 0 {
		return api.InvalidParameterCombinationException.New("Use SnapshotName or SnapshotArns, not both")
	}
	r, err := findSnapshot(s, name)
	if err != nil {
		return err
	}
	if len(r.Of.Shards) > 1 && !c.Kind().Slotted {
		return api.InvalidParameterCombinationException.New("Snapshot %s has %d node groups and requires cluster mode", r.Name, len(r.Of.Shards))
	}
	d.nodeType = cmp.Or(d.nodeType, r.Of.NodeType)
	restoreFrom(s, c, r)
	return nil
}

// restoreFrom sets the source of a node-based cache, which is encrypted if the snapshot is.
func restoreFrom(s *state.State, c *records.Cache, r *records.Snapshot) {
	if r.Of.AtRest {
		if c.AtRest = true; c.Key == "" {
			c.Key, c.KeyInherited = r.Of.Key, true
		}
	}
	c.FromSnapshot = r.Name
	c.Rewrite = c.Kind().Slotted || len(r.Of.Shards) > 1 || r.Of.Kind().Slotted && r.Of.Shards[0].ID != "0001" || c.AtRest != r.Of.AtRest || c.AtRest && s.KeyFile(c) != s.KeyFile(r.Of)
}

// snapshotEngine returns the engine of a snapshot, or "" if there is no such snapshot.
func snapshotEngine(s *state.State, snapshot string) string {
	if r := s.Snapshots().Rows[strings.ToLower(snapshot)]; r != nil {
		return r.Of.Engine
	}
	return ""
}
