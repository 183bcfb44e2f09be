// Tests of CLIENT PAUSE over real connections.

package redis

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// held waits until n clients are suspended by a pause.
func (r *rig) held(n int64) {
	r.t.Helper()
	for end := time.Now().Add(longestWait); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if r.e.pause.held.Load() == n {
			return
		}
	}
	r.t.Fatalf("%d clients are held, want %d", r.e.pause.held.Load(), n)
}

func TestClientPauseWrites(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	me, a, b := dial(t, address), dial(t, address), dial(t, address)
	me.expect("+OK\r\n", "client", "pause", "100000", "write")
	io.WriteString(a, request("get", "k")+request("set", "k", "a")+request("get", "k")) // what follows in the pipeline waits with it
	a.expect("$-1\r\n")
	r.held(1)
	io.WriteString(b, request("pfcount", "h"))
	r.held(2)
	me.expect("+OK\r\n", "client", "pause", "1", "write") // no pause is made shorter
	me.expect("$-1\r\n", "get", "k")
	if got := me.text("client", "list"); strings.Count(got, " flags=b ") != 2 || !strings.Contains(got, " cmd=pfcount ") {
		t.Errorf("%s", got)
	}
	if got := me.text("info", "clients"); !strings.Contains(got, "blocked_clients:2\r\n") {
		t.Errorf("%s", got)
	}
	me.expect("-ERR unknown command 'nosuch', with args beginning with: \r\n", "nosuch")
	me.expect("+OK\r\n", "client", "unpause")
	a.expect("+OK\r\n$1\r\na\r\n")
	b.expect(":0\r\n")
	r.held(0)
	me.expect("+OK\r\n", "set", "k", "me")
}

func TestClientPauseAllEndsByItself(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	me, other := dial(t, address), dial(t, address)
	other.expect("+PONG\r\n", "ping")
	began := time.Now()
	me.expect("+OK\r\n", "client", "pause", "300")
	me.expect("+PONG\r\n", "ping") // even the one that asked for it waits
	if took := time.Since(began); took < 300*time.Millisecond {
		t.Errorf("over after %v", took)
	}
	other.expect("+PONG\r\n", "ping")
	r.held(0)
	eventually(t, "requests are not looked at twice any more", func() bool { return r.e.alert.Load() == 0 })
}

// R15: clients that are held are killed, hang up and are freed, and a pause that ends meanwhile finds nobody who is gone.
func TestR15PauseAndKill(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	me, a, b := dial(t, address), dial(t, address), dial(t, address)
	me.expect("+OK\r\n", "client", "pause", "100000", "write")
	io.WriteString(a, request("set", "k", "a"))
	io.WriteString(b, request("set", "k", "b"))
	r.held(2)
	me.expect(":1\r\n", "client", "kill", "addr", a.LocalAddr().String())
	a.closed()
	r.held(1)
	b.Close()
	r.held(0)
	me.expect("+OK\r\n", "client", "unpause")
	me.expect("$-1\r\n", "get", "k")
}

// TestPauseHoldsNoLongerThanNeeded: who waits for something else goes on at its end, though a pause of writes lasts.
func TestPauseHoldsNoLongerThanNeeded(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	me, reads, writes := dial(t, address), dial(t, address), dial(t, address)
	var slots core.Slots
	slots.Add(0, core.SlotCount-1)
	for name, hold := range map[string]func() (letGo func()){
		"engine": func() func() { r.e.holdClients(holdAll); return func() { r.e.letGo(holdAll) } },
		"slots":  func() func() { return r.e.holdSlots(&slots, true) },
	} {
		t.Run(name, func(t *testing.T) {
			me.expect("+OK\r\n", "client", "pause", "100000", "write")
			letGo := hold()
			io.WriteString(reads, request("get", "k"))
			r.held(1)
			io.WriteString(writes, request("del", "k"))
			r.held(2)
			letGo()
			reads.expect("$-1\r\n")
			r.held(1)
			me.expect("+OK\r\n", "client", "unpause")
			writes.expect(":0\r\n")
		})
	}
}

func TestClientPauseErrors(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	for line, want := range map[string]string{
		"client pause x": "ERR timeout is not an integer or out of range", "client pause -1": "ERR timeout is negative", "client pause 1 foo": "ERR CLIENT PAUSE mode must be WRITE or ALL",
		"client pause x foo": "ERR CLIENT PAUSE mode must be WRITE or ALL", "client pause 9223372036854775807": "ERR timeout is out of range",
		"client pause 1 write foo": "ERR unknown subcommand or wrong number of arguments for 'pause'. Try CLIENT HELP.",
	} {
		c.want("-"+want+"\r\n", strings.Fields(line)...)
	}
	c.want("+OK\r\n", "client", "unpause")
	c.want("+OK\r\n", "client", "pause", "0")
}

