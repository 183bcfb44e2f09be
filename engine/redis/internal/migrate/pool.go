// migrations: connections that MIGRATE keeps for the next one, since whoever moves many keys sends one request after the other.

package migrate

import (
	"slices"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

const (
	migrationKept = 10 * time.Second // how long a connection that nobody uses stays open
	maxMigrations = 16               // of them, each with buffers of 68 KB
)

// Target is where a connection leads, and as whom: nobody gets one that was opened with another one's password.
type Target struct {
	Host, Port     string
	login          int // words behind AUTH: none, a password, or a user and a password
	user, password string
}

// Pool holds the connections that no request uses, the one used last at the end.
type Pool struct {
	data    *persistence.Engine
	cluster bool

	mu    sync.Mutex
	idle  []*migration
	timed bool // trim will come
}

// migrateTo gives a connection that is logged in and in the database.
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
		// The other server has hung up meanwhile, or a new connection is told the same.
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

// keepMigration takes back a connection on which every request was answered.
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

// trimMigrations closes what was not used for long. It comes back as long as there is anything.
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
