// changeFeed: the keys that change on the source of a copy, as CLIENT TRACKING reports them.

package datacopy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/internal/client"
)

// changeDelay is the pause between two rounds of catching up. A server sends invalidations at the end of its event loop
// iteration, so they can arrive after the reply to a later command.
const changeDelay = 100 * time.Millisecond

// changeFeed has a subscribed connection for each node. Tracking is enabled on the source's own connection to that node.
type changeFeed struct {
	source      *endpoint
	subscribers []*client.Conn
}

func openChangeFeed(ctx context.Context, source *endpoint) (*changeFeed, error) {
	f := &changeFeed{source: source}
	for _, node := range source.nodes {
		if err := f.subscribe(ctx, node); err != nil {
			f.close()
			return nil, err
		}
	}
	return f, nil
}

func (f *changeFeed) subscribe(ctx context.Context, node *client.Conn) error {
	l, err := f.source.options.Dial(ctx, node.Address)
	if err != nil {
		return err
	}
	f.subscribers = append(f.subscribers, l)
	id, err := l.Do("CLIENT", "ID")
	if err == nil {
		_, err = l.Do("SUBSCRIBE", "__redis__:invalidate")
	}
	if err == nil {
		_, err = node.Do("CLIENT", "TRACKING", "ON", "REDIRECT", fmt.Sprint(id), "BCAST")
	}
	return err
}

func (f *changeFeed) close() {
	for _, l := range f.subscribers {
		l.Close()
	}
}

// take returns the keys that were reported since the last call.
func (f *changeFeed) take() ([]string, error) {
	names := map[string]struct{}{}
	for i, l := range f.subscribers {
		// Tracking ends with its connection, so that must neither time out nor be lost unnoticed.
		if _, err := f.source.nodes[i].Do("PING"); err != nil {
			return nil, err
		}
		if err := readInvalidations(l, names); err != nil {
			return nil, fmt.Errorf("cannot follow the changes on %s: %w", l.Address, err)
		}
	}
	return slices.Collect(maps.Keys(names)), nil
}

// readInvalidations reads messages up to the reply to a PING.
func readInvalidations(l *client.Conn, names map[string]struct{}) error {
	if err := l.Send(changelog.AppendText(nil, "PING")); err != nil {
		return err
	}
	for {
		reply, err := l.Reply()
		if err != nil {
			return err
		}
		switch message, _ := reply.([]any); {
		case len(message) == 2:
			return nil
		case len(message) != 3:
			return errors.New("unexpected message")
		case message[2] == nil:
			return errors.New("a database was flushed; empty the target and start again")
		default:
			for _, name := range replyStrings(message[2]) {
				names[name] = struct{}{}
			}
		}
	}
}
