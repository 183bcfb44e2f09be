// view: one operation's connection to a cluster.

package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/internal/client"
)

// view is a cluster seen from one of its nodes, the seed. It lives for one operation.
type view struct {
	*Admin
	ctx    context.Context
	link   *client.Conn
	nodes  []*client.Node
	result Result
}

// open connects to the seed. The caller closes link.
func (a *Admin) open(ctx context.Context, seed string) (*view, error) {
	l, err := a.Client.Dial(ctx, seed)
	if err != nil {
		return nil, err
	}
	s := &view{Admin: a, ctx: ctx, link: l}
	if err := s.refresh(); err != nil {
		l.Close()
		return nil, err
	}
	return s, nil
}

// refresh fetches the current topology.
func (s *view) refresh() (err error) {
	s.nodes, err = s.link.Nodes()
	return err
}

// sleep waits between two polls. It returns early when the context ends, after which the next request fails.
func (s *view) sleep(d time.Duration) { _ = client.Sleep(s.ctx, d) }

// byID returns the node with an ID, or nil.
func byID(nodes []*client.Node, id string) *client.Node {
	if i := slices.IndexFunc(nodes, func(n *client.Node) bool { return n.ID == id }); i >= 0 {
		return nodes[i]
	}
	return nil
}

// find returns a node by its address, a host name that reaches it, or a prefix of its ID.
func (s *view) find(name string) (*client.Node, error) {
	for _, n := range s.nodes {
		if n.Address == name || n.Name == name || len(name) >= 6 && strings.HasPrefix(n.ID, name) {
			return n, nil
		}
	}
	if strings.Contains(name, ":") {
		if id, err := s.at(name, "CLUSTER", "MYID"); err == nil {
			if n := byID(s.nodes, fmt.Sprint(id)); n != nil {
				return n, nil
			}
		}
	}
	return nil, cmp.Or(s.ctx.Err(), fmt.Errorf("%s is %w: cachesrv cluster status lists the nodes", name, ErrNotMember))
}

// at sends one request to a node.
func (s *view) at(address string, words ...string) (any, error) {
	return s.Client.Do(s.ctx, address, words...)
}

// pollInterval is the interval for polling the cluster's progress.
const pollInterval = 20 * time.Millisecond

// transientErrors occur while a node is joining or the cluster is electing a Raft leader.
var transientErrors = []string{"not joined yet", "joining one", "try again", "choosing their leader", "Unknown node"}

// retry repeats a command while it fails with a transient error.
func (s *view) retry(address string, words ...string) error {
	return s.retryOn(transientErrors, address, words...)
}

// retryOn repeats a command while its error contains one of the texts.
func (s *view) retryOn(texts []string, address string, words ...string) error {
	for begin := time.Now(); ; s.sleep(pollInterval) {
		_, err := s.at(address, words...)
		if err == nil || time.Since(begin) > client.DefaultTimeout || !mentions(err, texts) {
			return err
		}
	}
}

// maxParallel is the number of servers that are contacted concurrently.
const maxParallel = 8

// forAll calls do for every server, with bounded concurrency.
func forAll[S any](servers []S, do func(S) error) error {
	var all sync.WaitGroup
	errs, limit := make([]error, len(servers)), make(chan struct{}, maxParallel)
	for i, l := range servers {
		limit <- struct{}{}
		all.Add(1)
		engine.Go("server of a cluster", hclog.Default(), func() {
			defer func() { <-limit; all.Done() }()
			errs[i] = engine.Catch("server of a cluster", hclog.Default(), func() error { return do(l) })
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// mentions reports whether an error contains one of the texts.
func mentions(err error, texts []string) bool {
	return err != nil && slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) })
}
