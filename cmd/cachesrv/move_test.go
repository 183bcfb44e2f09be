// Tests of listening elsewhere: CONFIG SET port and bind.

package main

import (
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestTheAddressChanges(t *testing.T) {
	first, second, taken := freePort(t), freePort(t), freePort(t)
	other, err := net.Listen("tcp", "127.0.0.1:"+taken)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	running(t, program(t, "redis-server", "--port", first, "--bind", "127.0.0.1", "--save", ""))
	const failed = "-ERR CONFIG SET failed (possibly related to argument '"
	ask := func(port, line, want string) {
		t.Helper()
		if got := send(t, port, line)[0]; !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
	ask(first, "CONFIG SET timeout 7 port "+taken, failed+"port') - Unable to listen on this port. Check server logs")
	ask(first, "CONFIG SET port "+second, "+OK")
	if c, err := net.Dial("tcp", "127.0.0.1:"+first); err == nil {
		c.Close()
		t.Error("the old port is still open")
	}
	ask(second, "CONFIG SET bind 999.999.999.999", failed+"bind') - Failed to bind to specified addresses")
	ask(second, `CONFIG SET bind "127.0.0.1 127.0.0.2"`, "+OK")
	ask(second, "CONFIG SET bind *", "+OK") // the same port, at an address that has the old ones in it
	ask(second, "CONFIG SET bind 127.0.0.1 port "+first, "+OK")
	ask(first, "PING", "+PONG")
}

func TestAnAddressThatOthersKnowStays(t *testing.T) {
	port := strconv.Itoa(harness.FreeNodePort(t)) // with its control port
	running(t, program(t, "redis-server", "--port", port, "--bind", "127.0.0.1", "--cluster-enabled", "yes"))
	got := send(t, port, "CONFIG SET port "+freePort(t), "CONFIG SET port "+port)
	if !strings.Contains(got[0], "requires a restart: other cluster nodes depend on this node's address") || got[1] != "+OK" {
		t.Errorf("%q", got)
	}
}
