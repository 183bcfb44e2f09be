// Pool: connections that MIGRATE keeps for reuse, because tools that migrate many keys send one request after another.

package migrate

import (
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

const (
	migrationKept = 10 * time.Second // how long an idle connection stays open
	maxMigrations = 16               // idle connections, each with 68 KB of buffers
)

// Target is a connection's address and credentials. A connection is never reused with different credentials.
type Target struct {
	Host, Port     string
	login          int // number of AUTH arguments: none, a password, or a user and a password
	user, password string
}

// Pool holds the idle connections, the most recently used last.
type Pool struct {
	data    *persistence.Engine
	cluster bool

	mu    sync.Mutex
	idle  []*migration
	timed bool // trimMigrations is scheduled
}

// migrateTo returns a connection that is authenticated and has selected db.
func (s *Pool) migrateTo(at Target, db int64, timeout time.Duration) (*migration, error) {
	if m := s.Take(at); m != nil {
		m.timeout = timeout
		began := time.Now()
		err := m.enter(db)
		if err == nil {
			return m, nil
		}
		m.close()
		if time.Since(began) >= timeout {
			return nil, err
		}
		// The peer has closed the idle connection, or a new connection will get the same error.
	}
	m, err := dialMigration(at, timeout)
	if err != nil {
		return nil, err
	}
	m.asking = s.cluster
	if err := m.enter(db); err != nil {
		m.close()
		return nil, err
	}
	return m, nil
}

func (s *Pool) Take(at Target) *migration {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := len(s.idle) - 1; i >= 0; i-- {
		if m := s.idle[i]; m.at == at {
			s.idle = slices.Delete(s.idle, i, i+1)
			return m
		}
	}
	return nil
}

// keepMigration returns a connection to the pool. It must have no outstanding requests.
func (s *Pool) keepMigration(m *migration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m.since = time.Now()
	s.idle = append(s.idle, m)
	if len(s.idle) > maxMigrations {
		s.idle[0].close()
		s.idle = slices.Delete(s.idle, 0, 1)
	}
	if !s.timed {
		s.timed = true
		s.trimLater()
	}
}

func (s *Pool) trimLater() {
	time.AfterFunc(migrationKept, func() { s.data.Start("closing idle migration connections", s.trimMigrations) })
}

// trimMigrations closes connections that have been idle too long. It reschedules itself while the pool is not empty.
func (s *Pool) trimMigrations() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.idle = slices.DeleteFunc(s.idle, func(m *migration) bool {
		old := time.Since(m.since) >= migrationKept
		if old {
			m.close()
		}
		return old
	})
	if s.timed = len(s.idle) > 0; s.timed {
		s.trimLater()
	}
}

func (s *Pool) Size() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.idle)
}

// Init prepares the pool. In a cluster, keys are sent with RESTORE-ASKING.
func (s *Pool) Init(data *persistence.Engine, cluster bool) { s.data, s.cluster = data, cluster }
