//go:build linux

// member: a node and its server, as the keeper of a cache has them.

package service

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/process"
)

const (
	lookPatience = time.Second      // for an answer
	silence      = 15 * time.Second // after which a server that has answered before counts as hung, and is killed
	startTime    = time.Minute      // the same for one that never has
	// hungMisses keeps a pause of the service, or of the whole machine, from looking like a server that hangs.
	hungMisses = 3
)

// member belongs to its keeper's goroutine, and to look while that waits for it.
type member struct {
	id    string
	host  string // where the server runs; "": on the only one
	on    machine
	dir   string // where its files are written
	log   hclog.Logger
	stir  func()          // has the keeper look at once
	ctx   context.Context // the service's: afterwards another one decides
	first bool            // it is new: what runs under its name is a leftover

	away     bool      // its host has been silent for so long that the server takes no writes any more
	left     time.Time // since when
	back     bool      // it has just come back
	missed   bool      // callers were told that it is away
	sought   bool      // it is known whether a process ran before the service started
	unknown  bool      // that this cannot be told has been logged
	process  *server
	begun    time.Time // when the process was started or found
	heard    time.Time // when it last answered
	misses   int       // requests in a row that it has not answered
	exited   time.Time // when the process was found gone
	stopping bool      // it was asked to shut down
	orderly  bool      // the last process shut down instead of crashing

	outageReported bool // see reportOutage
	restoreChecked bool // see restoreFits

	lost     bool   // it has ended, and is to come back
	failures int    // starts since it last worked
	how      string // the last process ended, or why there was none
	retry    time.Time

	desk     desk
	has      map[string]bool // addresses whose sockets it has
	link     *link
	settings string // what the files say that it has read, or is to read
	users    string
	loads    int64             // how often it had read them when it was last asked to read them again; 0: it has, or cannot say
	asked    time.Time         // when that was
	cert     *x509.Certificate // nil: it has none

	now    serverInfo
	down   bool      // it does not serve, which Service.down has
	parted time.Time // since when it has no link to its primary, though that is there
}

// serverInfo is what a server last said of itself; the zero value, if it did not answer.
type serverInfo struct {
	answers   bool
	loading   bool
	replica   bool
	primary   string // host:port that it follows
	inStep    bool   // the link to the primary is up, and all data was copied
	copying   bool
	unfit     bool  // a replica that must not be promoted, as when it cannot apply a write
	handing   bool  // it is handing its role over
	cluster   bool  // it is in cluster mode
	leads     bool  // in cluster mode: it takes writes, and can become part of another cluster
	heirs     int64 // in cluster mode: replicas that could take over
	voters    int64 // in cluster mode: nodes that decide together; 0: the server runs an older program, which does not say
	inTouch   bool  // in cluster mode: what it says of the cluster is what the nodes have decided
	fenceable bool  // memcached: it obeys lease-file
	offset    int64
	loads     int64 // how often it has read its settings; 0: the server runs an older program, which does not say

	groupStatus string // in cluster mode: group_status; "": the server runs an older program
	groupReason string

	history       string // replication ID
	formerHistory string // the ID before the last failover, which is valid up to formerEnd
	formerEnd     int64
}

// up tells that the server takes commands.
func (m *member) up() bool { return m.now.answers && !m.now.loading }

// serves tells that the server works, as far as is known: one may be late with an answer.
func (m *member) serves() bool {
	return m.up() || !m.away && m.process != nil && !m.heard.IsZero() && !m.now.loading && time.Since(m.heard) < unheard
}

// unheard is how long a server may take to answer before it counts as one that does not serve.
const unheard = 5 * time.Second

// look brings m up to date. The first time it may find a process that was started before the service was. silent: its host has no part in the service at the moment.
// late: it may soon have none, and is not asked.
func (m *member) look(c *cache, silent, late bool) {
	m.now = serverInfo{}
	if silent != m.away {
		if m.away = silent; silent {
			m.left = time.Now()
			m.log.Warn("the node's host is unreachable")
			m.gone()
		}
		m.outageReported = false
		m.back, m.sought = !silent, silent // when the host is back, the server may be there too
	}
	if m.away || late {
		return
	}
	if m.first { // a cache of this name may have been deleted while the host was away
		if err := m.on.drop(m.id); err != nil {
			m.log.Warn("cannot clear the directory for a new node: retrying", "error", err)
			return
		}
		m.first = false
	}
	if !m.sought {
		p, err := m.on.find(m.id)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			if !m.unknown {
				m.log.Warn("cannot determine whether the server is running", "error", err)
			}
			m.unknown = true
			return
		}
		m.sought, m.unknown = true, false
		if p != nil {
			m.runs(p)
			m.log.Info("found a running server", "pid", p.PID)
		} else {
			m.noteExit()
		}
		m.readSettings()
	}
	if m.process == nil {
		return
	}
	if !m.process.Alive() {
		m.how = m.process.How()
		m.log.Warn("the server exited", "pid", m.process.PID, "how", m.how)
		m.noteExit()
		m.gone()
		return
	}
	if m.desk == nil {
		if m.findDesk(); m.desk == nil {
			return
		}
	}
	m.update(c)
}

