package client

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestContextEndsABlockedRequest(t *testing.T) {
	ours, theirs := net.Pipe()
	defer theirs.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	l := NewConn(ctx, "node:1", ours, time.Hour)
	defer l.Close()
	harness.Go(func() { // a server that never replies
		_, _ = theirs.Read(make([]byte, 100))
		cancel()
	})
	for range 2 {
		if _, err := l.Do("PING"); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	}
}

func TestEachAddressHasItsOwnServerName(t *testing.T) {
	o := Options{TLS: &tls.Config{}}
	if a, b := o.TLSFor("a.example:1"), o.TLSFor("[::1]:1"); a.ServerName != "a.example" || b.ServerName != "::1" {
		t.Errorf("got %q and %q", a.ServerName, b.ServerName)
	}
	if c := (Options{}).TLSFor("a.example:1"); c != nil {
		t.Errorf("without TLS: %v", c)
	}
}
