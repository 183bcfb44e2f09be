//go:build linux

// member: the observed state of one node and its server.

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
	hangTimeout  = 15 * time.Second // a server that has responded before is killed after this long without a reply
	startTimeout = time.Minute      // the same for one that never has
	// hungMisses keeps a pause of the service, or of the whole machine, from looking like a server that hangs.
	hungMisses = 3
)

// member is used by its controller's goroutine, and by one goroutine of observe while the controller waits for it.
type member struct {
	id        string
	host      string // "" in a single-host service
	machine   machine.Machine
	dir       string // the staging directory for its files
	log       hclog.Logger
	trigger   func()          // requests a reconcile
	ctx       context.Context // canceled when the service stops; no command is sent afterwards
	needsWipe bool            // the node is new, so a server under its name is a leftover

	hostLost        bool      // the lease of its host has expired, so it accepts no writes
	lostSince       time.Time // since when
	hostReturned    bool      // its host has just become reachable again
	lossReported    bool      // the event about its lost host has been emitted
	discovered      bool      // it is known whether a process is running
	adopted         bool      // it was found running, and verifyRoles has not seen it yet
	keepData        bool      // its files are quarantined when it has left the record
	discoveryFailed bool      // the failure to find that out has been logged
	process         *machine.Server
	startedAt       time.Time // when the process was started or found
	lastReply       time.Time
	misses          int       // consecutive failed polls
	exited          time.Time // when the exit was detected
	stopping        bool      // it was asked to shut down
	cleanExit       bool      // the last process shut down instead of crashing

	outageReported bool // see reportOutage
	restoreChecked bool // see restoreFits

	recovering bool   // it has exited, and is not healthy again yet
	failures   int    // starts since it was last up
	exitReason string // how the last process exited, or why it did not start
	retry      time.Time

	control      machine.SocketControl
	sockets      map[string]bool // the endpoint addresses that it listens on
	conn         *machine.Conn
	watch        *memoryWatch // of a serverless cache's node
	settings     string       // the content of the files that it has loaded or is to load
	users        string
	loads        int64 // its config_loads when a reload was requested; 0 if none is outstanding
	reloadSentAt time.Time
	cert         *x509.Certificate // nil if it has none

	info              machine.Info
	fencedAt          int64     // its offset when stepDown had fenced it; 0 if it has not been read
	down              bool      // as published in State.Observed
	disconnectedSince time.Time // since when it has had no link to a running primary
}

// up reports whether the server accepts commands.
func (m *member) up() bool { return m.info.Responding && !m.info.Loading }

// serves reports whether the server is up, or was recently and is only slow to respond.
func (m *member) serves() bool {
	return m.up() || !m.hostLost && m.process != nil && !m.lastReply.IsZero() && !m.info.Loading && time.Since(m.lastReply) < unresponsiveAfter
}

// unresponsiveAfter is how long a server may go without a reply before it is reported as out of service.
const unresponsiveAfter = 5 * time.Second

// observe updates m, and adopts a running process that an earlier service has started. lost means that the lease of
// its host has expired. late means that the host has missed heartbeats, and is not polled.
func (m *member) observe(c *records.Cache, lost, late bool) {
	m.info = machine.Info{}
	if lost != m.hostLost {
		if m.hostLost = lost; lost {
			m.lostSince = time.Now()
			m.log.Warn("the node's host is unreachable")
			m.detach()
		}
		m.outageReported = false
		m.hostReturned, m.discovered = !lost, lost // the server may have survived the outage
	}
	if m.hostLost || late {
		return
	}
	if m.needsWipe { // a cache with this name may have been deleted while the host was lost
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
			m.adopted = true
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

// update polls the server and records the outcome.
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

// openControl connects to the server's control socket and reads the addresses that it listens on.
func (m *member) openControl() {
	d, has, err := m.machine.Control(m.id)
	if err != nil {
		m.log.Debug("the server has not reported its listeners", "error", err) // it is still starting
		return
	}
	m.control, m.sockets = d, map[string]bool{}
	for _, address := range has {
		m.sockets[address] = true
	}
}

// detach clears the state of a process that has exited or whose host is lost. It does nothing if the process could not
// be killed.
func (m *member) detach() {
	if m.process.Alive() && !m.hostLost {
		return
	}
	m.exited, m.fencedAt = time.Now(), 0
	m.recovering = m.recovering || !m.lastReply.IsZero()
	m.process, m.lastReply, m.sockets, m.disconnectedSince, m.loads = nil, time.Time{}, nil, time.Time{}, 0
	if m.control != nil {
		m.control.Close()
		m.control = nil
	}
	m.disconnect()
}

func (m *member) disconnect() {
	m.closeWatch()
	if m.conn != nil {
		m.conn.Socket.Close()
		m.conn = nil
	}
}

// hung reports whether the process exists but has stopped responding.
func (m *member) hung() bool {
	if m.process == nil || m.info.Responding {
		return false
	}
	if m.lastReply.IsZero() {
		return time.Since(m.startedAt) > startTimeout
	}
	return time.Since(m.lastReply) > hangTimeout && m.misses >= hungMisses
}

// poll reads the server's INFO, connecting first if necessary.
func (m *member) poll(c *records.Cache) (err error) {
	if m.conn == nil {
		if m.conn, err = machine.Connect(m.machine, c, m.id, machine.PollTimeout); err != nil {
			return err
		}
	}
	m.info, err = m.conn.Info()
	return err
}

// command sends a command that completes immediately.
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
