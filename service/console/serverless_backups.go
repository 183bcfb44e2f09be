// The backups of serverless caches.

package console

import (
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
)

// serverlessBackupTable lists the backups of one cache, or of all for "", the newest first.
func (v *visit) serverlessBackupTable(name string) (*table, error) {
	out, err := ask[api.DescribeServerlessCacheSnapshotsResponse](v, "", "DescribeServerlessCacheSnapshots", "ServerlessCacheName", name)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(out.ServerlessCacheSnapshots, func(a, b api.ServerlessCacheSnapshot) int { return b.CreateTime.Compare(a.CreateTime) })
	t := &table{Columns: []string{"Name", "State", "Cache", "Created", "#Size"}, Empty: "No backups.", Limit: 200}
	for _, s := range out.ServerlessCacheSnapshots {
		of, size := orZero(s.ServerlessCacheConfiguration), ""
		if bytes, err := strconv.ParseFloat(s.BytesUsedForCache, 64); err == nil { // it is empty until the backup is complete
			size = page.Bytes(bytes)
		}
		r := t.add(prose(s.ServerlessCacheSnapshotName), status(s.Status), text(of.ServerlessCacheName), text(ago(s.CreateTime)), number(size))
		r.Actions = []form{removal("", "DeleteServerlessCacheSnapshot", "the backup "+s.ServerlessCacheSnapshotName, "ServerlessCacheSnapshotName", s.ServerlessCacheSnapshotName)}
		if s.Status == available {
			r.Links = []page.Tab{{Name: "Restore", URL: link("create-serverless", "snapshot", s.ARN, "engine", of.Engine+" "+of.MajorEngineVersion)}}
		}
	}
	return t, nil
}

func (v *visit) serverlessBackups(c *serverlessCache) ([]section, error) {
	t, err := v.serverlessBackupTable(c.ID)
	if err != nil {
		return nil, err
	}
	now := form{Title: "Back up now", Action: "CreateServerlessCacheSnapshot", Hidden: []string{"ServerlessCacheName", c.ID},
		Fields: []field{input("ServerlessCacheSnapshotName", "Backup name")}, Button: "Back up"}
	daily := c.modification("Daily backups", "Save schedule",
		counter("SnapshotRetentionLimit", "Retention (days)", orZero(c.settings.SnapshotRetentionLimit), 0, maxRetention).help("0 turns daily backups off."),
		input("DailySnapshotTime", "Time of day (UTC)").with(c.settings.DailySnapshotTime))
	daily.Confirm = "Change the schedule? Daily backups beyond the retention are deleted."
	return []section{{Table: t, Live: 3}, forms(now, daily)}, nil
}
