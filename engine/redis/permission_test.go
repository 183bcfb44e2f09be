// Tests of permission: what a user without a right gets, and what the store and the reply then show nothing of.

package redis

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// as gives a client that is a user with these rules.
func (r *rig) as(name, rules string) *fake {
	r.t.Helper()
	var words [][]byte
	for _, w := range strings.Fields("on nopass " + rules) {
		words = append(words, []byte(w))
	}
	if _, _, _, err := r.e.users.Set(name, words); err != nil {
		r.t.Fatal(err)
	}
	c := r.client()
	c.want("+OK\r\n", "auth", name, "any")
	return c
}

const noKey = "-NOPERM No permissions to access a key\r\n"

func noCommand(user, name string) string {
	return "-NOPERM User " + user + " has no permissions to run the '" + name + "' command\r\n"
}

func TestPermission(t *testing.T) {
	r := newRig(t, core.Options{Databases: 2})
	c := r.as("alice", "+get +set +config|get +@list -lpush +select|0 +copy +exists +sort ~a* %R~r %W~w (+del ~d)")
	for _, x := range []struct{ line, want string }{
		{"get a", "$-1\r\n"}, {"get b", noKey}, {"get r", "$-1\r\n"}, {"get w", noKey},
		{"set a 1", "+OK\r\n"}, {"set r 1", noKey}, {"set w 1", "+OK\r\n"}, {"set w 1 get", noKey}, {"set a 1 get", "$1\r\n1\r\n"},
		{"exists r", ":0\r\n"}, {"exists w", ":1\r\n"}, {"exists a x", noKey},
		{"copy r w", ":0\r\n"}, {"copy w a", noKey}, {"copy a r", noKey},
		{"del d", ":0\r\n"}, {"del a", noKey}, {"incr a", noCommand("alice", "incr")},
		{"config get port", "*2\r\n$4\r\nport\r\n$4\r\n6379\r\n"}, {"config set port 1", noCommand("alice", "config|set")}, {"config resetstat", noCommand("alice", "config|resetstat")},
		{"select 0", "+OK\r\n"}, {"select 1", noCommand("alice", "select")}, {"rpush a2 1", ":1\r\n"}, {"lpush a2 1", noCommand("alice", "lpush")},
		{"ping", noCommand("alice", "ping")}, {"nosuch", "-ERR unknown command 'nosuch', with args beginning with: \r\n"}, {"get", "-ERR wrong number of arguments for 'get' command\r\n"},
		{"auth alice any", "+OK\r\n"},
	} {
		c.want(x.want, strings.Fields(x.line)...)
	}
}

// TestR29SortReadsKeysItDoesNotName: BY and GET need the right to read every key.
func TestR29SortReadsKeysItDoesNotName(t *testing.T) {
	r := newRig(t, core.Options{})
	r.client().feed(request("rpush", "a", "1", "2") + request("set", "w1", "9") + request("set", "secret1", "x"))
	by, get := "-ERR BY option of SORT denied due to insufficient ACL permissions.\r\n", "-ERR GET option of SORT denied due to insufficient ACL permissions.\r\n"
	for _, user := range []string{"+@all ~a", "+@all ~a %W~*", "+@all ~a (+get ~*)"} {
		c := r.as("sorter", "reset on nopass "+user)
		for _, command := range []string{"sort", "sort_ro"} {
			c.want(by, command, "a", "by", "w*")
			c.want(get, command, "a", "get", "secret*")
			c.want(get, command, "a", "get", "#")
			c.want(by, command, "a", "by", "w*", "get", "secret*")
			c.want("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", command, "a", "by", "nosort")
		}
	}
	c := r.as("reader", "+@all ~a %R~*")
	c.want("*2\r\n$1\r\nx\r\n$-1\r\n", "sort", "a", "get", "secret*")
	c.want(noKey, "sort", "a", "get", "secret*", "store", "b")
}

