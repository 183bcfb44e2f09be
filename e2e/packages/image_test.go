// The container image, built and run by the steps of its Containerfile in namespaces of its own, which needs no container engine.

package packages

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// image is a built one, with what the Containerfile says about running it.
type image struct {
	root, uid, dir      string
	env                 []string
	entrypoint, healthy []string
}

var copyWithOwner = regexp.MustCompile(`--chown=(\d+):(\d+) \S+ (\S+)`)

// buildImage obeys the Containerfile for a target; "" is the default one. Its first stage runs on this machine, with the
// program that is there already.
func buildImage(t *testing.T, target string) *image {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root(), "cmd/package/Containerfile"))
	if err != nil {
		t.Fatal(err)
	}
	i := &image{root: t.TempDir()}
	words := func(list string) (found []string) {
		if err := json.Unmarshal([]byte(list), &found); err != nil {
			t.Fatalf("%s: %v", list, err)
		}
		return found
	}
	built, stage := i.root, ""
	for _, line := range strings.Split(string(text), "\n") {
		step, rest, _ := strings.Cut(line, " ")
		if step == "FROM" {
			if _, stage, _ = strings.Cut(rest, " AS "); stage == target && strings.HasPrefix(rest, "debian:") {
				i.root = newMachine(t, "redis-tools").root
			}
		}
		if stage != "build" && stage != target || strings.HasPrefix(rest, "apt-get ") {
			continue
		}
		switch step {
		case "RUN":
			c := exec.Command("sh", "-ec", rest)
			if stage == target {
				c = exec.Command("chroot", i.root, "sh", "-ec", rest)
			}
			c.Dir, c.Env = harness.Root(), append(os.Environ(), "IMAGE="+i.root, "FLAGS=-program="+harness.Bin(t))
			if out, err := c.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s", line, err, out)
			}
		case "COPY":
			if paths := strings.Fields(rest); i.root != built {
				from := built + strings.TrimPrefix(paths[len(paths)-2], "/image")
				if out, err := exec.Command("cp", "-aT", from, i.root+paths[len(paths)-1]).CombinedOutput(); err != nil {
					t.Fatalf("%s: %s", line, out)
				}
			}
			if owned := copyWithOwner.FindStringSubmatch(rest); owned != nil {
				if out, err := exec.Command("chown", owned[1]+":"+owned[2], i.root+owned[3]).CombinedOutput(); err != nil {
					t.Fatalf("%s: %s", line, out)
				}
			}
		case "FROM":
			i.env = nil
		case "ENV":
			i.env = append(i.env, strings.Fields(rest)...)
		case "USER":
			i.uid, _, _ = strings.Cut(rest, ":")
		case "WORKDIR":
			i.dir = rest
		case "ENTRYPOINT":
			i.entrypoint = words(rest)
		case "HEALTHCHECK":
			i.healthy = words(strings.TrimPrefix(rest, "CMD "))
		}
	}
	if err := os.MkdirAll(filepath.Join(i.root, "proc"), 0o755); err != nil { // as an engine does
		t.Fatal(err)
	}
	return i
}

// run starts a container, whose first process it gives. What env sets is added to the image's variables.
func (i *image) run(t *testing.T, port int, env []string, command ...string) (outer *harness.Server, first int) {
	t.Helper()
	words := append(append([]string{"-i"}, i.env...), env...)
	words = append(words, "/usr/bin/unshare", "--mount", "--pid", "--fork", "--root="+i.root, "--wd="+i.dir, "--mount-proc", "--setgid="+i.uid, "--setuid="+i.uid)
	outer = harness.Start(t, "redis", "env", port, append(append(words, i.entrypoint...), command...)...)
	outer.AwaitReady(t)
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", outer.Pid()))
	if err != nil {
		t.Fatal(err)
	}
	first, err = strconv.Atoi(strings.TrimSpace(string(children)))
	if err != nil {
		t.Fatalf("the first process: %v", err)
	}
	t.Cleanup(func() {
		if !outer.Ended() {
			_ = syscall.Kill(first, syscall.SIGKILL)
		}
	})
	return outer, first
}

// check is the health check in the container of a process.
func (i *image) check(first int, env []string) (string, error) {
	words := append(append([]string{"-i"}, i.env...), env...)
	words = append(words, "/usr/bin/nsenter", "--target="+strconv.Itoa(first), "--mount", "--pid", "--root", "--wd", "--setgid="+i.uid, "--setuid="+i.uid)
	out, err := exec.Command("env", append(words, i.healthy...)...).CombinedOutput()
	return string(out), err
}

func TestImage(t *testing.T) {
	needRoot(t)
	harness.Need(t, "unshare")
	i := buildImage(t, "")
	if found, _ := filepath.Glob(i.root + "/usr/bin/*"); len(found) != 4 {
		t.Errorf("programs in the image: %q", found)
	}
	env := []string{"REDIS_PASSWORD=sesame", "REDIS_AOF_ENABLED=yes"}
	for start, command := range [][]string{{}, {"valkey-server"}} {
		port := harness.FreePort(t)
		command = append(command, "--port", strconv.Itoa(port), "--bind", "127.0.0.1")
		outer, first := i.run(t, port, env, command...)
		c := outer.Dial(t)
		c.Ask("get k\r\n", "-NOAUTH Authentication required.\r\n")
		c.Ask("auth sesame\r\n", "+OK\r\n")
		harness.Eventually(t, harness.Patience, "the data is there", func() (bool, string) {
			c.SendAny(harness.Command("PING"))
			r, err := c.TryReply(harness.Patience)
			return r.Str == "PONG", fmt.Sprint(r.Str, err)
		})
		c.Ask("incr k\r\n", fmt.Sprintf(":%d\r\n", start+1))
		if said, err := i.check(first, env); err != nil || said != "PONG\n" {
			t.Errorf("health of %q: %v, %s", command, err, said)
		}
		if err := syscall.Kill(first, syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if status := outer.Wait(t, 0); status != 0 {
			t.Errorf("%q ended with status %d\n%s", command, status, outer.Output())
		}
	}
}
