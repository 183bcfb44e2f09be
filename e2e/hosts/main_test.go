//go:build linux

// Hosts for the tests, and those who call a service and its caches from there.

package hosts

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestMain(m *testing.M) {
	harness.MainApart(m, harness.Switch...)
}

// host has a service of its own, once it is started.
type host struct {
	*testing.T
	*harness.Host
	harness.Caches
	plug    *harness.Network
	zone    string
	dir     string
	flags   []string
	alone   bool // the service has no other hosts
	service *exec.Cmd
	log     *harness.Output
}

// newHosts plugs hosts into a network, and starts a service on the first one that the others join.
func newHosts(t *testing.T, zones string, flags ...string) (all []*host) {
	t.Helper()
	plug := harness.NewNetwork(t)
	for i, zone := range strings.Fields(zones) {
		if i > 0 {
			all = append(all, all[0].with(zone))
			continue
		}
		h := newHost(t, plug, zone, flags)
		h.start()
		all = append(all, h)
	}
	return all
}

func newHost(t *testing.T, plug *harness.Network, zone string, flags []string) *host {
	t.Helper()
	h := &host{T: t, Host: plug.Host(), plug: plug, zone: "us-east-1" + zone, dir: t.TempDir(), flags: flags, log: &harness.Output{}}
	h.Caches = harness.Caches{T: t, At: "127.0.0.1:4566", Client: http.Client{Transport: &http.Transport{DialContext: h.Dial, DisableKeepAlives: true}, Timeout: harness.Patience}}
	t.Cleanup(func() {
		h.vanish()
		if said := h.log.String(); strings.Contains(said, "DATA RACE") || strings.Contains(said, "panic") {
			h.Errorf("the log of host %d tells of a race or a panic", h.Number)
		}
		if h.Failed() {
			h.Logf("host %d said\n%s", h.Number, h.log)
		}
	})
	return h
}

// with has another host join this one.
func (h *host) with(zone string) *host {
	h.Helper()
	other := newHost(h.T, h.plug, zone, append([]string{"--join=" + h.Address}, h.flags...))
	secret, err := os.ReadFile(filepath.Join(h.dir, "secret"))
	if err == nil {
		err = os.WriteFile(filepath.Join(other.dir, "secret"), secret, 0o600)
	}
	if err != nil {
		h.Fatal(err)
	}
	other.start()
	return other
}

func (h *host) start() {
	h.Helper()
	h.begin()
	h.answers()
}

// begin starts the service, which may have to wait for other hosts.
func (h *host) begin() {
	h.Helper()
	flags := append([]string{"--host=" + h.Address, "--zone=" + h.zone}, h.flags...)
	if h.alone {
		flags = nil
	}
	h.service = h.Command(append([]string{harness.Bin(h), "service", "--dir=" + h.dir}, flags...)...)
	h.service.Stdout, h.service.Stderr = h.log, h.log
	h.service.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := h.service.Start(); err != nil {
		h.Fatal(err)
	}
}

func (h *host) answers() {
	h.Helper()
	harness.Eventually(h, harness.Patience, "the API answers", func() (bool, string) {
		_, err := h.Ask("DescribeReplicationGroups")
		return err == nil, fmt.Sprint(err, h.log)
	})
}

// Must is that of Caches for a caller who asks again, as AWS's clients do, when another host takes over the service meanwhile. That may happen whenever this machine stands still for a second.
// Nobody knows then what has become of the request, so the next one may be refused, but only as a repetition.
func (h *host) Must(action string, members ...string) {
	h.Helper()
	unknown := false
	harness.Eventually(h, harness.Patience, action, func() (bool, string) {
		_, err := h.Ask(action, members...)
		var r *harness.Refusal
		switch {
		case err == nil:
		case !errors.As(err, &r) || r.Status >= http.StatusInternalServerError:
			unknown = true
			return false, err.Error()
		case !unknown || !repeated(action, r):
			h.Fatalf("%s %q: %v", action, members, err)
		}
		return true, ""
	})
}

// repeated reports whether a refusal shows that the same request has taken effect before.
func repeated(action string, r *harness.Refusal) bool {
	inState := func(status string) bool {
		return strings.HasPrefix(r.Code, "Invalid") && strings.Contains(r.Code, "State") && strings.Contains(r.Message, status)
	}
	switch {
	case strings.HasPrefix(action, "Create"), strings.HasPrefix(action, "Restore"):
		return strings.Contains(r.Code, "AlreadyExists")
	case strings.HasPrefix(action, "Delete"):
		return strings.HasPrefix(r.Code, strings.TrimPrefix(action, "Delete")+"NotFound") || inState("status deleting") || inState("being deleted")
	case action == "StartMigration":
		return r.Code == "ReplicationGroupAlreadyUnderMigrationFault"
	case action == "CompleteMigration":
		return r.Code == "ReplicationGroupNotUnderMigrationFault"
	case strings.HasSuffix(action, "ReplicaCount") && r.Code == "NoOperationFault",
		action == "ModifyReplicationGroupShardConfiguration" && strings.Contains(r.Message, "leaves none to remove"):
		return true
	}
	return inState("and is modifying")
}

// vanish is Vanish, with the service.
func (h *host) vanish() {
	h.Vanish()
	if h.service != nil {
		_ = h.service.Wait()
		h.service = nil
	}
}

type endpoint = harness.Endpoint

// client is a real one, on this host.
func (h *host) client(at endpoint) *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: at.String(), Protocol: 2, Dialer: h.Dial, ReadTimeout: 5 * time.Second, MaxRetries: -1, PoolSize: 1})
	h.Cleanup(func() { _ = c.Close() })
	return c
}

// write stores a key as soon as that is possible, as a client does that connects again.
func (h *host) write(at endpoint, key, value string) {
	h.Helper()
	c := h.client(at)
	harness.Eventually(h, harness.Patience, "a write at "+at.String(), func() (bool, string) {
		err := c.Set(context.Background(), key, value, 0).Err()
		return err == nil, fmt.Sprint(err)
	})
}

// reads waits until a key has a value at an endpoint.
func (h *host) reads(at endpoint, key, value string) {
	h.Helper()
	c := h.client(at)
	harness.Eventually(h, harness.Patience, key+" at "+at.String(), func() (bool, string) {
		got, err := c.Get(context.Background(), key).Result()
		return got == value, fmt.Sprint(got, err)
	})
}

// pid is the process of a node's server on this host; 0: there is none.
func (h *host) pid(id string) int {
	text, _ := os.ReadFile(filepath.Join(h.dir, "nodes", id, "pid"))
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || syscall.Kill(pid, 0) != nil {
		return 0
	}
	return pid
}

func (h *host) has(id string) bool { return h.pid(id) != 0 }