// TestR29WithoutRightsNoTrace runs random lines of every row with keys as a user who may read some keys and write others. What it may not write stays
// as it was, what it has no right to at all is not even looked at, and no reply shows what is in a key that it may not read.
func TestR29WithoutRightsNoTrace(t *testing.T) {
	racing.Alone(t)
	r := newRig(t, core.Options{Policy: "allkeys-lru", Databases: 3})
	admin, tx := r.client(), r.store.NewTx()
	rnd := rand.New(rand.NewPCG(29, 1))
	allowed, denied := 0, 0
	for _, row := range r.e.table.Rows {
		if !row.HasKeys() || row.Flags&command.OwnLocks != 0 { // a script's commands are checked one by one
			continue
		}
		for range racing.Times(40) {
			for k := range 8 {
				if rnd.IntN(3) == 0 {
					name := "key" + strconv.Itoa(k)
					admin.do("del", name)
					secretMakers[rnd.IntN(len(secretMakers))](admin, name, "secret-"+name)
				}
			}
			mayRead, mayWrite, rules := map[string]bool{}, map[string]bool{}, "reset on nopass +@all"
			for k := range 8 {
				name := "key" + strconv.Itoa(k)
				mayRead[name], mayWrite[name] = rnd.IntN(3) > 0, rnd.IntN(3) > 0
				switch {
				case mayRead[name] && mayWrite[name]:
					rules += " ~" + name
				case mayRead[name]:
					rules += " %R~" + name
				case mayWrite[name]:
					rules += " %W~" + name
				}
			}
			eve := r.as("eve", rules)
			eve.DenyBlocking = true // it has no connection on which it could wait
			line, _ := randomLine(row, rnd)
			r.now.Add(20_000)
			before := r.content(tx)
			reply := eve.do(line...)
			after := r.content(tx)
			if strings.HasPrefix(reply, "-NOPERM") {
				denied++
			} else {
				allowed++
			}
			for name := range union(before, after) {
				key := name[2:]
				if before[name] != after[name] && !mayRead[key] && !mayWrite[key] {
					t.Fatalf("%q touched %s without any right: %q", line, key, reply)
				}
				if withoutClock(before[name]) != withoutClock(after[name]) && !mayWrite[key] {
					t.Fatalf("%q changed %s without the right to write: %q", line, key, reply)
				}
				if !mayRead[key] && strings.Contains(reply, "secret-"+key) {
					t.Fatalf("%q shows what is in %s: %q", line, key, reply)
				}
			}
		}
	}
	if allowed < 500 || denied < 500 {
		t.Errorf("%d allowed, %d denied: the test proves little", allowed, denied)
	}
}

// secretMakers make values that carry a text.
var secretMakers = []func(c *fake, name, text string){
	func(c *fake, name, text string) {},
	func(c *fake, name, text string) { c.do("set", name, text) },
	func(c *fake, name, text string) { c.do("zadd", name, "1", text, "2", "abc") },
	func(c *fake, name, text string) { c.do("rpush", name, text, "abc") },
	func(c *fake, name, text string) { c.do("sadd", name, text, "abc") },
	func(c *fake, name, text string) { c.do("hset", name, "0", text, "abc", text) },
	func(c *fake, name, text string) {
		c.feed(request("xadd", name, "1-1", "abc", text) + request("xgroup", "create", name, "abc", "0"))
	},
}

// withoutClock takes an item's access clock out of what content tells of it.
func withoutClock(s string) string {
	f := strings.Fields(s)
	if len(f) < 2 {
		return s
	}
	return strings.Join(append(f[:len(f)-2:len(f)-2], f[len(f)-1]), " ")
}

// TestR29KeysCheckedAreKeysLocked: the rights ask about exactly the keys that are locked, over random lines of the whole table.
func TestR29KeysCheckedAreKeysLocked(t *testing.T) {
	r := newRig(t, core.Options{})
	rnd := rand.New(rand.NewPCG(29, 2))
	nobody := r.as("nobody", "+@all")
	for _, row := range r.e.table.Rows {
		if !row.HasKeys() {
			continue
		}
		for range 100 {
			line, _ := randomLine(row, rnd)
			args := words(line)
			checked := map[int]bool{}
			for _, k := range keyClaims(row, args, nil) {
				checked[k.Arg] = true
			}
			n := 0
			for walk := row.WalkKeys(args); walk.Next(); n++ {
				if !checked[walk.Arg] && walk.Access(args)&command.NotKey == 0 {
					t.Fatalf("%q: argument %d is locked and not checked", line, walk.Arg)
				}
			}
			if len(checked) > n {
				t.Fatalf("%q: more is checked than locked", line)
			}
			if reply := nobody.do(line...); len(checked) > 0 && reply != noKey {
				t.Fatalf("%q without a right to keys: %q", line, reply)
			}
		}
	}
}

