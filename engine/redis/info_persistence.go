// INFO's section Persistence: snapshots, the append-only file, backups, and loading.

package redis

import (
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var persistenceRows = []infoRow{
	stat.Gauge("loading", "1 while the data is being loaded.", "loading_dump_file", func(r *reading) any { return command.FlagOf(r.e.data.Progress.On()) }),
	stat.Gauge("disk_unanswered_seconds", "Duration of the current disk stall.", "", func(r *reading) any { silent, _ := r.e.data.Unanswered(); return int64(silent / time.Second) }),
	stat.Text("disk_unanswered_call", func(r *reading) any {
		if silent, call := r.e.data.Unanswered(); silent >= time.Second {
			return call
		}
		return nil
	}),
	stat.Text("async_loading", func(r *reading) any { return command.FlagOf(r.e.repl.Replica.LoadsStaged()) }),
	// What is copied here is what waits to be written.
	stat.Gauge("current_cow_peak", "Peak bytes buffered for the disk by the running snapshot.", "current_cow_peak_bytes", func(r *reading) any { return r.e.snapshots.Buffers().Peak }),
	stat.Gauge("current_cow_size", "Bytes buffered for the disk by the running snapshot.", "current_cow_size_bytes", func(r *reading) any { return r.e.snapshots.Buffers().Waiting }),
	stat.Text("current_cow_size_age", func(r *reading) any { return r.e.snapshots.Buffers().Age }),
	stat.Text("current_fork_perc", func(r *reading) any { return command.Hundredths(r.e.snapshots.Walked()) }),
	stat.Gauge("current_save_keys_processed", "Keys that the running snapshot has written.", "", func(r *reading) any { done, _ := r.e.snapshots.Walked(); return done }),
	stat.Gauge("current_save_keys_total", "Keys of the running snapshot.", "", func(r *reading) any { _, keys := r.e.snapshots.Walked(); return keys }),
}

var saveRows = []infoRow{
	stat.Gauge("rdb_changes_since_last_save", "Changes since the last snapshot.", "", func(r *reading) any { return r.e.data.Unsaved() }),
	stat.Gauge("rdb_bgsave_in_progress", "1 while a snapshot is being saved or sent to a replica.", "", func(r *reading) any { return command.FlagOf(r.saves().Running >= 0) }),
	stat.Gauge("rdb_last_save_time", "When the latest snapshot was saved, in Unix time.", "rdb_last_save_timestamp_seconds", func(r *reading) any { return r.saves().Last }),
	stat.Gauge("rdb_last_bgsave_status", "1 unless the latest snapshot has failed.", "", func(r *reading) any { return good(!r.saves().Failed) }),
	stat.Gauge("rdb_last_bgsave_time_sec", "Seconds that the latest snapshot took, -1 if none.", "rdb_last_bgsave_duration_sec", func(r *reading) any { return wholeSeconds(r.saves().Took) }),
	stat.Gauge("rdb_current_bgsave_time_sec", "Seconds that the running snapshot has taken, -1 if none.", "rdb_current_bgsave_duration_sec", func(r *reading) any { return wholeSeconds(r.saves().Running) }),
	stat.Counter("rdb_saves", "Snapshots that were saved.", "rdb_saves_total", func(r *reading) any { return r.saves().Saved }),
	stat.Gauge("rdb_last_cow_size", "Peak bytes buffered for the disk by the latest snapshot.", "rdb_last_cow_size_bytes", func(r *reading) any { return r.e.snapshots.Stats.LastPeak.Load() }),
	stat.Gauge("rdb_last_load_keys_expired", "Keys that had expired when they were loaded.", "rdb_last_load_expired_keys", func(r *reading) any { _, gone := r.e.data.Progress.Loaded(); return gone }),
	stat.Gauge("rdb_last_load_keys_loaded", "Keys that were loaded.", "rdb_last_load_loaded_keys", func(r *reading) any { keys, _ := r.e.data.Progress.Loaded(); return keys }),
}

var appendOnlyRows = []infoRow{
	stat.Gauge("aof_enabled", "1 if the append-only file is enabled.", "", func(r *reading) any { return command.FlagOf(r.aof().On) }),
	stat.Gauge("aof_rewrite_in_progress", "1 while the append-only file is being rewritten.", "", func(r *reading) any { return command.FlagOf(r.aof().Rewriting) }),
	stat.Gauge("aof_rewrite_scheduled", "1 while a rewrite waits for a snapshot to end.", "", func(r *reading) any { return command.FlagOf(r.aof().Scheduled) }),
	stat.Gauge("aof_last_rewrite_time_sec", "Seconds that the latest rewrite took, -1 if none.", "aof_last_rewrite_duration_sec", func(r *reading) any { return wholeSeconds(r.aof().Took) }),
	stat.Gauge("aof_current_rewrite_time_sec", "Seconds that the running rewrite has taken, -1 if none.", "aof_current_rewrite_duration_sec", func(r *reading) any { return wholeSeconds(r.aof().Running) }),
	stat.Gauge("aof_last_bgrewrite_status", "1 unless the latest rewrite has failed.", "", func(r *reading) any { return good(r.aof().Failures == 0) }),
	stat.Counter("aof_rewrites", "Rewrites of the append-only file.", "aof_rewrites_total", func(r *reading) any { return r.aof().Rewrites }),
	stat.Gauge("aof_rewrites_consecutive_failures", "Consecutive failed rewrites.", "", func(r *reading) any { return r.aof().Failures }),
	stat.Gauge("aof_last_write_status", "1 unless the append-only file cannot be written.", "", func(r *reading) any { return good(r.aof().Written) }),
	stat.Text("aof_last_cow_size", zero),
	stat.Text("module_fork_in_progress", zero),
	stat.Text("module_fork_last_cow_size", zero),
	stat.Gauge("aof_current_size", "Bytes of the append-only file.", "aof_current_size_bytes", ofLog(func(f persistence.LogFigures) any { return f.Size })),
	stat.Gauge("aof_base_size", "Bytes of the append-only file after its latest rewrite.", "aof_base_size_bytes", ofLog(func(f persistence.LogFigures) any { return f.Base })),
	stat.Gauge("aof_pending_rewrite", "1 while a rewrite waits for a snapshot to end.", "", ofLog(func(f persistence.LogFigures) any { return command.FlagOf(f.Scheduled) })),
	stat.Gauge("aof_buffer_length", "Bytes that wait to be written to the append-only file.", "", ofLog(func(f persistence.LogFigures) any { return f.Buffer })),
	stat.Gauge("aof_pending_bio_fsync", "1 while the append-only file is being synced.", "", ofLog(func(f persistence.LogFigures) any { return command.FlagOf(f.Syncing) })),
	stat.Gauge("aof_delayed_fsync", "Times that writers waited for the disk.", "", ofLog(func(f persistence.LogFigures) any { return f.Delayed })),
}

// ofLog is for what there is only with an open append-only file.
func ofLog(read func(persistence.LogFigures) any) func(*reading) any {
	return func(r *reading) any {
		if f := r.aof(); f.Open {
			return read(f)
		}
		return nil
	}
}

var backupRows = []infoRow{
	stat.Gauge("backup_in_progress", "1 while a backup is in progress.", "", ofBackups(func(f persistence.BackupFigures) any { return command.FlagOf(f.Running >= 0) })),
	stat.Gauge("backup_current_time_sec", "Seconds that the running backup has taken, -1 if none.", "backup_current_duration_sec", ofBackups(func(f persistence.BackupFigures) any { return wholeSeconds(f.Running) })),
	stat.Gauge("backup_last_status", "1 if the latest backup succeeded, 0 if it failed.", "", ofBackups(func(f persistence.BackupFigures) any {
		if f.Made+f.Failures == 0 {
			return "none"
		}
		return good(!f.Failed)
	})),
	stat.Gauge("backup_last_end_time", "When the latest backup ended, in Unix time.", "backup_last_end_timestamp_seconds", ofBackups(func(f persistence.BackupFigures) any { return f.Ended })),
	stat.Gauge("backup_last_time_sec", "Seconds that the latest backup took, -1 if none.", "backup_last_duration_sec", ofBackups(func(f persistence.BackupFigures) any { return wholeSeconds(f.Took) })),
	stat.Gauge("backup_last_size", "Bytes of the latest backup.", "backup_last_size_bytes", ofBackups(func(f persistence.BackupFigures) any { return f.Size })),
	stat.Text("backup_last_id", ofBackups(func(f persistence.BackupFigures) any { return f.ID })),
	stat.Gauge("backup_next_time", "When the next backup is due, in Unix time; 0 without a schedule.", "backup_next_timestamp_seconds", ofBackups(func(f persistence.BackupFigures) any { return f.Next })),
	stat.Counter("backups", "Successful backups.", "backups_total", ofBackups(func(f persistence.BackupFigures) any { return f.Made })),
	stat.Counter("backup_failures", "Failed backups.", "backup_failures_total", ofBackups(func(f persistence.BackupFigures) any { return f.Failures })),
}

// ofBackups is for what there is only with a schedule, or when a backup was made.
func ofBackups(read func(persistence.BackupFigures) any) func(*reading) any {
	return func(r *reading) any {
		if f := r.backups(); f.Made+f.Failures > 0 || r.e.settings.Get("backup-schedule") != "" {
			return read(f)
		}
		return nil
	}
}

var loadingRows = []infoRow{
	stat.Gauge("loading_start_time", "When loading began, in Unix time.", "loading_start_timestamp_seconds", whileLoading(func(f persistence.LoadFigures) any { return f.Started })),
	stat.Gauge("loading_total_bytes", "Total bytes of the files being loaded.", "", whileLoading(func(f persistence.LoadFigures) any { return f.Total })),
	stat.Text("loading_rdb_used_mem", whileLoading(func(f persistence.LoadFigures) any { return f.Used })),
	stat.Gauge("loading_loaded_bytes", "Bytes loaded so far.", "", whileLoading(func(f persistence.LoadFigures) any { return f.Done })),
	stat.Text("loading_loaded_perc", whileLoading(func(f persistence.LoadFigures) any { return command.Hundredths(f.Done, f.Total) })),
	stat.Gauge("loading_eta_seconds", "Estimated seconds until loading completes.", "", whileLoading(func(f persistence.LoadFigures) any { return f.Left })),
}

func whileLoading(read func(persistence.LoadFigures) any) func(*reading) any {
	return func(r *reading) any {
		if p := &r.e.data.Progress; p.On() {
			return read(p.Figures())
		}
		return nil
	}
}
