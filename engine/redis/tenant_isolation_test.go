// Tests that a user with a key pattern cannot reach other keys through commands that do not name them.

//go:build linux

package redis

import (
	"maps"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// tenantRules is the rule for tenants that docs/shared-caches.md recommends.
const tenantRules = "~a:* &a:* +@all -@dangerous -scan -randomkey -dbsize -clusterscan -cluster|getkeysinslot -cluster|countkeysinslot " +
	"-cluster|slot-stats -client|tracking -ts.mget -ts.mrange -ts.mrevrange -pubsub -function -script|flush -script|kill -script|show"

// keylessCommands classifies every command outside of @admin that names no key. Those of search are in package ft's test.
var keylessCommands = struct {
	harmless string            // they use no keys, or report only totals of the server
	open     string            // as in Redis, they ignore key patterns, so tenantRules must deny them
	checked  map[string]string // they apply the patterns themselves; the arguments aim at the keys b:*
}{
	harmless: `acl|cat acl|genpass acl|whoami asking auth client|caching client|getredir client|trackinginfo client|capa
		client|import-source client|getname client|id client|info client|no-touch client|reply client|setinfo client|setname
		cluster|info cluster|keyslot cluster|links cluster|myid cluster|myshardid cluster|nodes cluster|shards cluster|slots
		command command|count command|docs command|getkeys command|getkeysandflags command|info command|list discard echo exec
		hello memory|doctor memory|malloc-stats memory|purge memory|stats multi ping psubscribe publish punsubscribe
		quit readonly readwrite reset script|debug script|exists script|load select spublish ssubscribe subscribe sunsubscribe
		time unsubscribe unwatch wait waitaof`,
	open: `client|tracking cluster|countkeysinslot cluster|getkeysinslot cluster|slot-stats clusterscan dbsize flushall flushdb
		function|delete function|dump function|flush function|kill function|list function|load function|restore function|stats
		info keys lastsave role pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub randomkey scan
		script|flush script|kill script|show swapdb ts.mget ts.mrange ts.mrevrange`,
	checked: map[string]string{
		"cachesrv|invalidate":        "label",
		"cachesrv|invalidate-prefix": "b:",
		"cachesrv|prefix-done":       "0 b:",
		"cachesrv|events":            "set a:log prefix b: withvalue",
		"cachesrv|event-done":        "0 b:log 1",
		"lolwut":                     "",
		"ts.queryindex":              "kind=secret",
	},
}

// newTenants returns a server with the keys of tenant b, and the user a with every command.
func newTenants(t *testing.T) (r *rig, a *fake) {
	r = newRig(t, core.Options{})
	r.client().runAll("set b:string secret; cachesrv tag b:string label; ts.add b:series 1 7 labels kind secret; " +
		"rpush a:list string; geoadd a:places 1 1 here; ts.create a:series")
	return r, r.as("a", "~a:* +@all")
}

// reachesNoForeignKey runs a line, which must neither change nor show a key b:*.
func (r *rig) reachesNoForeignKey(a *fake, line string) {
	r.t.Helper()
	foreign := func() map[string]string {
		keys := r.content(r.store.NewTx())
		maps.DeleteFunc(keys, func(name, _ string) bool { return !strings.HasPrefix(name, "0/b:") })
		keys["state"] = r.client().do("cachesrv", "tags", "b:string") + r.client().do("cachesrv", "events", "list")
		return keys
	}
	before := foreign()
	reply := a.do(strings.Fields(line)...)
	if strings.Contains(reply, "secret") || strings.Contains(reply, "b:s") || strings.Contains(reply, "wrong number") || !maps.Equal(before, foreign()) {
		r.t.Errorf("%s: %q", line, reply)
	}
}

func TestEveryKeylessCommandIsClassified(t *testing.T) {
	r, a := newTenants(t)
	tenant := r.as("tenant", tenantRules)
	class := map[string]string{}
	for _, name := range strings.Fields(keylessCommands.harmless) {
		class[name] = "harmless"
	}
	for _, name := range strings.Fields(keylessCommands.open) {
		class[name] = "open"
	}
	for name := range keylessCommands.checked {
		class[name] = "checked"
	}
	for _, row := range r.e.table.Rows {
		if row.HasKeys() || row.Run == nil || row.Name == "help" || row.Module == "search" {
			continue
		}
		line := strings.ReplaceAll(row.Full, "|", " ")
		tenant.Args = command.Words(strings.Fields(line + " a:1 a:1")...)
		reason, _ := tenant.judge(tenant.public.user.Load().User(), row)
		switch allowed := reason == acl.Allowed; {
		case row.Flags&command.Admin != 0 || class[row.Full] == "open":
			if allowed {
				t.Errorf("tenantRules allows %s", row.Full)
			}
		case class[row.Full] == "checked":
			r.reachesNoForeignKey(a, line+" "+keylessCommands.checked[row.Full])
		case class[row.Full] == "":
			t.Errorf("%s names no key, and is missing from keylessCommands", row.Full)
		case row.Flags&(command.Write|command.ReadOnly) != 0:
			t.Errorf("%s uses data, so it is not harmless", row.Full)
		}
		delete(class, row.Full)
	}
	if len(class) > 0 {
		t.Errorf("these are no keyless commands: %v", class)
	}
}

func TestKeysThatAreNotNamedStayOutOfReach(t *testing.T) {
	r, a := newTenants(t)
	for _, line := range []string{
		"georadius a:places 1 1 9 km store a:x store b:string",
		"georadius a:places 9 9 1 m storedist a:x storedist b:string",
		"georadiusbymember a:places here 9 km store a:x storedist a:y store b:new",
		"sort a:list alpha store a:x store b:string",
		"sort a:list by nosort get b:*",
		"sort_ro a:list by b:* alpha",
		"ts.createrule a:series b:series aggregation sum 1",
		"ts.createrule b:series a:series aggregation sum 1",
		"ts.mget withlabels filter kind=secret",
		"ts.mrange - + withlabels filter kind=secret",
		"ts.mrevrange - + filter kind=secret groupby kind reduce max",
		"cachesrv state export tags 0",
		"cachesrv key-state b:string",
		"eval return(redis.call('ts.queryindex','kind=secret')) 0",
	} {
		r.reachesNoForeignKey(a, line)
	}
	a.starts(":1", "georadius a:places 1 1 9 km store b:string store a:x") // only the last destination is a key
}

// A payload can name any key as the destination of a compaction rule, but a rule counts only if both ends agree.
func TestRestoredRuleWritesToNoForeignSeries(t *testing.T) {
	r, a := newTenants(t)
	other := newRig(t, core.Options{}).client()
	other.runAll("ts.create a:source; ts.create b:series; ts.createrule a:source b:series aggregation sum 10")
	a.want("+OK\r\n", "restore", "a:source", "0", other.dumped("a:source"))
	before := r.client().do("ts.range", "b:series", "-", "+")
	a.runAll("ts.add a:source 100 1; ts.add a:source 200 1; rename a:source a:moved; ts.add a:moved 300 1")
	r.client().want(before, "ts.range", "b:series", "-", "+")
}