// TestR8NothingBeforeAuthentication: of the whole table only what is marked so runs for who has not said who it is.
func TestR8NothingBeforeAuthentication(t *testing.T) {
	r := newRig(t, core.Options{})
	if err := r.set.Set("requirepass", "secret"); err != nil {
		t.Fatal(err)
	}
	tx := r.store.NewTx()
	allowed := map[string]bool{"auth": true, "hello": true, "quit": true, "reset": true}
	rnd := rand.New(rand.NewPCG(8, 8))
	for _, row := range r.e.table.Rows {
		if allowed[row.Full] != (row.Flags&command.NoAuth != 0) {
			t.Errorf("%s: allowed before authentication: %v", row.Full, row.Flags&command.NoAuth != 0)
		}
		if row.Run == nil || allowed[row.Full] {
			continue
		}
		c := r.client()
		for range 5 {
			line, _ := randomLine(row, rnd)
			if len(line) > 10 {
				continue // that many words are refused unread
			}
			if reply := c.do(line...); !strings.HasPrefix(reply, "-NOAUTH ") && !strings.HasPrefix(reply, "-ERR ") && !strings.HasPrefix(reply, "-EXECABORT ") {
				t.Errorf("%q: %q", line, reply)
			}
		}
	}
	if left := r.content(tx); len(left) != 0 {
		t.Errorf("data was written: %v", left)
	}
}

// TestRightsToDatabases: a user with some databases may use data of these alone, wherever the connection is.
func TestRightsToDatabases(t *testing.T) {
	r := newRig(t, core.Options{})
	const no = "-NOPERM No permissions to access database\r\n"
	r.client().want("+OK\r\n", "acl", "setuser", "u", "on", "nopass", "+@all", "~*", "&*", "db=2,1")
	c := r.client()
	c.answers(t, [][2]string{
		{"auth u x", "+OK\r\n"}, {"get a", no}, {"dbsize", no}, {"flushall", no}, {"copy a b db 1", no}, {"move a 1", no}, {"select 0", no}, {"eval x 0", no}, {"ping", "+PONG\r\n"}, {"publish a b", ":0\r\n"},
		{"select 1", "+OK\r\n"}, {"set a 1", "+OK\r\n"}, {"move a 0", no}, {"copy a a db 0", no}, {"copy a a db 1 db 0", no}, {"copy a a db 2 replace db 0", no}, {"copy a a db 2", ":1\r\n"}, {"swapdb 1 0", no}, {"swapdb 1 2", "+OK\r\n"}, {"flushall", no}, {"select x", "-ERR value is not an integer or out of range\r\n"},
		{"multi", "+OK\r\n"}, {"select 2", "+QUEUED\r\n"}, {"get a", "+QUEUED\r\n"}, {"exec", "*2\r\n+OK\r\n$1\r\n1\r\n"}, {"flushdb", "+OK\r\n"},
	})
	c = r.client()
	c.answers(t, [][2]string{ // a transaction's requests are about the database that it will be in by then
		{"auth u x", "+OK\r\n"}, {"multi", "+OK\r\n"}, {"select 2", "+QUEUED\r\n"}, {"dbsize", "+QUEUED\r\n"}, {"exec", "*2\r\n+OK\r\n:0\r\n"},
	})
	r.client().want("+OK\r\n", "acl", "setuser", "all", "on", "nopass", "+@all", "db=0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15")
	r.client().want("+OK\r\n", "acl", "dryrun", "all", "flushall")
	r.client().want("+OK\r\n", "acl", "setuser", "reader", "+get", "db=2")
	r.client().want("$53\r\nUser reader has no permissions to access database set\r\n", "acl", "dryrun", "reader", "set", "a", "b")
	r.client().want("$48\r\nUser u has no permissions to access database get\r\n", "acl", "dryrun", "u", "get", "a")
	if got := r.client().do("acl", "list"); !strings.Contains(got, "&* db=1,2 +@all") {
		t.Errorf("ACL LIST: %q", got)
	}
}

