// Waiters, and progress reports for long operations.

package awscli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/api"
)

// resource is a resource type whose operations are asynchronous.
type resource struct {
	name   string // its member in the output of the action that starts an operation
	action string // describes it
	id     string
	list   string
	status string
	gone   string // the error code for a missing resource
}

var resources = []resource{
	{"CacheCluster", "DescribeCacheClusters", "CacheClusterId", "CacheClusters", "CacheClusterStatus", api.CacheClusterNotFoundFault.Code},
	{"ReplicationGroup", "DescribeReplicationGroups", "ReplicationGroupId", "ReplicationGroups", "Status", api.ReplicationGroupNotFoundFault.Code},
	{globalResource, "DescribeGlobalReplicationGroups", "GlobalReplicationGroupId", "GlobalReplicationGroups", "Status", api.GlobalReplicationGroupNotFoundFault.Code},
	{"Snapshot", "DescribeSnapshots", "SnapshotName", "Snapshots", "SnapshotStatus", api.SnapshotNotFoundFault.Code},
	{"ServerlessCache", "DescribeServerlessCaches", "ServerlessCacheName", "ServerlessCaches", "Status", api.ServerlessCacheNotFoundFault.Code},
}

// underway are the transitional states.
var underway = []string{"creating", "modifying", "snapshotting", "deleting", "rebooting cluster nodes", "restoring", "copying", "exporting"}

// ready are the states that the waiters for availability accept. The second is a global datastore without secondaries.
var ready = []string{"available", "primary-only"}

// waiter is a subcommand of "wait".
type waiter struct {
	resource
	deleted bool
}

// waitLimit is the total timeout of the AWS CLI, which polls every 15 seconds.
const waitLimit = 10 * time.Minute

func (w *waiter) name() string {
	if w.deleted {
		return optionName(w.resource.name) + "-deleted"
	}
	return optionName(w.resource.name) + "-available"
}

func waiters() (list []*waiter) {
	for _, r := range resources[:2] {
		list = append(list, &waiter{r, false}, &waiter{r, true})
	}
	return list
}

func waiterNames() (list []string) {
	for _, w := range waiters() {
		list = append(list, w.name())
	}
	return list
}

func findWaiter(name string) *waiter {
	for _, w := range waiters() {
		if w.name() == name {
			return w
		}
	}
	return nil
}

// nearest returns a suggestion for a mistyped name.
func nearest(name string, known []string) string {
	if near := config.NearestOf(name, known); near != "" {
		return "; did you mean " + near + "?"
	}
	return ""
}

// look polls once. It reports whether the awaited state has been reached, and the current states. An error means that
// it never will be.
func (c *client) look(ctx context.Context, w *waiter, form url.Values) (done bool, states []string, err error) {
	a, err := c.call(ctx, api.ElastiCache.Find(w.action), form)
	var refused *refusal
	if errors.As(err, &refused) && refused.code == w.gone && w.deleted {
		return true, nil, nil
	} else if err != nil {
		return false, nil, err
	}
	list, _ := a.value.(map[string]any)[w.list].([]any)
	for _, entry := range list {
		state, _ := entry.(map[string]any)[w.status].(string)
		states = append(states, state)
		if final := !slices.Contains(underway, state); final && state != "deleted" && (w.deleted || !slices.Contains(ready, state)) {
			return false, states, fmt.Errorf("the status is %s", state)
		}
	}
	wanted := ready
	if w.deleted {
		wanted = []string{"deleted"}
	}
	other := slices.ContainsFunc(states, func(s string) bool { return !slices.Contains(wanted, s) })
	return !other && (w.deleted || len(states) > 0), states, nil
}

