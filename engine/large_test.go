// Large requests, replies and messages: buffers are reused, and never while somebody still needs their bytes.

package engine

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// noise returns n bytes that depend on seed.
func noise(seed, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8)}).Read(b)
	return b
}

// blob returns a request with a body of n bytes, and its reply.
func blob(seed, n int) (request, reply string) {
	body := noise(seed, n)
	return fmt.Sprintf("blob %d\n%s", n, body), fmt.Sprintf("blob %d %x", n, checksum(body))
}

func (c *client) wantLine(want string) {
	c.Helper()
	if got := c.line(); got != want {
		c.Fatalf("got %.60q, want %.60q", got, want)
	}
}

func (c *client) wantBytes(want []byte) {
	c.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c.r, got); err != nil || !bytes.Equal(got, want) {
		c.Fatalf("%d bytes differ from what was sent, or are missing: %v", len(want), err)
	}
}

// received waits until the server has read so many bytes in all.
func (r *rig) received(total int) {
	r.Helper()
	r.eventually("the input is read", func() bool { return r.srv.Stats().BytesIn == int64(total) })
}

func TestLargeRequestsReuseTheirBuffers(t *testing.T) {
	bothPaths(t, func(t *testing.T, o Options) {
		c := start(t, o).dial()
		c.expect("settle", "settled")
		const size, n = 300 << 10, 40
		text, reply := blob(1, size)
		request := []byte(text)
		if used := allocated(func() {
			for range n {
				if _, err := c.Write(request); err != nil {
					t.Fatal(err)
				}
				c.wantLine(reply)
			}
		}); used > n*size/2 {
			t.Errorf("%d requests of %d bytes allocated %d bytes", n, size, used)
		}
		c.eventually("no buffer is held", func() bool { return c.srv.Stats().Buffers == 0 })
	})
}

// Connections take turns with pieces of random length, so that buffers keep changing hands. Some hang up halfway.
func TestLargeRequestsInPiecesStayApart(t *testing.T) {
	bothPaths(t, func(t *testing.T, o Options) {
		r, random := start(t, o), rand.New(rand.NewPCG(1, 2))
		type sender struct {
			*client
			unsent  string
			replies []string
		}
		senders, total := make([]*sender, 6), 0
		for i := range senders {
			s := &sender{client: r.dial(), unsent: "settle\n", replies: []string{"settled"}}
			for j, size := range []int{40 << 10, 700 << 10, 700 << 10, 10, 100 << 10, 9 << 10, 100 << 10} {
				request, reply := blob(i*16+j, size)
				s.unsent, s.replies = s.unsent+request, append(s.replies, reply)
			}
			senders[i] = s
		}
		for busy := true; busy; {
			busy = false
			for i, s := range senders {
				if i < 2 && len(s.unsent) < 1<<20 {
					s.Close()
					continue
				}
				n := min(len(s.unsent), 1<<(8+random.IntN(11)))
				s.send(s.unsent[:n])
				s.unsent, total, busy = s.unsent[n:], total+n, busy || n > 0
				r.received(total)
			}
		}
		for _, s := range senders[2:] {
			for _, reply := range s.replies {
				s.wantLine(reply)
			}
		}
		r.eventually("no buffer is held", func() bool { return r.srv.Stats().Buffers == 0 })
	})
}

// A connection that stalls must not keep a large buffer, even if one is idle and it has sent large requests before.
func TestStalledRequestHoldsAMultipleOfItsBytes(t *testing.T) {
	bothPaths(t, func(t *testing.T, o Options) {
		r := start(t, o)
		c := r.dial()
		c.expect("settle", "settled")
		request, reply := blob(1, 1<<20)
		c.send(request)
		c.wantLine(reply)
		sent := 0
		for _, upTo := range []int{20, 100, 5000, 20_000, 90_000} {
			c.send(request[sent:upTo])
			sent = upTo
			r.received(len("settle\n") + len(request) + sent)
			r.eventually("the buffer fits the input", func() bool {
				held := r.srv.Stats().Buffers
				return held >= int64(sent) && held <= int64(max(eagerFactor*sent*5/4, growFirst))
			})
		}
		c.send(request[sent:])
		c.wantLine(reply)
	})
}

// serveValues adds the request "value SEED". Its value is overwritten as soon as FinishReply has returned, as that of
// an item may be. The result counts the replies of which something was sent directly.
func serveValues(r *rig, size int) *atomic.Int64 {
	direct := new(atomic.Int64)
	r.engine.on("value", func(s *lineSession, w *Worker, arg string) {
		seed, _ := strconv.Atoi(arg)
		value, before := noise(seed, size), w.sent
		w.Out = append(w.Out, "head\n"...)
		s.conn.FinishReply(w, value, "tail\n")
		clear(value)
		if w.sent > before {
			direct.Add(1)
		}
	})
	return direct
}

