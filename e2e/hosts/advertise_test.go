//go:build linux

// Applications on other machines use the caches of a service that runs with --advertise.

package hosts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// advertise starts or restarts a single-host service with flags. It has no capabilities, so it cannot add routes or use
// privileged ports.
func (h *host) advertise(flags ...string) {
	h.Helper()
	if h.service != nil {
		if err := h.service.Process.Signal(syscall.SIGTERM); err != nil {
			h.Fatal(err)
		}
		if err := h.service.Wait(); err != nil {
			h.Fatal(err)
		}
	}
	starts := strings.Count(h.log.String(), "ready:")
	h.service = h.Command(append([]string{"setpriv", "--bounding-set=-all", "--inh-caps=-all", harness.Bin(h), "service", "--dir=" + h.dir}, flags...)...)
	h.service.Stdout, h.service.Stderr = h.log, h.log
	if err := h.service.Start(); err != nil {
		h.Fatal(err)
	}
	harness.Eventually(h, harness.Patience, "the service is ready", func() (bool, string) {
		return strings.Count(h.log.String(), "ready:") > starts, h.log.String()
	})
}

// run returns the output of a command that must succeed.
func run(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	var problems strings.Builder
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%q: %v\n%s%s", c.Args, err, out, &problems)
	}
	return string(out)
}

// aws returns a command of the built-in client that uses only the given variables.
func (h *host) aws(line string, env ...string) *exec.Cmd {
	c := h.Command(append([]string{harness.Bin(h), "aws", "elasticache"}, strings.Fields(line)...)...)
	c.Env = append(env, "PATH="+os.Getenv("PATH"))
	return c
}

// saveCA returns the path of a file with the output of `cachesrv service ca`.
func (h *host) saveCA() string {
	h.Helper()
	path := filepath.Join(h.TempDir(), "ca.crt")
	if err := os.WriteFile(path, []byte(run(h.T, h.Command(harness.Bin(h), "service", "ca", "--dir="+h.dir))), 0o600); err != nil {
		h.Fatal(err)
	}
	return path
}

// verifiedWrite is an application that checks both the CA and the host name, which redis-cli does not.
const verifiedWrite = `
import redis, sys
r = redis.Redis(sys.argv[1], int(sys.argv[2]), password=sys.argv[4], ssl=True, ssl_ca_certs=sys.argv[3], ssl_check_hostname=True)
print(r.incr("visits"))`

const password = "sixteen-characters-or-more"

// TestFiveCommands follows the quick start in docs/service-network.md.
func TestFiveCommands(t *testing.T) {
	python := harness.Python(t, "redis")
	plug := harness.NewNetwork(t)
	server, app := newHost(t, plug, "a", nil), newHost(t, plug, "a", nil)

	server.advertise("--advertise=" + server.Address)
	given := strings.Fields(run(t, server.aws("create-replication-group --replication-group-id shop --replication-group-description sessions --engine redis "+
		"--cache-node-type cache.t4g.micro --num-cache-clusters 2 --automatic-failover-enabled --transit-encryption-enabled --auth-token "+password+
		" --query ReplicationGroup.NodeGroups[0].PrimaryEndpoint --output text")))
	if fmt.Sprint(given) != "["+server.Address+" 20000]" {
		t.Fatalf("the endpoint is %q", given)
	}
	if out := run(t, app.Command(python, "-c", verifiedWrite, given[0], given[1], server.saveCA(), password)); out != "1\n" {
		t.Errorf("the application printed %q", out)
	}
}

// TestRemoteAPI covers HTTPS, read-only keys and the audit log, in the API and the console, and then adds --advertise.
func TestRemoteAPI(t *testing.T) {
	plug := harness.NewNetwork(t)
	server, app := newHost(t, plug, "a", nil), newHost(t, plug, "a", nil)
	if err := os.WriteFile(filepath.Join(server.dir, "access-keys"), []byte("ADMIN sesame\nVIEWER sesame read-only\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	server.advertise("--https=:4443")
	bundle := server.saveCA()
	as := func(key, line string) *exec.Cmd {
		return app.aws(line, "AWS_ACCESS_KEY_ID="+key, "AWS_SECRET_ACCESS_KEY=sesame", "AWS_CA_BUNDLE="+bundle, "AWS_ENDPOINT_URL=https://"+server.Address+":4443")
	}
	const create = "create-cache-cluster --cache-cluster-id solo --engine redis --cache-node-type cache.t4g.micro --num-cache-nodes 1"
	if out, err := as("VIEWER", create).CombinedOutput(); err == nil || !strings.Contains(string(out), "AccessDenied") {
		t.Errorf("a change with a read-only key: %v\n%s", err, out)
	}
	run(t, as("ADMIN", create))
	const describe = "describe-cache-clusters --show-cache-node-info --query CacheClusters[0].CacheNodes[0].Endpoint --output text"
	if out, err := as("VIEWER", describe).CombinedOutput(); err != nil || !strings.Contains(string(out), "127.10.0.1") || !strings.Contains(string(out), "--advertise") {
		t.Errorf("no warning about the loopback endpoint: %v\n%s", err, out)
	}
	files, _ := filepath.Glob(filepath.Join(server.dir, "audit", "*.log"))
	audit := run(t, exec.Command("cat", files...))
	for _, want := range []string{`"key":"VIEWER","from":"` + app.Address, `"result":"denied"`, `"key":"ADMIN"`, `"CacheClusterId":"solo"`, `"result":"succeeded"`} {
		if !strings.Contains(audit, want) || strings.Count(audit, "\n") != 3 {
			t.Errorf("the audit log lacks %s:\n%s", want, audit)
		}
	}

	for key, result := range map[string]string{"VIEWER": "denied", "ADMIN": "succeeded"} {
		jar, base := filepath.Join(app.dir, key), "https://"+server.Address+":4443/console/"
		post := func(page, form string) string {
			return run(t, app.Command(harness.Need(t, "curl"), "-sSi", "--noproxy", "*", "--cacert", bundle, "-b", jar, "-c", jar, "-d", form, base+page))
		}
		if reply := post("login", "key="+key+"&secret=sesame"); !strings.Contains(reply, "; Secure") {
			t.Errorf("login at the console:\n%s", reply)
		}
		post("", "Action=AllowNetworks&Name=sg-office&Networks.member.1=10.1.0.0/16")
		run(t, exec.Command("grep", "-r", `"key":"`+key+`".*"via":"console","action":"AllowNetworks".*"`+result+`"`, filepath.Join(server.dir, "audit")))
	}

	pid, at := server.pid("solo"), endpoint{Address: server.Address, Port: 20000}
	for range 2 {
		server.advertise("--https=:4443", "--advertise="+server.Address)
		if out, err := as("VIEWER", describe).CombinedOutput(); err != nil || string(out) != at.Address+"\t"+strconv.Itoa(at.Port)+"\n" {
			t.Fatalf("%v\n%s", err, out)
		}
		app.write(at, "k", "v")
	}
	server.advertise()
	app.refused(at)
	if now := server.pid("solo"); now != pid {
		t.Errorf("the node was restarted: pid %d, then %d", pid, now)
	}
}

// refused waits until nothing listens at an endpoint.
func (h *host) refused(at endpoint) {
	h.Helper()
	harness.Eventually(h, harness.Patience, at.String()+" is closed", func() (bool, string) {
		conn, err := h.Dial(context.Background(), "tcp", at.String())
		if err == nil {
			conn.Close()
		}
		return strings.Contains(fmt.Sprint(err), "refused"), fmt.Sprint(err)
	})
}
