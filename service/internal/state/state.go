//go:build linux

// State: the records, and the resources that actions, controllers and background tasks share.

package state

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/journal"
	"github.com/cachesrv/cachesrv/service/metrics"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

// Options are documented at service.Options.
type Options struct {
	Dir       string // absolute
	Program   string
	Region    string
	URL       string
	Addresses string
	Memory    int64
	Buckets   backup.Account
	Log       hclog.Logger

	Advertise        string
	Ports            string
	Domain           string
	DNS              string
	IssueCertificate bool
	PeerListen       string

	ReplaceAfter        time.Duration
	DeferModifications  bool
	ServerlessShardSize int64
}

// DefaultShardSize is the default of Options.ServerlessShardSize.
const DefaultShardSize = 8 << 30

// State is open until Close. Begin and Pin return copies that differ only in their view of the records, so all
// mutable fields are pointers.
type State struct {
	records.View
	Options    Options
	Log        hclog.Logger
	Ctx        context.Context // canceled by Halt
	CA         *ca.Authority
	Local      *machine.Local
	Fleet      Fleet // nil in a single-host service
	Mesh       *peers.Mesh
	Peers      peers.Link // Mesh, unless a test has replaced it
	Observed   *Observed
	Reports    *GlobalReports
	Events     *journal.Journal[Event]
	Activities *journal.Journal[records.Activity]
	Metrics    *metrics.Store
	Alarms     *metrics.Alarms

	Pool          *pool // used only in transactions
	ports         portRange
	tasks         *tasks
	notifications chan notification
	sender        *subscriber.Sender
}

// tasks tracks the goroutines that Start has started.
type tasks struct {
	stop    context.CancelFunc
	closing sync.RWMutex // read-locked while a goroutine is started, so that Halt excludes new ones
	running sync.WaitGroup
}

// Begin starts a transaction; see records.View.Begin. Use it as:
//
//	s = s.Begin()
//	defer s.End(&err)
func (s *State) Begin() *State { return s.with(s.View.Begin()) }

// Pin returns a State whose records do not change.
func (s *State) Pin() *State { return s.with(s.View.Pin()) }

// Update calls f in a transaction.
func (s *State) Update(f func(s *State) error) (err error) {
	s = s.Begin()
	defer s.End(&err)
	return f(s)
}

func (s *State) with(v records.View) *State {
	bound := *s
	bound.View = v
	return &bound
}

// Open loads the records and removes what an earlier service has left behind. The caller has locked the directory.
// fleet is nil in a single-host service.
func Open(o Options, here *machine.Local, fleet Fleet) (_ *State, err error) {
	s := &State{Options: o, Log: o.Log, Local: here, Fleet: fleet, Observed: &Observed{}, Reports: &GlobalReports{}, tasks: &tasks{}, notifications: make(chan notification, 1000)}
	s.Ctx, s.tasks.stop = context.WithCancel(context.Background())
	s.sender = &subscriber.Sender{Signer: s.sharedSigner(), Allowed: s.AllowedSubscribers, Log: s.Log, Pauses: subscriber.DefaultPauses}
	s.CA = &ca.Authority{Dir: o.Dir, Publish: s.replicateFiles}
	if err := os.MkdirAll(s.NodeDir(""), 0o700); err != nil {
		return nil, err
	}
	if s.Pool, err = NewPool(o.Addresses); err != nil {
		return nil, err
	}
	if s.ports, err = parsePorts(o.Ports); err != nil {
		return nil, err
	}
	var backend records.Backend = records.FileBackend{Dir: o.Dir, Log: o.Log}
	if fleet != nil {
		backend = fleet
	}
	if s.View, err = records.OpenStore(backend, fleet != nil); err != nil {
		return nil, err
	}
	s.openMesh()
	if err := s.recoverDirectory(); err != nil {
		return nil, err
	}
	return s, nil
}

// Start runs f in a goroutine, which must return soon after the context is canceled. In a transaction it starts
// after the commit, or not at all. Close waits for it.
func (s *State) Start(name string, f func()) {
	s.AfterCommit(func() {
		s.tasks.closing.RLock()
		defer s.tasks.closing.RUnlock()
		if s.Ctx.Err() != nil {
			return
		}
		s.tasks.running.Add(1)
		engine.Go(name, s.Log, func() {
			defer s.tasks.running.Done()
			f()
		})
	})
}

// recoverDirectory opens the journals, and cleans up after earlier services.
func (s *State) recoverDirectory() (err error) {
	in := func(name string) string { return filepath.Join(s.Options.Dir, name) }

	if s.Events, err = journal.Open[Event](in("events"), eventsKept); err != nil {
		return err
	}
	if err := s.openMetrics(in(datadir.MetricsDir), in("alarms")); err != nil {
		return err
	}
	if s.Activities, err = journal.Open[records.Activity](in("activities"), activitiesKept); err != nil {
		return err
	}

	if err := os.MkdirAll(in("moments"), 0o700); err != nil {
		return err
	}
	if err := s.RemoveStaleStaging(); err != nil {
		return err
	}
	if err := s.ResolveNodeOwners(); err != nil {
		return err
	}
	if s.Fleet != nil {
		return s.registerSelf()
	}
	return s.quarantineOrphans()
}

