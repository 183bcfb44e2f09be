//go:build linux

// The requests to a node that differ between the wire protocols.

package machine

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// Protocol hides the differences between RESP and Memcached's protocols.
type wireProtocol interface {
	login(l *Conn, c *records.Cache, timeout time.Duration) error
	// Usage returns the server's memory usage.
	Usage(l *Conn) (Usage, error)
	// Metrics returns the server's statistics by name.
	Metrics(l *Conn, c *records.Cache) (map[string]float64, error)
	// Families returns the commands of each ACL category, or nil.
	Families(l *Conn) metrics.Families
	// fence makes a primary reject writes without losing its data.
	fence(l *Conn, c *records.Cache, n *records.Node) error
}

var protocols = map[records.Protocol]wireProtocol{records.ProtocolRESP: respProtocol{}, records.ProtocolMemcached: memcachedProtocol{}}

// ProtocolOf returns the protocol of a cache's nodes.
func ProtocolOf(c *records.Cache) wireProtocol { return protocols[c.Kind().Protocol] }

// Connect opens a connection to a node of c and logs in as the service.
func Connect(on Machine, c *records.Cache, node string, timeout time.Duration) (*Conn, error) {
	l, err := Dial(on, node)
	if err != nil {
		return nil, err
	}
	if err := ProtocolOf(c).login(l, c, timeout); err != nil {
		l.Socket.Close()
		return nil, err
	}
	return l, nil
}

// Info returns the server's replication state. Servers of both protocols answer INFO on their Unix socket.
func (l *Conn) Info() (Info, error) {
	text, err := l.Do(PollTimeout, "INFO", "server", "replication", "persistence")
	if err != nil {
		return Info{}, err
	}
	return ParseInfo(text), nil
}

// FenceNode makes a node reject writes if it is a primary.
func FenceNode(on Machine, c *records.Cache, n *records.Node) error {
	l, err := Connect(on, c, n.ID, PollTimeout)
	if err != nil {
		return err
	}
	defer l.Socket.Close()
	if info, err := l.Info(); err != nil || info.Replica {
		return err
	}
	return ProtocolOf(c).fence(l, c, n)
}

type respProtocol struct{}

func (respProtocol) login(l *Conn, c *records.Cache, timeout time.Duration) error {
	_, err := l.Do(timeout, "AUTH", ServiceUser, c.Secret)
	return err
}

func (respProtocol) Usage(l *Conn) (Usage, error) { return l.Usage() }

func (respProtocol) Metrics(l *Conn, _ *records.Cache) (map[string]float64, error) {
	text, err := l.Do(PollTimeout, "INFO", "all")
	figures := metrics.InfoFigures(text)
	if err == nil {
		figures[metrics.InternalConnections], err = l.internalClients()
	}
	return figures, err
}

func (respProtocol) Families(l *Conn) metrics.Families { return l.families() }

func (respProtocol) fence(l *Conn, c *records.Cache, n *records.Node) error {
	_, err := l.Do(PollTimeout, "REPLICAOF", n.Address, records.PortOf(c))
	return err
}

type memcachedProtocol struct{}

// login has nothing to do: only the statistics need a SASL login, which figures performs.
func (memcachedProtocol) login(*Conn, *records.Cache, time.Duration) error { return nil }

func (memcachedProtocol) Usage(l *Conn) (Usage, error) {
	lines, err := l.stats(RequestTimeout)
	bytes := int64(metrics.StatsFigures(lines)["bytes"])
	return Usage{bytes, bytes}, err
}

func (memcachedProtocol) Metrics(l *Conn, c *records.Cache) (map[string]float64, error) {
	if c.SASLPassword != "" {
		lines, err := l.statsWithSASL(PollTimeout, c.Secret)
		return metrics.StatsFigures(lines), err
	}
	lines, err := l.stats(PollTimeout)
	return metrics.StatsFigures(lines), err
}

func (memcachedProtocol) Families(*Conn) metrics.Families { return nil }

func (memcachedProtocol) fence(*Conn, *records.Cache, *records.Node) error {
	return errors.New("a Memcached replica also accepts writes")
}
