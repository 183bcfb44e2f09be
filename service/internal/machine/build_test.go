//go:build linux

package machine

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestBuildOrder(t *testing.T) {
	parse := func(text string) build {
		version, committed, is := strings.Cut(text, " ")
		info := &debug.BuildInfo{Main: debug.Module{Version: version}}
		if is {
			info.Settings = []debug.BuildSetting{{Key: "vcs.time", Value: committed + "T00:00:00Z"}}
		}
		return buildOf(info)
	}
	for _, c := range []struct {
		first, second string
		ordered       bool
	}{
		{"v1.9.0", "v1.10.0", true},
		{"v1.2.4 2026-03-01", "v1.3.0 2026-02-01", true},
		{"v1.0.0-rc.2", "v1.0.0-rc.10", true},
		{"v1.0.0-rc.2", "v1.0.0+dirty", true},
		{"v0.0.0-20260101000000-0123456789ab+dirty", "v0.0.0-20260102000000-0123456789aa", true},
		{"v1.0.0 2026-01-01", "v0.0.0-20260102000000-0123456789ab", true}, // a clone without tags
		{"v1.0.0", "v1.0.0+dirty", false},
		{"(devel)", "v1.0.0 2026-01-01", false},
	} {
		if a, b := parse(c.first), parse(c.second); a.olderThan(b) != c.ordered || b.olderThan(a) {
			t.Errorf("%s and %s: older is %v and %v", c.first, c.second, a.olderThan(b), b.olderThan(a))
		}
	}
}

// stampedCopy copies this test's binary, with a version in place of the start of its build information.
func stampedCopy(t *testing.T, path, version string) {
	t.Helper()
	self, err := os.ReadFile("/proc/self/exe")
	info, ok := debug.ReadBuildInfo()
	if err != nil || !ok {
		t.Fatal(err, ok)
	}
	old := "path\t" + info.Path + "\nmod\t" + info.Main.Path + "\t" + info.Main.Version + "\t"
	stamp := "\nmod\t" + info.Main.Path + "\t" + version + "\t"
	stamp = "path\t" + strings.Repeat("x", len(old)-len(stamp)-len("path\t")) + stamp
	if err := os.WriteFile(path+".new", bytes.ReplaceAll(self, []byte(old), []byte(stamp)), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}

func TestOlderBinaryIsNoUpdate(t *testing.T) {
	const childVariable = "CACHESRV_TEST_IDLE"
	if os.Getenv(childVariable) != "" {
		_, _ = os.Stdin.Read(make([]byte, 1)) // until the parent closes it
		return
	}
	program := filepath.Join(t.TempDir(), "program")
	stampedCopy(t, program, "v1.2.0")
	child := exec.Command(program, "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), childVariable+"=yes", "GORACE=atexit_sleep_ms=0")
	input, err := child.StdinPipe()
	if err == nil {
		err = child.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		input.Close()
		if err := child.Wait(); err != nil {
			t.Error(err)
		}
	}()
	var log bytes.Buffer
	h, server := NewLocal(t.TempDir(), program, hclog.New(&hclog.LoggerOptions{Output: &log})), &Server{PID: child.Process.Pid}
	if h.Outdated(server) {
		t.Error("the running binary is an update")
	}
	for version, want := range map[string]bool{"v1.1.0": false, "v1.2.0": true, "v1.3.0": true} {
		stampedCopy(t, program, version)
		for range 2 {
			if h.Outdated(server) != want {
				t.Errorf("%s: outdated is %v", version, !want)
			}
		}
	}
	if strings.Count(log.String(), "older") != 1 {
		t.Errorf("the log has %q", &log)
	}
}