// Halt cancels the context and prevents new goroutines from starting.
func (s *State) Halt() {
	s.tasks.closing.Lock()
	defer s.tasks.closing.Unlock()
	s.tasks.stop()
}

// Close stops the service and waits for its goroutines. The nodes keep running.
func (s *State) Close() {
	s.Halt()
	s.tasks.running.Wait()
	s.sender.Close()
	s.Alarms.Close()
	s.Activities.Close()
	s.Events.Close()

}

func (s *State) NodeDir(id string) string { return filepath.Join(s.Options.Dir, "nodes", id) }

// CreateCache stores a new cache, whose controller starts after the commit.
func (s *State) CreateCache(c *records.Cache) error {
	c.Fresh = true
	if err := s.InsertCache(c); err != nil {
		return err
	}
	if c.MultiAZ && !s.MultiHost() {
		s.Event(c, "All nodes run on this machine regardless of their zones: if it fails, all of them fail")
	}
	return nil
}

// ChangeCache is ChangeCacheAt for a replication group or a cache cluster.
func (s *State) ChangeCache(group bool, id string, f func(c *records.Cache) error) (*records.Cache, error) {
	return s.ChangeCacheAt(records.Key{Group: group, Id: id}, f)
}

// ChangeCacheAt applies f to a copy of a cache's record, places new nodes, and stores the result. It returns nil, nil if
// there is no such cache.
func (s *State) ChangeCacheAt(key records.Key, f func(c *records.Cache) error) (_ *records.Cache, err error) {
	s = s.Begin()
	defer s.End(&err)
	defer clear(s.Pool.Offered)
	return s.TableAt(key).Change(key.Id, func(c *records.Cache) error {
		was := s.CacheAt(key)
		if err := f(c); err != nil {
			return err
		}
		if was.Status == records.StatusAvailable && c.Status == records.StatusModifying {
			if c.Added = records.AddedNodes(was, c); !c.Kind().Gateway { // whose nodes are not in the API
				c.Changes = records.DescribeChanges(was, c)
			}
			c.Migrated = was.Migration != nil
		}
		if err := s.PlaceNodes(c); err != nil {
			return err
		}
		if err := s.ReclaimAddresses(c); err != nil {
			return err
		}
		if err := s.assignEndpoints(c); err != nil {
			return err
		}
		return s.releaseAddresses(was, c)
	})

}

// RemoveCache removes the record of a cache, which stops its controller.
func (s *State) RemoveCache(c *records.Cache) (err error) {
	s = s.Begin()
	defer s.End(&err)
	if err := s.releaseAddresses(c, nil); err != nil {
		return err
	}
	if err := s.TableAt(records.KeyOf(c)).Remove(c.ID); err != nil {
		return err
	}
	return s.GuardServerlessCaches(len(s.ServerlessCaches().Rows) > 0)
}

// Await calls done after each commit until it returns true, the limit has passed or ctx is canceled.
func (s *State) Await(ctx context.Context, limit time.Duration, done func() bool) {
	end := time.NewTimer(limit)
	defer end.Stop()
	for {
		news := s.Changed()
		if done() {
			return
		}
		select {
		case <-news:
		case <-end.C:
			return
		case <-ctx.Done():
			return
		case <-s.Ctx.Done():
			return
		}
	}
}

// ARN returns the ARN of an ElastiCache resource.
func (s *State) ARN(kind, id string) string {
	return strings.Join([]string{"arn:aws:elasticache", s.Options.Region, Account, kind, id}, ":")
}

const Account = "000000000000"

// InsertCache places the nodes of a cache and stores its record. Unlike Create, it keeps the data that the nodes have.
func (s *State) InsertCache(c *records.Cache) (err error) {
	s = s.Begin()
	defer s.End(&err)
	defer clear(s.Pool.Offered)
	if err := s.PlaceNodes(c); err != nil {
		return err
	}
	if err := s.ReclaimAddresses(c); err != nil {
		return err
	}
	c.Public = s.wantedPublication(c.Public)
	if err := s.assignEndpoints(c); err != nil {
		return err
	}
	key := records.KeyOf(c)
	if key.Serverless { // written first, because a single host may crash between the two
		if err := s.GuardServerlessCaches(true); err != nil {
			return err
		}
	}
	return s.TableAt(key).Put(c.ID, c)
}

// openMetrics opens the stores of metrics and alarms.
func (s *State) openMetrics(dir, alarms string) (err error) {
	if s.Metrics, err = metrics.Open(dir); err != nil {
		return err
	}
	tell := func(kind, id, text string) { s.RecordEvent(kind, id, "%s", text) }
	if s.Alarms, err = metrics.OpenAlarms(alarms, s.MetricQueries(), tell); err != nil {
		s.Log.Error("cannot load the alarms: starting without them", "error", err) // caches must be managed regardless
	}
	s.Alarms.Topics = s
	return nil
}

func (s *State) MetricQueries() *metrics.Answers {
	return &metrics.Answers{Store: s.Metrics, Now: time.Now, Region: s.Options.Region}
}

// activitiesKept is the retention of activities in Application Auto Scaling.
const activitiesKept = 6 * 7 * 24 * time.Hour

// Pause sleeps briefly, or returns an error if the service stops.
func (s *State) Pause() error {
	select {
	case <-time.After(10 * time.Millisecond):
		return nil
	case <-s.Ctx.Done():
		return s.Ctx.Err()
	}
}
