// The subcommand ping: a health check for both engines, reported by the exit status.

package main

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/certs"
)

// pingPatience is the timeout of the whole check.
const pingPatience = 5 * time.Second

func pingCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "ping [address]",
		Short: "Check a server's health: exit status 0 if healthy, otherwise 1 with the reason",
		Long: `Check a server's health: exit status 0 if healthy, otherwise 1 with the reason.

An address is host:port, tls://host:port or the path of a unix socket. Without an address, the server is located from
its settings: pass the same flags, environment and configuration file. In a container whose main process is the
server, its flags are detected automatically.`,
		Example: `  cachesrv ping
  cachesrv ping 10.0.0.7:11211
  cachesrv ping /run/cachesrv.sock
  HEALTHCHECK CMD ["cachesrv", "ping"]`,
		Args: cobra.MaximumNArgs(1),
	}
	addSettings(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		s, err := pingPlan(planOf(c)).Load()
		if err != nil {
			return err
		}
		p, err := pingOf(s, args)
		if err != nil {
			return err
		}
		answer, err := p.ask()
		if err != nil {
			return fmt.Errorf("%s: %w", p.address, err)
		}
		fmt.Fprintln(c.OutOrStdout(), answer)
		return nil
	}
	return c
}

// ping is one health check of one server.
type ping struct {
	network, address string
	memcached        bool
	either           bool // the protocol is unknown, and is detected from the reply
	binary           bool // memcached's binary protocol
	password         string
	secure           *tls.Config // nil: without TLS
}

