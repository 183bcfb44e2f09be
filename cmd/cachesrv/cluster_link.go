// clusterLink: a connection to one node, for the sub-commands of cluster.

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

// clusterFlags say how nodes are reached.
type clusterFlags struct {
	addr, user, password string
	secure               secureFlags

	patience time.Duration // how long a node may take for an answer; 0: clusterPatience
}

func addClusterFlags(c *cobra.Command, addr bool) *clusterFlags {
	f := &clusterFlags{}
	flags := c.Flags()
	if addr {
		flags.StringVar(&f.addr, "addr", "127.0.0.1:6379", "address of any node of the cluster")
	}
	flags.StringVar(&f.user, "user", "", "user")
	flags.StringVar(&f.password, "password", "", "password; prefer the REDISCLI_AUTH environment variable")
	f.secure.add(flags)
	return f
}

// openNamed opens the view of a cluster from the node that the only word names, as redis-cli takes it, or --addr.
func (f *clusterFlags) openNamed(out io.Writer, words []string) (*clusterView, error) {
	if len(words) > 0 {
		f.addr = words[0]
	}
	return f.open(out, f.addr)
}

// clusterLink has one request under way at a time.
type clusterLink struct {
	address  string
	conn     net.Conn
	in       *bufio.Reader
	patience time.Duration // for which nothing may come while an answer is due; 0: for ever
	db       int           // see use
}

// clusterPatience is how long a node may take for an answer: it waits for others itself.
const clusterPatience = 30 * time.Second

func checkAddress(address string) error {
	if _, _, err := net.SplitHostPort(address); err != nil {
		return fmt.Errorf("%s: a node address must be host:port", config.RedactURL(address))
	}
	return nil
}

// connect makes a connection on which nothing has been said yet.
func (f *clusterFlags) connect(address string) (net.Conn, error) {
	if err := checkAddress(address); err != nil {
		return nil, err
	}
	secure, err := f.secure.config(address)
	if err != nil {
		return nil, err
	}
	conn, err := net.DialTimeout("tcp", address, pingPatience)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, config.Cause(err))
	}
	if secure != nil {
		conn = tls.Client(conn, secure)
	}
	return conn, nil
}

// login is who the nodes are told it is; without a password nobody.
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
	l := &clusterLink{address: address, conn: conn, patience: cmp.Or(f.patience, clusterPatience)}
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

// Read reads from the node, whose time for an answer begins anew with all that comes.
func (l *clusterLink) Read(b []byte) (int, error) {
	if l.patience > 0 {
		_ = l.conn.SetReadDeadline(time.Now().Add(l.patience))
	}
	return l.conn.Read(b)
}

// perhapsTLS is the usual reason why a server hangs up at once.
func (l *clusterLink) perhapsTLS() string {
	if _, secure := l.conn.(*tls.Conn); secure {
		return ""
	}
	return ": it may want --tls"
}

// apart tells whether the node is on another machine.
func (l *clusterLink) apart() bool {
	here, there := l.conn.LocalAddr().(*net.TCPAddr), l.conn.RemoteAddr().(*net.TCPAddr)
	return !there.IP.IsLoopback() && !there.IP.Equal(here.IP)
}

// do sends a request and gives its reply: a string, an int64, nil, or a []any of them. An error reply is an error.
func (l *clusterLink) do(words ...string) (any, error) {
	for begin := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		replies, err := l.all([][]string{words})
		switch {
		case err == nil:
			return replies[0], nil
		case !strings.Contains(err.Error(), "LOADING ") || time.Since(begin) > l.patience: // it has just started
			return nil, err
		}
	}
}

// all sends requests together, and gives their replies.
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
		return nil, fmt.Errorf("%s closed the connection%s", l.address, l.perhapsTLS())
	case err != nil:
		return nil, fmt.Errorf("%s: %w", l.address, config.Cause(err))
	}
	return replies, nil
}

// text is do for a reply that is one.
func (l *clusterLink) text(words ...string) (string, error) {
	reply, err := l.do(words...)
	s, is := reply.(string)
	if err == nil && !is {
		err = fmt.Errorf("%s: unexpected reply to %s", l.address, strings.Join(words, " "))
	}
	return s, err
}

// nodes asks a node for all of its cluster. One that is alone may not know its own address: it is where it was asked.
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

// readReply reads a reply; one that is an error is given as such.
func readReply(in *bufio.Reader) (any, error) {
	reply, err := resp.ReadReply(in)
	if refused, is := reply.(resp.Refusal); is {
		return nil, errors.New(strings.TrimPrefix(string(refused), "ERR "))
	}
	return reply, err
}
