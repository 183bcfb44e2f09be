//go:build linux

// Costly commands from 16 clients at once, against a server that is nearly full.

package memory

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const (
	clients = 16

	// A container of 128 MB with the default maxmemory.
	commandsContainer = 128 * mb
	commandsMaxmemory = commandsContainer * 3 / 4
)

// parseRequest returns the commands of a fixture's request for one client. In a script, "_" stands for a space.
func parseRequest(request string, client int) (commands [][]string) {
	for command := range strings.SplitSeq(strings.ReplaceAll(strings.TrimPrefix(request, "*"), "#", strconv.Itoa(client)), ";") {
		words := strings.Fields(command)
		if strings.HasPrefix(words[0], "eval") {
			words[1] = strings.ReplaceAll(words[1], "_", " ")
		}
		commands = append(commands, words)
	}
	return commands
}

func infoNumber(t *testing.T, c *harness.Conn, field string) int64 {
	t.Helper()
	_, rest, _ := strings.Cut(c.Do("info", "memory", "stats").Str, "\n"+field+":")
	text, _, _ := strings.Cut(rest, "\r")
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatalf("INFO %s: %v", field, err)
	}
	return n
}

// load gives the server a fixture's data, and strings up to 8 MB below commandsMaxmemory, which leaves room for results.
func (f *fixture) load(t *testing.T, s *harness.Server) *harness.Conn {
	t.Helper()
	c := s.Dial(t)
	for _, script := range f.fill {
		if r := c.Do("eval", script, "0"); r.IsError() {
			t.Fatalf("%s: %v", script, r)
		}
	}
	value := strings.Repeat("v", 64<<10-100)
	for i := range (commandsMaxmemory - 8*mb - infoNumber(t, c, "used_memory")) >> 16 {
		c.Do("set", fmt.Sprint("ballast:", i), value)
	}
	return c
}

// skipReply reads a reply without keeping it, and fails on an error reply.
func skipReply(r *bufio.Reader) error {
	for left := 1; left > 0; left-- {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return err
		}
		switch n, _ := strconv.Atoi(string(line[1 : len(line)-2])); {
		case line[0] == '-':
			return fmt.Errorf("%s", line)
		case line[0] == '*':
			left += max(n, 0)
		case line[0] == '$' && n >= 0:
			if _, err := io.CopyN(io.Discard, r, int64(n)+2); err != nil {
				return err
			}
		}
	}
	return nil
}

// forgetPeak sets the server's peak to its current memory.
func forgetPeak(t *testing.T, s *harness.Server) {
	t.Helper()
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", s.Pid()), []byte("5"), 0); err != nil {
		t.Fatal(err)
	}
}

// peakDuring sends a request from all clients before any of them reads, and returns the server's peak memory.
func peakDuring(t *testing.T, s *harness.Server, request string) int64 {
	t.Helper()
	conns := make([]*harness.Conn, clients)
	for i := range conns {
		conns[i] = s.Dial(t)
		defer conns[i].Close()
	}
	conns[0].Do("memory", "purge")
	forgetPeak(t, s)
	for i, c := range conns {
		for _, words := range parseRequest(request, i) {
			c.Send(harness.Command(words...))
		}
	}
	var readers sync.WaitGroup
	for _, c := range conns {
		readers.Go(func() {
			_ = c.SetReadDeadline(time.Now().Add(harness.Patience))
			for range parseRequest(request, 0) {
				if err := skipReply(c.R); err != nil {
					t.Errorf("%s on %s: %v", request, s.Name, err)
					return
				}
			}
		})
	}
	readers.Wait()
	return peak(t, s)
}

// measure runs some requests of a fixture, and checks that the server stays in its container and evicts nothing.
func (f *fixture) measure(t *testing.T, requests []string) (peaks []int64) {
	s := harness.Redis(t, "--save=", fmt.Sprint("--maxmemory=", commandsMaxmemory), "--maxmemory-policy=allkeys-lru")
	c := f.load(t, s)
	for _, request := range requests {
		before := infoNumber(t, c, "evicted_keys")
		got := peakDuring(t, s, request)
		if evicted := infoNumber(t, c, "evicted_keys") - before; got > commandsContainer || evicted > 0 {
			t.Errorf("%s: peak of %d MB in a container of %d MB, and %d keys evicted", request, got/mb, commandsContainer/mb, evicted)
		}
		harness.Eventually(t, harness.Patience, "the working memory is released", func() (bool, string) {
			used := infoNumber(t, c, "working_memory_used")
			return used == 0, fmt.Sprint(used)
		})
		peaks = append(peaks, got)
	}
	return peaks
}

