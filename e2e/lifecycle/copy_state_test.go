// cachesrv copy with state that is not a key's value.

package lifecycle

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func fillState(t *testing.T, c *harness.Conn) {
	runAll(t, c, "HSET doc:1 title hello", "CACHESRV TAG doc:1 a b", "FT.CREATE docs PREFIX 1 doc: SCHEMA title TEXT", "FT.ALIASADD current docs",
		"CACHESRV QUOTA SET shop PREFIX shop: MAXMEMORY 1mb MAXKEYS 10", "CACHESRV LIMIT SET reports COMMANDS 100",
		"SELECT 5", "CACHESRV EVENTS SET log PREFIX cart:", "SELECT 0")
	c.Do("FUNCTION", "LOAD", copiedLibrary)
}

// sameReplies fails unless both servers give the same reply to each command.
func sameReplies(t *testing.T, a, b *harness.Conn, commands ...string) {
	t.Helper()
	for _, command := range commands {
		if x, y := a.Do(strings.Fields(command)...).Raw, b.Do(strings.Fields(command)...).Raw; x != y {
			t.Errorf("%s: %q on the source, %q on the target", command, x, y)
		}
	}
}

func sameState(t *testing.T, from, to *harness.Server) {
	t.Helper()
	sameReplies(t, from.Dial(t), to.Dial(t), "CACHESRV TAGS doc:1", "FT._LIST", "CACHESRV QUOTA LIST", "FCALL answer 0",
		"CACHESRV STATE EXPORT indexes 0", "CACHESRV STATE EXPORT aliases 0", "CACHESRV STATE EXPORT limits 0", "SELECT 5", "CACHESRV EVENTS LIST", "XLEN log")
}

func TestCopyFollowsState(t *testing.T) {
	t.Parallel()
	from, to := harness.Redis(t), harness.Redis(t)
	a := from.Dial(t)
	fillState(t, a)
	runAll(t, a, "FT.CREATE dropped SCHEMA n NUMERIC", "SET plain 1", "CACHESRV TAG plain old", "SELECT 5", "SET cart:1 x", "SELECT 0")
	out, err := copyFollowing(t, from, to, func() {
		runAll(t, a, "CACHESRV TAG doc:1 c", "SET plain 1", "FT.DROPINDEX dropped", "FT.ALTER docs SCHEMA ADD price NUMERIC", "SELECT 5", "DEL cart:1")
	})
	if err != nil || !strings.Contains(out, "no differences") || !strings.Contains(out, "tags (1)") {
		t.Fatalf("%v\n%s", err, out)
	}
	sameState(t, from, to)
	sameReplies(t, from.Dial(t), to.Dial(t), "CACHESRV TAGS plain")
}

func TestCopyComparesState(t *testing.T) {
	t.Parallel()
	from, to := harness.Redis(t), harness.Redis(t)
	fillState(t, from.Dial(t))
	b := to.Dial(t)
	out, err := copyFollowing(t, from, to, func() { runAll(t, b, "CACHESRV TAG doc:1 other") })
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	sameState(t, from, to)
	runAll(t, b, "FLUSHALL", "ACL SETUSER default -cachesrv|tag")
	runCopy(t, false, "tags: the target has rejected", from.Addr, to.Addr)
	runAll(t, b, "ACL SETUSER default +@all")
	runAll(t, b, "FLUSHALL", "CACHESRV QUOTA SET shop PREFIX shop: MAXMEMORY 1mb MAXKEYS 5")
	runCopy(t, false, `quotas: the target has a different "shop"`, from.Addr, to.Addr)
	b.Ask(harness.Command("DBSIZE"), ":0\r\n")
	own := b.Do("CACHESRV", "QUOTA", "LIST").Raw
	runCopy(t, true, "are kept", "--existing=keep", from.Addr, to.Addr)
	b.Ask(harness.Command("CACHESRV", "QUOTA", "LIST"), own)
	runCopy(t, true, "no differences", "--existing=replace", from.Addr, to.Addr)
	sameState(t, from, to)
}

func TestCopyNamesWhatRedisCannotTake(t *testing.T) {
	t.Parallel()
	from, to := harness.Redis(t), harness.Redis7.Start(t, harness.FreePort(t))
	fillState(t, from.Dial(t))
	runCopy(t, false, "tags: the target has no command CACHESRV", from.Addr, to.Addr)
	to.Dial(t).Ask(harness.Command("DBSIZE"), ":0\r\n")
	out := runCopy(t, true, "but not all of its state", "--allow-loss", from.Addr, to.Addr)
	for _, state := range []string{"indexes", "aliases", "tags", "quotas", "limits", "event-rules"} {
		if !strings.Contains(out, "not copied in full: "+state+":") || strings.Contains(out, "no differences") {
			t.Errorf("%s are not named:\n%s", state, out)
		}
	}
	sameReplies(t, from.Dial(t), to.Dial(t), "HGETALL doc:1", "FCALL answer 0")
}

// A server that refuses CACHESRV STATE is read like an earlier release: from a snapshot, or else by probes.
func TestCopyWithoutTheRegistry(t *testing.T) {
	t.Parallel()
	from, to := harness.Redis(t), harness.Redis(t)
	a := from.Dial(t)
	fillState(t, a)
	runAll(t, a, "ACL SETUSER reader on >secret ~* &* +@all -cachesrv|state")
	source := "redis://reader:secret@" + from.Addr
	runCopy(t, true, "no differences", source, to.Addr)
	sameState(t, from, to)

	runAll(t, a, "SELECT 5", "SET log text", "SET cart:1 x", "DEL cart:1") // the event stays pending
	runCopy(t, true, "pending-events: the source still has", "--allow-loss", source, harness.Redis(t).Addr)

	runAll(t, a, "ACL SETUSER reader -sync")
	out := runCopy(t, false, "indexes: the source does not show them", source, harness.Redis(t).Addr)
	if !strings.Contains(out, "event-rules: the source does not show them") || strings.Contains(out, "functions:") {
		t.Error(out)
	}
}

// A user without administrative commands can copy a server unless that has state which the user cannot read.
func TestCopyAsRestrictedUser(t *testing.T) {
	t.Parallel()
	from, to := harness.Redis(t), harness.Redis(t)
	a, source := from.Dial(t), "redis://reader:secret@"+from.Addr
	runAll(t, a, "ACL SETUSER reader on >secret ~* &* +@read +@connection +info +function|list -cachesrv", "SET k v")
	a.Do("FUNCTION", "LOAD", copiedLibrary)
	a.Do("SCRIPT", "LOAD", "return 1")
	runCopy(t, true, "1 keys and 1 function libraries: no differences", source, to.Addr)

	for _, c := range []struct{ create, remove, named string }{
		{"CACHESRV QUOTA SET shop PREFIX shop: MAXMEMORY 1mb", "CACHESRV QUOTA DEL shop", "quotas"},
		{"FT.CREATE docs SCHEMA title TEXT", "FT.DROPINDEX docs", "indexes"},
		{"CACHESRV TAG k a", "DEL k", "the state of keys"},
	} {
		runAll(t, a, c.create)
		if out := runCopy(t, false, c.named+": the source does not show", "--existing=replace", source, to.Addr); strings.Count(out, "does not show") != 1 {
			t.Errorf("state that the source does not have is named:\n%s", out)
		}
		runAll(t, a, c.remove)
	}
}
