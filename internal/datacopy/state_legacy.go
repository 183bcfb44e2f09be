// The state of servers without CACHESRV STATE: Redis, Valkey and earlier releases. Only this file names features, and it needs
// no change for a new one, since every server that has that also has the registry.

package datacopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/internal/client"
)

const (
	functionsState = "functions"
	rulesState     = "event-rules"
)

// earlierProbes list the definitions of earlier releases. Those treat them as writes, which wait during a pause.
var earlierProbes = map[string][]string{
	"quotas":   {"CACHESRV", "QUOTA", "LIST"},
	"limits":   {"CACHESRV", "LIMIT", "LIST"},
	rulesState: {"CACHESRV", "EVENTS", "LIST"},
}

func tagsRequest(key string) []string { return []string{"CACHESRV", "TAGS", key} }

func tagsEntries(db int, key string, reply any) []redis.StateEntry {
	tags := replyStrings(reply)
	if len(tags) == 0 {
		return nil
	}
	return []redis.StateEntry{{State: "tags", DB: db, Name: key, Create: append([]string{"CACHESRV", "TAG", key}, tags...)}}
}

// readWithoutRegistry reads definitions from the start of a snapshot. Another server forks for that, so it is asked only if a
// probe finds more than functions.
func (n *stateNode) readWithoutRegistry(ctx context.Context, kinds []redis.StateKind, final bool, shown *shownState) (err error) {
	counts := map[string]int{}
	if n.foreign {
		if counts, err = n.probe(kinds, shown.hidden); err != nil {
			return err
		}
	}
	why := errors.New("its snapshot has them in an unknown format")
	pulled := false
	if len(kinds) > 0 && (!n.foreign || len(counts) > 0) {
		shown.entries, err = n.pullState(ctx, false)
		if err == nil && final && countOf(shown.entries, rulesState) > 0 { // their pending events follow the keys
			shown.entries, err = n.pullState(ctx, true)
		}
		if pulled = err == nil; ctx.Err() != nil {
			return errCopyStopped
		} else if !pulled {
			why = err
		}
	}
	if !pulled && !n.foreign {
		if counts, err = n.probe(kinds, shown.hidden); err != nil {
			return err
		}
	}
	if !pulled && slices.ContainsFunc(kinds, func(k redis.StateKind) bool { return k.Name == functionsState }) {
		if shown.entries, err = libraryState(n.Conn); err != nil {
			shown.hidden[functionsState] = err
		}
	}
	for state, count := range counts {
		if countOf(shown.entries, state) < count {
			shown.hidden[state] = why
		}
	}
	return nil
}

func countOf(entries []redis.StateEntry, state string) (n int) {
	for _, e := range entries {
		if e.State == state {
			n++
		}
	}
	return n
}

// probe counts the entries of the states that the node has, except functions. It adds those that it refuses to hidden.
func (n *stateNode) probe(kinds []redis.StateKind, hidden map[string]error) (map[string]int, error) {
	counts := map[string]int{}
	for _, kind := range kinds {
		words := kind.Probe
		if !n.foreign && words == nil {
			words = earlierProbes[kind.Name]
		}
		for db := 0; words != nil && kind.Name != functionsState && (db == 0 || kind.Name == rulesState); db++ {
			reply, refused, err := n.TryIn(db, words...)
			if err != nil {
				return nil, err
			}
			if refused != nil {
				if db == 0 && !lacksFeature(refused) && !n.reportsNoIndexes() {
					hidden[kind.Name] = refused
				}
				break
			}
			if list := replyList(reply); len(list) > 0 {
				counts[kind.Name] += len(list)
			}
		}
	}
	return counts, nil
}

// lacksFeature reports whether a refused probe means that no client can have created the state. A serverless cache has no quotas.
func lacksFeature(refused error) bool {
	return isUnknown(refused) || strings.HasSuffix(refused.Error(), "is not supported by a serverless cache")
}

// reportsNoIndexes lets a user who may not list the indexes of Redis 8 copy a server that has none.
func (n *stateNode) reportsNoIndexes() bool {
	count, err := infoField(n.Conn, "search", "search_number_of_indexes")
	return n.foreign && err == nil && count == "0"
}

// pullState asks for a snapshot, and reads it as redis.ReadState does.
func (n *stateNode) pullState(ctx context.Context, whole bool) ([]redis.StateEntry, error) {
	server := backup.Server{Network: "tcp", Address: n.Address, TLS: n.options.TLSFor(n.Address), User: n.options.User, Password: n.options.Password}
	if n.options.Source != nil {
		server.Source = &net.TCPAddr{IP: n.options.Source}
	}
	ctx, cancel := context.WithCancel(ctx)
	r, w := io.Pipe()
	done := make(chan struct{})
	defer func() {
		cancel()
		r.Close()
		<-done
	}()
	engine.Go("snapshot of "+n.Address, hclog.Default(), func() {
		defer close(done)
		defer w.Close() // after a panic
		_, err := backup.Pull(ctx, server, w, &backup.Meter{Stall: copyTimeout})
		w.CloseWithError(err)
	})
	return redis.ReadState(r, whole)
}

// libraryState returns the function libraries of a node.
func libraryState(l *client.Conn) ([]redis.StateEntry, error) {
	libraries, err := readLibraries(l)
	if err != nil || len(libraries) == 0 {
		return nil, err
	}
	var w rdb.FileWriter
	w.Header(rdb.Version)
	for _, code := range libraries {
		w.Library(code)
	}
	w.End()
	return redis.ReadState(bytes.NewReader(append(w.Out, make([]byte, 8)...)), true) // a checksum of 0 is not checked
}

// readLibraries returns the code of a node's function libraries.
func readLibraries(l *client.Conn) (libraries []string, err error) {
	reply, err := l.Do("FUNCTION", "LIST", "WITHCODE")
	if err != nil { // harmless if the server predates functions or has none
		count, infoErr := infoField(l, "memory", "number_of_libraries")
		if infoErr != nil || count != "" && count != "0" {
			return nil, errors.Join(fmt.Errorf("cannot read the functions: %w", err), infoErr)
		}
		return nil, nil
	}
	for _, entry := range replyList(reply) {
		libraries = append(libraries, client.Fields(entry)["library_code"])
	}
	return libraries, nil
}
