//go:build linux

// Transactions: their order, their failures, and what readers see meanwhile.

package records

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
)

// gatedBackend blocks each commit until the test sends its outcome.
type gatedBackend struct {
	outcome chan error
	log     []string
}

func (*gatedBackend) Load(string) (map[string][]byte, error) { return nil, nil }

func (b *gatedBackend) Commit(writes []Write) (int, error) {
	if err := <-b.outcome; err != nil {
		return 0, err
	}
	for _, w := range writes {
		var u User
		if err := json.Unmarshal(w.Text, &u); err != nil {
			return 0, err
		}
		b.log = append(b.log, u.Access)
	}
	return len(writes), nil
}

func openStore(t *testing.T, backend Backend) View {
	t.Helper()
	v, err := OpenStore(backend, false)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func accessOf(v View) string { return cmp.Or(v.Users().Rows["ann"], &User{}).Access }

// appendAsync starts a read-modify-write transaction, and returns once that is blocked or has ended.
func appendAsync(v View, suffix string, hook func()) <-chan error {
	result := make(chan error, 1)
	go func() {
		result <- func() (err error) {
			tx := v.Begin()
			defer tx.End(&err)
			tx.AfterCommit(hook)
			if suffix == "" {
				return nil
			}
			return tx.Users().Put("ann", &User{Access: accessOf(tx) + suffix})
		}()
	}()
	synctest.Wait()
	return result
}

func TestSlowCommitHoldsNoLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := &gatedBackend{outcome: make(chan error)}
		v, hooks := openStore(t, backend), ""
		var results []<-chan error
		for _, suffix := range []string{"a", "b", "c"} {
			results = append(results, appendAsync(v, suffix, func() { hooks += suffix }))
		}
		readOnly := appendAsync(v, "", func() {})
		v.InspectPending(func(pending View) {
			if got := accessOf(pending); got != "abc" {
				t.Errorf("pending is %q: a transaction was blocked by the first commit", got)
			}
		})
		for i, result := range results {
			if got, want := accessOf(v), "abc"[:i]; got != want || hooks != want || len(result) != 0 || len(readOnly) != 0 {
				t.Fatalf("before commit %d: readers see %q, hooks %q, acknowledged %d and %d", i, got, hooks, len(result), len(readOnly))
			}
			backend.outcome <- nil
			if err := <-result; err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		if err := <-readOnly; err != nil || accessOf(v) != "abc" || !slices.Equal(backend.log, []string{"a", "ab", "abc"}) {
			t.Errorf("committed %q, readers see %q, %v", backend.log, accessOf(v), err)
		}
	})
}

func TestFailedCommitFailsItsDependents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend, noQuorum := &gatedBackend{outcome: make(chan error)}, errors.New("no quorum")
		v := openStore(t, backend)
		never := func() { t.Error("the hook of a failed transaction ran") }
		first := appendAsync(v, "a", func() {})
		failing := []<-chan error{appendAsync(v, "b", never), appendAsync(v, "c", never), appendAsync(v, "", never)}
		backend.outcome <- nil
		backend.outcome <- noQuorum
		for i, result := range failing {
			if err := <-result; !errors.Is(err, noQuorum) {
				t.Errorf("transaction %d: %v", i, err)
			}
		}
		next := appendAsync(v, "d", func() {})
		backend.outcome <- nil
		if err := errors.Join(<-first, <-next); err != nil || !slices.Equal(backend.log, []string{"a", "ad"}) || accessOf(v) != "ad" {
			t.Errorf("committed %q, readers see %q, %v", backend.log, accessOf(v), err)
		}
	})
}

func TestAbortedTransactionLeavesNothing(t *testing.T) {
	for _, abort := range []func() error{func() error { return errors.New("refused") }, func() error { panic("bug") }} {
		backend := FileBackend{Dir: t.TempDir()}
		v := openStore(t, backend)
		err := engine.Catch("transaction", hclog.NewNullLogger(), func() (err error) {
			tx := v.Begin()
			defer tx.End(&err)
			tx.BeforePublish(func() { t.Error("the hook of an aborted transaction ran") })
			return errors.Join(tx.Users().Put("ann", &User{Access: "a"}), abort())
		})
		if next := v.Users().Put("bob", &User{}); err == nil || next != nil || accessOf(v)+accessOf(openStore(t, backend)) != "" {
			t.Errorf("%v, then %v; readers see %q", err, next, accessOf(v))
		}
	}
}

func TestConcurrentChangesAreNotLost(t *testing.T) {
	backend := &gatedBackend{outcome: make(chan error)}
	close(backend.outcome)
	v := openStore(t, backend)
	if err := v.Users().Put("ann", &User{}); err != nil {
		t.Fatal(err)
	}
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			for range 25 {
				u, err := v.Users().Change("ann", func(u *User) error { u.Access += "x"; return nil })
				if err != nil || len(accessOf(v)) < len(u.Access) {
					t.Errorf("an acknowledged change is not visible: %v", err)
				}
			}
		})
	}
	writers.Wait()
	for i, access := range backend.log {
		if len(access) != i {
			t.Fatalf("commit %d has %d changes", i, len(access))
		}
	}
	if len(accessOf(v)) != 200 {
		t.Errorf("%d of 200 changes", len(accessOf(v)))
	}
}

func TestFileBackendWithAFailingWrite(t *testing.T) {
	for bestEffort, want := range map[bool]string{false: "old", true: "new"} {
		backend := FileBackend{Dir: t.TempDir(), Log: hclog.NewNullLogger()}
		v := openStore(t, backend)
		if err := v.Users().Put("ann", &User{Access: "old"}); err != nil {
			t.Fatal(err)
		}
		err := func() (err error) {
			tx := v.Begin()
			defer tx.End(&err)
			topics := tx.Topics()
			if bestEffort {
				topics = topics.BestEffort()
			}
			return errors.Join(tx.Users().Put("ann", &User{Access: "new"}), topics.Put("no/such/directory", &Topic{}))
		}()
		if stored := accessOf(openStore(t, backend)); (err == nil) != bestEffort || accessOf(v) != want || stored != want {
			t.Errorf("best effort %t: %q in memory, %q on disk, %v", bestEffort, accessOf(v), stored, err)
		}
	}
}