// TestR14RightsAtExec: what a user may do is asked again when a queued request is run.
func TestR14RightsAtExec(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.as("alice", "+@all ~a")
	c.do("multi")
	c.want("+QUEUED\r\n", "set", "a", "1")
	c.want("+QUEUED\r\n", "get", "a")
	c.want("+QUEUED\r\n", "ping")
	r.as("alice", "-get resetkeys ~b")
	const changed = "-NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is no longer allowed for the following reason: "
	c.want("*3\r\n"+changed+"no permission to touch the specified keys\r\n"+changed+"no permission to execute the command or subcommand\r\n+PONG\r\n", "exec")
	c.do("multi")
	c.want(noCommand("alice", "get"), "get", "b")
	c.want("-EXECABORT Transaction discarded because of previous errors.\r\n", "exec")
	entries := r.e.denials.Latest(3)
	for i, want := range []string{"get 2", "a 1", ""} {
		if i < len(entries) && fmt.Sprint(entries[i].Object, " ", entries[i].Count) != want || i < 2 && entries[i].Context != acl.Multi {
			t.Errorf("entry %d: %+v", i, entries[i])
		}
	}
}

// TestDenialsNameTheRequest: what a script may not do is told with the client and command that run it.
func TestDenialsNameTheRequest(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	c, admin := dial(t, address), dial(t, address)
	latest := func(cmd string) {
		t.Helper()
		if e := r.e.denials.Latest(1); len(e) != 1 || !strings.Contains(e[0].Client, " cmd="+cmd+" user=alice ") || strings.Contains(e[0].Client, " argv-mem=0 ") {
			t.Errorf("%s: %+v", cmd, e)
		}
	}
	admin.expect("+OK\r\n", "acl", "setuser", "alice", "on", "nopass", "+@all", "~a", "~c")
	c.expect("+OK\r\n", "auth", "alice", "x")
	c.expect("$-1\r\n", "eval", "redis.pcall('get', 'b')", "0")
	latest("eval")
	c.expect("+OK\r\n", "multi")
	c.expect("+QUEUED\r\n", "get", "c")
	admin.expect("+OK\r\n", "acl", "setuser", "alice", "resetkeys")
	c.expect("*1\r\n-NOPERM ", "exec")
	latest("exec")
}

// TestChannels: channel rights are those of the commands' own arguments.
func TestChannels(t *testing.T) {
	r := newRig(t, core.Options{})
	u := r.as("alice", "+@all &news.* &a*").public.user.Load().User()
	for _, x := range []struct {
		name, args string
		want       acl.Reason
		arg        int
	}{
		{"publish", "publish news.it hello", acl.Allowed, 0}, {"publish", "publish other news.it", acl.DeniedChannel, 1},
		{"subscribe", "subscribe news.it a", acl.Allowed, 0}, {"subscribe", "subscribe news.it x", acl.DeniedChannel, 2},
		{"psubscribe", "psubscribe news.* a*", acl.Allowed, 0}, {"psubscribe", "psubscribe news.i*", acl.DeniedChannel, 1},
		{"ssubscribe", "ssubscribe x", acl.DeniedChannel, 1}, {"unsubscribe", "unsubscribe x", acl.Allowed, 0},
	} {
		cmd := r.e.table.Find([]byte(x.name))
		args := words(strings.Fields(x.args))
		claim := r.client().claim(u, cmd, args, nil, nil)
		if reason, arg := u.Check(&claim); reason != x.want || arg != x.arg {
			t.Errorf("%s: %v at %d", x.args, reason, arg)
		}
	}
}

// TestAgentsHaveTheRightsOfWhomTheyActFor covers scripts and what blocked clients wait for.
func TestAgentsHaveTheRightsOfWhomTheyActFor(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.as("alice", "+@all ~a")
	c.attach(c.worker, r.e.counters(0))
	c.Tx.Enter()
	defer c.Tx.Leave()
	a := c.borrow(c.client)
	defer a.giveBack()
	get := r.e.table.Find([]byte("get"))
	if reply, ran := a.call(get, words([]string{"get", "b"})); ran || string(reply) != noKey {
		t.Errorf("%q", reply)
	}
	a.scripted = true
	if reply, ran := a.call(get, words([]string{"get", "b"})); ran || string(reply) != "-ERR ACL failure in script: No permissions to access a key\r\n" {
		t.Errorf("%q", reply)
	}
	if e := r.e.denials.Latest(1); len(e) != 1 || e[0].Context != acl.Lua || e[0].Object != "b" || e[0].Username != "alice" {
		t.Errorf("%+v", e)
	}
}

// TestPermissionDoesNotAllocate: a user with rules pays time, not memory.
func TestPermissionDoesNotAllocate(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.as("alice", "+get +set ~a* ~b*")
	c.Args = words([]string{"get", "bcd"})
	get := r.e.table.Find([]byte("get"))
	if n := testing.AllocsPerRun(100, func() {
		if c.permit(get) != nil {
			t.Error("denied")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
