//go:build linux

// Store: the records in memory, and the transactions that change them.

package records

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// Backend makes records durable: in files on a single host, or in the Raft log of several.
type Backend interface {
	// Load returns the JSON of a table's records by ID.
	Load(table string) (map[string][]byte, error)
	// Commit applies writes in order. Calls do not overlap. After an error, the first applied writes remain in effect.
	Commit(writes []Write) (applied int, err error)
}

// Write replaces or deletes one record.
type Write struct {
	Table, ID  string
	Text       []byte // nil deletes the record
	Previous   []byte // the record before; nil if there was none
	BestEffort bool   // a backend may skip the write if it fails

	result *tables // the records after this write
}

// Store holds two immutable versions of the records. Readers use the committed version and take no lock. A
// transaction starts from the pending version, which includes the transactions that are waiting for their commit.
type Store struct {
	backend   Backend
	committed atomic.Pointer[committedTables]
	observer  func(before, after View)

	mu      sync.Mutex   // held from Begin until End has queued the transaction, never during a commit
	pending *tables      // guarded by mu
	last    *transaction // guarded by mu; the end of the commit queue, or nil
}

type committedTables struct {
	*tables
	replaced chan struct{} // closed by the next commit
}

// transaction belongs to the goroutine that began it. Its successor reads err after done is closed.
type transaction struct {
	records       *tables
	writes        []Write
	beforePublish []func()
	afterCommit   []func()
	ended         bool
	err           error
	done          chan struct{}
}

// View gives access to the records of a store. A live view reads the latest committed version at each access, a
// pinned view keeps one version, and a view in a transaction also sees pending changes, including its own.
type View struct {
	store  *Store
	pinned *tables
	tx     *transaction
	nested bool // an outer Begin owns tx
}

// OpenStore loads all records and returns a live view. multiHost adds the tables of hosts and shared files.
func OpenStore(backend Backend, multiHost bool) (View, error) {
	all, err := loadTables(backend, multiHost)
	if err != nil {
		return View{}, err
	}
	s := &Store{backend: backend, pending: all}
	s.committed.Store(&committedTables{all, make(chan struct{})})
	return View{store: s}, nil
}

// Observe registers f to be called after each commit, in commit order. f must not block or begin a transaction.
// Observe must not be called while a transaction is in progress.
func (v View) Observe(f func(before, after View)) { v.store.observer = f }

// Changed returns a channel that the next commit closes.
func (v View) Changed() <-chan struct{} { return v.store.committed.Load().replaced }

func (v View) inTransaction() bool { return v.tx != nil && !v.tx.ended }

func (v View) current() *tables {
	switch {
	case v.inTransaction():
		return v.tx.records
	case v.pinned != nil:
		return v.pinned
	}
	return v.store.committed.Load().tables
}

// Pin returns a view of the current version, for several reads that must be consistent.
func (v View) Pin() View {
	if !v.inTransaction() {
		v.pinned = v.current()
	}
	return v
}

// InspectPending calls f with the pending version. No transaction runs meanwhile, and no commit is waited for. The
// pending changes may still fail, so f may use them only to withhold something.
func (v View) InspectPending(f func(pending View)) {
	v.store.mu.Lock()
	defer v.store.mu.Unlock()
	f(View{store: v.store, pinned: v.store.pending})
}

// Begin starts a transaction, or joins the one that v is in. The caller must defer End on the result. Until then it
// must not wait for a server or another host, and must write only through the result.
func (v View) Begin() View {
	if v.inTransaction() {
		v.nested = true
		return v
	}
	v.store.mu.Lock()
	return View{store: v.store, tx: &transaction{records: v.store.pending, done: make(chan struct{})}}
}

// End commits the transaction, or discards it if *err is set or the caller panics. It stores a failure in *err.
// Afterwards v is a live view.
//
// End waits for earlier transactions even if it has nothing to commit, because the caller's response may depend on
// their changes.
func (v View) End(err *error) {
	if v.nested {
		return
	}
	s, tx := v.store, v.tx
	tx.ended = true
	if reason := recover(); reason != nil {
		s.mu.Unlock()
		panic(reason)
	}
	previous, queued := s.last, *err == nil && len(tx.writes) > 0
	if queued {
		s.pending, s.last = tx.records, tx
	}
	s.mu.Unlock()

	if previous != nil {
		if <-previous.done; previous.err != nil {
			tx.err, *err = previous.err, fmt.Errorf("an earlier change could not be saved: %w", previous.err)
			close(tx.done)
			return
		}
	}
	if queued {
		*err = s.commit(tx)
	} else if *err == nil {
		runAll(tx.beforePublish)
		runAll(tx.afterCommit)
	}
}

var errCommitInterrupted = errors.New("the commit was interrupted by an internal error")

// commit is called for the head of the queue. If it fails, so do all transactions that are queued behind it.
func (s *Store) commit(tx *transaction) error {
	tx.err = errCommitInterrupted
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if tx.err != nil {
			s.pending, s.last = s.committed.Load().tables, nil
		}
		close(tx.done)
	}()
	applied, err := s.backend.Commit(tx.writes)
	if err != nil {
		if applied > 0 {
			s.publish(tx.writes[applied-1].result)
		}
		tx.err = err
		return err
	}
	runAll(tx.beforePublish)
	s.publish(tx.records)
	tx.err = nil
	runAll(tx.afterCommit)
	return nil
}

func (s *Store) publish(next *tables) {
	before := s.committed.Swap(&committedTables{next, make(chan struct{})})
	close(before.replaced)
	if s.observer != nil {
		s.observer(View{store: s, pinned: before.tables}, View{store: s, pinned: next})
	}
}

func runAll(hooks []func()) {
	for _, f := range hooks {
		f()
	}
}

// BeforePublish calls f when the transaction is durable, just before readers see it. Outside a transaction it calls
// f immediately. f must not begin a transaction.
func (v View) BeforePublish(f func()) {
	if v.inTransaction() {
		v.tx.beforePublish = append(v.tx.beforePublish, f)
	} else {
		f()
	}
}

// AfterCommit is like BeforePublish, but calls f when readers see the transaction.
func (v View) AfterCommit(f func()) {
	if v.inTransaction() {
		v.tx.afterCommit = append(v.tx.afterCommit, f)
	} else {
		f()
	}
}
