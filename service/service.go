//go:build linux

// Service: the records, the keepers, and their start and end.

package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
	"github.com/cachesrv/cachesrv/service/journal"
	"github.com/cachesrv/cachesrv/service/metrics"
	"github.com/cachesrv/cachesrv/service/process"
	"github.com/cachesrv/cachesrv/service/subscriber"
)

// Options are what `cachesrv service` is told.
type Options struct {
	Dir       string         // absolute
	Program   string         // the cachesrv that caches run
	Region    string         // in names and zones
	URL       string         // where others find the API
	Addresses string         // where endpoints lie, as in 127.10.0.0/16
	Memory    int64          // of this host, that caches may have together; 0: not known
	Buckets   backup.Account // of the S3-compatible store; without an Endpoint there is none
	Log       hclog.Logger

	ReplaceAfter time.Duration // for how long a host may be away until its nodes are made anew on others
}

// Service is open until Close. What it runs goes on after that.
type Service struct {
	options Options
	log     hclog.Logger
	lock    io.Closer
	stop    context.CancelFunc
	ctx     context.Context
	ca      authority
	here    *localHost
	reign   *reign // nil: there is one host

	closing sync.RWMutex   // read-locked while a goroutine is started; halt takes it to let no more begin
	all     sync.WaitGroup // what start has begun

	mu              sync.Mutex // guards what follows
	groups          *table[cache]
	clusters        *table[cache]
	parameterGroups *table[parameterGroup]
	subnetGroups    *table[subnetGroup]
	networks        *table[network]
	users           *table[user]
	userGroups      *table[userGroup]
	snapshots       *table[snapshot]
	released        *table[released]
	hosts           *table[host] // if there are several
	away            int          // how many of them are silent
	keepers         map[place]*keeper
	events          *journal.Journal[event]
	metrics         *metrics.Store  // has a lock of its own
	alarms          *metrics.Alarms // so do they
	topics          *table[topic]
	notices         chan notice
	sender          *subscriber.Sender
	targets         *table[scalable]
	activities      *journal.Journal[activity]
	pool            pool
	down            map[string]bool  // nodes whose servers do not work at the moment
	undelivered     map[place]string // why the logs of some caches cannot be delivered
	shared          int              // grows with each change of parameter groups and users, from which settings are made
	news            chan struct{}    // closed at the next change of any cache, and made anew
}

// place is where a cache is on record: replication groups and cache clusters have names of their own.
type place struct {
	group bool
	id    string
}

func placeOf(c *cache) place { return place{c.Group, c.ID} }

// Open reads what is on record and takes up the processes that run. Only one service may have a directory.
func Open(o Options) (*Service, error) {
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, err
	}
	lock, err := lockDir(o.Dir)
	if err != nil {
		return nil, err
	}
	s, err := open(o, nil)
	if err != nil {
		lock.Close()
		return nil, err
	}
	s.lock = lock
	return s, nil
}

func lockDir(dir string) (io.Closer, error) {
	lock, err := vfs.OS.Lock(filepath.Join(dir, "lock"))
	if errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("another service is using %s", dir)
	}
	return lock, err
}

// open is Open for who has the directory. With a reign the caches are on several hosts.
func open(o Options, r *reign) (*Service, error) {
	s := &Service{options: o, log: o.Log, reign: r, keepers: map[place]*keeper{}, down: map[string]bool{}, news: make(chan struct{}), notices: make(chan notice, 1000)}
	s.sender = &subscriber.Sender{Signer: sync.OnceValues(s.signer), Allowed: s.allowed, Log: s.log, Pauses: subscriber.DefaultPauses}
	s.ca = authority{dir: o.Dir, publish: s.publish}
	if s.here = newLocalHost(&o); r != nil {
		s.here = r.h.here
	}
	if err := os.MkdirAll(s.nodeDir(""), 0o700); err != nil {
		return nil, err
	}
	if err := s.read(); err != nil {
		return nil, err
	}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.caches() {
		k := s.newKeeper(c)
		for _, g := range s.groups.rows { // whose keepers are started first
			if !c.Group && g.Retained == c.ID {
				k.after = s.keepers[placeOf(g)].ended
			}
		}
		s.keep(k)
	}
	s.goOnWithSnapshots()
	s.start("timetable", s.timetable)
	s.start("metrics", s.observe)
	s.start("log delivery", s.deliverLogs)
	s.start("certificate authority", s.watchAuthority)
	s.start("topics", s.tellTopics)
	if r != nil {
		s.start("hosts", s.tidy)
	}
	return s, nil
}

