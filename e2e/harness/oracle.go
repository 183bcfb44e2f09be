// Starts the original servers that tests compare with.

package harness

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// Oracle is the program of an original server that speaks the Redis protocol. e2e/install.sh installs all of them.
type Oracle string

// The original servers.
const (
	Redis7 Oracle = "redis-server" // Debian's
	Redis8 Oracle = "/opt/redis8/bin/redis-server"
	Valkey Oracle = "valkey-server"
)

// Run starts the server with exactly these arguments, which must make it listen on port, and waits until it answers.
// If the program is not installed, the test is skipped.
func (o Oracle) Run(t testing.TB, port int, args ...string) *Server {
	t.Helper()
	return start(t, "redis", "oracle", Need(t, string(o)), port, args)
}

// Start is Run on the loopback interface, without persistence.
func (o Oracle) Start(t testing.TB, port int, args ...string) *Server {
	t.Helper()
	return o.Run(t, port, append([]string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--save", ""}, args...)...)
}

// OracleRedis starts Debian's redis-server.
func OracleRedis(t testing.TB, args ...string) *Server {
	t.Helper()
	port := FreePort(t)
	return Redis7.Run(t, port, append([]string{"--port", strconv.Itoa(port), "--save", "", "--appendonly", "no"}, args...)...)
}

// OracleRedis70 starts redis-server on a Unix socket, for tests that compare serialized bytes. Those differ between
// versions, so any version but 7.0 counts as missing.
func OracleRedis70(t testing.TB, args ...string) *Server {
	t.Helper()
	bin := Need(t, string(Redis7))
	s := &Server{Kind: "redis", Name: "oracle", Net: "unix", Dir: t.TempDir()}
	s.Addr = filepath.Join(s.Dir, "s")
	s.launch(t, bin, append([]string{"--port", "0", "--unixsocket", s.Addr, "--save", "", "--appendonly", "no"}, args...))
	if !strings.HasPrefix(s.Info("redis_version"), "7.0.") {
		Missing(t, "redis-server 7.0")
	}
	return s
}

// OracleMemcached starts Debian's memcached. It refuses to run as root without -u.
func OracleMemcached(t testing.TB, args ...string) *Server {
	t.Helper()
	bin := Need(t, "memcached")
	port := FreePort(t)
	all := append([]string{"-p", strconv.Itoa(port), "-l", "127.0.0.1", "-U", "0"}, args...)
	if os.Getuid() == 0 {
		all = append(all, "-u", "root")
	}
	return start(t, "memcached", "oracle", bin, port, all)
}
