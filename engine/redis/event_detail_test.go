package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// eventsOf runs a command and returns what a subscriber to all channels receives, as "channel message".
func eventsOf(t *testing.T, sub, c *wire, command string) (events []string) {
	t.Helper()
	if _, err := c.Write([]byte(request(strings.Split(command, " ")...) + request("PUBLISH", "end", ""))); err != nil {
		t.Fatal(err)
	}
	for {
		words, err := sub.frame()
		if err != nil {
			t.Fatal(command, err)
		}
		if words[2] == "end" {
			return events
		}
		events = append(events, strings.TrimPrefix(words[2], "__keyevent@0__:")+" "+words[3])
	}
}

// The expected events are those of Redis 8.8.
func TestOverwrittenAndTypeChangedEvents(t *testing.T) {
	sub, c := listenToEvents(t, newRig(t, core.Options{}), "EAoc")
	const over, changed = "overwritten k;", "overwritten k;type_changed k;"
	for _, x := range [][2]string{
		{"set k v", over + "set k"}, {"set l v", "overwritten l;type_changed l;set l"}, {"set new v", "set new"},
		{"set k v nx", ""}, {"set l v get", ""}, {"setex k 9 v", over + "set k;expire k"}, {"getset k v", over + "set k"},
		{"mset n 1 k 2 n 3", "set n;" + over + "set k;overwritten n;set n"},
		{"append k x", "append k"}, {"incr k", "incrby k"}, {"bitop or k k k", over + "set k"},
		{"rename l k", "rename_from l;rename_to k;overwritten k;type_changed k"},
		{"copy k l replace", "copy_to l;overwritten l;type_changed l"},
		{"sunionstore k s", changed + "sunionstore k"}, {"sinterstore k none", "del k"},
		{"zunionstore k 1 z", changed + "zunionstore k"}, {"zrangestore k z 0 -1", changed + "zrangestore k"}, {"zrangestore k z 5 6", "del k"},
		{"georadius z 0 0 500 km store k", changed + "georadiusstore k"},
		{"sort l store l", "overwritten l;sortstore l"},
	} {
		for _, setup := range []string{"flushall", "set k 1", "rpush l 1", "sadd s 1", "geoadd z 1 1 a"} {
			eventsOf(t, sub, c, setup)
		}
		if got := strings.Join(eventsOf(t, sub, c, x[0]), ";"); got != x[1] {
			t.Errorf("%s: %q, want %q", x[0], got, x[1])
		}
	}
}

func TestSubkeyEvents(t *testing.T) {
	r := newRig(t, core.Options{})
	sub, c := listenToEvents(t, r, "Sh")
	for _, x := range [][2]string{
		{"hset h a 1 new 2", "hset|1:a,3:new"}, {"hsetnx h a 1", ""}, {"hincrby h a 1", "hincrby|1:a"},
		{"hdel h a x b a", "hdel|1:a,1:b"}, {"hgetdel h fields 2 x b", "hdel|1:b"},
		{"hexpire h 100 nx fields 3 a c x", "hexpire|1:a"}, {"hexpire h 0 fields 2 a x", "hdel|1:a"},
		{"hpersist h fields 2 a c", "hpersist|1:c"}, {"hgetex h ex 100 fields 2 a x", "hexpire|1:a"},
		{"hsetex h ex 100 fields 2 a 1 n 2", "hset|1:a,1:n;hexpire|1:a,1:n"}, {"del h", ""},
	} {
		for _, setup := range []string{"flushall", "hset h a 1 b 2 c 3", "hexpire h 1000 fields 1 c"} {
			eventsOf(t, sub, c, setup)
		}
		if got := strings.ReplaceAll(strings.Join(eventsOf(t, sub, c, x[0]), ";"), "__subkeyspace@0__:h ", ""); got != x[1] {
			t.Errorf("%s: %q, want %q", x[0], got, x[1])
		}
	}

	eventsOf(t, sub, c, "hsetex h ex 1 fields 1 a 1")
	r.now.Add(2000)
	if got := strings.Join(eventsOf(t, sub, c, "hsetnx h a 1"), ";"); got != "__subkeyspace@0__:h hexpired|1:a;__subkeyspace@0__:h hset|1:a" {
		t.Errorf("an expired field: %q", got)
	}
	eventsOf(t, sub, c, "config set notify-keyspace-events TIVh")
	want := "__subkeyevent@0__:hset 1:h|1:a,2:bb;__subkeyspaceitem@0__:h\na hset;__subkeyspaceitem@0__:h\nbb hset;__subkeyspaceevent@0__:hset|h 1:a,2:bb"
	if got := strings.Join(eventsOf(t, sub, c, "hset h a 1 bb 2"), ";"); got != want {
		t.Errorf("%q, want %q", got, want)
	}
	eventsOf(t, sub, c, "config set notify-keyspace-events STIV")
	if got := eventsOf(t, sub, c, "hset h a 1"); got != nil {
		t.Errorf("without the class h: %q", got)
	}
}

// TestLRMCountsOnlyWrites: the idle time, by which the policies choose, is reset by changes and by nothing else.
func TestLRMCountsOnlyWrites(t *testing.T) {
	for _, policy := range []string{"allkeys-lrm", "volatile-lrm"} {
		r := newRig(t, core.Options{Policy: policy})
		c := r.client()
		c.want("+OK\r\n", "CONFIG", "SET", "maxmemory-policy", policy)
		for command, writes := range map[string]bool{
			"get k": false, "touch k": false, "set k 2 nx": false, "hget h a": false, "hdel h x": false,
			"set k 2": true, "append k x": true, "incr k": true, "expire k 100": true, "hset h b 1": true, "hincrby h a 1": true,
		} {
			c.do("SET", "k", "1")
			c.do("HSET", "h", "a", "1")
			r.now.Add(10_000)
			words := strings.Fields(command)
			c.do(words...)
			want := ":10\r\n"
			if writes {
				want = ":0\r\n"
			}
			if got := c.do("OBJECT", "IDLETIME", words[1]); got != want {
				t.Errorf("%s, %s: idle %q, want %q", policy, command, got, want)
			}
		}
	}
}
