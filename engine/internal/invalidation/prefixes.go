// Prefixes: the invalidations by prefix that are in progress, and the scan that serves them.

package invalidation

import (
	"bytes"
	"errors"
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/core"
)

const (
	MaxPrefixes = 256 // in progress at a time
	scanBatch   = 512 // keys that one step examines
)

var ErrTooManyPrefixes = errors.New("256 prefixes are being invalidated already")

// Job is the invalidation of one prefix. It is immutable.
type Job struct {
	DB     int
	Prefix []byte
}

// Prefixes is replicated state: the start and the end of a job are journaled, so that a promoted replica or a restarted
// server repeats a scan that did not finish.
type Prefixes struct {
	mu   sync.Mutex // guards the fields below; taken before the journal's lock, and never before a shard's
	jobs []*Job

	// The current pass serves the jobs that its database had when it began.
	pass   []*Job
	cursor uint64
}

// Start adds a job, or restarts an equal one. record journals that. With limited set it may refuse.
func (p *Prefixes) Start(db int, prefix []byte, limited bool, record func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.remove(db, prefix); limited && len(p.jobs) >= MaxPrefixes {
		return ErrTooManyPrefixes
	}
	p.jobs = append(p.jobs, &Job{db, bytes.Clone(prefix)})
	record()
	return nil
}

// End removes a job that the primary has finished.
func (p *Prefixes) End(db int, prefix []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.remove(db, prefix)
}

func (p *Prefixes) remove(db int, prefix []byte) {
	p.jobs = slices.DeleteFunc(p.jobs, func(j *Job) bool { return j.DB == db && bytes.Equal(j.Prefix, prefix) })
}

// Jobs returns the jobs in progress.
func (p *Prefixes) Jobs() []*Job {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.jobs)
}

// Clear drops all jobs, when the dataset is replaced.
func (p *Prefixes) Clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.jobs, p.pass = nil, nil
}

// Swapped makes the jobs follow their keys. The store is held exclusively.
func (p *Prefixes) Swapped(a, b int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, j := range p.jobs {
		if j.DB == a || j.DB == b {
			p.jobs[i], p.pass = &Job{a + b - j.DB, j.Prefix}, nil
		}
	}
}

// Rewind abandons the current pass, which may have missed keys.
func (p *Prefixes) Rewind() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pass = nil
}

// Step continues the scan by one batch. tx has entered the store and locks nothing. remove deletes a key; after an error
// the batch is repeated. ended journals the end of a job. Only one goroutine may call Step.
func (p *Prefixes) Step(store *core.Store, tx *core.Tx, remove func(db int, k core.Key) error, ended func(*Job)) error {
	pass, cursor := p.position()
	if len(pass) == 0 {
		return nil
	}
	db := pass[0].DB
	var names [][]byte
	access := tx.SetAccess(core.Headers)
	cursor = tx.Scan(db, cursor, scanBatch, func(it core.Item) {
		if slices.ContainsFunc(pass, func(j *Job) bool { return bytes.HasPrefix(it.Name(), j.Prefix) }) {
			names = append(names, bytes.Clone(it.Name()))
		}
	})
	tx.SetAccess(access)
	for _, name := range names {
		if err := remove(db, store.Key(name)); err != nil {
			return err
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cursor = cursor; cursor != 0 {
		return nil
	}
	for _, j := range p.pass {
		if i := slices.Index(p.jobs, j); i >= 0 { // a restarted job is another one
			p.jobs = slices.Delete(p.jobs, i, i+1)
			ended(j)
		}
	}
	p.pass = nil
	return nil
}

// position begins a pass if there is none. A pass goes on for a job that was restarted meanwhile, or frequent restarts
// would keep the scan from ever reaching the last keys.
func (p *Prefixes) position() ([]*Job, uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.jobs) == 0 {
		p.pass = nil
	} else if p.pass == nil {
		db := p.jobs[0].DB
		p.pass, p.cursor = slices.DeleteFunc(slices.Clone(p.jobs), func(j *Job) bool { return j.DB != db }), 0
	}
	return p.pass, p.cursor
}
