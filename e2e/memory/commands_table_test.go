//go:build linux

// The costly form of every command whose working memory grows with the data.

package memory

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// A fixture is a dataset, made by a script, and the requests that take the most memory with it. A request that starts
// with "*" is also part of the short form. "#" stands for the number of the client, and ";" separates commands.
type fixture struct {
	name     string
	fill     []string
	requests []string
	ours     bool // Valkey lacks the type
}

const (
	pad      = "string.rep('x', 60)..i"
	eachOf   = "for i = 1, 60000 do "
	eachUser = "for c = 0, 15 do "
)

var fixtures = []fixture{
	{name: "strings", fill: []string{
		"redis.call('set', 'big', string.rep('x', 6e6))",
		"for i = 1, 6 do redis.call('set', 's'..i, string.rep('x', 1e6)) end",
		"redis.call('mset', 'a', string.rep('ab', 700), 'b', string.rep('ba', 700))",
	}, requests: []string{"*get big", "getrange big 1 -1", "substr big 1 -1", "getex big", "mget s1 s2 s3 s4 s5 s6", "dump big", "*lcs a b len",
		"*multi; get big; exec"}},
	{name: "bitmaps", ours: true, fill: []string{"redis.call('setbit', 'a', 2e7, 1)", "redis.call('setbit', 'b', 2e7, 1)"},
		requests: []string{"bitop one out a b"}},
	{name: "keys", fill: []string{eachOf + "redis.call('set', " + pad + ", 1) end"}, requests: []string{"*keys *", "scan 0 count 100000"}},
	{name: "hashes", fill: []string{eachOf + "redis.call('hset', 'h', " + pad + ", " + pad + ") end", "redis.call('hset', 'one', 'f', string.rep('x', 3e6))"},
		requests: []string{"*hgetall h", "hkeys h", "hvals h", "hget one f", "hmget one f f", "hgetex one fields 1 f", "hrandfield h 50000 withvalues",
			"hrandfield h -50000 withvalues", "hscan h 0 count 100000"}},
	{name: "lists", fill: []string{eachOf + "redis.call('rpush', 'l', " + pad + ") end", "redis.call('rpush', 'one', string.rep('x', 5e6))"},
		requests: []string{"lrange l 0 -1", "lindex one 0", "*sort l alpha", "sort_ro l alpha limit 0 1", "sort l alpha limit 0 9000 store out"}},
	{name: "queues", fill: []string{eachUser + "for i = 1, 40 do redis.call('rpush', 'l'..c, string.rep('x', 1e5)) end end"},
		requests: []string{"lpop l# 10", "rpop l# 10", "lmpop 1 l# left count 10", "blmpop 0 1 l# left count 10"}},
	{name: "sets", fill: []string{eachOf + "redis.call('sadd', 's', " + pad + ") end"},
		requests: []string{"smembers s", "srandmember s 50000", "srandmember s -60000", "sscan s 0 count 100000", "sinter s s", "sdiff s none", "sunion s s",
			"*sunion s a b c d", "spop s 3000"}},
	{name: "sorted sets", fill: []string{eachOf + "redis.call('zadd', 'z', 0, " + pad + ") end"},
		requests: []string{"zrange z 0 -1 withscores", "zrevrange z 0 -1", "zrangebyscore z 0 0", "zrevrangebyscore z 0 0", "zrangebylex z - +", "zrevrangebylex z + -",
			"zrandmember z 50000", "zrandmember z -60000", "zscan z 0 count 100000", "*zunion 2 z z", "zinter 2 z z", "zdiff 2 z none",
			"zpopmin z 800", "zpopmax z 800", "zmpop 1 z min count 800", "bzmpop 0 1 z min count 800"}},
	{name: "geo", fill: []string{eachOf + "redis.call('geoadd', 'g', i / 1e5, i / 1e5, " + pad + ") end", "redis.call('geoadd', 'g', 0, 0, 'm')"},
		requests: []string{"geosearch g frommember m byradius 500 km asc", "georadius g 0 0 500 km withcoord", "georadius_ro g 0 0 500 km asc count 1",
			"georadiusbymember g m 500 km", "georadiusbymember_ro g m 500 km desc"}},
	{name: "streams", fill: []string{eachOf + "redis.call('xadd', 'x', '*', 'f', " + pad + ") end", eachUser + "redis.call('xgroup', 'create', 'x', 'g'..c, 0) end",
		"redis.call('xgroup', 'create', 'x', 'all', 0)", "redis.call('xreadgroup', 'group', 'all', 'c', 'streams', 'x', '>')"},
		requests: []string{"xrange x - +", "xrevrange x + -", "xread streams x 0", "*xreadgroup group g# c noack streams x >", "xpending x all - + 100000",
			"xautoclaim x all c 0 0 count 50000", "xinfo stream x full count 0"}},
	{name: "scripts", fill: []string{eachOf + "redis.call('rpush', 'l', " + pad + ") end"}, requests: []string{
		"*eval local_t={}_for_i=1,1e5_do_t[i]='x'..i_end_return_0 1 k#", "eval_ro return_redis.call('lrange',KEYS[1],0,-1) 1 l"}},
	{name: "JSON", ours: true, fill: []string{"redis.call('json.set', 'j', '$', '{}') " + eachOf + "redis.call('json.set', 'j', '$.k'..i, '\"'.." + pad + "..'\"') end"},
		requests: []string{"json.get j", "json.get j $.*", "json.mget j $", "json.resp j", "json.objkeys j"}},
	{name: "arrays", ours: true, fill: []string{eachOf + "redis.call('arset', 'a', i, " + pad + ") end"},
		requests: []string{"argetrange a 0 60000", "arscan a 0 60000", "argrep a 0 60000 match x withvalues", "arlastitems a 60000"}},
	{name: "time series", ours: true, fill: []string{"redis.call('ts.create', 't', 'labels', 'l', 'v') for i = 1, 250000 do redis.call('ts.add', 't', i, i) end"},
		requests: []string{"ts.range t - +", "ts.revrange t - +", "ts.mrange - + filter l=v", "ts.mrevrange - + filter l=v groupby l reduce sum"}},
	{name: "vector sets", ours: true, fill: []string{"for i = 1, 2000 do redis.call('vadd', 'v', 'values', 2, i, 1, string.rep('x', 2000)..i) end"},
		requests: []string{"vrange v - +", "vrandmember v 2000", "vrandmember v -2000"}},
	{name: "filters", ours: true, fill: []string{"redis.call('bf.reserve', 'b', 0.01, 4e6)", "redis.call('cf.reserve', 'c', 4e6) redis.call('cf.add', 'c', 1)"},
		requests: []string{"bf.scandump b 1", "cf.scandump c 1"}},
	{name: "search", ours: true, fill: []string{"redis.call('ft.create', 'i', 'prefix', 1, 'p:', 'schema', 'n', 'numeric', 'sortable')",
		"for i = 1, 4000 do redis.call('hset', 'p:'..i, 'n', i, 'body', string.rep('x', 2000)..i) end"},
		requests: []string{"ft.search i * limit 0 4000 timeout 0", "*ft.aggregate i * timeout 0 load 1 @body sortby 2 @n desc limit 3990 10",
			"ft.aggregate i * timeout 0 load 1 @body groupby 1 @body reduce count 0"}},
}

