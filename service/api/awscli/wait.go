// Waiting until something is there, or gone.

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

// resource is a kind of thing that takes a while to be made, changed or deleted.
type resource struct {
	name   string // what an action gives that began it
	action string // describes it
	id     string
	list   string
	status string
	gone   string // the code of the error that says that there is none
}

var resources = []resource{
	{"CacheCluster", "DescribeCacheClusters", "CacheClusterId", "CacheClusters", "CacheClusterStatus", api.CacheClusterNotFoundFault.Code},
	{"ReplicationGroup", "DescribeReplicationGroups", "ReplicationGroupId", "ReplicationGroups", "Status", api.ReplicationGroupNotFoundFault.Code},
	{"Snapshot", "DescribeSnapshots", "SnapshotName", "Snapshots", "SnapshotStatus", api.SnapshotNotFoundFault.Code},
}

// underway are the states that another one follows by itself.
var underway = []string{"creating", "modifying", "snapshotting", "deleting", "rebooting cluster nodes", "restoring", "copying", "exporting"}

// waiter is a command behind "wait".
type waiter struct {
	resource
	deleted bool
}

// waitLimit is as long as the original looks, which does so every 15 seconds.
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

// nearest is a question for one who may have mistyped a name.
func nearest(name string, known []string) string {
	if near := config.NearestOf(name, known); near != "" {
		return "; did you mean " + near + "?"
	}
	return ""
}

// look tells whether what a waiter waits for has come, and the states that it saw. The error says that it will not come any more.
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
		if final := !slices.Contains(underway, state); final && state != "deleted" && (w.deleted || state != "available") {
			return false, states, fmt.Errorf("the status is %s", state)
		}
	}
	wanted := "available"
	if w.deleted {
		wanted = "deleted"
	}
	other := slices.ContainsFunc(states, func(s string) bool { return s != wanted })
	return !other && (w.deleted || len(states) > 0), states, nil
}

// await does "wait": nothing is printed, the status tells.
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

// pause waits between two looks, longer each time up to a second. It is false if ctx has ended.
func pause(ctx context.Context, round int) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(min(50*time.Millisecond<<min(round, 5), time.Second)):
		return true
	}
}

// follow waits for what an action has begun, and tells how it goes: the states, and the events about it. The answer then has the final state.
func (c *client) follow(ctx context.Context, a *api.Action, since time.Time, result *answer, out io.Writer) error {
	object, _ := result.value.(map[string]any)
	at := slices.IndexFunc(resources, func(r resource) bool { return object[r.name] != nil })
	if at < 0 {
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
	told := &story{client: c, id: id, since: since, seen: map[string]bool{}, out: out}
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

// story tells each thing once.
type story struct {
	client *client
	id     string
	since  time.Time
	last   string
	seen   map[string]bool
	out    io.Writer
}

func (s *story) line(text string) {
	if text != s.last {
		fmt.Fprintf(s.out, "%s: %s\n", s.id, text)
		s.last = text
	}
}

// events prints what is new about the resource and its members, whose names begin with its own.
func (s *story) events(ctx context.Context) {
	form := url.Values{"Action": {"DescribeEvents"}, "Version": {api.ElastiCache.Version}, "StartTime": {s.since.UTC().Format(time.RFC3339Nano)}}
	a, err := s.client.call(ctx, api.ElastiCache.Find("DescribeEvents"), form)
	if err != nil {
		return // the states tell enough
	}
	list, _ := a.value.(map[string]any)["Events"].([]any)
	for _, entry := range slices.Backward(list) { // the latest comes first
		event, _ := entry.(map[string]any)
		source, _ := event["SourceIdentifier"].(string)
		text := fmt.Sprintf("%s: %v", source, event["Message"])
		if (source == s.id || strings.HasPrefix(source, s.id+"-")) && !s.seen[text+fmt.Sprint(event["Date"])] {
			s.seen[text+fmt.Sprint(event["Date"])] = true
			fmt.Fprintln(s.out, text)
		}
	}
}
