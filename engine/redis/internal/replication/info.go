// The Replication section of INFO: this server's primary, its replicas and the replication stream.

package replication

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var ReplicationRows = append([]infoRow{
	stat.Text("role", func(r *Report) any {
		if r.link() != nil || r.mgr.Replica.undecided() {
			return "slave"
		}
		return "master"
	}),

	// Only on replicas.
	stat.Text("master_host", asReplica(func(f *linkStats) any { return f.host })),
	stat.Text("master_port", asReplica(func(f *linkStats) any { return f.port })),
	stat.Gauge("master_link_status", "1 while the link to the primary is up.", "master_link_up", asReplica(func(f *linkStats) any {
		if f.up {
			return stat.Shown{Text: "up", Value: 1}
		}
		return stat.Shown{Text: "down"}
	})),
	stat.Gauge("master_last_io_seconds_ago", "Seconds since data was last received from the primary, -1 without a link.", "", asReplica(func(f *linkStats) any { return f.lastIO })),
	stat.Gauge("master_sync_in_progress", "1 while a full sync from the primary is in progress.", "", asReplica(func(f *linkStats) any { return command.FlagOf(f.syncing) })),
	stat.Text("slave_read_repl_offset", asReplica(func(f *linkStats) any { return f.read })),
	stat.Gauge("slave_repl_offset", "Replication offset that this replica has applied.", "", asReplica(func(f *linkStats) any { return f.applied })),
	stat.Gauge("slave_repl_lag_seconds", "Age of the oldest change that has been received and not applied; while the link is down, the time since it went down.", "", asReplica(func(f *linkStats) any { return lagSeconds(f.lag) })),
	stat.Text("master_sync_total_bytes", duringSync(func(f *linkStats) any { return f.total })),
	stat.Text("master_sync_read_bytes", duringSync(func(f *linkStats) any { return f.done })),
	stat.Text("master_sync_left_bytes", duringSync(func(f *linkStats) any { return f.total - f.done })),
	stat.Text("master_sync_perc", duringSync(func(f *linkStats) any { return command.Hundredths(f.done, f.total) })),
	stat.Text("master_sync_last_io_seconds_ago", duringSync(func(f *linkStats) any { return f.lastIO })),
	stat.Gauge("master_link_down_since_seconds", "How long the link to the primary has been down.", "", asReplica(func(f *linkStats) any {
		if f.up {
			return nil
		}
		return f.down
	})),
	stat.Gauge("slave_priority", "Priority for promotion by Sentinel; 0 means never promote.", "", asReplica(func(f *linkStats) any { return f.priority })),
	stat.Text("slave_read_only", asReplicaFlag("replica-read-only")),
	stat.Text("replica_announced", asReplicaFlag("replica-announced")),
	stat.Gauge("repl_discarded_bytes", "Bytes of this server's replication history that a full sync discarded.", "", asReplica(func(f *linkStats) any { return f.discarded })),
	stat.Gauge("slave_repl_fault", "1 while this replica must not be promoted: it could not apply a write, or refuses a full sync.", "", asReplica(func(f *linkStats) any { return command.FlagOf(f.fault != "") })),
	stat.Text("slave_repl_fault_reason", asReplica(func(f *linkStats) any { return unlessEmpty(f.fault) })),

	stat.Text("repl_discarded_file", func(r *Report) any { return unlessEmpty(oneLine(r.mgr.Replica.latestCopy())) }),

	stat.Gauge("connected_slaves", "Replicas that are connected.", "", func(r *Report) any { return len(r.Replicas()) }),
	stat.Gauge("min_slaves_good_slaves", "Replicas that count for min-replicas-to-write.", "", func(r *Report) any {
		if r.mgr.Primary.minReplicas() == 0 {
			return nil
		}
		return r.mgr.Primary.good.Load()
	}),
	stat.Text("slave", func(r *Report) any {
		lines := []string{}
		for _, f := range r.Replicas() {
			lines = append(lines, fmt.Sprintf("ip=%s,port=%d,state=%s,offset=%d,lag=%d,lag_ms=%d", f.ip, f.port, f.state, f.offset, f.lag, f.behind.Milliseconds()))
		}
		return lines
	}),
	stat.Text("master_failover_state", func(r *Report) any { return r.mgr.Primary.Failover.state() }),
	stat.Text("master_replid", func(r *Report) any { return r.stream().ID }),
	stat.Text("master_replid2", func(r *Report) any {
		if former := r.stream().Former().ID; former != "" {
			return former
		}
		return strings.Repeat("0", 40)
	}),
	stat.Gauge("master_repl_offset", "Current replication offset.", "", func(r *Report) any { return r.stream().end }),
	stat.Text("second_repl_offset", func(r *Report) any {
		if former := r.stream().Former(); former.ID != "" {
			return former.End + 1
		}
		return -1
	}),
	stat.Gauge("repl_backlog_active", "1 while the replication backlog is active.", "repl_backlog_is_active", func(r *Report) any { return command.FlagOf(r.stream().fed) }),
	stat.Gauge("repl_backlog_size", "Configured size of the replication backlog in bytes.", "replication_backlog_bytes", func(r *Report) any { return r.mgr.settings.Int("repl-backlog-size") }),
	stat.Gauge("repl_backlog_first_byte_offset", "First offset in the replication backlog.", "", func(r *Report) any {
		if !r.stream().fed {
			return 0
		}
		return r.stream().end - r.stream().kept + 1
	}),
	stat.Gauge("repl_backlog_histlen", "Bytes in the replication backlog.", "repl_backlog_history_bytes", func(r *Report) any { return r.stream().kept }),
}, globalRows...)

