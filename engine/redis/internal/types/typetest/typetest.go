// Package typetest runs commands against a Redis engine without a network, for the tests of a family. The engine
// imports the families, so those tests are in the family's external test package.
package typetest

import (
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Client is a client of an engine over a small store, whose clock stands still until the test advances it.
type Client struct {
	Store    *core.Store
	Settings *config.Settings
	Now      atomic.Int64 // Unix time in ms

	t       testing.TB
	server  *redis.Engine
	session engine.Session
	worker  *engine.Worker
}

// New starts an engine that is closed at the end of the test.
func New(t testing.TB) *Client {
	t.Helper()
	c := &Client{t: t, Settings: config.Defaults(config.Redis)}
	c.Now.Store(1_700_000_000_000)
	c.Settings.Note("dir", t.TempDir())
	var err error
	if c.Store, err = core.Open(core.Options{Shards: 64, Now: c.Now.Load, NoActiveSweep: true}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Store.Close() })
	e, err := redis.New(c.Store, c.Settings, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	c.server, c.session, c.worker = e, e.Open(&engine.Conn{ID: 1}), &engine.Worker{Tx: c.Store.NewTx()}
	return c
}

// Second returns another client of the same engine, which reports to t. The clock stays that of c.
func (c *Client) Second(t testing.TB) *Client {
	return &Client{
		Store: c.Store, Settings: c.Settings, t: t,
		server: c.server, session: c.server.Open(&engine.Conn{ID: 2}), worker: &engine.Worker{Tx: c.Store.NewTx()},
	}
}

// Do runs one command, which must not block, and returns its reply as it would be sent.
func (c *Client) Do(words ...string) string {
	c.t.Helper()
	request := resp.AppendArray(nil, len(words))
	for _, w := range words {
		request = resp.AppendBulkString(request, w)
	}
	c.worker.Out = c.worker.Out[:0]
	if n := c.session.Feed(c.worker, request); n != len(request) {
		c.t.Fatalf("%.200q: the engine took %d of %d bytes", words, n, len(request))
	}
	return string(c.worker.Out)
}

// Want runs a command and fails the test unless it gets the reply.
func (c *Client) Want(reply string, words ...string) {
	c.t.Helper()
	if got := c.Do(words...); got != reply {
		c.t.Errorf("%.200q: got %.200q, want %.200q", words, got, reply)
	}
}
