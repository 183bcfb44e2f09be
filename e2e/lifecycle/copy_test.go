// cachesrv copy between real servers.

package lifecycle

import (
	"bufio"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func copyCommand(t *testing.T, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), harness.Bin(t), append([]string{"copy"}, args...)...)
	cmd.Env = harness.CleanEnv()
	return cmd
}

// runCopy runs the command, and checks its exit status and a part of its output.
func runCopy(t *testing.T, succeeds bool, want string, args ...string) string {
	t.Helper()
	out, err := copyCommand(t, args...).CombinedOutput()
	if (err == nil) != succeeds || !strings.Contains(string(out), want) {
		t.Fatalf("copy %q: %v\n%s\nwant %q", args, err, out, want)
	}
	return string(out)
}

func runAll(t *testing.T, c *harness.Conn, commands ...string) {
	t.Helper()
	for _, command := range commands {
		if r := c.Do(strings.Fields(command)...); r.IsError() {
			t.Fatalf("%s: %s", command, r.Str)
		}
	}
}

const copiedLibrary = "#!lua name=lib\nredis.register_function('answer', function() return 42 end)"

// fillForCopy writes 2,008 keys of all types and encodings, and a function.
func fillForCopy(t *testing.T, c *harness.Conn) {
	c.Do("EVAL", `for i = 1, 2000 do
		redis.call('set', 'k'..i, i) redis.call('hset', 'hash', 'f'..i, i) redis.call('sadd', 'set', 'm'..i) redis.call('rpush', 'list', 'e'..i)
		redis.call('zadd', 'zset', i/3, 'm'..i) redis.call('xadd', 'stream', i..'-1', 'f'..i%3, i)
	end`, "0")
	runAll(t, c, "XDEL stream 5-1", "XGROUP CREATE stream g 0", "XREADGROUP GROUP g c COUNT 3 STREAMS stream >",
		"SADD small a b", "SET ttl v EX 5000", "SET long "+strings.Repeat("ab", 500))
	c.Do("FUNCTION", "LOAD", copiedLibrary)
}

func TestCopyWithoutReplication(t *testing.T) {
	t.Parallel()
	from := harness.OracleRedis(t, "--rename-command", "PSYNC", "", "--rename-command", "SYNC", "", "--enable-debug-command", "yes")
	to := harness.Redis(t, "--enable-debug-command=yes")
	a, b := from.Dial(t), to.Dial(t)
	fillForCopy(t, a)
	runAll(t, a, "SELECT 7", "SET k1 seven", "CONFIG SET requirepass s3/cret")
	source := "redis://:s3%2Fcret@" + from.Addr + "/0"
	runCopy(t, true, "Compared 2009 keys and 1 function libraries: no differences", source, "redis://"+to.Addr+"/0")
	if x, y := a.Do("DEBUG", "DIGEST").Str, b.Do("DEBUG", "DIGEST").Str; x != y {
		t.Errorf("digests %s and %s", x, y)
	}
	if ttl, _ := strconv.Atoi(b.Do("TTL", "ttl").Str); ttl < 4000 || ttl > 5000 || b.Do("FCALL", "answer", "0").Str != "42" {
		t.Errorf("the TTL is %d, or the function is missing", ttl)
	}

	runAll(t, b, "SET k1 mine", "SET own 1", "DEL k2")
	runCopy(t, false, "the target has 2009 keys", source, to.Addr)
	runCopy(t, true, "Copied 1 keys; 2008 existed", "--existing=keep", source, to.Addr)
	b.Ask(harness.Command("MGET", "k1", "k2"), "*2\r\n$4\r\nmine\r\n$1\r\n2\r\n")
	runCopy(t, true, "no differences", "--existing=replace", source, to.Addr)
	b.Ask(harness.Command("MGET", "k1", "own"), "*2\r\n$1\r\n1\r\n$1\r\n1\r\n")

	runCopy(t, false, "the same server", "--existing=replace", to.Addr, to.Addr)
	runCopy(t, false, "the source uses database 7", source, harness.Redis(t, "--databases=2").Addr)
	for _, wrong := range []string{"redis://:s3/cret@" + from.Addr, "redis://:s3cret@" + from.Addr, source + "1"} {
		if out := runCopy(t, false, "FROM", wrong, to.Addr); strings.Contains(out, "cret") {
			t.Errorf("the password is shown: %s", out)
		}
	}
}

