// INFO's section Replication: this server's primary, its replicas, and the stream of changes.

package redis

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var replicationRows = []infoRow{
	stat.Text("role", func(r *reading) any {
		if r.primary() != nil || r.e.follower.undecided() {
			return "slave"
		}
		return "master"
	}),

	// Only where there is a primary.
	stat.Text("master_host", asReplica(func(f *primaryFigures) any { return f.host })),
	stat.Text("master_port", asReplica(func(f *primaryFigures) any { return f.port })),
	stat.Gauge("master_link_status", "1 while the link to the primary is up.", "master_link_up", asReplica(func(f *primaryFigures) any {
		if f.up {
			return stat.Shown{Text: "up", Value: 1}
		}
		return stat.Shown{Text: "down"}
	})),
	stat.Gauge("master_last_io_seconds_ago", "Seconds since data was last received from the primary, -1 without a link.", "", asReplica(func(f *primaryFigures) any { return f.heard })),
	stat.Gauge("master_sync_in_progress", "1 while a full sync from the primary is in progress.", "", asReplica(func(f *primaryFigures) any { return command.FlagOf(f.copying) })),
	stat.Text("slave_read_repl_offset", asReplica(func(f *primaryFigures) any { return f.read })),
	stat.Gauge("slave_repl_offset", "Replication offset that this replica has applied.", "", asReplica(func(f *primaryFigures) any { return f.applied })),
	stat.Gauge("slave_repl_lag_seconds", "Age of the oldest change that has been received and not applied; while the link is down, the time since it went down.", "", asReplica(func(f *primaryFigures) any { return lagSeconds(f.lag) })),
	stat.Text("master_sync_total_bytes", whileCopying(func(f *primaryFigures) any { return f.total })),
	stat.Text("master_sync_read_bytes", whileCopying(func(f *primaryFigures) any { return f.done })),
	stat.Text("master_sync_left_bytes", whileCopying(func(f *primaryFigures) any { return f.total - f.done })),
	stat.Text("master_sync_perc", whileCopying(func(f *primaryFigures) any { return hundredths(f.done, f.total) })),
	stat.Text("master_sync_last_io_seconds_ago", whileCopying(func(f *primaryFigures) any { return f.heard })),
	stat.Gauge("master_link_down_since_seconds", "How long the link to the primary has been down.", "", asReplica(func(f *primaryFigures) any {
		if f.up {
			return nil
		}
		return f.down
	})),
	stat.Gauge("slave_priority", "Priority for promotion by Sentinel; 0 means never promote.", "", asReplica(func(f *primaryFigures) any { return f.priority })),
	stat.Text("slave_read_only", asReplicaFlag("replica-read-only")),
	stat.Text("replica_announced", asReplicaFlag("replica-announced")),
	stat.Gauge("repl_discarded_bytes", "Bytes of this server's replication history that a full sync discarded.", "", asReplica(func(f *primaryFigures) any { return f.discarded })),
	stat.Gauge("slave_repl_fault", "1 while this replica must not be promoted: it could not apply a write, or refuses a full sync.", "", asReplica(func(f *primaryFigures) any { return command.FlagOf(f.fault != "") })),
	stat.Text("slave_repl_fault_reason", asReplica(func(f *primaryFigures) any { return unlessEmpty(f.fault) })),

	stat.Text("repl_discarded_file", func(r *reading) any { return unlessEmpty(oneLine(r.e.follower.latestCopy())) }),

	stat.Gauge("connected_slaves", "Replicas that are connected.", "", func(r *reading) any { return len(r.replicas()) }),
	stat.Gauge("min_slaves_good_slaves", "Replicas that count for min-replicas-to-write.", "", func(r *reading) any {
		if r.e.replicas.least() == 0 {
			return nil
		}
		return r.e.replicas.good.Load()
	}),
	stat.Text("slave", func(r *reading) any {
		lines := []string{}
		for _, f := range r.replicas() {
			lines = append(lines, fmt.Sprintf("ip=%s,port=%d,state=%s,offset=%d,lag=%d,lag_ms=%d", f.ip, f.port, f.state, f.offset, f.lag, f.behind.Milliseconds()))
		}
		return lines
	}),
	stat.Text("master_failover_state", func(r *reading) any { return r.e.replicas.hand.state() }),
	stat.Text("master_replid", func(r *reading) any { return r.stream().ID }),
	stat.Text("master_replid2", func(r *reading) any {
		if former := r.stream().Former().ID; former != "" {
			return former
		}
		return strings.Repeat("0", 40)
	}),
	stat.Gauge("master_repl_offset", "Current replication offset.", "", func(r *reading) any { return r.stream().end }),
	stat.Text("second_repl_offset", func(r *reading) any {
		if former := r.stream().Former(); former.ID != "" {
			return former.End + 1
		}
		return -1
	}),
	stat.Gauge("repl_backlog_active", "1 while the replication backlog is active.", "repl_backlog_is_active", func(r *reading) any { return command.FlagOf(r.stream().fed) }),
	stat.Gauge("repl_backlog_size", "Configured size of the replication backlog in bytes.", "replication_backlog_bytes", func(r *reading) any { return r.e.settings.Int("repl-backlog-size") }),
	stat.Gauge("repl_backlog_first_byte_offset", "First offset in the replication backlog.", "", func(r *reading) any {
		if !r.stream().fed {
			return 0
		}
		return r.stream().end - r.stream().kept + 1
	}),
	stat.Gauge("repl_backlog_histlen", "Bytes in the replication backlog.", "repl_backlog_history_bytes", func(r *reading) any { return r.stream().kept }),
}

