// clusterLink: a connection to one node, for the cluster subcommands.

package main

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// clusterFlags are the connection options.
type clusterFlags struct {
	addr, user, password string
	source               net.IP
	secure               secureFlags

	patience time.Duration // the reply timeout; 0: clusterTimeout
}

func addClusterFlags(c *cobra.Command, addr bool) *clusterFlags {
	f := &clusterFlags{}
	flags := c.Flags()
	if addr {
		flags.StringVar(&f.addr, "addr", "127.0.0.1:6379", "address of any node of the cluster")
	}
	flags.StringVar(&f.user, "user", "", "user")
	flags.StringVar(&f.password, "password", "", "password; prefer the REDISCLI_AUTH environment variable")
	flags.IPVar(&f.source, "source", nil, "local address to connect from, for nodes with allow-from")
	f.secure.add(flags)
	return f
}

// openNamed opens a cluster view through the node in the positional argument, as redis-cli does, or in --addr.
func (f *clusterFlags) openNamed(out io.Writer, words []string) (*clusterView, error) {
	if len(words) > 0 {
		f.addr = words[0]
	}
	return f.open(out, f.addr)
}

// clusterLink is not safe for concurrent use.
type clusterLink struct {
	address  string
	conn     net.Conn
	in       *bufio.Reader
	patience time.Duration // the read timeout while a reply is outstanding; 0: none
	db       int           // see use
}

// clusterTimeout is the default reply timeout. It is long because a node may be waiting for other nodes.
const clusterTimeout = 30 * time.Second

func checkAddress(address string) error {
	if _, _, err := net.SplitHostPort(address); err != nil {
		return fmt.Errorf("%s: a node address must be host:port", config.RedactURL(address))
	}
	return nil
}

// connect opens a connection without authenticating.
func (f *clusterFlags) connect(address string) (net.Conn, error) {
	if err := checkAddress(address); err != nil {
		return nil, err
	}
	secure, err := f.secure.config(address)
	if err != nil {
		return nil, err
	}
	dialer := net.Dialer{Timeout: pingPatience}
	if f.source != nil {
		dialer.LocalAddr = &net.TCPAddr{IP: f.source}
	}
	conn, err := dialer.Dial("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, config.Cause(err))
	}
	if secure != nil {
		conn = tls.Client(conn, secure)
	}
	return conn, nil
}

// login returns the credentials. Without a password there is no authentication.
func (f *clusterFlags) login() (user, password string) {
	if f.password == "" {
		return f.user, os.Getenv("REDISCLI_AUTH")
	}
	return f.user, f.password
}

func (f *clusterFlags) dial(address string) (*clusterLink, error) {
	conn, err := f.connect(address)
	if err != nil {
		return nil, err
	}
	l := &clusterLink{address: address, conn: conn, patience: cmp.Or(f.patience, clusterTimeout)}
	l.in = bufio.NewReader(l)
	if user, password := f.login(); password != "" {
		words := []string{"AUTH", password}
		if user != "" {
			words = []string{"AUTH", user, password}
		}
		if _, err := l.do(words...); err != nil {
			l.close()
			return nil, err
		}
	}
	return l, nil
}

func (l *clusterLink) close() { _ = l.conn.Close() }

// Read reads from the node, and restarts the timeout.
func (l *clusterLink) Read(b []byte) (int, error) {
	if l.patience > 0 {
		_ = l.conn.SetReadDeadline(time.Now().Add(l.patience))
	}
	return l.conn.Read(b)
}

// tlsHint suggests TLS, the usual reason why a server closes a new connection.
func (l *clusterLink) tlsHint() string {
	if _, secure := l.conn.(*tls.Conn); secure {
		return ""
	}
	return ": it may want --tls"
}

// remote reports whether the node is on another host.
func (l *clusterLink) remote() bool {
	here, there := l.conn.LocalAddr().(*net.TCPAddr), l.conn.RemoteAddr().(*net.TCPAddr)
	return !there.IP.IsLoopback() && !there.IP.Equal(here.IP)
}

// do sends a request and returns its reply: a string, an int64, nil, or a []any of them. An error reply is returned as
// an error.
func (l *clusterLink) do(words ...string) (any, error) {
	for begin := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		replies, err := l.all([][]string{words})
		switch {
		case err == nil:
			return replies[0], nil
		// retries while the node is loading
		case !strings.Contains(err.Error(), "LOADING ") || time.Since(begin) > l.patience:
			return nil, err
		}
	}
}

// all pipelines requests and returns their replies.
func (l *clusterLink) all(requests [][]string) ([]any, error) {
	var out []byte
	for _, words := range requests {
		out = changelog.AppendText(out, words...)
	}
	_ = l.conn.SetWriteDeadline(time.Now().Add(l.patience))
	_, err := l.conn.Write(out)
	replies, asked := make([]any, len(requests)), ""
	for i := 0; err == nil && i < len(replies); i++ {
		asked = requests[i][0]
		replies[i], err = readReply(l.in)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, fmt.Errorf("%s has not answered %s for %v", l.address, cmp.Or(asked, requests[0][0]), l.patience)
	case errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%s closed the connection%s", l.address, l.tlsHint())
	case err != nil:
		return nil, fmt.Errorf("%s: %w", l.address, config.Cause(err))
	}
	return replies, nil
}

// text is do for a string reply.
func (l *clusterLink) text(words ...string) (string, error) {
	reply, err := l.do(words...)
	s, is := reply.(string)
	if err == nil && !is {
		err = fmt.Errorf("%s: unexpected reply to %s", l.address, strings.Join(words, " "))
	}
	return s, err
}

// nodes returns the node's view of its cluster. A single node may not know its own address, so the dialed one is used.
func (l *clusterLink) nodes() ([]*clusterNode, error) {
	text, err := l.text("CLUSTER", "NODES")
	if err != nil {
		return nil, err
	}
	list, err := readNodes(text)
	for _, n := range list {
		if host, port, _ := net.SplitHostPort(n.address); host == "" && port != "" {
			asked, _, _ := net.SplitHostPort(l.address)
			n.address = net.JoinHostPort(asked, port)
		}
	}
	return list, err
}

// readReply reads a reply, and returns an error reply as an error.
func readReply(in *bufio.Reader) (any, error) {
	reply, err := resp.ReadReply(in)
	if refused, is := reply.(resp.Refusal); is {
		return nil, errors.New(strings.TrimPrefix(string(refused), "ERR "))
	}
	return reply, err
}