// pingOf returns the check for the given address, or for the server that the settings describe.
func pingOf(s *config.Settings, args []string) (*ping, error) {
	p := &ping{network: "tcp", memcached: s.Engine() == config.Memcached}
	p.binary = p.memcached && (s.Bool("enable-sasl") || s.Get("protocol") == "binary")
	secure := p.memcached && s.Bool("enable-ssl")
	switch {
	case len(args) == 1:
		address, asked := strings.CutPrefix(args[0], "tls://")
		if strings.Contains(address, "://") || strings.Contains(address, "@") && !strings.Contains(address, "/") {
			return nil, errors.New("the address must be host:port, tls://host:port or the path of a socket; set a password in REDISCLI_AUTH")
		}
		p.address, secure = address, secure || asked
		p.either = s.Source("engine").Layer == config.FromDefault
		if strings.Contains(address, "/") {
			p.network = "unix"
		} else if _, _, err := net.SplitHostPort(address); err != nil {
			p.address = net.JoinHostPort(strings.Trim(address, "[]"), s.Get("port"))
		}
	case s.Int("port") > 0 || s.Int("tls-port") > 0:
		port := s.Int("port")
		if port == 0 {
			port, secure = s.Int("tls-port"), true
		}
		secure = secure || !p.memcached && s.Get("port-tls") == "yes"
		list, err := addresses(s.Get("bind"), port)
		if err != nil {
			return nil, err
		}
		p.address = net.JoinHostPort("127.0.0.1", fmt.Sprint(port))
		if len(list) > 0 {
			p.address = reachable(list[0].hostPort)
			secure = secure && !list[0].plain
		}
	case s.Get("unixsocket") != "":
		p.network, p.address = "unix", s.Get("unixsocket")
		if !filepath.IsAbs(p.address) {
			p.address = filepath.Join(s.Get("dir"), p.address)
		}
	default:
		return nil, errors.New("the port is chosen by the system: specify the address, as in cachesrv ping 127.0.0.1:7000")
	}
	if !p.memcached {
		if p.password = s.Get("requirepass"); p.password == "" {
			p.password = os.Getenv("REDISCLI_AUTH")
		}
	}
	if secure && p.network == "tcp" {
		var err error
		if p.secure, err = pingTLS(s, p.address); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// reachable replaces a wildcard address with one that can be dialed.
func reachable(hostPort string) string {
	host, port, _ := net.SplitHostPort(hostPort)
	switch host {
	case "", "0.0.0.0":
		host = "127.0.0.1"
	case "::":
		host = "::1"
	}
	return net.JoinHostPort(host, port)
}

// pingTLS presents the server's own certificate, in case it requires one from clients. It skips verification on this
// host, since certificates rarely name localhost.
func pingTLS(s *config.Settings, address string) (*tls.Config, error) {
	host, _, _ := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	c := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, InsecureSkipVerify: host == "localhost" || ip != nil && ip.IsLoopback()}
	cert, key, authority := s.Get("tls-cert-file"), s.Get("tls-key-file"), s.Get("tls-ca-cert-file")
	if s.Engine() == config.Memcached {
		cert, key, authority = s.Get("ssl-chain-cert"), s.Get("ssl-key"), s.Get("ssl-ca-cert")
	}
	in := func(path string) string {
		if path == "" || filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(s.Get("dir"), path)
	}
	if cert != "" {
		if key == "" {
			key = cert
		}
		// If the certificate cannot be loaded, a server that requires one reports the error.
		if pair, err := certs.Pair(in(cert), in(key)); err == nil {
			c.Certificates = []tls.Certificate{pair}
		}
	}
	if authority != "" {
		pool, err := certs.Authorities(in(authority))
		if err != nil {
			return nil, err
		}
		c.RootCAs = pool
	}
	return c, nil
}

// ask returns the reply of a healthy server.
func (p *ping) ask() (string, error) {
	d := net.Dialer{Timeout: pingPatience}
	conn, err := d.Dial(p.network, p.address)
	if err != nil {
		return "", config.Cause(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(pingPatience))
	if p.secure != nil {
		conn = tls.Client(conn, p.secure)
	}
	in := bufio.NewReader(conn)
	line := func(format string, args ...any) (string, error) {
		if _, err := fmt.Fprintf(conn, format, args...); err != nil {
			return "", err
		}
		answer, err := in.ReadString('\n')
		return strings.TrimSpace(answer), err
	}
	switch {
	case p.binary:
		return binaryWorks(conn)
	case p.memcached:
		return memcachedWorks(line("version\r\n"))
	}
	if p.password != "" {
		if answer, err := line("*2\r\n$4\r\nAUTH\r\n$%d\r\n%s\r\n", len(p.password), p.password); err != nil || strings.HasPrefix(answer, "-LOADING") {
			return "", errors.Join(err, redisSays(answer))
		}
	}
	answer, err := line("*1\r\n$4\r\nPING\r\n")
	switch {
	case err != nil:
		return "", err
	case answer == "+PONG":
		return "PONG", nil
	case strings.HasPrefix(answer, "-NOAUTH"):
		return "it works, and wants a password for more", nil
	case p.either && !strings.HasPrefix(answer, "-"):
		p.memcached, p.either = true, false
		return p.ask()
	}
	return "", redisSays(answer)
}

func redisSays(answer string) error {
	if answer == "" {
		return nil
	}
	return fmt.Errorf("unexpected reply %q", strings.TrimPrefix(answer, "-"))
}

// memcachedWorks checks the reply to version. A server that demands authentication is healthy too.
func memcachedWorks(answer string, err error) (string, error) {
	switch {
	case err != nil:
		return "", err
	case strings.HasPrefix(answer, "VERSION "):
		return answer, nil
	case strings.HasPrefix(answer, "CLIENT_ERROR unauthenticated"):
		return "it works, and wants a password for more", nil
	}
	return "", fmt.Errorf("unexpected reply %q", answer)
}

// binaryWorks sends a binary version request. Any binary response counts as healthy, including an authentication error.
func binaryWorks(conn net.Conn) (string, error) {
	frame := [24]byte{0x80, 0x0b}
	if _, err := conn.Write(frame[:]); err != nil {
		return "", err
	}
	if _, err := io.ReadFull(conn, frame[:]); err != nil {
		return "", err
	}
	if frame[0] != 0x81 {
		return "", errors.New("the server does not support the memcached binary protocol")
	}
	return "it works", nil
}
