// node: a server that may be ended and started again where it was.

package replication

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestMain(m *testing.M) {
	flag.Parse()
	_ = flag.Set("test.parallel", "4") // they mostly wait
	harness.MainApart(m, harness.Switch...)
}

// node is one server with its file of settings, in which Sentinel's changes are kept.
type node struct {
	*harness.Server
	kind string
	bin  string
	args []string
	port int
}

// The programs that a node may be.
const (
	ours   = "ours"
	theirs = "the original"
	valkey = "valkey"
	redis8 = "Redis 8"
)

// programs are those that are not ours.
var programs = map[string]harness.Oracle{theirs: harness.Redis7, valkey: harness.Valkey, redis8: harness.Redis8}

// newNode starts a server that follows another one, or nobody (nil).
func newNode(t *testing.T, kind string, primary *node, settings ...string) *node {
	t.Helper()
	dir := t.TempDir()
	n := &node{kind: kind, port: harness.FreePort(t)}
	lines := append([]string{"port " + strconv.Itoa(n.port), "dir " + dir, "save \"\"", "enable-debug-command yes", "repl-diskless-sync-delay 0",
		"shutdown-timeout 60"}, settings...) // who stops has its replicas catch up, which may take a busy machine longer than the usual time
	if primary != nil {
		lines = append(lines, fmt.Sprintf("replicaof 127.0.0.1 %d", primary.port))
	}
	file := filepath.Join(dir, "redis.conf")
	writeFile(t, file, strings.Join(lines, "\n")+"\n")
	if kind == ours {
		n.bin, n.args = harness.Bin(t), []string{"--engine=redis", "--config=" + file}
	} else {
		n.args = []string{file, "--bind", "127.0.0.1"}
	}
	t.Cleanup(func() {
		if t.Failed() {
			lines := strings.Split(n.Output(), "\n")
			t.Logf("%s on port %d said last:\n%s", kind, n.port, strings.Join(lines[max(0, len(lines)-40):], "\n"))
		}
	})
	n.start(t)
	return n
}

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (n *node) start(t *testing.T) {
	t.Helper()
	if n.kind != ours {
		n.Server = programs[n.kind].Run(t, n.port, n.args...)
		return
	}
	n.Server = harness.Start(t, "redis", n.bin, n.port, n.args...)
	n.AwaitReady(t)
}

func (n *node) kill(t *testing.T) {
	t.Helper()
	n.Signal(t, syscall.SIGKILL)
	n.Wait(t, harness.Patience)
}

// digest is that of all data, "" if the node does not say: it may be down, or loading.
func (n *node) digest() string {
	c, err := n.TryDial()
	if err != nil {
		return ""
	}
	defer c.Close()
	c.SendAny(harness.Command("DEBUG", "DIGEST"))
	r, _ := c.TryReply(harness.Patience)
	return r.Str
}
