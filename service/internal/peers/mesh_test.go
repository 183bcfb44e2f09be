//go:build linux

// Regions for tests, with real listeners and records in memory.

package peers

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// noBackend stores nothing.
type noBackend struct{}

func (noBackend) Load(string) (map[string][]byte, error) { return nil, nil }

func (noBackend) Commit(writes []records.Write) (int, error) { return len(writes), nil }

type testRegion struct {
	*Mesh
	listeners *Listeners
	stop      func()
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRegion(t testing.TB, name string) *testRegion {
	view, err := records.OpenStore(noBackend{}, false)
	check(t, err)
	l, err := Listen("127.0.0.1:0", hclog.NewNullLogger())
	check(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	r := &testRegion{listeners: l}
	r.Mesh = New(ctx, Options{Region: name, Address: l.peer.Addr().String(), Records: view, Log: l.log, DialNode: echoNode})
	r.Prepare()
	var running sync.WaitGroup
	running.Go(r.Run)
	l.Start(r.Serve)
	r.stop = func() {
		cancel()
		running.Wait()
		l.Close()
	}
	t.Cleanup(r.stop)
	return r
}

// trust pairs one direction. Without addresses, those of the other region are used and may be announced.
func (r *testRegion) trust(t testing.TB, other *testRegion, addresses ...string) {
	paired := &records.Region{Name: other.Region, Fingerprint: other.Fingerprint(), Addresses: addresses, FixedAddresses: addresses != nil}
	if addresses == nil {
		paired.Addresses = other.Addresses()
	}
	check(t, r.Records.Regions().Put(paired.Name, paired))
}

func pairedRegions(t testing.TB) (us, eu *testRegion) {
	us, eu = newRegion(t, "us-east-1"), newRegion(t, "eu-west-1")
	us.trust(t, eu)
	eu.trust(t, us)
	return us, eu
}

// await waits for a commit after which done is true.
func (r *testRegion) await(t testing.TB, done func() bool) {
	t.Helper()
	for timeout := time.After(time.Minute); ; {
		changed := r.Records.Changed()
		if done() {
			return
		}
		select {
		case <-changed:
		case <-timeout:
			t.Fatal("the records did not change as expected")
		}
	}
}

// silentAddress returns an address that completes TCP handshakes and never responds.
func silentAddress(t testing.TB) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { l.Close() })
	return l.Addr().String()
}
