// Reading the state of a server that is not a key's value, through CACHESRV STATE.

package datacopy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/internal/client"
)

// The scopes and phases of CACHESRV STATE LIST.
const (
	scopeKey   = "key"
	scopeShard = "shard"
	beforeKeys = "before-keys"
)

// stateNode is a primary and the way in which it shows its state.
type stateNode struct {
	*client.Conn
	options client.Options

	registry bool              // it answers CACHESRV STATE
	foreign  bool              // it is not a cachesrv
	denied   error             // why it does not answer, if it might have a registry
	kinds    []redis.StateKind // its own, or ours if it has no registry
	keysErr  error             // why it does not show the state of keys
	noKeys   bool              // its keys have no state, or it does not show any
}

// isUnknown reports whether a server does not have the command that it has refused.
func isUnknown(refused error) bool {
	return refused != nil && strings.HasPrefix(strings.ToLower(refused.Error()), "err unknown")
}

func openStateNode(l *client.Conn, options client.Options) (*stateNode, error) {
	n := &stateNode{Conn: l, options: options}
	reply, refused, err := l.Try("CACHESRV", "STATE", "LIST")
	if err != nil {
		return nil, err
	}
	if refused != nil {
		version, err := infoField(l, "server", "cachesrv_version")
		n.kinds, n.foreign, n.noKeys = redis.StateKinds(), version == "", version == ""
		if !n.foreign && !isUnknown(refused) {
			n.denied = refused
		}
		return n, err
	}
	n.registry = true
	for _, row := range replyList(reply) {
		f := client.Fields(row)
		n.kinds = append(n.kinds, redis.StateKind{Name: f["name"], Scope: f["scope"], Phase: f["phase"], Compared: f["compared"] == "yes"})
	}
	return n, nil
}

func replyList(reply any) []any {
	list, _ := reply.([]any)
	return list
}

// shownState is what a node has, except the state of keys.
type shownState struct {
	entries []redis.StateEntry
	hidden  map[string]error // the states that it may have and does not show
	unsure  bool             // it may also have others
}

// read returns the wanted states. Unless final is set, it may omit work in progress.
func (n *stateNode) read(ctx context.Context, wanted func(redis.StateKind) bool, final bool) (shownState, error) {
	shown := shownState{hidden: map[string]error{}}
	kinds := slices.DeleteFunc(slices.Clone(n.kinds), func(k redis.StateKind) bool { return k.Scope == scopeKey || !wanted(k) })
	if !n.registry {
		err := n.readWithoutRegistry(ctx, kinds, final, &shown)
		if err == nil && n.denied != nil {
			err = n.checkInUse(wanted, final, &shown)
		}
		return shown, err
	}
	for _, kind := range kinds {
		refused, err := n.export(n.DB(), kind.Name, func(page []redis.StateEntry) error {
			shown.entries = append(shown.entries, page...)
			return nil
		})
		if err != nil {
			return shown, err
		}
		if refused != nil {
			shown.hidden[kind.Name] = refused
		}
	}
	return shown, nil
}

// checkInUse corrects what a node that denies its registry has shown by other means: exactly the states that INFO names as in use
// and that were not found are hidden. Without that field, as behind a gateway, any state may be.
func (n *stateNode) checkInUse(wanted func(redis.StateKind) bool, final bool, shown *shownState) error {
	field, err := infoField(n.Conn, "debug", "state_in_use")
	if shown.unsure = field == ""; shown.unsure {
		return err
	}
	names := slices.DeleteFunc(strings.Split(field, ","), func(name string) bool { return name == "none" })
	maps.DeleteFunc(shown.hidden, func(name string, _ error) bool { return !slices.Contains(names, name) })
	ofKeys := false
	for _, name := range names {
		kind := redis.StateKind{Name: name} // of a later release, unless it is found
		if i := slices.IndexFunc(n.kinds, func(k redis.StateKind) bool { return k.Name == name }); i >= 0 {
			kind = n.kinds[i]
		}
		if kind.Scope == scopeKey {
			ofKeys = true
		} else if wanted(kind) && countOf(shown.entries, name) == 0 && shown.hidden[name] == nil {
			shown.hidden[name] = n.denied
		}
	}
	if final && !ofKeys {
		n.keysErr = nil
	}
	return nil
}