// linkStats describes a replica's link to its primary.
type linkStats struct {
	host string
	port int

	up      bool
	syncing bool  // a full sync is in progress
	lastIO  int64 // seconds since data was last received; -1 without a link
	down    int64 // seconds since the link went down

	read, applied uint64 // offsets
	total, done   int64  // bytes of the full sync; total is 0 if unknown
	discarded     uint64
	received      int64 // bytes on the current connection

	lag      time.Duration
	fault    string // see Replica.Fault
	priority int64  // replica-priority, or 0 if a condition forbids a promotion
}

func asReplica(read func(f *linkStats) any) func(*Report) any {
	return func(r *Report) any {
		if f := r.link(); f != nil {
			return read(f)
		}
		return nil
	}
}

func duringSync(read func(f *linkStats) any) func(*Report) any {
	return asReplica(func(f *linkStats) any {
		if f.syncing {
			return read(f)
		}
		return nil
	})
}

func lagSeconds(lag time.Duration) stat.Shown {
	return stat.Shown{Text: strconv.FormatFloat(lag.Seconds(), 'f', 3, 64), Value: lag.Seconds()}
}

// unlessEmpty omits an empty field from INFO.
func unlessEmpty(text string) any {
	if text == "" {
		return nil
	}
	return text
}

func asReplicaFlag(name string) func(*Report) any {
	return func(r *Report) any {
		return asReplica(func(*linkStats) any { return command.FlagOf(r.mgr.settings.Bool(name)) })(r)
	}
}

// stats returns nil on a primary.
func (f *Replica) stats() *linkStats {
	f.mu.Lock()
	l, discarded := f.link, f.discarded
	f.mu.Unlock()
	if l == nil || l.upstream != nil {
		return nil
	}
	stage, conn := l.stage(), l.conn.Load()
	p := &linkStats{host: l.host, port: l.port, lastIO: -1, applied: f.mgr.Changes.End(), discarded: discarded}
	p.read = max(l.read.Load(), p.applied)
	if conn != nil {
		p.received = conn.Received()
	}
	if conn != nil && stage >= stageSync {
		p.lastIO = int64(time.Since(conn.Heard()) / time.Second)
		p.up, p.syncing = stage == stageConnected, stage == stageSync
		p.total, p.done = l.total.Load(), conn.Received()-l.from.Load()
	}
	p.down = max(time.Now().Unix()-time.Unix(0, l.since.Load()).Unix(), 0)
	if !p.up {
		p.lag = max(time.Since(time.Unix(0, l.since.Load())), 0)
	} else if p.read > p.applied {
		p.lag = max(time.Since(conn.Heard()), 0)
	}
	list := f.mgr.Conditions.Read()
	p.fault = list.First(func(c condition.Condition) bool { return c.Name == condition.ReplicaFault }).Reason
	if list.Worst().Election != condition.Never {
		p.priority = f.mgr.settings.Int("replica-priority")
	}
	return p
}

