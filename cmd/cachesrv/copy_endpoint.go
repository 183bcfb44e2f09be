// copyEndpoint: one side of cachesrv copy, a single server or the primaries of a cluster.

package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// copyTimeout is the timeout for sending a batch or reading a reply. A single value can have 512 MB.
const copyTimeout = 5 * time.Minute

type copyEndpoint struct {
	flags  *clusterFlags
	nodes  []*clusterLink
	owners []*clusterLink // by slot; nil for a single server
	runIDs []string
	states map[*clusterLink]*stateNode
}

// parseCopyAddress reads host:port or a URL. Its errors never repeat the text, which may contain a password.
func parseCopyAddress(side, text string, secure secureFlags) (*clusterFlags, error) {
	if !strings.Contains(text, "://") {
		text = "redis://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.RawQuery != "" || u.Fragment != "" || strings.Trim(u.Path, "/0123456789") != "" {
		return nil, fmt.Errorf("%s is neither host:port nor redis://user:password@host:port; special characters in a password must be percent-encoded", side)
	}
	if u.Path != "" && u.Path != "/" && u.Path != "/0" {
		return nil, fmt.Errorf("%s names a database, but copy takes all of them and keeps their numbers", side)
	}
	switch u.Scheme {
	case "redis", "valkey":
	case "rediss", "valkeys":
		secure.on = true
	default:
		return nil, fmt.Errorf("%s must begin with redis:// or rediss://", side)
	}
	password, _ := u.User.Password()
	return &clusterFlags{
		addr: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "6379")), secure: secure, patience: copyTimeout,
		user: u.User.Username(), password: cmp.Or(password, os.Getenv("CACHESRV_"+side+"_PASSWORD")),
	}, nil
}

// openCopyEndpoint connects to a server, or to all primaries of its cluster. side is FROM or TO.
func openCopyEndpoint(side, address string, secure secureFlags) (*copyEndpoint, error) {
	flags, err := parseCopyAddress(side, address, secure)
	if err != nil {
		return nil, err
	}
	e := &copyEndpoint{flags: flags}
	if err := e.connect(); err != nil {
		e.close()
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	return e, nil
}

func (e *copyEndpoint) connect() error {
	first, err := e.flags.dial(e.flags.addr)
	if err != nil {
		return err
	}
	e.nodes = []*clusterLink{first}
	clustered, err := infoField(first, "cluster", "cluster_enabled")
	if err == nil && clustered == "1" {
		defer first.close()
		err = e.connectPrimaries(first)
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
		if _, err := l.do("DBSIZE"); err != nil { // waits while the server is loading: INFO would report too few keys
			return err
		}
	}
	return e.openStates()
}

// openStates finds out how each node shows its state.
func (e *copyEndpoint) openStates() (err error) {
	e.states = map[*clusterLink]*stateNode{}
	for _, l := range e.nodes {
		if e.states[l], err = openStateNode(l, e.flags); err != nil {
			return err
		}
	}
	return nil
}

func (e *copyEndpoint) connectPrimaries(first *clusterLink) error {
	e.nodes, e.owners = nil, make([]*clusterLink, core.SlotCount)
	nodes, err := first.nodes()
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if !n.primary || len(n.slots) == 0 {
			continue
		}
		address := n.address
		if e.flags.secure.on { // certificates name hosts
			address = cmp.Or(n.name, n.address)
		}
		l, err := e.flags.dial(address)
		if err != nil {
			return err
		}
		e.nodes = append(e.nodes, l)
		for _, slot := range n.slots {
			e.owners[slot] = l
		}
	}
	if slot := slices.Index(e.owners, nil); slot >= 0 {
		return fmt.Errorf("no node of the cluster serves slot %d", slot)
	}
	return nil
}

func (e *copyEndpoint) close() {
	for _, l := range e.nodes {
		l.close()
	}
}

// infoField is one value of INFO, "" if the server does not report it.
func infoField(l *clusterLink, section, name string) (string, error) {
	text, err := l.text("INFO", section)
	_, rest, _ := strings.Cut(text, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r\n")
	return value, err
}

// counter is the sum of a number in INFO over all nodes.
func (e *copyEndpoint) counter(section, name string) (sum int64, err error) {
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

func (e *copyEndpoint) keyspace() (keyspace, error) {
	all := keyspace{}
	for _, l := range e.nodes {
		k, err := l.keyspace()
		if err != nil {
			return nil, err
		}
		for db, keys := range k {
			all[db] += keys
		}
	}
	return all, nil
}

func (k keyspace) databases() []int { return slices.Sorted(maps.Keys(k)) }

func (e *copyEndpoint) use(db int) error {
	for _, l := range e.nodes {
		if err := l.use(db); err != nil {
			return err
		}
	}
	return nil
}

// scan calls f with the keys of the databases, a page at a time. A key may come more than once.
func (e *copyEndpoint) scan(ctx context.Context, databases []int, f func(db int, names []string) error) error {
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

func scanPage(l *clusterLink, db int, cursor string) (next string, names []string, err error) {
	if err := l.use(db); err != nil {
		return "", nil, err
	}
	reply, err := l.do("SCAN", cursor, "COUNT", "1000")
	if err != nil {
		return "", nil, err
	}
	if page, _ := reply.([]any); len(page) == 2 {
		if next, _ = page[0].(string); next != "" {
			return next, replyStrings(page[1]), nil
		}
	}
	return "", nil, fmt.Errorf("%s: unexpected reply to SCAN", l.address)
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
func (e *copyEndpoint) exchange(db int, requests [][]string) ([]any, error) {
	keys := make([]string, len(requests))
	for i, words := range requests {
		keys[i] = words[1]
	}
	return e.exchangeFor(db, keys, requests)
}

// owner returns the node that serves a key.
func (e *copyEndpoint) owner(key string) *clusterLink {
	if e.owners == nil {
		return e.nodes[0]
	}
	return e.owners[core.Slot([]byte(key))]
}

// exchangeFor is exchange with the key of each request.
func (e *copyEndpoint) exchangeFor(db int, keys []string, requests [][]string) ([]any, error) {
	out, nodes := map[*clusterLink][]byte{}, make([]*clusterLink, len(requests))
	for i, words := range requests {
		nodes[i] = e.owner(keys[i])
		out[nodes[i]] = changelog.AppendText(out[nodes[i]], words...)
	}
	for l, batch := range out {
		if err := l.use(db); err != nil {
			return nil, err
		}
		if err := l.send(batch); err != nil {
			return nil, err
		}
	}
	replies := make([]any, len(requests))
	for i, l := range nodes {
		var err error
		if replies[i], err = resp.ReadReply(l.in); err != nil {
			return nil, fmt.Errorf("%s: %s %.100q: %w", l.address, requests[i][0], keys[i], err)
		}
	}
	return replies, nil
}

// send writes requests without reading their replies.
func (l *clusterLink) send(requests []byte) error {
	err := l.conn.SetWriteDeadline(time.Now().Add(l.patience))
	if err == nil {
		_, err = l.conn.Write(requests)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", l.address, err)
	}
	return nil
}
