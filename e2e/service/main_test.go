// A network of its own for the tests, a service, and those who call it.

package service

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestMain(m *testing.M) { harness.MainApart(m, "ip", "link") }

// service is a running `cachesrv service`, which can be killed and started again.
type service struct {
	*testing.T
	harness.Caches
	dir       string
	addresses string
	program   string
	args      []string // more of them
	process   *exec.Cmd
	log       *harness.Output
}

// networks keeps the endpoints of services that run beside each other apart.
var networks = make(chan int, 1)

func init() { networks <- 10 }

func newService(t *testing.T, args ...string) *service {
	t.Helper()
	harness.NeedApart(t)
	n := <-networks
	networks <- n + 1
	s := &service{T: t, Caches: harness.Caches{T: t, At: fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))}, dir: t.TempDir(), addresses: fmt.Sprintf("127.%d.0.0/16", n), program: harness.Bin(t), args: args, log: &harness.Output{}}
	t.Cleanup(func() {
		s.kill()
		if out, err := exec.Command(harness.Bin(t), "service", "stop", "--dir="+s.dir).CombinedOutput(); err != nil {
			t.Errorf("service stop: %v: %s", err, out)
		}
		said := s.log.String()
		outputs, _ := filepath.Glob(s.dir + "/nodes/*/output")
		for _, path := range outputs {
			text, _ := os.ReadFile(path)
			said += string(text)
		}
		if strings.Contains(said, "DATA RACE") || strings.Contains(said, "panic") {
			t.Error("the log tells of a race or a panic")
		}
		if t.Failed() {
			t.Log(said)
		}
	})
	s.start()
	return s
}

func (s *service) start() {
	s.Helper()
	s.process = exec.Command(s.program, append([]string{"service", "--dir=" + s.dir, "--listen=" + s.At, "--addresses=" + s.addresses}, s.args...)...)
	s.process.Stdout, s.process.Stderr = s.log, s.log
	s.process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := s.process.Start(); err != nil {
		s.Fatal(err)
	}
	harness.Eventually(s, harness.Patience, "the API answers", func() (bool, string) {
		_, err := s.Ask("DescribeReplicationGroups")
		return err == nil, fmt.Sprint(err, s.log)
	})
}

// kill ends the service as kill -9 does.
func (s *service) kill() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait()
		s.process = nil
	}
}

type (
	endpoint = harness.Endpoint
	group    = harness.ReplicationGroup
)

// client is a real one of a cache.
func (s *service) client(at endpoint) *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: at.String(), Protocol: 2, DialTimeout: harness.Patience, ReadTimeout: harness.Patience, MaxRetries: -1})
	s.Cleanup(func() { _ = c.Close() })
	return c
}

func (s *service) set(at endpoint, key, value string) {
	s.Helper()
	if err := s.client(at).Set(context.Background(), key, value, 0).Err(); err != nil {
		s.Fatalf("SET at %s: %v", at, err)
	}
}

// eventually waits until a key has a value at an endpoint.
func (s *service) eventually(at endpoint, key, value string) {
	s.Helper()
	c := s.client(at)
	harness.Eventually(s, harness.Patience, key+" at "+at.String(), func() (bool, string) {
		got, err := c.Get(context.Background(), key).Result()
		return got == value, fmt.Sprint(got, err)
	})
}

// servers are the process ids of the caches that run, by the names of their nodes.
func (s *service) servers() map[string]int {
	s.Helper()
	out := map[string]int{}
	list, err := os.ReadDir(s.dir + "/nodes")
	if err != nil {
		s.Fatal(err)
	}
	for _, d := range list {
		text, _ := os.ReadFile(s.dir + "/nodes/" + d.Name() + "/pid")
		var pid int
		if _, err := fmt.Sscan(string(text), &pid); err == nil && runs(pid) {
			out[d.Name()] = pid
		}
	}
	return out
}

// runs tells whether a process is there and has not ended: nobody may have asked how yet.
func runs(pid int) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, state, _ := strings.Cut(string(text), ") ")
	return err == nil && !strings.HasPrefix(state, "Z")
}

// since is how long something took, for the log.
func since(begin time.Time) string { return time.Since(begin).Round(time.Millisecond).String() }
