// endpoint: one side of a copy, a single server or the primaries of a cluster.

package datacopy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/internal/client"
)

// copyTimeout is the timeout for sending a batch or reading a reply. A single value can have 512 MB.
const copyTimeout = 5 * time.Minute

type endpoint struct {
	address string // of the first server; for messages
	options client.Options
	nodes   []*client.Conn
	owners  []*client.Conn // by slot; nil for a single server
	runIDs  []string
	states  map[*client.Conn]*stateNode
}

// openEndpoint connects to a server, or to all primaries of its cluster. side is FROM or TO.
func openEndpoint(ctx context.Context, side string, server Server) (*endpoint, error) {
	e := &endpoint{address: server.Address, options: server.Client}
	e.options.Timeout = cmp.Or(e.options.Timeout, copyTimeout)
	if err := e.connect(ctx); err != nil {
		e.close()
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	return e, nil
}

func (e *endpoint) connect(ctx context.Context) error {
	first, err := e.options.Dial(ctx, e.address)
	if err != nil {
		return err
	}
	e.nodes = []*client.Conn{first}
	clustered, err := infoField(first, "cluster", "cluster_enabled")
	if err == nil && clustered == "1" {
		defer first.Close()
		err = e.connectPrimaries(ctx, first)
	}
	if err != nil {
		return err
	}
	for _, l := range e.nodes {
		id, err := infoField(l, "server", "run_id")
		if err != nil {
			return err
		}
		e.runIDs = append(e.runIDs, id)
		if _, err := l.Do("DBSIZE"); err != nil { // waits while the server is loading: INFO would report too few keys
			return err
		}
	}
	return e.openStates()
}

// openStates finds out how each node shows its state.
func (e *endpoint) openStates() (err error) {
	e.states = map[*client.Conn]*stateNode{}
	for _, l := range e.nodes {
		if e.states[l], err = openStateNode(l, e.options); err != nil {
			return err
		}
	}
	return nil
}

func (e *endpoint) connectPrimaries(ctx context.Context, first *client.Conn) error {
	e.nodes, e.owners = nil, make([]*client.Conn, core.SlotCount)
	nodes, err := first.Nodes()
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if !n.Primary || len(n.Slots) == 0 {
			continue
		}
		address := n.Address
		if e.options.TLS != nil { // certificates name hosts
			address = cmp.Or(n.Name, n.Address)
		}
		l, err := e.options.Dial(ctx, address)
		if err != nil {
			return err
		}
		e.nodes = append(e.nodes, l)
		for _, slot := range n.Slots {
			e.owners[slot] = l
		}
	}
	if slot := slices.Index(e.owners, nil); slot >= 0 {
		return fmt.Errorf("no node of the cluster serves slot %d", slot)
	}
	return nil
}

func (e *endpoint) close() {
	for _, l := range e.nodes {
		l.Close()
	}
}

// infoField is one value of INFO, "" if the server does not report it.
func infoField(l *client.Conn, section, name string) (string, error) {
	text, err := l.Text("INFO", section)
	_, rest, _ := strings.Cut(text, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r\n")
	return value, err
}

// counter is the sum of a number in INFO over all nodes.
func (e *endpoint) counter(section, name string) (sum int64, err error) {
	for _, l := range e.nodes {
		text, err := infoField(l, section, name)
		if err != nil {
			return 0, err
		}
		n, _ := strconv.ParseInt(text, 10, 64) // 0 where it is not reported
		sum += n
	}
	return sum, nil
}

func (e *endpoint) keyspace() (client.Keyspace, error) {
	all := client.Keyspace{}
	for _, l := range e.nodes {
		k, err := l.Keyspace()
		if err != nil {
			return nil, err
		}
		for db, keys := range k {
			all[db] += keys
		}
	}
	return all, nil
}

func (e *endpoint) use(db int) error {
	for _, l := range e.nodes {
		if err := l.Use(db); err != nil {
			return err
		}
	}
	return nil
}

// scan calls f with the keys of the databases, a page at a time. A key may come more than once.
func (e *endpoint) scan(ctx context.Context, databases []int, f func(db int, names []string) error) error {
	for _, db := range databases {
		for _, l := range e.nodes {
			for cursor := ""; cursor != "0"; {
				if ctx.Err() != nil {
					return errCopyStopped
				}
				var names []string
				var err error
				if cursor, names, err = scanPage(l, db, cmp.Or(cursor, "0")); err != nil {
					return err
				}
				if err := f(db, names); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func scanPage(l *client.Conn, db int, cursor string) (next string, names []string, err error) {
	if err := l.Use(db); err != nil {
		return "", nil, err
	}
	reply, err := l.Do("SCAN", cursor, "COUNT", "1000")
	if err != nil {
		return "", nil, err
	}
	if page, _ := reply.([]any); len(page) == 2 {
		if next, _ = page[0].(string); next != "" {
			return next, replyStrings(page[1]), nil
		}
	}
	return "", nil, fmt.Errorf("%s: unexpected reply to SCAN", l.Address)
}

func replyStrings(reply any) (list []string) {
	all, _ := reply.([]any)
	for _, one := range all {
		if text, is := one.(string); is {
			list = append(list, text)
		}
	}
	return list
}

// exchange pipelines requests, whose second word is a key, to the nodes that own the keys. The replies are in the order of
// the requests; an error reply is a resp.Refusal among them.
func (e *endpoint) exchange(db int, requests [][]string) ([]any, error) {
	keys := make([]string, len(requests))
	for i, words := range requests {
		keys[i] = words[1]
	}
	return e.exchangeFor(db, keys, requests)
}

// owner returns the node that serves a key.
func (e *endpoint) owner(key string) *client.Conn {
	if e.owners == nil {
		return e.nodes[0]
	}
	return e.owners[core.Slot([]byte(key))]
}

// exchangeFor is exchange with the key of each request.
func (e *endpoint) exchangeFor(db int, keys []string, requests [][]string) ([]any, error) {
	out, nodes := map[*client.Conn][]byte{}, make([]*client.Conn, len(requests))
	for i, words := range requests {
		nodes[i] = e.owner(keys[i])
		out[nodes[i]] = changelog.AppendText(out[nodes[i]], words...)
	}
	for l, batch := range out {
		if err := l.Use(db); err != nil {
			return nil, err
		}
		if err := l.Send(batch); err != nil {
			return nil, err
		}
	}
	replies := make([]any, len(requests))
	for i, l := range nodes {
		var err error
		if replies[i], err = l.Receive(); err != nil {
			return nil, fmt.Errorf("%s: %s %.100q: %w", l.Address, requests[i][0], keys[i], err)
		}
	}
	return replies, nil
}
