//go:build linux

// GlobalReports: what the other regions of global datastores have last reported.

package state

import (
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// GlobalReport describes a region's group with respect to one version of the document.
type GlobalReport struct {
	Version       records.GlobalVersion
	Prepared      bool // the primary may apply the spec without outgrowing it
	Applied       bool // it runs with the spec
	Settled       bool // it has the spec, the shards and the role, and is available
	PrimarySilent bool // it has not heard from the primary region for a while
	Member        records.MemberState
}

// GlobalReports is safe for concurrent use. It is not stored: a new leader asks again.
type GlobalReports struct {
	// Joining serializes the creation of secondaries, which spans requests to the primary region.
	Joining sync.Mutex

	mu         sync.Mutex // guards datastores and their contents; no other lock is taken while it is held
	datastores map[string]*globalReports
}

type globalReports struct {
	news    chan struct{}
	members map[string]heardReport // by token
}

type heardReport struct {
	GlobalReport
	at time.Time
}

func (r *GlobalReports) of(uid string) *globalReports {
	if r.datastores == nil {
		r.datastores = map[string]*globalReports{}
	}
	if r.datastores[uid] == nil {
		r.datastores[uid] = &globalReports{news: make(chan struct{}, 1), members: map[string]heardReport{}}
	}
	return r.datastores[uid]
}

// Put records a member's report, unless it was overtaken by one on a later version.
func (r *GlobalReports) Put(uid, token string, report GlobalReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.of(uid)
	if report.Version.Compare(d.members[token].Version) < 0 {
		return
	}
	d.members[token] = heardReport{report, time.Now()}
	select {
	case d.news <- struct{}{}:
	default:
	}
}

// Get returns a member's last report and its age. Without one, the age counts from the first call.
func (r *GlobalReports) Get(uid, token string) (report GlobalReport, age time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.of(uid)
	if _, known := d.members[token]; !known {
		d.members[token] = heardReport{at: time.Now()}
	}
	return d.members[token].GlobalReport, time.Since(d.members[token].at)
}

// News returns the channel on which the coordinator of a datastore learns of reports.
func (r *GlobalReports) News(uid string) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.of(uid).news
}

// Forget drops the reports of a datastore that this region has left.
func (r *GlobalReports) Forget(uid string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.datastores, uid)
}
