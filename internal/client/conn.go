// Conn: a connection to one server.

// Package client is the Redis client of the packages that administer servers and copy their data.
package client

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Options say how to connect to a server. The zero value connects without TLS or a password.
type Options struct {
	User     string
	Password string        // without one there is no authentication
	Source   net.IP        // the local address; nil: any
	TLS      *tls.Config   // nil: no TLS. An empty ServerName stands for the host of each address
	Timeout  time.Duration // for a reply; 0: DefaultTimeout

	// Wrap, if set, wraps the socket of every Conn, to observe its traffic or to inject faults.
	Wrap func(net.Conn) net.Conn
}

const (
	// DefaultTimeout is long because a node may be waiting for other nodes.
	DefaultTimeout = 30 * time.Second
	dialTimeout    = 5 * time.Second
)

// Conn is not safe for concurrent use, except that one goroutine may call Receive while another writes to Socket. It is
// closed when the context of its Dial ends.
type Conn struct {
	Address string
	Socket  net.Conn
	Timeout time.Duration // the read timeout while a reply is outstanding; 0: none

	ctx    context.Context
	unbind func() bool
	in     *bufio.Reader
	db     int // see Use
}

// CheckAddress returns an error, which repeats no password, unless the address is host:port.
func CheckAddress(address string) error {
	if _, _, err := net.SplitHostPort(address); err != nil {
		return fmt.Errorf("%s: a node address must be host:port", config.RedactURL(address))
	}
	return nil
}

// TLSFor returns the TLS configuration for an address, or nil without TLS.
func (o Options) TLSFor(address string) *tls.Config {
	c := o.TLS.Clone()
	if c != nil && c.ServerName == "" {
		c.ServerName, _, _ = net.SplitHostPort(address)
	}
	return c
}

// Connect opens a connection without authenticating.
func (o Options) Connect(ctx context.Context, address string) (*Conn, error) {
	if err := CheckAddress(address); err != nil {
		return nil, err
	}
	dialer := net.Dialer{Timeout: dialTimeout}
	if o.Source != nil {
		dialer.LocalAddr = &net.TCPAddr{IP: o.Source}
	}
	socket, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, cmp.Or(ctx.Err(), config.Cause(err)))
	}
	if o.Wrap != nil {
		socket = o.Wrap(socket)
	}
	if secure := o.TLSFor(address); secure != nil {
		socket = tls.Client(socket, secure)
	}
	return NewConn(ctx, address, socket, cmp.Or(o.Timeout, DefaultTimeout)), nil
}

// NewConn takes ownership of an open socket.
func NewConn(ctx context.Context, address string, socket net.Conn, timeout time.Duration) *Conn {
	l := &Conn{Address: address, Socket: socket, Timeout: timeout, ctx: ctx}
	l.in = bufio.NewReader(timedReader{l})
	l.unbind = context.AfterFunc(ctx, func() { _ = socket.Close() })
	return l
}