// noteExit finds out how the last process ended. Only its parent gets the exit status, and that may have been an earlier
// service; but a server removes its pid file when it shuts down.
func (m *member) noteExit() {
	_, err := m.on.read(m.id, process.PIDFile)
	m.orderly = errors.Is(err, os.ErrNotExist)
}

// update has the server say how it is now.
func (m *member) update(c *cache) {
	m.now = serverInfo{}
	if err := m.ask(c); err != nil {
		m.drop()
		m.misses++
		m.log.Debug("the server does not respond", "error", err)
		return
	}
	m.now.answers, m.heard, m.misses = true, time.Now(), 0
	if m.up() {
		m.failures = 0
	}
}

func (m *member) runs(p *server) {
	m.process, m.begun, m.orderly, m.stopping, m.restoreChecked, m.misses = p, time.Now(), false, false, false, 0
	engine.Go("end of a server", m.log, func() {
		select {
		case <-p.Ended():
			m.stir()
		case <-m.ctx.Done():
		}
	})
}

// findDesk finds out where the server listens.
func (m *member) findDesk() {
	d, has, err := m.on.desk(m.id)
	if err != nil {
		m.log.Debug("the server has not reported its listeners", "error", err) // it is only starting
		return
	}
	m.desk, m.has = d, map[string]bool{}
	for _, address := range has {
		m.has[address] = true
	}
}

// gone forgets what belonged to a process that has ended. One that could not be ended, since its host does not answer, stays.
func (m *member) gone() {
	if m.process.Alive() && !m.away {
		return
	}
	m.exited = time.Now()
	m.lost = m.lost || !m.heard.IsZero()
	m.process, m.heard, m.has, m.parted, m.loads = nil, time.Time{}, nil, time.Time{}, 0
	if m.desk != nil {
		m.desk.Close()
		m.desk = nil
	}
	m.drop()
}

func (m *member) drop() {
	if m.link != nil {
		m.link.conn.Close()
		m.link = nil
	}
}

// hung tells that the process is there and does not work.
func (m *member) hung() bool {
	if m.process == nil || m.now.answers {
		return false
	}
	if m.heard.IsZero() {
		return time.Since(m.begun) > startTime
	}
	return time.Since(m.heard) > silence && m.misses >= hungMisses
}

// ask has the server tell of itself.
func (m *member) ask(c *cache) (err error) {
	if m.link == nil {
		if m.link, err = dialServer(m.on, m.id); err != nil {
			return err
		}
		if !c.memcached() {
			if _, err := m.link.do(lookPatience, "AUTH", serviceUser, c.Secret); err != nil {
				return err
			}
		}
	}
	text, err := m.link.do(lookPatience, "INFO", "server", "replication", "persistence")
	if err != nil {
		return err
	}
	m.now = readInfo(text)
	return nil
}

func readInfo(info string) serverInfo {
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
	s := serverInfo{cluster: lines["redis_mode"] == "cluster", loading: lines["loading"] == "1", replica: lines["role"] == "slave", offset: number("master_repl_offset"), heirs: number("group_heirs"), voters: number("group_voters"), inTouch: lines["group_in_touch"] == "1", leads: lines["group_takes_writes"] == "1", loads: number("config_loads")}
	s.handing = lines["master_failover_state"] != "no-failover" && lines["master_failover_state"] != ""
	s.groupStatus, s.groupReason = lines["group_status"], lines["group_status_reason"]
	s.fenceable = lines["lease_supported"] == "1"
	s.history, s.formerHistory, s.formerEnd = lines["master_replid"], lines["master_replid2"], number("second_repl_offset")-1
	if s.replica {
		s.unfit = lines["slave_priority"] == "0"
		s.primary = net.JoinHostPort(lines["master_host"], lines["master_port"])
		s.copying = lines["master_sync_in_progress"] == "1"
		s.inStep = lines["master_link_status"] == "up" && !s.copying && !s.unfit
	}
	return s
}

// command has the server do something that it does at once.
func (m *member) command(words ...string) error {
	if m.link == nil {
		return errors.New("the server does not respond")
	}
	if m.ctx.Err() != nil {
		return m.ctx.Err()
	}
	_, err := m.link.do(lookPatience, words...)
	var refused replyError
	if err != nil && !errors.As(err, &refused) {
		m.drop()
	}
	return err
}
