// Tests of the packages: installed, upgraded over data and removed in a small Debian of their own.
package packages

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }

// needRoot skips a test that changes its root directory.
func needRoot(t *testing.T) {
	t.Helper()
	if os.Getuid() != 0 {
		harness.Missing(t, "root's rights to change the root directory")
	}
}

// build runs cmd/package over the program under test.
func build(t *testing.T, args ...string) {
	t.Helper()
	cmd := exec.Command("go", append([]string{"run", "./cmd/package", "-program=" + harness.Bin(t)}, args...)...)
	cmd.Dir = harness.Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
}

// TestPackages does what an administrator does, with both formats.
func TestPackages(t *testing.T) {
	needRoot(t)
	for _, tool := range []string{"dpkg", "rpm", "logrotate"} {
		harness.Need(t, tool)
	}
	built := t.TempDir()
	for _, version := range []string{"1.0.0", "1.0.1"} {
		build(t, "-arch="+runtime.GOARCH, "-out="+built, "-version="+version)
	}
	for _, c := range []struct{ format, install, remove, purge string }{
		{"deb", "chroot ROOT dpkg -i PACKAGE", "chroot ROOT dpkg --remove cachesrv", "chroot ROOT dpkg --purge cachesrv"},
		{"rpm", "rpm --root=ROOT --nodeps -U ROOT/PACKAGE", "rpm --root=ROOT --erase cachesrv", ""},
	} {
		t.Run(c.format, func(t *testing.T) {
			m := newMachine(t, "logrotate")
			install := func(version string) {
				t.Helper()
				found, _ := filepath.Glob(filepath.Join(built, "cachesrv?"+version+"*."+c.format))
				if len(found) != 1 {
					t.Fatalf("packages of %s: %q", version, found)
				}
				if err := os.Link(found[0], m.path("package")); err != nil {
					t.Fatal(err)
				}
				m.do(strings.ReplaceAll(c.install, "PACKAGE", "package"))
				if err := os.Remove(m.path("package")); err != nil {
					t.Fatal(err)
				}
			}

			install("1.0.0")
			if out := m.do("chroot ROOT redis-server --version"); !strings.Contains(out, "malloc=cachesrv") {
				t.Errorf("redis-server is another: %s", out)
			}
			for _, path := range []string{"/usr/lib/systemd/system/cachesrv-service.service", "/usr/lib/systemd/system/cachesrv-caches.service", "/etc/cachesrv/service.env"} {
				m.read(path)
			}
			port := harness.FreePort(t)
			m.edit("/etc/cachesrv/redis.yaml", "port: 6379", fmt.Sprint("port: ", port))
			m.edit("/etc/cachesrv/memcached.yaml", "port: 11211", fmt.Sprint("port: ", port))
			first := m.start("redis", port)
			first.Dial(t).Ask("set k v\r\n", "+OK\r\n")
			m.do("chroot ROOT logrotate --force /etc/logrotate.d/cachesrv")
			m.stop(first)
			if old := m.read("/var/log/cachesrv/redis.log.1"); !strings.Contains(old, "Ready to accept connections") {
				t.Errorf("the log after its rotation: %q", old)
			}

			install("1.0.1")
			second := m.start("redis", port)
			second.Dial(t).Ask("get k\r\n", "$1\r\nv\r\n")
			m.stop(second)
			m.stop(m.start("memcached", port))

			m.do(c.remove)
			for _, path := range []string{"/usr/bin/cachesrv", "/usr/bin/redis-server", "/usr/bin/memcached", "/usr/lib/systemd/system/cachesrv@.service"} {
				if _, err := os.Lstat(m.path(path)); err == nil {
					t.Errorf("%s is still there", path)
				}
			}
			if len(m.read("/var/lib/cachesrv/redis/dump.rdb")) == 0 {
				t.Error("the data has gone with the program")
			}
			if c.purge == "" {
				return
			}
			m.do(c.purge)
			if left := m.do("find ROOT -name *cachesrv* -not -path ROOT/run/*"); left != "" {
				t.Errorf("left after a purge:\n%s", left)
			}
			if users := m.read("/etc/passwd"); strings.Contains(users, "cachesrv") {
				t.Error("its user is left after a purge")
			}
		})
	}
}
