package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

func TestAwaitDrained(t *testing.T) {
	host := func(status, node string) []api.Host {
		return []api.Host{{Address: "a", DrainStatus: status, CacheNodes: []api.HostCacheNode{{CacheClusterId: "n", CurrentRole: "primary", DrainStatus: node, DrainMessage: "why"}}}}
	}
	pending := host("draining", "pending")
	for name, test := range map[string]struct {
		polls [][]api.Host // nil is a failure; the last one repeats
		want  string
		waits bool // until the timeout
	}{
		"moved, through a change of the leader": {polls: [][]api.Host{pending, nil, host("drained", "")}, want: "<nil>"},
		"blocked":                               {polls: [][]api.Host{host("draining", "blocked")}, want: "n (primary): why"},
		"timeout":                               {polls: [][]api.Host{pending}, want: "n (primary): why", waits: true},
		"no leader":                             {polls: [][]api.Host{nil}, want: "no leader", waits: true},
		"undrained":                             {polls: [][]api.Host{host("", "")}, want: "undrained"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, polls := time.Now(), test.polls
			err := awaitDrained(pending[0], time.Minute, func() ([]api.Host, error) {
				hosts := polls[0]
				if len(polls) > 1 {
					polls = polls[1:]
				}
				if hosts == nil {
					return nil, errors.New("no leader")
				}
				return hosts, nil
			})
			if !strings.Contains(fmt.Sprint(err), test.want) || time.Since(began) >= time.Minute != test.waits {
				t.Errorf("%s: %v after %s", name, err, time.Since(began))
			}
		})
	}
}