// ReplicaStats describes one replica of this server.
type ReplicaStats struct {
	ip     string
	port   int
	state  string
	offset uint64
	lag    int64         // seconds since its last acknowledgement
	behind time.Duration // its replication lag

	pending int64 // bytes in its output buffer
	sent    int64
}

// SentToReplicas returns the bytes sent to the connected replicas.
func (r *Report) SentToReplicas() (sum int64) {
	for _, f := range r.Replicas() {
		sum += f.sent
	}
	return sum
}

func (r *Report) FromPrimary() int64 {
	if f := r.link(); f != nil {
		return f.received
	}
	return 0
}

// ToReplicas returns the bytes in the output buffers of all replicas.
func (r *Report) ToReplicas() (sum int64) {
	for _, f := range r.Replicas() {
		sum += f.pending
	}
	return sum
}

func (r *Primary) stats() (list []ReplicaStats) {
	for _, l := range r.localLinks() {
		phase := l.Phase.Load()
		st := l.conn.Stats()
		f := ReplicaStats{ip: l.address(), port: l.Handshake.Port, state: phaseNames[phase], offset: l.AckedOffset(), pending: int64(st.OutPending), sent: st.BytesOut, behind: l.replicationLag()}
		if phase == PhaseOnline {
			f.lag = int64(l.sinceAck(r.mgr.clock()) / time.Second)
		}
		list = append(list, f)
	}
	return list
}

// ReplicaRows are the per-replica metrics. INFO has one line for each replica instead.
var ReplicaRows = []stat.Row[ReplicaStats]{
	stat.Gauge("offset", "Replication offset of a replica.", "connected_slave_offset_bytes", func(f ReplicaStats) any { return f.offset }),
	stat.Gauge("lag", "Seconds since a replica's last acknowledgement.", "connected_slave_lag_seconds", func(f ReplicaStats) any { return f.lag }),
	stat.Gauge("lag_ms", "Age of the oldest change that a replica has not applied.", "connected_slave_replication_lag_seconds", func(f ReplicaStats) any { return lagSeconds(f.behind) }),
	stat.Gauge("online", "1 if a replica has completed its sync and is online.", "connected_slave_online", func(f ReplicaStats) any { return command.FlagOf(f.state == phaseNames[PhaseOnline]) }),
}

// streamStats describes the replication stream and its backlog.
type streamStats struct {
	changelog.History
	end, kept uint64
	fed       bool
}

func (mgr *Manager) streamStats() (f streamStats) {
	f.History, f.end = mgr.Changes.History(), mgr.Changes.End()
	if f.fed = mgr.Primary.Active.Load(); f.fed {
		f.kept = mgr.Changes.Backlog()
	}
	return f
}

func (f ReplicaStats) Labels() []stat.Label {
	return []stat.Label{{Name: "slave_ip", Value: f.ip}, {Name: "slave_port", Value: strconv.Itoa(f.port)}}
}

// Report holds what one INFO reply is made from. Each part is read once, when the first row needs it.
type Report struct {
	mgr      *Manager
	global   *globalConfig     // read first, so that the offsets are no older than the role
	link     func() *linkStats // nil on a primary
	stream   func() streamStats
	Replicas func() []ReplicaStats
}

type infoRow = stat.Row[*Report]

// NewReport returns a report whose parts are read on demand.
func (mgr *Manager) NewReport() *Report {
	return &Report{mgr, mgr.Global.applied.Load(), sync.OnceValue(mgr.Replica.stats), sync.OnceValue(mgr.streamStats), sync.OnceValue(mgr.Primary.stats)}
}

// Name returns the address that identifies the replica in metrics.
func (f ReplicaStats) Name() string { return f.ip + ":" + strconv.Itoa(f.port) }

// Backlog returns the bytes in the replication backlog.
func (r *Report) Backlog() uint64 { return r.stream().kept }

// Primary returns the address of this replica's primary; ok is false on a primary.
func (r *Report) Primary() (host string, port int, ok bool) {
	if l := r.link(); l != nil {
		return l.host, l.port, true
	}
	return "", 0, false
}
