//go:build linux

// Counters, and the ECPU limit.

package gateway

import (
	"sync/atomic"
	"time"
)

// Kind classifies a request for the latency metrics.
type Kind uint8

const (
	Other Kind = iota
	Read
	Write
)

// ecpuBytes is the traffic of one ECPU. A request costs its bytes and those of its reply, and at least one ECPU. CPU
// time is not charged.
const ecpuBytes = 1024

// burst is how far the consumption may run ahead of the limit.
const burst = time.Second

type meter struct {
	connections, rejected        atomic.Int64
	bytesIn, bytesOut            atomic.Int64
	commands, errors, retried    atomic.Int64
	charged, throttled           atomic.Int64 // charged is in bytes
	succeeded, latency           [Write + 1]atomic.Int64
	authFailures                 atomic.Int64
	iamExpirations, iamThrottled atomic.Int64

	// paidUntil is the time, since the gateway's start, by which the limit will have allowed all that was consumed.
	paidUntil atomic.Int64
}

// spend consumes bytes at a rate of perSecond ECPUs. If mayRefuse is set and the burst is used up, it consumes nothing
// and returns false.
func (m *meter) spend(now time.Duration, bytes, perSecond int, mayRefuse bool) bool {
	cost := int64(float64(bytes) / ecpuBytes / float64(perSecond) * float64(time.Second))
	for {
		paid := m.paidUntil.Load()
		if mayRefuse && paid-int64(now) >= int64(burst) {
			return false
		}
		if m.paidUntil.CompareAndSwap(paid, max(paid, int64(now))+cost) {
			return true
		}
	}
}

// Stats are the counters of a gateway since its start.
type Stats struct {
	Uptime                                       time.Duration
	MaxClients                                   int
	Clients, TotalClients, RejectedClients       int64
	BytesIn, BytesOut                            int64
	Commands, Errors, Retried, Throttled         int64
	ECPUs                                        float64
	Reads, ReadMicros, Writes, WriteMicros       int64 // of successful requests
	AuthFailures, IAMExpirations, IAMThrottlings int64
}

// Stats returns the gateway's counters.
func (g *Gateway) Stats() Stats {
	g.mu.Lock()
	clients := len(g.clients)
	g.mu.Unlock()
	m := &g.meter
	return Stats{
		Uptime: time.Since(g.started), MaxClients: g.settings.Load().MaxClients,
		Clients: int64(clients), TotalClients: m.connections.Load(), RejectedClients: m.rejected.Load(),
		BytesIn: m.bytesIn.Load(), BytesOut: m.bytesOut.Load(),
		Commands: m.commands.Load(), Errors: m.errors.Load(), Retried: m.retried.Load(), Throttled: m.throttled.Load(),
		ECPUs: float64(m.charged.Load()) / ecpuBytes,
		Reads: m.succeeded[Read].Load(), ReadMicros: m.latency[Read].Load() / 1000,
		Writes: m.succeeded[Write].Load(), WriteMicros: m.latency[Write].Load() / 1000,
		AuthFailures: m.authFailures.Load(), IAMExpirations: m.iamExpirations.Load(), IAMThrottlings: m.iamThrottled.Load(),
	}
}

// Admit takes the first ECPU of a request, before it runs. If it returns false, the request is throttled: it must be
// answered with an error, and not be charged.
func (c *Client) Admit() bool {
	m, limit := &c.g.meter, c.g.settings.Load().ECPUPerSecond
	if limit == 0 || m.spend(c.received.Sub(c.g.started), ecpuBytes, limit, true) {
		return true
	}
	// c.received saves reading the clock, but is too early for a request that has waited behind a slow one.
	if m.spend(time.Since(c.g.started), ecpuBytes, limit, true) {
		return true
	}
	m.throttled.Add(1)
	return false
}

// Charge accounts for an admitted request that has been answered. bytes is the size of the request and its reply.
func (c *Client) Charge(kind Kind, bytes int, ok bool) {
	m := &c.g.meter
	m.commands.Add(1)
	m.charged.Add(int64(max(bytes, ecpuBytes)))
	if limit := c.g.settings.Load().ECPUPerSecond; limit > 0 && bytes > ecpuBytes {
		m.spend(c.received.Sub(c.g.started), bytes-ecpuBytes, limit, false)
	}
	if !ok {
		m.errors.Add(1)
	} else if kind != Other {
		m.succeeded[kind].Add(1)
		m.latency[kind].Add(int64(time.Since(c.received)))
	}
}

// chargeQueued accounts for a command of a transaction that has been admitted.
func (c *Client) chargeQueued(bytes int) {
	if limit := c.g.settings.Load().ECPUPerSecond; limit > 0 {
		c.g.meter.spend(c.received.Sub(c.g.started), ecpuBytes, limit, false)
	}
	c.Charge(Other, bytes, true)
}