// start runs f until it ends, which it has to do soon after the service's context. Close waits for it, and has nothing begin afterwards.
func (s *Service) start(name string, f func()) {
	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.ctx.Err() != nil {
		return
	}
	s.all.Add(1)
	engine.Go(name, s.log, func() {
		defer s.all.Done()
		f()
	})
}

// load opens a table, unless an earlier one could not be opened.
func load[R any](s *Service, to **table[R], name string, failed error) error {
	if failed != nil {
		return failed
	}
	var err error
	*to, err = openTable[R](s.rows(name))
	return err
}

// read opens everything that is on record, and removes what is left of earlier services.
func (s *Service) read() (err error) {
	in := func(name string) string { return filepath.Join(s.options.Dir, name) }
	s.pool, err = newPool(s.options.Addresses)
	err = load(s, &s.groups, tableGroups, err)
	err = load(s, &s.clusters, tableClusters, err)
	err = load(s, &s.parameterGroups, "parameters", err)
	err = load(s, &s.subnetGroups, "subnets", err)
	err = load(s, &s.networks, "networks", err)
	err = load(s, &s.users, "users", err)
	err = load(s, &s.userGroups, "usergroups", err)
	err = load(s, &s.snapshots, "snapshots", err)
	err = load(s, &s.released, "addresses", err)
	err = load(s, &s.topics, "topics", err)
	err = load(s, &s.targets, "scaling", err)
	if err != nil {
		return err
	}
	if s.events, err = journal.Open[event](in("events"), eventsKept); err != nil {
		return err
	}
	if err := s.openMetrics(in(metricsDir), in("alarms")); err != nil {
		return err
	}
	if s.activities, err = journal.Open[activity](in("activities"), activitiesKept); err != nil {
		return err
	}
	for _, c := range s.caches() { // records of earlier versions do not say it
		c.Fresh = c.Fresh || (c.Status == statusCreating || c.Status == statusFailed) && (c.From != "" || c.Data != "" || len(c.Files) > 0 || c.Strings != nil)
	}
	if err := os.MkdirAll(in("moments"), 0o700); err != nil {
		return err
	}
	if err := s.sweepPrepared(); err != nil {
		return err
	}
	if err := s.settleOwners(); err != nil {
		return err
	}
	if s.reign != nil {
		return s.readHosts()
	}
	return s.sweep()
}

const stopPatience = 30 * time.Second

// halt has nothing more begin, and tells what runs to end.
func (s *Service) halt() {
	s.closing.Lock()
	defer s.closing.Unlock()
	s.stop()
}

// Close ends the service, and returns when nothing of it runs any more. The caches go on.
func (s *Service) Close() {
	s.halt()
	s.all.Wait()
	s.sender.Close()
	s.alarms.Close()
	s.activities.Close()
	s.events.Close()
	if s.lock != nil {
		s.lock.Close()
	}
}

// shutdownPatience is how long StopCaches waits for a server to save its data.
const shutdownPatience = 10 * time.Minute

// StopCaches ends all servers of a directory in order, so that they have their data on the disk. No service may have it.
func StopCaches(dir string, log hclog.Logger) (ended int, err error) {
	lock, err := vfs.OS.Lock(filepath.Join(dir, "lock"))
	if errors.Is(err, vfs.ErrLocked) {
		return 0, fmt.Errorf("a service is managing %s and would restart the servers: stop it first", dir)
	}
	if err != nil {
		return 0, err
	}
	defer lock.Close()
	list, err := os.ReadDir(filepath.Join(dir, "nodes"))
	if err != nil {
		return 0, err
	}
	var all sync.WaitGroup
	failures := make([]error, len(list))
	for i, d := range list {
		p, err := process.Find(filepath.Join(dir, "nodes", d.Name()), log)
		if err != nil {
			return ended, err
		}
		if p != nil {
			ended++
			all.Add(1)
			engine.Go("stop a server", log, func() {
				defer all.Done()
				if !p.Terminate(shutdownPatience) {
					failures[i] = fmt.Errorf("%s (pid %d) has not shut down within %s and is left running, because its data may not be saved: see %s",
						d.Name(), p.PID, shutdownPatience, filepath.Join(dir, "nodes", d.Name(), "log"))
				}
			})
		}
	}
	all.Wait()
	return ended, errors.Join(failures...)
}

