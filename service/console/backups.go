// The list of backups, and the tab of a cache for its own.

package console

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
)

func (v *visit) backups() (*screen, error) {
	t, err := v.backupTable(func(*api.Snapshot) bool { return true })
	if err != nil {
		return nil, err
	}
	t.Empty = "No backups. Create one on the Backups tab of a cache."
	others, err := v.serverlessBackupTable("")
	if err != nil {
		return nil, err
	}
	t.Rows = append(t.Rows, others.Rows...)
	return &screen{Title: "Backups", Search: true, Sections: []section{{Table: t, Live: 5}}}, nil
}

// snapshots returns all backups, the newest first.
func (v *visit) snapshots() ([]api.Snapshot, error) {
	out, err := ask[api.DescribeSnapshotsOutput](v, "", "DescribeSnapshots")
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(out.Snapshots, func(a, b api.Snapshot) int { return createdAt(&b).Compare(createdAt(&a)) })
	return out.Snapshots, nil
}

func createdAt(s *api.Snapshot) time.Time {
	if len(s.NodeSnapshots) == 0 {
		return time.Time{}
	}
	return s.NodeSnapshots[0].SnapshotCreateTime
}

func (v *visit) backupTable(keep func(*api.Snapshot) bool) (*table, error) {
	list, err := v.snapshots()
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Name", "State", "Cache", "Created", "#Size"}, Empty: "No backups.", Limit: 200}
	for i := range list {
		s := &list[i]
		if !keep(s) {
			continue
		}
		size := 0
		for _, n := range s.NodeSnapshots {
			megabytes, _, _ := strings.Cut(n.CacheSize, " ")
			part, _ := strconv.Atoi(megabytes) // it is empty until the backup is complete
			size += part
		}
		r := t.add(prose(s.SnapshotName), status(s.SnapshotStatus), text(cmp.Or(s.ReplicationGroupId, s.CacheClusterId)), text(ago(createdAt(s))), number(fmt.Sprintf("%d MB", size)))
		r.Actions = []form{removal("", "DeleteSnapshot", "the backup "+s.SnapshotName, "SnapshotName", s.SnapshotName)}
		if s.SnapshotStatus == available {
			r.Links = []page.Tab{{Name: "Restore", URL: link("create", "SnapshotName", s.SnapshotName, "Engine", s.Engine, "EngineVersion", s.EngineVersion,
				"CacheNodeType", s.CacheNodeType, "NumNodeGroups", strconv.Itoa(max(orZero(s.NumNodeGroups), 1)))}}
		}
	}
	return t, nil
}

func (v *visit) cacheBackups(c *cache) ([]section, error) {
	t, err := v.backupTable(func(s *api.Snapshot) bool {
		return c.group != nil && s.ReplicationGroupId == c.ID || c.group == nil && s.CacheClusterId == c.ID
	})
	if err != nil {
		return nil, err
	}
	retention := orZero(c.settings.SnapshotRetentionLimit)
	daily := c.modification("Daily backups", "Save schedule",
		counter("SnapshotRetentionLimit", "Retention (days)", retention, 0, maxRetention).help("0 turns daily backups off."),
		input("SnapshotWindow", "Backup window (UTC)").with(c.settings.SnapshotWindow))
	daily.Confirm = "Change the schedule? Daily backups beyond the retention are deleted."
	list := []form{{Title: "Back up now", Action: "CreateSnapshot", Hidden: []string{c.idMember(), c.ID}, Fields: []field{input("SnapshotName", "Backup name")}, Button: "Back up"}, daily}
	if c.group != nil && !c.sharded() && retention > 0 {
		list = append(list, form{
			Title: "Point-in-time restore", About: "Creates a new cache with the same settings, and the data as of any second within the retention.",
			Action: "RestoreReplicationGroupToPointInTime", Hidden: []string{"ReplicationGroupId", c.ID}, Button: "Restore",
			Fields: []field{{Name: "_time", Label: "Restore time (UTC)", Type: "datetime-local", Step: "1", Required: true}, input("TargetReplicationGroupId", "New cache name")},
		})
	}
	return []section{{Table: t, Live: 3}, forms(list...)}, nil
}

// timeInUTC converts the value of a date and time picker, which has no zone and omits zero seconds.
func timeInUTC(form url.Values) {
	if value := form.Get("_time"); len(value) == len("2006-01-02T15:04") {
		form.Set("Time", value+":00Z")
	} else if value != "" {
		form.Set("Time", value+"Z")
	}
}
