// The units of the service, run as their directives say.

package packages

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func readUnit(t *testing.T, name string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root(), "cmd/package/files", name))
	if err != nil {
		t.Fatal(err)
	}
	unit := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if key, value, is := strings.Cut(strings.TrimSpace(line), "="); is {
			unit[key] = value
		}
	}
	return unit
}

// TestCachesSurviveARestartOfTheUnit signals only the main process, which is what KillMode=process means.
func TestCachesSurviveARestartOfTheUnit(t *testing.T) {
	unit, caches := readUnit(t, "cachesrv-service.service"), readUnit(t, "cachesrv-caches.service")
	if unit["KillMode"] != "process" || unit["Type"] != "notify" || unit["Requires"] != "cachesrv-caches.service" {
		t.Fatalf("this test does not model the unit %q", unit)
	}
	dir, api := t.TempDir(), &harness.Caches{T: t, At: fmt.Sprint("127.0.0.1:", harness.FreePort(t))}
	command := func(line string, flags ...string) *exec.Cmd {
		words := strings.Fields(strings.TrimSuffix(line, "$OPTIONS"))[1:]
		return exec.Command(harness.Bin(t), append(append(words, "--dir="+dir), flags...)...)
	}
	name := fmt.Sprint("@cachesrv-test-", api.At)
	notices, err := net.ListenPacket("unixgram", name)
	if err != nil {
		t.Fatal(err)
	}
	defer notices.Close()
	// serve runs f while the service is running.
	serve := func(f func(), flags ...string) {
		t.Helper()
		c, log := command(unit["ExecStart"], append(flags, "--listen="+api.At, "--addresses=127.98.0.0/24")...), &harness.Output{}
		c.Env, c.Stdout, c.Stderr = []string{"NOTIFY_SOCKET=" + name}, log, log
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() {
			_ = c.Process.Signal(syscall.SIGTERM)
			if err := c.Wait(); err != nil {
				t.Errorf("%v\n%s", err, log)
			}
		}()
		notice := make([]byte, 100)
		_ = notices.SetDeadline(time.Now().Add(harness.Patience))
		if _, _, err := notices.ReadFrom(notice); err != nil || !strings.HasPrefix(string(notice), "READY=1") {
			t.Fatalf("%v, %q\n%s", err, notice, log)
		}
		f()
	}
	t.Cleanup(func() { _ = command(caches["ExecStop"]).Run() })

	var conn net.Conn
	var at string
	incr := func(want string) {
		t.Helper()
		_ = conn.SetDeadline(time.Now().Add(harness.Patience))
		fmt.Fprint(conn, "incr k\r\n")
		if got, err := bufio.NewReader(conn).ReadString('\n'); got != want {
			t.Fatalf("%q, %v; want %q", got, err, want)
		}
	}
	connect := func() {
		harness.Eventually(t, harness.Patience, "the endpoint is open", func() (bool, string) {
			conn, err = net.Dial("tcp", at)
			return err == nil, fmt.Sprint(err)
		})
	}
	stopped := func(by string) {
		t.Helper()
		conn.Close()
		if _, err := os.Stat(filepath.Join(dir, "nodes/shop-001/pid")); !os.IsNotExist(err) {
			t.Errorf("the node has not shut down after %s: %v", by, err)
		}
	}
	serve(func() {
		api.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=d", "Engine=redis", "CacheNodeType=cache.t4g.micro", fmt.Sprint("Port=", harness.FreePort(t)))
		at = api.Available("shop").Shards[0].Primary.String()
		connect()
		incr(":1\r\n")
	})
	incr(":2\r\n")
	serve(func() { incr(":3\r\n") })
	if out, err := command(caches["ExecStop"]).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	stopped("ExecStop")
	serve(func() {
		connect()
		incr(":4\r\n")
	}, "--stop-caches")
	stopped("--stop-caches")
}
