//go:build linux

// Telling clients from the service: connections with a client's permissions, and the count of the service's own.

package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// ConnectAsClient opens a connection to a node of c on which the rules for clients apply, except for their networks.
func ConnectAsClient(on Machine, c *records.Cache, node string) (net.Conn, error) {
	l, err := Dial(on, node)
	if path := (*fs.PathError)(nil); errors.As(err, &path) {
		err = path.Err
	}
	if err != nil {
		return nil, fmt.Errorf("the node %s is not available: %w", node, err)
	}
	if c.Kind().Protocol != records.ProtocolMemcached {
		return l.Socket, nil // its ACL applies to every connection
	}
	if _, err := l.Do(RequestTimeout, "ASCLIENT"); err != nil {
		l.Socket.Close()
		if refusal := ReplyError(""); errors.As(err, &refusal) {
			return nil, fmt.Errorf("the node %s runs an earlier release, which does not support the console: update or reboot it", node)
		}
		return nil, err
	}
	return l.Socket, nil
}

// internalClients returns how many of a Redis server's connected_clients are the service's. Replicas are not among them.
// A server that refuses the filter counts as having none.
func (l *Conn) internalClients() (float64, error) {
	list, err := l.Do(PollTimeout, "CLIENT", "LIST", "TYPE", "normal", "USER", ServiceUser)
	if refusal := ReplyError(""); errors.As(err, &refusal) {
		err = nil
	}
	return float64(strings.Count(list, "\n")), err
}