// TestPauseTransaction: what counts for EXEC is what is queued.
func TestPauseTransaction(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	reads, writes, w := dial(t, address), dial(t, address), dial(t, address)
	reads.expect("+OK\r\n", "multi")
	reads.expect("+QUEUED\r\n", "get", "k")
	writes.expect("+OK\r\n", "multi")
	writes.expect("+QUEUED\r\n", "set", "k", "v")
	w.expect("+OK\r\n", "client", "pause", "100000", "write")
	reads.expect("*1\r\n$-1\r\n", "exec")
	io.WriteString(writes, request("exec"))
	r.held(1)
	w.expect("$-1\r\n", "get", "k")
	w.expect("+OK\r\n", "client", "unpause")
	writes.expect("*1\r\n+OK\r\n")
}

// TestPauseHoldsOnlyChanges: of the commands that may run in a pause of writes, and of those that may not.
func TestPauseHoldsOnlyChanges(t *testing.T) {
	r := newRig(t, core.Options{})
	w := dial(t, r.listen())
	w.expect("+OK\r\n", "client", "pause", "100000", "write")
	for _, line := range []string{"get k", "ping", "exists k", "dbsize", "client id", "ttl k", "info nosuch"} {
		io.WriteString(w, request(strings.Fields(line)...))
		if _, err := bufio.NewReader(w).ReadString('\n'); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
	for i, line := range []string{"set k v", "del k", "expire k 1", "pfcount k", "flushall", "getex k", "sort k", "copy k l", "restore k 0 x"} {
		other := dial(t, r.e.server.Load().Addrs()[0].String())
		io.WriteString(other, request(strings.Fields(line)...))
		r.held(int64(i) + 1)
	}
	w.expect("+OK\r\n", "client", "unpause")
}

// TestClientPauseHoldsExpiryBack: during a pause of writes what expires is gone for readers, but nothing is removed or told to the journal before the end.
func TestClientPauseHoldsExpiryBack(t *testing.T) {
	r := newRig(t, core.Options{})
	var d diary
	r.store.SetJournal(&d)
	c := r.client()
	c.do("set", "k", "v", "px", "100")
	c.do("set", "other", "v", "px", "100")
	c.do("client", "pause", "100000", "write")
	r.now.Add(1000)
	d.lines = nil
	c.want("$-1\r\n", "get", "k")
	c.want(":-2\r\n", "ttl", "k")
	c.want(":0\r\n", "exists", "k", "other")
	if len(d.lines) > 0 || r.store.Stats().Expired > 0 {
		t.Errorf("removed during the pause: %q", d.lines)
	}
	c.do("client", "unpause")
	c.want("$-1\r\n", "get", "k")
	c.want("+OK\r\n", "set", "other", "new")
	if got := strings.Join(d.lines, "; "); got != "0 removed k; 0 removed other; 0 set other new" {
		t.Errorf("journal got %q", got)
	}
}

// What several hold back adds up: the end of a reload does not let go of the writes that the end of the server holds.
func TestHoldsAddUp(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	w, reader := dial(t, address), dial(t, address)
	r.e.holdClients(holdWrites)
	r.e.holdClients(holdAll)
	w.Write([]byte(request("set", "k", "v")))
	reader.Write([]byte(request("get", "k")))
	eventually(t, "both wait", func() bool { return r.e.pause.held.Load() == 2 })
	r.e.letGo(holdAll)
	reader.expect("$-1\r\n")
	eventually(t, "the write waits again", func() bool { return r.e.pause.held.Load() == 1 })
	reader.expect("$-1\r\n", "get", "k")
	r.e.letGo(holdWrites)
	w.expect("+OK\r\n")
	if r.e.alert.Load()&command.AlertPause != 0 {
		t.Error("a pause is left")
	}
}

// TestPauseAndScripts: which requests a pause of writes holds back, as redis-server 7.0.15 does, by themselves and in a transaction.
func TestPauseAndScripts(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	me := dial(t, address)
	me.expect("$1\r\nl\r\n", "function", "load", "#!lua name=l\nredis.register_function('w',function() return 1 end) "+
		"redis.register_function{function_name='r',callback=function() return 1 end,flags={'no-writes'}}")
	for _, x := range []struct {
		held    bool
		reply   string
		request []string
	}{
		{true, ":1\r\n", []string{"eval", "return 1", "0"}},
		{true, "$-1\r\n", []string{"eval", "return redis.call('get','a')", "0"}},
		{true, ":1\r\n", []string{"eval", "#!lua\nreturn 1", "0"}},
		{true, "-ERR value is not an integer or out of range\r\n", []string{"eval", "return 1", "x"}},
		{true, "-ERR Unknown lua shebang option: foo=1\r\n", []string{"eval", "#!lua foo=1\nreturn 1", "0"}},
		{true, "-ERR Can not execute a script with write flag using *_ro command.\r\n", []string{"eval_ro", "#!lua\nreturn 1", "0"}},
		{true, "-NOSCRIPT No matching script. Please use EVAL.\r\n", []string{"evalsha", "x", "0"}},
		{true, ":1\r\n", []string{"fcall", "w", "0"}},
		{true, "-ERR Function not found\r\n", []string{"fcall", "none", "0"}},
		{true, ":0\r\n", []string{"publish", "c", "m"}},
		{true, ":0\r\n", []string{"spublish", "c", "m"}},
		{true, ":0\r\n", []string{"pfcount", "h"}},
		{true, "+OK\r\n", []string{"flushall"}},
		{false, ":1\r\n", []string{"eval", "#!lua flags=no-writes\nreturn 1", "0"}},
		{false, ":1\r\n", []string{"eval_ro", "return 1", "0"}},
		{false, ":1\r\n", []string{"fcall", "r", "0"}},
		{false, ":1\r\n", []string{"fcall_ro", "r", "0"}},
		{false, "-ERR Function not found\r\n", []string{"fcall_ro", "none", "0"}},
		{false, "-NOSCRIPT No matching script. Please use EVAL.\r\n", []string{"evalsha_ro", "x", "0"}},
		{false, "-ERR Write commands are not allowed from read-only scripts.\r\n", []string{"eval_ro", "return redis.pcall('publish','c','m')", "0"}},
		{false, "-ERR Write commands are not allowed from read-only scripts.\r\n", []string{"eval_ro", "return redis.pcall('spublish','c','m')", "0"}},
		{false, "-ERR Write commands are not allowed from read-only scripts.\r\n", []string{"eval", "#!lua flags=no-writes\nreturn redis.pcall('pfcount','h')", "0"}},
	} {
		for _, multi := range []bool{false, true} {
			w, request, reply := dial(t, address), x.request, x.reply
			if multi {
				w.expect("+OK\r\n", "multi")
				w.expect("+QUEUED\r\n", request...)
				request, reply = []string{"exec"}, "*1\r\n"+reply
			}
			me.expect("+OK\r\n", "client", "pause", "100000", "write")
			w.send(request...)
			if x.held {
				r.held(1)
				me.expect("+OK\r\n", "client", "unpause")
				w.expect(reply)
			} else {
				w.expect(reply)
				me.expect("+OK\r\n", "client", "unpause")
			}
		}
	}
}

// TestPauseWaitsForChanges: once a pause is confirmed nothing changes any more, whatever was under way.
func TestPauseWaitsForChanges(t *testing.T) {
	r := newRig(t, core.Options{})
	r.setting("busy-reply-threshold", "0") // on a busy machine the scripts are slow
	address := r.listen()
	for i, text := range []string{"for i = 1, 100000 do redis.call('incr',KEYS[1]) end", "for i = 1, 100000 do redis.call('incr','k') end"} {
		me, w := dial(t, address), dial(t, address)
		w.send("eval", text, "1", "k")
		r.untilBegun(int64(i) + 1)
		me.expect("+OK\r\n", "client", "pause", "100000", "write")
		me.expect(fmt.Sprintf("$6\r\n%d\r\n", (i+1)*100_000), "get", "k")
		me.expect("+OK\r\n", "client", "unpause")
		w.expect("$-1\r\n")
	}
}

// TestNothingChangesInAPause: clients that write in every way there is are all held back once a pause is confirmed.
func TestNothingChangesInAPause(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	r.setting("save", "") // FLUSHALL would write a snapshot each time
	writers := []string{
		request("incr", "a"),
		request("eval", "return redis.call('incr',KEYS[1])", "1", "b"),
		request("eval", "return redis.call('incr','c'..ARGV[1])", "0", "1"),
		request("multi") + request("incr", "a") + request("exec"),
		request("multi") + request("dbsize") + request("incr", "b") + request("exec"),
		request("flushall"),
		request("swapdb", "0", "1"),
	}
	for _, in := range writers {
		w := dial(t, address)
		go func() {
			for {
				if _, err := io.WriteString(w, in); err != nil {
					return
				}
			}
		}()
		go func() { _, _ = io.Copy(io.Discard, w) }()
	}
	me := dial(t, address)
	for range 10 {
		me.expect("+OK\r\n", "client", "pause", "100000", "write")
		_, _, _, before := r.e.sums()
		r.held(int64(len(writers)))
		if _, _, _, after := r.e.sums(); after != before {
			t.Fatalf("%d changes after the reply", after-before)
		}
		me.expect("+OK\r\n", "client", "unpause")
	}
}