// The short form of TestCommandsBesideValkey.
func TestConcurrentCommandsStayInTheContainer(t *testing.T) {
	for _, f := range fixtures {
		var short []string
		for _, request := range f.requests {
			if request[0] == '*' {
				short = append(short, request)
			}
		}
		if len(short) > 0 {
			t.Run(f.name, func(t *testing.T) { f.measure(t, short) })
		}
	}
}

// Requests that are still arriving take turns too.
func TestLargeRequestsStayInTheContainer(t *testing.T) {
	value := strings.Repeat("v", 4*mb)
	for _, e := range []struct {
		name, request, reply string
		start                func(testing.TB, ...string) *harness.Server
		args                 []string
	}{
		{"redis", harness.Command("set", "k", value), "+OK\r\n", harness.Redis, []string{"--save="}},
		{"memcached", fmt.Sprintf("set k 0 0 %d\r\n%s\r\n", len(value), value), "STORED\r\n", harness.Memcached, []string{"--item-size-max=8mb"}},
	} {
		t.Run(e.name, func(t *testing.T) {
			s := e.start(t, append(e.args, fmt.Sprint("--maxmemory=", commandsMaxmemory))...)
			conns := make([]*harness.Conn, clients)
			for i := range conns {
				conns[i] = s.Dial(t)
				conns[i].Ask(e.request, e.reply)
			}
			forgetPeak(t, s)
			before := peak(t, s)
			var senders sync.WaitGroup
			for _, c := range conns {
				senders.Go(func() {
					_ = c.SetWriteDeadline(time.Now().Add(harness.Patience))
					if _, err := io.WriteString(c, e.request); err != nil {
						t.Error(err)
					}
				})
			}
			senders.Wait()
			for _, c := range conns {
				c.Expect(e.reply)
			}
			if grown := peak(t, s) - before; grown > commandsContainer-commandsMaxmemory {
				t.Errorf("%d requests of 4 MB took %d MB", clients, grown/mb)
			} else {
				t.Logf("they took %d MB", grown/mb)
			}
		})
	}
}

func TestRefusedRangeTakesNoMemory(t *testing.T) {
	s := harness.Redis(t, "--save=", "--maxmemory=24mb")
	c := s.Dial(t)
	c.Do("ts.add", "t", "1", "1", "labels", "l", "v")
	c.Do("ts.add", "t", "9000000000000000000", "1")
	for _, request := range []string{"ts.range t - + aggregation sum 1 empty", "ts.mrange - + aggregation sum 1 empty filter l=v groupby l reduce sum"} {
		stop := watchPeak(t, s) // the server has only just started
		r := c.Do(strings.Fields(request)...)
		if most := stop(); !r.IsError() || most > 24*mb {
			t.Errorf("%s: %v, with a peak of %d MB", request, r, most/mb)
		}
	}
}

// A client that does not read its reply keeps the turn for a second, and then has an ordinary output buffer.
func TestStalledReaderGivesUpItsTurn(t *testing.T) {
	s := harness.Redis(t, "--save=", fmt.Sprint("--maxmemory=", commandsMaxmemory))
	c, stalled := s.Dial(t), s.Dial(t)
	const size = 30 * mb // more than socket buffers take
	c.Do("setrange", "big", strconv.Itoa(size-1), "x")
	stalled.Send(harness.Command("get", "big"))
	stalled.Expect(fmt.Sprintf("$%d\r\n", size))
	if got := len(c.Do("get", "big").Str); got != size {
		t.Fatalf("got %d bytes", got)
	}
	harness.Eventually(t, harness.Patience, "the unread reply counts toward maxmemory", func() (bool, string) {
		buffers, working := infoNumber(t, c, "mem_clients_normal"), infoNumber(t, c, "working_memory_used")
		return buffers > size/2 && working == 0, fmt.Sprint(buffers, working)
	})
}
