// A serverless Memcached cache with a real client.

package service

import (
	"crypto/tls"
	"errors"
	"testing"

	"github.com/bradfitz/gomemcache/memcache"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func (s *service) serverlessMemcached(name string) *memcache.Client {
	s.Helper()
	s.Must("CreateServerlessCache", "ServerlessCacheName="+name, "Engine=memcached")
	c := memcache.New(s.Serverless(name).Endpoint.String())
	c.Timeout, c.DialContext = harness.Patience, (&tls.Dialer{Config: s.trust()}).DialContext
	s.Cleanup(func() { _ = c.Close() })
	return c
}

func TestServerlessMemcached(t *testing.T) {
	t.Parallel()
	c := newService(t).serverlessMemcached("pages")
	if err := c.Set(&memcache.Item{Key: "visits", Value: []byte("1"), Flags: 7, Expiration: 3600}); err != nil {
		t.Fatal(err)
	}
	outdated, err := c.Get("visits")
	if err != nil {
		t.Fatal(err)
	}
	if n, err := c.Increment("visits", 41); n != 42 || err != nil {
		t.Errorf("incr: %d, %v", n, err)
	}
	if err := c.CompareAndSwap(outdated); !errors.Is(err, memcache.ErrCASConflict) {
		t.Errorf("cas after incr: %v", err)
	}
	items, err := c.GetMulti([]string{"visits", "missing"})
	if it := items["visits"]; err != nil || len(items) != 1 || it == nil || string(it.Value) != "42" || it.Flags != 7 {
		t.Errorf("get: %v, %v", items, err)
	}
}