func TestCopyFailsIfTheDataDoesNotFit(t *testing.T) {
	t.Parallel()
	from := harness.Redis(t)
	from.Dial(t).Do("EVAL", "for i = 1, 600 do redis.call('set', i, string.rep('x', 10000)) end", "0")
	runCopy(t, false, "OOM", from.Addr, harness.Redis(t, "--maxmemory=3mb").Addr)
	runCopy(t, false, "does not fit", from.Addr, harness.Redis(t, "--maxmemory=3mb", "--maxmemory-policy=allkeys-lru").Addr)
}

// copyFollowing runs copy --follow, and calls meanwhile before it presses Enter.
func copyFollowing(t *testing.T, from, to *harness.Server, meanwhile func()) (string, error) {
	cmd := copyCommand(t, "--follow", from.Addr, to.Addr)
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if text.WriteString(lines.Text() + "\n"); strings.HasPrefix(lines.Text(), "Following") {
			meanwhile()
			fmt.Fprintln(in)
		}
	}
	return text.String(), cmd.Wait()
}

func TestCopyFollowsChanges(t *testing.T) {
	t.Parallel()
	from, to := harness.OracleRedis(t), harness.Redis(t)
	a, b := from.Dial(t), to.Dial(t)
	runAll(t, a, "MSET changed 1 deleted 1 moved 1")
	out, err := copyFollowing(t, from, to, func() { runAll(t, a, "INCR changed", "DEL deleted", "MOVE moved 3", "SET new 1") })
	if err != nil || !strings.Contains(out, "Compared 3 keys") {
		t.Fatalf("%v\n%s", err, out)
	}
	b.Ask(harness.Command("MGET", "changed", "deleted", "moved", "new"), "*4\r\n$1\r\n2\r\n$-1\r\n$-1\r\n$1\r\n1\r\n")
}

func TestCopyReportsDifferences(t *testing.T) {
	t.Parallel()
	from, to := harness.Redis(t), harness.Redis(t)
	fillForCopy(t, from.Dial(t))
	out, err := copyFollowing(t, from, to, func() {
		runAll(t, to.Dial(t), "DEL k1", "SET extra 1", "PERSIST ttl", "HSET hash f7 other", "LSET list 1500 other", "ZINCRBY zset 1 m9",
			"SREM set m1", "XACK stream g 1-1", "APPEND long x")
	})
	for _, want := range []string{
		"9 keys differ", `"k1" in database 0 is missing`, `"extra" in database 0 exists only on the target`,
		`"ttl" in database 0 has another TTL`, `"stream" in database 0 has another value`,
	} {
		if err == nil || !strings.Contains(out, want) {
			t.Fatalf("%v\n%s\nwant %q", err, out, want)
		}
	}
}

func TestCopyIntoAndOutOfACluster(t *testing.T) {
	t.Parallel()
	var nodes []string
	for range 3 {
		port := harness.FreeNodePort(t)
		node := harness.Start(t, "redis", harness.Bin(t), port, "--port="+strconv.Itoa(port), "--cluster-enabled=yes", "--save=")
		node.AwaitReady(t)
		nodes = append(nodes, node.Addr)
	}
	if out, err := exec.CommandContext(t.Context(), harness.Bin(t), append([]string{"cluster", "create"}, nodes...)...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	first, last := harness.OracleRedis(t, "--enable-debug-command", "yes"), harness.OracleRedis(t, "--enable-debug-command", "yes")
	fillForCopy(t, first.Dial(t))
	runCopy(t, true, "Compared 2008 keys and 1 function", first.Addr, nodes[0])
	runCopy(t, true, "Compared 2008 keys and 1 function", nodes[1], last.Addr)
	if x, y := first.Dial(t).Do("DEBUG", "DIGEST").Str, last.Dial(t).Do("DEBUG", "DIGEST").Str; x != y {
		t.Errorf("digests %s and %s", x, y)
	}
}
