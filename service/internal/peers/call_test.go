//go:build linux

// Calls between regions: authentication, errors, limits and the choice of a host.

package peers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const greet Method[string, string] = "test.greet"

// serveGreetings returns the number of calls that r has executed.
func serveGreetings(r *testRegion) *atomic.Int32 {
	calls := &atomic.Int32{}
	greet.Handle(r, func(_ context.Context, from string, in *string) (*string, error) {
		calls.Add(1)
		switch *in {
		case "fault":
			return nil, fmt.Errorf("wrapped: %w", api.ReplicationGroupNotFoundFault.New("no such group"))
		case "error":
			return nil, errors.New("disk full")
		case "deposed":
			return nil, records.ErrDeposed
		case "panic":
			panic("broken")
		case "large":
			return new(strings.Repeat("x", maxMessage)), nil
		}
		return new(*in + " from " + from), nil
	})
	return calls
}

func TestCallsCarryTheRegionOfTheCaller(t *testing.T) {
	us, eu := pairedRegions(t)
	ap := newRegion(t, "ap-south-1")
	ap.trust(t, eu)
	eu.trust(t, ap)
	serveGreetings(eu)
	for _, from := range []*testRegion{us, ap} {
		out, err := greet.Call(t.Context(), from, eu.Region, new("hello"))
		if err != nil || *out != "hello from "+from.Region {
			t.Fatalf("call from %s: %v, %v", from.Region, out, err)
		}
	}
	if _, err := us.Ping(t.Context(), ap.Region); !errors.Is(err, ErrNotPaired) {
		t.Errorf("pairing is transitive: %v", err)
	}
}

func TestErrorsOfCalls(t *testing.T) {
	us, eu := pairedRegions(t)
	serveGreetings(eu)
	for _, c := range []struct {
		in, want    string
		unreachable bool
	}{
		{"error", "disk full", false},
		{"panic", "internal error", false},
		{"large", "at most 1048576 bytes", false},
		{strings.Repeat("x", maxMessage), "at most 1048576 bytes", false},
		{"deposed", "leader is changing", true},
	} {
		_, err := greet.Call(t.Context(), us, eu.Region, &c.in)
		if fault := (*api.Error)(nil); err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, ErrUnreachable) != c.unreachable || errors.As(err, &fault) {
			t.Errorf("%.10s: %v", c.in, err)
		}
	}
	_, err := greet.Call(t.Context(), us, eu.Region, new("fault"))
	if fault := (*api.Error)(nil); !errors.As(err, &fault) || *fault != *api.ReplicationGroupNotFoundFault.New("no such group") {
		t.Errorf("an API error arrived as %#v", err)
	}
	if _, err := greet.Call(t.Context(), eu, us.Region, new("")); err == nil || !strings.Contains(err.Error(), "does not support") {
		t.Errorf("unknown method: %v", err)
	}
	eu.stop()
	if _, err := greet.Call(t.Context(), us, eu.Region, new("")); !errors.Is(err, ErrUnreachable) {
		t.Errorf("call to a stopped region: %v", err)
	}
}

func TestOnlyPairedKeysAreAccepted(t *testing.T) {
	us, eu := pairedRegions(t)
	calls := serveGreetings(eu)
	refused := func(what string, from *testRegion, region string) {
		t.Helper()
		before := calls.Load()
		if _, err := greet.Call(t.Context(), from, region, new("")); !errors.Is(err, ErrUnreachable) || calls.Load() != before {
			t.Errorf("%s: %v", what, err)
		}
	}
	rebuilt := newRegion(t, us.Region)
	rebuilt.trust(t, eu)
	refused("a caller with the name of a paired region and another key", rebuilt, eu.Region)

	confused := newRegion(t, "ap-south-1")
	eu.trust(t, confused)
	confused.trust(t, us, eu.Address)
	refused("a listener with another key", confused, us.Region)

	check(t, confused.Records.Regions().Put("eu-north-1", &records.Region{Name: "eu-north-1", Fingerprint: eu.Fingerprint(), Addresses: eu.Addresses()}))
	refused("a listener with another name", confused, "eu-north-1")

	_, err := greet.Call(t.Context(), us, eu.Region, new(""))
	check(t, err)
	check(t, eu.Records.Regions().Remove(us.Region))
	refused("a connection that outlived its pairing", us, eu.Region)
}

func TestLinkWorksAsSoonAsBothSidesArePaired(t *testing.T) {
	us, eu := newRegion(t, "us-east-1"), newRegion(t, "eu-west-1")
	us.trust(t, eu)
	var refused sync.WaitGroup
	for range 8 {
		refused.Go(func() {
			if _, err := us.Ping(t.Context(), eu.Region); !errors.Is(err, ErrUnreachable) {
				t.Errorf("before the other side is paired: %v", err)
			}
		})
	}
	refused.Wait()
	eu.trust(t, us)
	_, err := us.Ping(t.Context(), eu.Region)
	check(t, err)
}

func TestCancelingACallCancelsItsHandler(t *testing.T) {
	us, eu := pairedRegions(t)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	greet.Handle(eu, func(ctx context.Context, _ string, _ *string) (*string, error) {
		cancel()
		<-ctx.Done()
		ended <- ctx.Err()
		return nil, ctx.Err()
	})
	if _, err := greet.Call(ctx, us, eu.Region, new("")); !errors.Is(err, ErrUnreachable) {
		t.Fatal(err)
	}
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestDialSkipsLostHosts(t *testing.T) {
	us, eu := pairedRegions(t)
	us.trust(t, eu, silentAddress(t), us.Address, eu.Address)
	conn, err := us.dial(t.Context(), "tcp", eu.Fingerprint()+".0:443")
	check(t, err)
	conn.Close()
	if order := us.dialOrder(us.Records.Regions().Rows[eu.Region]); order[0] != eu.Address || len(order) != 3 {
		t.Errorf("the next order is %v", order)
	}
}

func TestRegionsAnnounceTheirHosts(t *testing.T) {
	us, eu := pairedRegions(t)
	added := silentAddress(t)
	known := func() bool { return slices.Contains(us.Records.Regions().Rows[eu.Region].Addresses, added) }
	check(t, eu.Records.Hosts().Put("2", &records.Host{PeerAddress: added}))
	us.await(t, known)
	change(t, us.Records.Regions(), eu.Region, func(r *records.Region) { r.Addresses = []string{eu.Address} })
	us.await(t, known)

	us.trust(t, eu, eu.Address)
	_, err := announceMethod.Call(t.Context(), eu, us.Region, &announcement{[]string{added}})
	if check(t, err); known() {
		t.Error("fixed addresses were replaced")
	}
}

func TestFixedAddressesApplyAtOnce(t *testing.T) {
	us, eu := pairedRegions(t)
	_, err := us.Ping(t.Context(), eu.Region)
	check(t, err)
	us.trust(t, eu, us.Address)
	if _, err := us.Ping(t.Context(), eu.Region); err == nil || !strings.Contains(err.Error(), "not the paired one") {
		t.Errorf("with a wrong address: %v", err)
	}
}

func TestAdvertisedAddress(t *testing.T) {
	for listen, want := range map[string]string{"": "", ":4568": "eu.example:4568", "[::]:1": "eu.example:1", "0.0.0.0:1": "eu.example:1", "[fd00::1]:2": "[fd00::1]:2"} {
		if got := AdvertisedAddress(listen, "eu.example"); got != want {
			t.Errorf("%q is advertised as %q, want %q", listen, got, want)
		}
	}
}