// export calls f with the pages of a state. db matters only for the state of keys.
func (n *stateNode) export(db int, state string, f func([]redis.StateEntry) error) (refused, err error) {
	for cursor := "0"; ; {
		reply, refused, err := n.TryIn(db, "CACHESRV", "STATE", "EXPORT", state, cursor)
		if refused != nil || err != nil {
			return refused, err
		}
		parts := replyList(reply)
		if len(parts) != 2 {
			return nil, n.strange()
		}
		var page []redis.StateEntry
		for _, row := range replyList(parts[1]) {
			e := replyList(row)
			if len(e) < 5 {
				return nil, n.strange()
			}
			db, _ := e[0].(int64)
			page = append(page, redis.StateEntry{State: state, DB: int(db), Name: fmt.Sprint(e[1]), Digest: fmt.Sprint(e[2]),
				Create: replyStrings(e[3]), Remove: replyStrings(e[4])})
		}
		if cursor, err = fmt.Sprint(parts[0]), f(page); cursor == "0" || err != nil {
			return nil, err
		}
	}
}

func (n *stateNode) strange() error {
	return errors.New(n.Address + ": unexpected reply to a request for its state")
}

// keyStates returns the state of each of the keys. A node that refuses gets a keysErr, and is not asked again.
func (e *endpoint) keyStates(db int, names []string) ([][]redis.StateEntry, error) {
	var asked []int
	var keys []string
	var requests [][]string
	for i, name := range names {
		n := e.states[e.owner(name)]
		if n.noKeys {
			continue
		}
		words := []string{"CACHESRV", "KEY-STATE", name}
		if !n.registry {
			words = tagsRequest(name)
		}
		asked, keys, requests = append(asked, i), append(keys, name), append(requests, words)
	}
	replies, err := e.exchangeFor(db, keys, requests)
	states := make([][]redis.StateEntry, len(names))
	for i, reply := range replies {
		n, at := e.states[e.owner(keys[i])], asked[i]
		if refused, is := reply.(resp.Refusal); is {
			if n.noKeys = true; !isUnknown(refused) {
				n.keysErr = refused
			}
		} else if !n.registry {
			states[at] = tagsEntries(db, keys[i], reply)
		} else {
			for _, row := range replyList(reply) {
				e := replyList(row)
				if len(e) < 3 {
					return nil, n.strange()
				}
				states[at] = append(states[at], redis.StateEntry{State: fmt.Sprint(e[0]), DB: db, Name: keys[i], Digest: fmt.Sprint(e[1]), Create: replyStrings(e[2])})
			}
		}
	}
	return states, err
}

// scanKeyStates calls f with the names of keys that may have state, as many at a time as fit a round trip.
func (e *endpoint) scanKeyStates(ctx context.Context, db int, each func(names []string) error) error {
	f := func(names []string) error {
		for some := range slices.Chunk(names, batchKeys) {
			if err := each(some); err != nil {
				return err
			}
		}
		return nil
	}
	for _, l := range e.nodes {
		n := e.states[l]
		all := !n.registry && !n.noKeys
		for _, kind := range n.kinds {
			if !n.registry || kind.Scope != scopeKey {
				continue
			}
			refused, err := n.export(db, kind.Name, func(page []redis.StateEntry) error {
				names := make([]string, len(page))
				for i := range page {
					names[i] = page[i].Name
				}
				return errors.Join(f(names), ctx.Err())
			})
			if err != nil {
				return err
			}
			all = all || refused != nil
		}
		if all {
			one := endpoint{nodes: []*client.Conn{l}}
			if err := one.scan(ctx, []int{db}, func(_ int, names []string) error { return f(names) }); err != nil {
				return err
			}
		}
	}
	return nil
}