// primaryFigures are those of a server that follows a primary.
type primaryFigures struct {
	host string
	port int

	up      bool
	copying bool  // all data is coming
	heard   int64 // seconds since something came, -1 without a link
	down    int64 // seconds since the link was up

	read, applied uint64 // offsets
	total, done   int64  // bytes of the copy; total is 0 if the primary does not tell
	discarded     uint64
	received      int64 // bytes by the present link

	lag      time.Duration
	fault    string // see follower.fault
	priority int64  // replica-priority, or 0 during a fault
}

func asReplica(read func(f *primaryFigures) any) func(*reading) any {
	return func(r *reading) any {
		if f := r.primary(); f != nil {
			return read(f)
		}
		return nil
	}
}

func whileCopying(read func(f *primaryFigures) any) func(*reading) any {
	return asReplica(func(f *primaryFigures) any {
		if f.copying {
			return read(f)
		}
		return nil
	})
}

func lagSeconds(lag time.Duration) stat.Shown {
	return stat.Shown{Text: strconv.FormatFloat(lag.Seconds(), 'f', 3, 64), Value: lag.Seconds()}
}

// unlessEmpty leaves a field out of INFO while it has nothing to show.
func unlessEmpty(text string) any {
	if text == "" {
		return nil
	}
	return text
}

func asReplicaFlag(name string) func(*reading) any {
	return func(r *reading) any {
		return asReplica(func(*primaryFigures) any { return command.FlagOf(r.e.settings.Bool(name)) })(r)
	}
}

// figures are nil on a primary.
func (f *follower) figures() *primaryFigures {
	f.mu.Lock()
	l, discarded := f.link, f.discarded
	f.mu.Unlock()
	if l == nil {
		return nil
	}
	stage, conn := l.stage(), l.conn.Load()
	p := &primaryFigures{host: l.host, port: l.port, heard: -1, applied: f.e.changelog.End(), discarded: discarded}
	p.read = max(l.read.Load(), p.applied)
	if conn != nil {
		p.received = conn.Received()
	}
	if conn != nil && stage >= stageSync {
		p.heard = int64(time.Since(conn.Heard()) / time.Second)
		p.up, p.copying = stage == stageConnected, stage == stageSync
		p.total, p.done = l.total.Load(), conn.Received()-l.from.Load()
	}
	p.down = max(time.Now().Unix()-time.Unix(0, l.since.Load()).Unix(), 0)
	if !p.up {
		p.lag = max(time.Since(time.Unix(0, l.since.Load())), 0)
	} else if p.read > p.applied {
		p.lag = max(time.Since(conn.Heard()), 0)
	}
	if p.fault = f.fault(); p.fault == "" {
		p.priority = f.e.settings.Int("replica-priority")
	}
	if f.e.stopping.begun() { // what it applies from now on may miss its last snapshot
		p.priority = 0
	}
	return p
}

// replicaFigures are those of one replica of this server.
type replicaFigures struct {
	ip     string
	port   int
	state  string
	offset uint64
	lag    int64         // seconds since it has acknowledged anything
	behind time.Duration // its replication lag

	pending int64 // bytes on their way to it
	sent    int64
}

// sentToReplicas are the bytes that those who are connected have got, fromPrimary those that came by the present link.
func (r *reading) sentToReplicas() (sum int64) {
	for _, f := range r.replicas() {
		sum += f.sent
	}
	return sum
}

func (r *reading) fromPrimary() int64 {
	if f := r.primary(); f != nil {
		return f.received
	}
	return 0
}

// toReplicas are the bytes on their way to all of them.
func (r *reading) toReplicas() (sum int64) {
	for _, f := range r.replicas() {
		sum += f.pending
	}
	return sum
}

func (r *replicas) all() (list []replicaFigures) {
	for _, l := range r.links() {
		phase := l.phase.Load()
		st := l.conn.Stats()
		f := replicaFigures{ip: l.address(), port: l.wish.port, state: phaseNames[phase], offset: l.has(), pending: int64(st.OutPending), sent: st.BytesOut, behind: l.replicationLag()}
		if phase == phaseOnline {
			f.lag = int64(l.lag() / time.Second)
		}
		list = append(list, f)
	}
	return list
}

// replicaRows are the replicas as monitoring sees them: INFO has one line for each.
var replicaRows = each[replicaFigures]{label: "replica", visit: func(r *reading, one func(string, replicaFigures)) {
	for _, f := range r.replicas() {
		one(f.ip+":"+strconv.Itoa(f.port), f)
	}
}, rows: []stat.Row[replicaFigures]{
	stat.Gauge("offset", "Replication offset of a replica.", "connected_slave_offset_bytes", func(f replicaFigures) any { return f.offset }),
	stat.Gauge("lag", "Seconds since a replica's last acknowledgement.", "connected_slave_lag_seconds", func(f replicaFigures) any { return f.lag }),
	stat.Gauge("lag_ms", "Age of the oldest change that a replica has not applied.", "connected_slave_replication_lag_seconds", func(f replicaFigures) any { return lagSeconds(f.behind) }),
	stat.Gauge("online", "1 if a replica has completed its sync and is online.", "connected_slave_online", func(f replicaFigures) any { return command.FlagOf(f.state == phaseNames[phaseOnline]) }),
}}

// streamFigures are those of the change log as replicas see it.
type streamFigures struct {
	changelog.History
	end, kept uint64
	fed       bool
}

func (e *Engine) streamFigures() (f streamFigures) {
	f.History, f.end = e.changelog.History(), e.changelog.End()
	if f.fed = e.replicas.fed.Load(); f.fed {
		f.kept = e.changelog.Backlog()
	}
	return f
}
