// The servers, clusters and tools that the ways use.

package crossing

import (
	"context"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/e2e/internal/dataset"
)

func TestMain(m *testing.M) { harness.MainApart(m, "ip", "link") }

// column is one run of a way. All its servers have a tier, or none has.
type column struct {
	*testing.T
	tiered bool
	db     int // has the dataset
}

func withAndWithoutTier(t *testing.T, way func(c column)) {
	runAll(t, way, map[string]column{"memory": {}, "tier": {tiered: true}})
}

// inEveryVariant is withAndWithoutTier, and a run in a database other than 0.
func inEveryVariant(t *testing.T, way func(c column)) {
	runAll(t, way, map[string]column{"memory": {}, "tier": {tiered: true}, "database": {db: 1}})
}

func runAll(t *testing.T, way func(c column), variants map[string]column) {
	t.Parallel()
	for name, c := range variants {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.T = t
			way(c)
		})
	}
}

// With a tier, the ballast alone exceeds a server's memory, so values also move to disk while they are loaded.
const tieredMemory, ballast = "12mb", 16 << 20

func (c column) tierFlags() []string {
	if !c.tiered {
		return nil
	}
	return []string{"--maxmemory=" + tieredMemory, "--tier-dir=" + c.TempDir(), "--tier-size=256mb", "--tier-min-value-size=1"}
}

// start runs a server that saves nothing unless flags say so.
func (c column) start(flags ...string) *harness.Server {
	c.Helper()
	return c.startIn(c.TempDir(), flags...)
}

func (c column) startIn(dir string, flags ...string) *harness.Server {
	c.Helper()
	port := harness.FreeNodePort(c)
	flags = slices.Concat([]string{"--port=" + strconv.Itoa(port), "--save=", "--enable-debug-command=yes", "--repl-diskless-sync-delay=0"}, c.tierFlags(), flags)
	s := harness.StartIn(c, dir, "redis", harness.Bin(c), port, flags...)
	s.AwaitReady(c)
	return s
}

func (c column) kill(s *harness.Server) {
	c.Helper()
	s.Signal(c, syscall.SIGKILL)
	s.Wait(c, harness.Patience)
}

func addresses(servers []*harness.Server) (addrs []string) {
	for _, s := range servers {
		addrs = append(addrs, s.Addr)
	}
	return addrs
}

func (c column) cache(servers ...*harness.Server) dataset.Cache {
	return dataset.Cache{Addrs: addresses(servers), DB: c.db, Tiered: c.tiered}
}

// fill creates the dataset for a way that uses these mechanisms.
func (c column) fill(source dataset.Cache, uses ...dataset.Mechanism) *dataset.Dataset {
	c.Helper()
	o := dataset.Options{Uses: uses}
	if c.tiered {
		o.Ballast = ballast
	}
	if c.db != 0 {
		o.Refused = map[string]string{"indexes": "db != 0", "aliases": "index", "synonyms": "db != 0", "dictionaries": "database 0"}
	}
	return dataset.New(c.T, source, o)
}

// must sends a command that has to succeed.
func (c column) must(s *harness.Server, words ...string) harness.Reply {
	c.Helper()
	conn := s.Dial(c)
	defer conn.Close()
	if c.db != 0 {
		conn.Ask(harness.Command("SELECT", strconv.Itoa(c.db)), "+OK\r\n")
	}
	r := conn.Do(words...)
	if r.IsError() {
		c.Fatalf("%.100q on %s: %v", words, s.Addr, r)
	}
	return r
}

// node starts a server in cluster mode. It stays a primary when it has lost its slots.
func (c column) node(flags ...string) *harness.Server {
	c.Helper()
	return c.start(c.nodeFlags(flags)...)
}

func (c column) nodeFlags(more []string) []string {
	return append([]string{"--cluster-enabled=yes", "--cluster-databases=" + strconv.Itoa(c.db+1), "--cluster-allow-replica-migration=no"}, more...)
}

// cluster creates one of so many primaries.
func (c column) cluster(shards int, flags ...string) (nodes []*harness.Server) {
	c.Helper()
	for range shards {
		nodes = append(nodes, c.node(flags...))
	}
	c.run(append([]string{"cluster", "create"}, addresses(nodes)...)...)
	c.awaitAgreement(nodes...)
	return nodes
}

// addNode adds a primary without slots to the cluster of a node.
func (c column) addNode(to *harness.Server, flags ...string) *harness.Server {
	c.Helper()
	n := c.node(flags...)
	c.run("cluster", "add", n.Addr, "--addr="+to.Addr)
	return n
}

// awaitAgreement waits until nodes serve, and report the same owners for all slots.
func (c column) awaitAgreement(nodes ...*harness.Server) {
	c.Helper()
	harness.Eventually(c, harness.Patience, "the nodes agree on the slots", func() (bool, string) {
		first := c.must(nodes[0], "CLUSTER", "SLOTS")
		for _, n := range nodes {
			if info := c.must(n, "CLUSTER", "INFO").Str; !strings.Contains(info, "cluster_state:ok") {
				return false, info
			}
			if slots := c.must(n, "CLUSTER", "SLOTS"); slots.Raw != first.Raw {
				return false, slots.String() + " and " + first.String()
			}
		}
		return true, ""
	})
}

// tool is a running subcommand of cachesrv.
type tool struct {
	column
	input  io.Writer
	output *harness.Output
	done   chan struct{}
	err    error // valid once done is closed
}

func (c column) begin(args ...string) *tool {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), harness.Patience)
	cmd, tl := exec.CommandContext(ctx, harness.Bin(c), args...), &tool{column: c, output: &harness.Output{}, done: make(chan struct{})}
	cmd.Env, cmd.Stdout, cmd.Stderr = append(harness.CleanEnv(), "XDG_CACHE_HOME="+c.TempDir()), tl.output, tl.output
	var err error
	if tl.input, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		cancel()
		c.Fatal(err)
	}
	harness.Go(func() {
		defer close(tl.done)
		defer cancel()
		tl.err = cmd.Wait()
	})
	c.Cleanup(func() { <-tl.done })
	return tl
}

// awaitPrompt waits until the tool asks for Enter.
func (tl *tool) awaitPrompt() {
	tl.Helper()
	harness.Eventually(tl, harness.Patience, "the tool asks for Enter", func() (bool, string) {
		select {
		case <-tl.done:
			tl.Fatalf("the tool has ended: %v\n%s", tl.err, tl.output)
		default:
		}
		return strings.Contains(tl.output.String(), "ress Enter"), tl.output.String()
	})
}

func (tl *tool) pressEnter() {
	tl.Helper()
	if _, err := io.WriteString(tl.input, "\n"); err != nil {
		tl.Fatal(err)
	}
}

func (tl *tool) wantSuccess() {
	tl.Helper()
	if <-tl.done; tl.err != nil {
		tl.Fatalf("%v\n%s", tl.err, tl.output)
	}
}

// wantRefusal requires that the tool fails, and names things.
func (tl *tool) wantRefusal(names ...string) {
	tl.Helper()
	if <-tl.done; tl.err == nil {
		tl.Errorf("the tool reports success:\n%s", tl.output)
	}
	for _, name := range names {
		if !strings.Contains(tl.output.String(), name) {
			tl.Errorf("the tool does not name %s:\n%s", name, tl.output)
		}
	}
}

// run runs a subcommand that has to succeed.
func (c column) run(args ...string) {
	c.Helper()
	c.begin(args...).wantSuccess()
}
