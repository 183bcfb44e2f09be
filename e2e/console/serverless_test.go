//go:build linux

// The pages of serverless caches.

package console

import "bytes"

func (s *service) serverless() {
	tab := func(id, tab string) {
		s.Helper()
		s.await("serverless?past=none&id="+id, "pill good")
		s.open(s.at + "serverless?id=" + id + "&tab=" + tab)
	}
	s.open(s.at)
	s.follow("Create a serverless cache")
	s.send("Create serverless cache", "The cache is being created", "ServerlessCacheName=carts", "_engine=redis 7", "UserGroupId=team", noDailyBackups,
		"CacheUsageLimits.DataStorage.Maximum=2")
	tab("carts", "")
	s.sees("up to 2 GB", "redis 7", "Reader endpoint", "ECPUs")
	tab("carts", "connect")
	s.password = userPassword
	s.runs("Shell", "PONG")

	tab("carts", "settings")
	s.send("Save limits", started, "CacheUsageLimits.DataStorage.Maximum=", "CacheUsageLimits.ECPUPerSecond.Maximum=5000")
	tab("carts", "settings")
	s.asks("Save settings", started, "_engine=valkey 8", "UserGroupId=-")
	tab("carts", "")
	s.sees("no limit", "up to 5000 ECPUs/s", "valkey 8", "TLS, no password")

	tab("carts", "backups")
	s.asks("Save schedule", started, "DailySnapshotTime=05:30")
	tab("carts", "backups")
	s.send("Back up", "Backup started", "ServerlessCacheSnapshotName=evening")
	s.await("backups", "Restore")
	s.await("serverless?id=carts&tab=events", "Snapshot succeeded")
	tab("carts", "events")
	s.sees("Snapshot succeeded")
	s.open(s.at + "backups")
	s.follow("evening: Restore")
	s.sees("the backup evening")
	s.send("Create serverless cache", "The cache is being created", "ServerlessCacheName=restored", noDailyBackups)
	for _, id := range []string{"carts", "restored"} {
		tab(id, "settings")
		s.asks("Delete cache", "The cache is being deleted", "_confirm="+id)
	}
	s.poll("", func(html []byte) bool { return !bytes.Contains(html, []byte("serverless?id=")) })
	s.open(s.at + "backups")
	s.asks("evening: Delete", "Backup deleted")
}