// await implements "wait", which reports only through the exit status.
func (c *client) await(ctx context.Context, w *waiter, form url.Values) error {
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	for round := 0; ; round++ {
		done, _, err := c.look(ctx, w, form)
		if done {
			return nil
		} else if err != nil {
			return fmt.Errorf("Waiter %s failed: %w", strings.ReplaceAll(w.name(), "-", " "), err) //nolint:staticcheck // the original's words
		}
		if !pause(ctx, round) {
			return fmt.Errorf("Waiter %s failed: Max attempts exceeded", strings.ReplaceAll(w.name(), "-", " ")) //nolint:staticcheck // as above
		}
	}
}

// pause sleeps between two polls, with backoff up to a second. It returns false if ctx is canceled.
func pause(ctx context.Context, round int) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(min(50*time.Millisecond<<min(round, 5), time.Second)):
		return true
	}
}

// follow waits for the operation that an action has started, and prints its states and events. The response then has
// the final state.
func (c *client) follow(ctx context.Context, a *api.Action, since time.Time, result *answer, out io.Writer) error {
	object, _ := result.value.(map[string]any)
	at := slices.IndexFunc(resources, func(r resource) bool { return object[r.name] != nil })
	if at < 0 || a.Name == "DisassociateGlobalReplicationGroup" { // it takes effect at once, and may hide the datastore
		return nil
	}
	w := &waiter{resources[at], strings.HasPrefix(a.Name, "Delete")}
	begun, _ := object[w.resource.name].(map[string]any)
	id, _ := begun[w.id].(string)
	state, _ := begun[w.status].(string)
	if id == "" || !slices.Contains(underway, state) {
		return nil
	}
	form := url.Values{"Action": {w.action}, "Version": {api.ElastiCache.Version}, w.id: {id}}
	if w.resource.name == globalResource {
		form.Set("ShowMemberInfo", "true")
	}
	told := &progressLog{global: w.resource.name == globalResource, client: c, id: id, since: since, seen: map[string]bool{}, out: out}
	told.line(state)
	for round := 0; ; round++ {
		done, states, err := c.look(ctx, w, form)
		told.events(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", id, err)
		}
		if len(states) > 0 {
			told.line(states[0])
		} else if done {
			told.line("deleted")
		}
		if done {
			break
		}
		if !pause(ctx, round) {
			return fmt.Errorf("%s: stopped waiting; the operation continues", id)
		}
	}
	if w.deleted {
		return nil
	}
	final, err := c.call(ctx, api.ElastiCache.Find(w.action), form)
	if err != nil {
		return err
	}
	if list, _ := final.value.(map[string]any)[w.list].([]any); len(list) == 1 {
		result.adopt(final)
		object[w.resource.name] = list[0]
	}
	return nil
}

// progressLog prints each progress message once.
type progressLog struct {
	client *client
	id     string
	global bool // its events are those of the local member that mention it
	since  time.Time
	last   string
	seen   map[string]bool
	out    io.Writer
}

func (s *progressLog) line(text string) {
	if text != s.last {
		fmt.Fprintf(s.out, "%s: %s\n", s.id, text)
		s.last = text
	}
}

// events prints the new events of the resource and of its members, whose names start with its own.
func (s *progressLog) events(ctx context.Context) {
	form := url.Values{"Action": {"DescribeEvents"}, "Version": {api.ElastiCache.Version}, "StartTime": {s.since.UTC().Format(time.RFC3339Nano)}}
	a, err := s.client.call(ctx, api.ElastiCache.Find("DescribeEvents"), form)
	if err != nil {
		return // the states are sufficient
	}
	list, _ := a.value.(map[string]any)["Events"].([]any)
	for _, entry := range slices.Backward(list) { // the latest comes first
		event, _ := entry.(map[string]any)
		source, _ := event["SourceIdentifier"].(string)
		text := fmt.Sprintf("%s: %v", source, event["Message"])
		if (source == s.id || strings.HasPrefix(source, s.id+"-") || s.global && strings.Contains(text, " "+s.id)) && !s.seen[text+fmt.Sprint(event["Date"])] {
			s.seen[text+fmt.Sprint(event["Date"])] = true
			fmt.Fprintln(s.out, text)
		}
	}
}