func (c *client) wantValue(seed, size int) {
	c.Helper()
	c.wantLine("head")
	c.wantBytes(noise(seed, size))
	c.wantLine("tail")
}

func TestFinishReplyToSlowReaders(t *testing.T) {
	for _, size := range []int{DirectFrom, 1 << 20} {
		bothPaths(t, func(t *testing.T, o Options) {
			r := start(t, o)
			direct := serveValues(r, size)
			slow, gone := r.dial(), r.dial()
			n, requests := 12<<20/size, "" // more than the socket buffers hold
			for i := range n {
				requests += fmt.Sprintf("value %d\necho %d\n", i, i)
			}
			for _, c := range []*client{gone, slow} {
				c.expect("settle", "settled")
				c.send(requests)
				r.eventually("output is pending", func() bool { return r.srv.Stats().Buffers > 1<<20 })
				if c == gone {
					c.Close()
					r.eventually("its output is dropped", func() bool { return r.srv.Count() == 1 && r.srv.Stats().Buffers == 0 })
				}
			}
			for i := range n {
				slow.wantValue(i, size)
				slow.wantLine(strconv.Itoa(i))
			}
			if want := runtime.GOOS == "linux" && !o.Portable; (direct.Load() > 0) != want {
				t.Errorf("%d replies were sent directly", direct.Load())
			}
		})
	}
}

// The thread of a slow request loses its loop. What it has sent directly must not be sent again.
func TestFinishReplyInASlowTurn(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("no event loops on this system")
	}
	r := start(t, Options{HandOver: 2 * time.Millisecond})
	serveValues(r, DirectFrom)
	r.engine.on("stall", func(s *lineSession, _ *Worker, _ string) {
		for end := time.Now().Add(patience); !s.conn.has(flagHeld) && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
	})
	c := r.dial()
	c.expect("settle", "settled")
	c.send("value 1\nstall\nvalue 2\necho end\n")
	c.wantValue(1, DirectFrom)
	c.wantValue(2, DirectFrom)
	c.wantLine("end")
}

// Buffers of messages that a fast subscriber has sent must not be reused while a slow one still waits for them.
func TestComposedMessagesWaitForTheSlowestReader(t *testing.T) {
	bothPaths(t, func(t *testing.T, o Options) {
		r := start(t, o)
		fast, slow := r.dial(), r.dial()
		fast.expect("settle", "settled")
		slow.expect("settle", "settled")
		const n, size = 24, 500 << 10
		for i := range n {
			m := r.srv.CopyMessage(noise(i, size))
			r.srv.Conns(func(c *Conn) bool { return c.Send(m) })
			m.Release()
			fast.wantBytes(noise(i, size))
		}
		for i := range n {
			slow.wantBytes(noise(i, size))
		}
		r.eventually("no message is held", func() bool { return r.srv.Stats().Buffers == 0 })
	})
}

// BenchmarkLargeValue includes the client's time. "cachesrv bench sweep" measures the server alone.
func BenchmarkLargeValue(b *testing.B) {
	const size = 256 << 10
	value := noise(1, size)
	for _, way := range []string{"request", "copied reply", "direct reply"} {
		b.Run(way, func(b *testing.B) {
			e := &valueEngine{value: value, way: way}
			request, reply := []byte("?"), make([]byte, size)
			if way == "request" {
				request, reply = []byte(strings.Repeat("x", size)), reply[:1]
			}
			conn := dialEngine(b, e)
			b.SetBytes(size)
			b.ReportAllocs()
			for b.Loop() {
				if _, err := conn.Write(request); err != nil {
					b.Fatal(err)
				}
				if _, err := io.ReadFull(conn, reply); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// valueEngine answers a value with a byte, or a byte with a value.
type valueEngine struct {
	pingEngine
	pingSession
	value []byte
	way   string
	conn  *Conn
}

func (e *valueEngine) Open(c *Conn) Session {
	e.conn = c
	c.Settled()
	return e
}

func (e *valueEngine) Want() int { return len(e.value) }

func (e *valueEngine) Feed(w *Worker, in []byte) int {
	switch {
	case e.way == "direct reply":
		e.conn.FinishReply(w, e.value, "")
	case e.way == "copied reply":
		w.Out = append(w.Out, e.value...)
	case len(in) < len(e.value):
		return 0
	default:
		w.Out = append(w.Out, '+')
	}
	return len(in)
}

func dialEngine(b *testing.B, e Engine) net.Conn {
	s, err := NewServer(nil, e, Options{Log: hclog.NewNullLogger()})
	if err != nil {
		b.Fatal(err)
	}
	if err := s.Listen("tcp", "127.0.0.1:0", 0); err != nil {
		b.Fatal(err)
	}
	go func() { _ = s.Serve() }()
	b.Cleanup(func() { _ = s.Shutdown(context.Background()) })
	conn, err := net.Dial("tcp", s.Addrs()[0].String())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { conn.Close() })
	return conn
}