// Dial connects and authenticates.
func (o Options) Dial(ctx context.Context, address string) (*Conn, error) {
	l, err := o.Connect(ctx, address)
	if err != nil || o.Password == "" {
		return l, err
	}
	words := []string{"AUTH", o.Password}
	if o.User != "" {
		words = []string{"AUTH", o.User, o.Password}
	}
	if _, err := l.Do(words...); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

// Do sends one request over a new connection.
func (o Options) Do(ctx context.Context, address string, words ...string) (any, error) {
	l, err := o.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	return l.Do(words...)
}

// Close may be called more than once.
func (l *Conn) Close() {
	l.unbind()
	_ = l.Socket.Close()
}

// Sleep waits between two polls. It returns the context's error if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}

// timedReader restarts the timeout with every read.
type timedReader struct{ l *Conn }

func (r timedReader) Read(b []byte) (int, error) {
	if r.l.Timeout > 0 {
		_ = r.l.Socket.SetReadDeadline(time.Now().Add(r.l.Timeout))
	}
	return r.l.Socket.Read(b)
}

// tlsHint suggests TLS, the usual reason why a server closes a new connection.
func (l *Conn) tlsHint() string {
	if _, secure := l.Socket.(*tls.Conn); secure {
		return ""
	}
	return ": it may want --tls"
}

// Remote reports whether the server is on another host.
func (l *Conn) Remote() bool {
	here, there := l.Socket.LocalAddr().(*net.TCPAddr), l.Socket.RemoteAddr().(*net.TCPAddr)
	return !there.IP.IsLoopback() && !there.IP.Equal(here.IP)
}

// Do sends a request and returns its reply: a string, an int64, nil, or a []any of them. An error reply is returned as
// an error. It retries while the server is loading.
func (l *Conn) Do(words ...string) (any, error) {
	for begin := time.Now(); ; {
		list, err := l.Pipeline([][]string{words})
		switch {
		case err == nil:
			return list[0], nil
		case !strings.Contains(err.Error(), "LOADING ") || time.Since(begin) > l.Timeout:
			return nil, err
		}
		if err := Sleep(l.ctx, 50*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// Pipeline sends requests at once and returns their replies.
func (l *Conn) Pipeline(requests [][]string) ([]any, error) {
	var out []byte
	for _, words := range requests {
		out = changelog.AppendText(out, words...)
	}
	err := l.write(out)
	list, asked := make([]any, len(requests)), ""
	for i := 0; err == nil && i < len(list); i++ {
		asked = requests[i][0]
		list[i], err = l.Reply()
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, fmt.Errorf("%s has not answered %s for %v", l.Address, cmp.Or(asked, requests[0][0]), l.Timeout)
	case errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%s closed the connection%s", l.Address, l.tlsHint())
	case err != nil:
		return nil, fmt.Errorf("%s: %w", l.Address, config.Cause(err))
	}
	return list, nil
}

// Text is Do for a string reply.
func (l *Conn) Text(words ...string) (string, error) {
	reply, err := l.Do(words...)
	s, is := reply.(string)
	if err == nil && !is {
		err = fmt.Errorf("%s: unexpected reply to %s", l.Address, strings.Join(words, " "))
	}
	return s, err
}

// Try is Do that returns an error reply as refused.
func (l *Conn) Try(words ...string) (reply any, refused, err error) {
	if err := l.Send(changelog.AppendText(nil, words...)); err != nil {
		return nil, nil, err
	}
	if reply, err = l.Receive(); err != nil {
		return nil, nil, fmt.Errorf("%s: %s: %w", l.Address, words[0], err)
	}
	if refusal, is := reply.(resp.Refusal); is {
		return nil, refusal, nil
	}
	return reply, nil, nil
}

// Send writes requests without reading their replies.
func (l *Conn) Send(requests []byte) error {
	if err := l.write(requests); err != nil {
		return fmt.Errorf("%s: %w", l.Address, err)
	}
	return nil
}

func (l *Conn) write(requests []byte) error {
	if err := l.ctx.Err(); err != nil { // the socket is closed asynchronously
		return err
	}
	_ = l.Socket.SetWriteDeadline(time.Now().Add(l.Timeout))
	_, err := l.Socket.Write(requests)
	return l.cause(err)
}

// Receive reads a reply. An error reply is a resp.Refusal in place of the value.
func (l *Conn) Receive() (any, error) {
	reply, err := resp.ReadReply(l.in)
	return reply, l.cause(err)
}

// Reply is Receive that returns an error reply as an error.
func (l *Conn) Reply() (any, error) {
	reply, err := l.Receive()
	if refused, is := reply.(resp.Refusal); is {
		return nil, errors.New(strings.TrimPrefix(string(refused), "ERR "))
	}
	return reply, err
}

// cause replaces the error of a socket that the context has closed.
func (l *Conn) cause(err error) error {
	if err == nil {
		return nil
	}
	return cmp.Or(l.ctx.Err(), err)
}

// Fields returns the names and values of a reply that lists them in turn.
func Fields(reply any) map[string]string {
	fields := map[string]string{}
	for pairs, _ := reply.([]any); len(pairs) >= 2; pairs = pairs[2:] {
		fields[fmt.Sprint(pairs[0])] = fmt.Sprint(pairs[1])
	}
	return fields
}