func (s *Service) nodeDir(id string) string { return filepath.Join(s.options.Dir, "nodes", id) }

func (s *Service) tableOf(group bool) *table[cache] {
	if group {
		return s.groups
	}
	return s.clusters
}

// caches are all on record. s.mu is held, or nobody else is there yet.
func (s *Service) caches() []*cache { return append(s.groups.all(), s.clusters.all()...) }

// create records a new cache and has it kept. s.mu is held.
func (s *Service) create(c *cache) error {
	c.Fresh = true
	if err := s.createAfter(c, nil); err != nil {
		return err
	}
	if c.MultiAZ && !s.several() {
		s.tell(c, "All nodes run on this machine regardless of their zones: if it fails, all of them fail")
	}
	return nil
}

// createAfter is create for a cache whose servers another keeper has, until that ends. s.mu is held.
func (s *Service) createAfter(c *cache, after <-chan struct{}) error {
	defer clear(s.pool.offered)
	if err := s.placeNodes(c); err != nil {
		return err
	}
	if err := s.reclaimAddresses(c); err != nil {
		return err
	}
	if err := s.tableOf(c.Group).put(c.ID, c); err != nil {
		return err
	}
	k := s.newKeeper(c)
	k.after, k.first = after, c.Fresh
	s.keep(k)
	s.changed()
	return nil
}

// change records what f makes of a copy of a cache, and has its keeper look. s.mu is held.
func (s *Service) change(group bool, id string, f func(c *cache) error) (*cache, error) {
	defer clear(s.pool.offered)
	c, err := s.tableOf(group).change(id, func(c *cache) error {
		was := s.tableOf(group).rows[id]
		if err := f(c); err != nil {
			return err
		}
		if was.Status == statusAvailable && c.Status == statusModifying {
			c.Changes, c.Added = differences(was, c), addedNodes(was, c)
			c.Migrated = was.Migration != nil
		}
		if err := s.placeNodes(c); err != nil {
			return err
		}
		if err := s.reclaimAddresses(c); err != nil {
			return err
		}
		s.releaseAddresses(was, c)
		return nil
	})
	if err == nil && c != nil {
		s.changed()
		if k := s.keepers[place{group, id}]; k != nil {
			k.stir()
		}
	}
	return c, err
}

// drop forgets a cache; its keeper ends. s.mu is held.
func (s *Service) drop(c *cache) error {
	s.releaseAddresses(c, nil)
	if err := s.tableOf(c.Group).remove(c.ID); err != nil {
		return err
	}
	delete(s.keepers, placeOf(c))
	s.changed()
	return nil
}

// keep starts a keeper. s.mu is held.
func (s *Service) keep(k *keeper) {
	s.keepers[place{k.group, k.id}] = k
	s.start("keeper of "+k.id, func() { k.run(s.ctx) })
}

// changed wakes those who wait for news. s.mu is held.
func (s *Service) changed() {
	close(s.news)
	s.news = make(chan struct{})
}

// await waits until done says so after some change, for a while at most, or until the caller leaves. done is called with s.mu held.
func (s *Service) await(ctx context.Context, most time.Duration, done func() bool) {
	end := time.NewTimer(most)
	defer end.Stop()
	for {
		s.mu.Lock()
		over, news := done(), s.news
		s.mu.Unlock()
		if over {
			return
		}
		select {
		case <-news:
		case <-end.C:
			return
		case <-ctx.Done():
			return
		case <-s.ctx.Done():
			return
		}
	}
}

// arn names a thing as Amazon's tools expect.
func (s *Service) arn(kind, id string) string {
	return strings.Join([]string{"arn:aws:elasticache", s.options.Region, account, kind, id}, ":")
}

const account = "000000000000"
