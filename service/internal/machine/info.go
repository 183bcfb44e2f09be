//go:build linux

// The state of a server, as it reports it in INFO.

package machine

import (
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Fenced reports whether the server of n follows its own address.
func (s *Info) Fenced(c *records.Cache, n *records.Node) bool {
	return s.Replica && s.Primary == c.HostPort(n.Address)
}

// AheadOf reports whether a replica has more of a primary's history than the primary itself. A higher offset alone does
// not prove it: a former primary may have writes of its own beyond the failover.
func (s *Info) AheadOf(primary *Info, inSync bool) bool {
	descends := s.PrevReplID == primary.ReplID && primary.Offset <= s.PrevOffset
	return s.Offset > primary.Offset && (inSync || primary.Offset == 0 || s.ReplID == primary.ReplID || descends)
}

// Info is the last reported state of a server. It is the zero value if the server did not respond.
type Info struct {
	Responding  bool
	Loading     bool
	Replica     bool
	Primary     string // host:port that it follows
	InSync      bool   // the link to the primary is up, and the full sync is complete
	FullSync    bool
	Unfit       bool  // a replica that must not be promoted, as when it cannot apply a write
	FailingOver bool  // a FAILOVER is in progress
	Cluster     bool  // it is in cluster mode
	Writable    bool  // cluster mode: it accepts writes, and can join another cluster
	Candidates  int64 // cluster mode: the number of failover candidates
	Voters      int64 // cluster mode: the number of Raft voters; 0 from an earlier release
	HasQuorum   bool  // cluster mode: its view of the cluster is current
	Fenceable   bool  // Memcached: it supports lease-file
	Identities  bool  // it supports replication-identity
	Offset      int64
	Loads       int64 // how often it has loaded its settings; 0 from an earlier release

	GroupStatus string // cluster mode: group_status; "" from an earlier release
	GroupReason string

	ReplID     string // replication ID
	PrevReplID string // the ID before the last failover, valid up to PrevOffset
	PrevOffset int64

	Global GlobalInfo
	Health Health
}

// GlobalInfo is a server's part in a global datastore.
type GlobalInfo struct {
	Role      string // the global-role in effect; "" from an earlier release
	Epoch     uint64
	Leads     bool   // it has taken the role of its shard's primary
	Upstream  string // host:port from which it replicates while it leads
	LinkUp    bool
	Syncing   bool // it receives a full sync from the primary region
	LinkError string
	Lag       time.Duration
	Missing   int64  // the secondary regions that have not reported their slots to it
	SavedCopy string // the file that it last saved before a full sync from the primary region

	Slots       string // cluster mode: those of its shard
	ForeignKeys int64  // cluster mode: its keys in other slots
}

func ParseInfo(info string) Info {
	lines := map[string]string{}
	for line := range strings.SplitSeq(info, "\r\n") {
		if name, value, is := strings.Cut(line, ":"); is {
			lines[name] = value
		}
	}
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(lines[name], 10, 64)
		return n
	}
	s := Info{Cluster: lines["redis_mode"] == "cluster", Loading: lines["loading"] == "1", Replica: lines["role"] == "slave", Offset: number("master_repl_offset"), Candidates: number("group_heirs"), Voters: number("group_voters"), HasQuorum: lines["group_in_touch"] == "1", Writable: lines["group_takes_writes"] == "1", Loads: number("config_loads")}
	s.FailingOver = lines["master_failover_state"] != "no-failover" && lines["master_failover_state"] != ""
	s.GroupStatus, s.GroupReason = lines["group_status"], lines["group_status_reason"]
	s.Health, s.Identities = parseHealth(lines), lines["health_conditions"] != "" // both came with the same release
	s.Fenceable = lines["lease_supported"] == "1"
	s.ReplID, s.PrevReplID, s.PrevOffset = lines["master_replid"], lines["master_replid2"], number("second_repl_offset")-1
	s.Global = GlobalInfo{Role: lines["global_role"], Epoch: uint64(number("global_epoch")), Upstream: lines["global_upstream"], LinkUp: lines["global_link_status"] == "up",
		Syncing: lines["global_link_status"] == "sync", LinkError: lines["global_link_error"], Lag: time.Duration(number("global_lag_ms")) * time.Millisecond,
		Missing: number("global_secondaries_missing"), SavedCopy: lines["global_discarded_file"], Slots: lines["global_slots"], ForeignKeys: number("global_foreign_keys")}
	s.Global.Leads = lines["global_link_status"] != "" || lines["global_secondaries_missing"] != ""
	if s.Global.Leads && s.Global.Role != string(records.MemberPrimary) {
		s.Writable = s.HasQuorum // it leads its shard as a writable primary would
	}
	if s.Replica {
		s.Unfit = lines["slave_priority"] == "0" || s.Health.Election == ElectNever
		s.Primary = net.JoinHostPort(lines["master_host"], lines["master_port"])
		s.FullSync = lines["master_sync_in_progress"] == "1"
		s.InSync = lines["master_link_status"] == "up" && !s.FullSync && !s.Unfit
	}
	return s
}