// notMeasured has the other commands whose cost is not constant, by the reason.
var notMeasured = map[string]string{
	"their memory grows with the request, which counts as a client buffer": `mset msetnx msetex del unlink exists touch watch discard restore restore-asking
		hset hmset hdel hgetdel hsetex hexpire hpexpire hexpireat hpexpireat httl hpttl hexpiretime hpexpiretime hpersist lpush lpushx rpush rpushx blpop brpop
		sadd srem smismember zadd zincrby zrem zmscore bzpopmin bzpopmax geoadd geohash geopos xadd xdel xdelex xack xackdel xnack xclaim bitfield bitfield_ro
		pfadd publish spublish subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe armget arset armset arinsert arring ardel
		ts.add ts.madd ts.incrby ts.decrby json.set json.mset json.merge json.strappend json.arrappend json.arrinsert`,
	"they work in place": `append setrange setbit bitcount bitpos delex digest linsert lrem lset ltrim lpos sintercard zintercard zrank zrevrank zcount zlexcount
		zremrangebylex zremrangebyrank zremrangebyscore xtrim xcfgset pfcount pfmerge flushall flushdb arget ardelrange arop arinfo ts.del
		json.type json.objlen json.del json.forget json.clear json.numincrby json.nummultby json.numpowby json.toggle json.strlen json.arrindex json.arrlen
		json.arrpop json.arrtrim json.debug`,
	"their result is data, for which they make room first": `copy sdiffstore sinterstore sunionstore zdiffstore zinterstore zunionstore zrangestore geosearchstore`,
	"they run like a command that is measured":             `evalsha evalsha_ro fcall fcall_ro clusterscan`,
	"they are background work, which has tests of its own": `save psync sync migrate`,
	"their memory does not grow with the data": `script function client memory lolwut acl config command debug slowlog commandlog monitor latency hotkeys cachesrv
		module object pubsub cluster xgroup ts.mget ts.queryindex`,
}

// boundedFamilies are those in which a value's size is fixed when it is created, or a result's by the request.
var boundedFamilies = map[string]bool{"bf": true, "cf": true, "cms": true, "topk": true, "tdigest": true, "vectorset": true, "search": true}

// A new command whose cost is not constant needs a request in a fixture, or a reason.
func TestEveryCostlyCommandIsMeasured(t *testing.T) {
	known := map[string]bool{}
	for _, names := range notMeasured {
		for _, name := range strings.Fields(names) {
			known[name] = true
		}
	}
	for _, f := range fixtures {
		for _, request := range f.requests {
			for _, words := range parseRequest(request, 0) {
				known[words[0]] = true
			}
		}
	}
	docs := harness.Redis(t).Dial(t).Do("command", "docs").Elems
	for i := 0; i < len(docs); i += 2 {
		cost, _ := docs[i+1].Get("complexity")
		group, _ := docs[i+1].Get("group")
		if name := docs[i].Str; strings.TrimSuffix(cost.Str, ".") != "O(1)" && !known[name] && !boundedFamilies[group.Str] {
			t.Errorf("%s costs %q, and its memory is not measured", name, cost.Str)
		}
	}
}
