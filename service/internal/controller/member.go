//go:build linux

// member: a node and its server, as the keeper of a cache has them.

package controller

import (
	"context"
	"crypto/x509"
	"errors"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/process"
)

const (
	hangTimeout  = 15 * time.Second // after which a server that has answered before counts as hung, and is killed
	startTimeout = time.Minute      // the same for one that never has
	// hungMisses keeps a pause of the service, or of the whole machine, from looking like a server that hangs.
	hungMisses = 3
)

// member belongs to its keeper's goroutine, and to look while that waits for it.
type member struct {
	id        string
	host      string // where the server runs; "": on the only one
	machine   machine.Machine
	dir       string // where its files are written
	log       hclog.Logger
	trigger   func()          // has the keeper look at once
	ctx       context.Context // the service's: afterwards another one decides
	needsWipe bool            // it is new: what runs under its name is a leftover

	hostLost        bool      // its host has been silent for so long that the server takes no writes any more
	lostSince       time.Time // since when
	hostReturned    bool      // it has just come back
	lossReported    bool      // callers were told that it is away
	discovered      bool      // it is known whether a process ran before the service started
	discoveryFailed bool      // that this cannot be told has been logged
	process         *machine.Server
	startedAt       time.Time // when the process was started or found
	lastReply       time.Time // when it last answered
	misses          int       // requests in a row that it has not answered
	exited          time.Time // when the process was found gone
	stopping        bool      // it was asked to shut down
	cleanExit       bool      // the last process shut down instead of crashing

	outageReported bool // see reportOutage
	restoreChecked bool // see restoreFits

	recovering bool   // it has ended, and is to come back
	failures   int    // starts since it last worked
	exitReason string // the last process ended, or why there was none
	retry      time.Time

	control      machine.SocketControl
	sockets      map[string]bool // addresses whose sockets it has
	conn         *machine.Conn
	settings     string // what the files say that it has read, or is to read
	users        string
	loads        int64             // how often it had read them when it was last asked to read them again; 0: it has, or cannot say
	reloadSentAt time.Time         // when that was
	cert         *x509.Certificate // nil: it has none

	info              machine.Info
	down              bool      // it does not serve, which Service.down has
	disconnectedSince time.Time // since when it has no link to its primary, though that is there
}

// up tells that the server takes commands.
func (m *member) up() bool { return m.info.Responding && !m.info.Loading }

// serves tells that the server works, as far as is known: one may be late with an answer.
func (m *member) serves() bool {
	return m.up() || !m.hostLost && m.process != nil && !m.lastReply.IsZero() && !m.info.Loading && time.Since(m.lastReply) < unresponsiveAfter
}

// unresponsiveAfter is how long a server may take to answer before it counts as one that does not serve.
const unresponsiveAfter = 5 * time.Second

// observe brings m up to date. The first time it may find a process that was started before the service was. silent: its host has no part in the service at the moment.
// late: it may soon have none, and is not asked.
func (m *member) observe(c *records.Cache, silent, late bool) {
	m.info = machine.Info{}
	if silent != m.hostLost {
		if m.hostLost = silent; silent {
			m.lostSince = time.Now()
			m.log.Warn("the node's host is unreachable")
			m.detach()
		}
		m.outageReported = false
		m.hostReturned, m.discovered = !silent, silent // when the host is back, the server may be there too
	}
	if m.hostLost || late {
		return
	}
	if m.needsWipe { // a cache of this name may have been deleted while the host was away
		if err := m.machine.Remove(m.id); err != nil {
			m.log.Warn("cannot clear the directory for a new node: retrying", "error", err)
			return
		}
		m.needsWipe = false
	}
	if !m.discovered {
		p, err := m.machine.Find(m.id)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			if !m.discoveryFailed {
				m.log.Warn("cannot determine whether the server is running", "error", err)
			}
			m.discoveryFailed = true
			return
		}
		m.discovered, m.discoveryFailed = true, false
		if p != nil {
			m.attach(p)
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
		m.exitReason = m.process.How()
		m.log.Warn("the server exited", "pid", m.process.PID, "how", m.exitReason)
		m.noteExit()
		m.detach()
		return
	}
	if m.control == nil {
		if m.openControl(); m.control == nil {
			return
		}
	}
	m.update(c)
}

// noteExit finds out how the last process ended. Only its parent gets the exit status, and that may have been an earlier
// service; but a server removes its pid file when it shuts down.
func (m *member) noteExit() {
	_, err := m.machine.Read(m.id, process.PIDFile)
	m.cleanExit = errors.Is(err, os.ErrNotExist)
}

// update has the server say how it is now.
func (m *member) update(c *records.Cache) {
	m.info = machine.Info{}
	if err := m.poll(c); err != nil {
		m.disconnect()
		m.misses++
		m.log.Debug("the server does not respond", "error", err)
		return
	}
	m.info.Responding, m.lastReply, m.misses = true, time.Now(), 0
	if m.up() {
		m.failures = 0
	}
}

func (m *member) attach(p *machine.Server) {
	m.process, m.startedAt, m.cleanExit, m.stopping, m.restoreChecked, m.misses = p, time.Now(), false, false, false, 0
	engine.Go("end of a server", m.log, func() {
		select {
		case <-p.Ended():
			m.trigger()
		case <-m.ctx.Done():
		}
	})
}

// openControl finds out where the server listens.
func (m *member) openControl() {
	d, has, err := m.machine.Control(m.id)
	if err != nil {
		m.log.Debug("the server has not reported its listeners", "error", err) // it is only starting
		return
	}
	m.control, m.sockets = d, map[string]bool{}
	for _, address := range has {
		m.sockets[address] = true
	}
}

// detach forgets what belonged to a process that has ended. One that could not be ended, since its host does not answer, stays.
func (m *member) detach() {
	if m.process.Alive() && !m.hostLost {
		return
	}
	m.exited = time.Now()
	m.recovering = m.recovering || !m.lastReply.IsZero()
	m.process, m.lastReply, m.sockets, m.disconnectedSince, m.loads = nil, time.Time{}, nil, time.Time{}, 0
	if m.control != nil {
		m.control.Close()
		m.control = nil
	}
	m.disconnect()
}

func (m *member) disconnect() {
	if m.conn != nil {
		m.conn.Socket.Close()
		m.conn = nil
	}
}

// hung tells that the process is there and does not work.
func (m *member) hung() bool {
	if m.process == nil || m.info.Responding {
		return false
	}
	if m.lastReply.IsZero() {
		return time.Since(m.startedAt) > startTimeout
	}
	return time.Since(m.lastReply) > hangTimeout && m.misses >= hungMisses
}

// poll has the server tell of itself.
func (m *member) poll(c *records.Cache) (err error) {
	if m.conn == nil {
		if m.conn, err = machine.Connect(m.machine, c, m.id, machine.PollTimeout); err != nil {
			return err
		}
	}
	m.info, err = m.conn.Info()
	return err
}

// command has the server do something that it does at once.
func (m *member) command(words ...string) error {
	if m.conn == nil {
		return errors.New("the server does not respond")
	}
	if m.ctx.Err() != nil {
		return m.ctx.Err()
	}
	_, err := m.conn.Do(machine.PollTimeout, words...)
	var refused machine.ReplyError
	if err != nil && !errors.As(err, &refused) {
		m.disconnect()
	}
	return err
}
