//go:build linux

// Queue: a listener for connections that were accepted elsewhere.

package proxy

import (
	"net"
	"sync"
)

// Queue is a net.Listener, and its own net.Addr.
type Queue struct {
	at     string
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// NewQueue returns a queue that reports at as its address.
func NewQueue(at string) *Queue {
	return &Queue{at: at, conns: make(chan net.Conn), closed: make(chan struct{})}
}

// Put waits until Accept has returned conn. It closes conn if the queue is closed first.
func (q *Queue) Put(conn net.Conn) {
	select {
	case q.conns <- conn:
	case <-q.closed:
		conn.Close()
	}
}

func (q *Queue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

func (q *Queue) Close() error {
	q.once.Do(func() { close(q.closed) })
	return nil
}

func (q *Queue) Addr() net.Addr { return q }

func (q *Queue) Network() string { return "tcp" }

func (q *Queue) String() string { return q.at }
