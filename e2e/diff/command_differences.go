// Where our COMMAND output may differ from redis-server 7.0.15's, row by row with the reason.

package diff

import "regexp"

// commandDifference is one reviewed difference in the command table. path is command.field or command|sub.field.
type commandDifference struct {
	path   string
	reason string
}

var commandDifferences = []commandDifference{
	{`^(client\|setinfo|client\|no-touch|cluster\|myshardid)$`, "came with 7.2"},
	{`^(ping|echo|auth|hello|reset|quit|select|client|client\|\w[-\w]*)\.docs\.`, "7.2 words some of the connection group anew"},
	{`^(zrank|zrevrank)\.(arity|docs\.)`, "7.2 has WITHSCORE"},
	{`^h(p?expire(at|time)?|p?ttl|persist)$`, "came with 7.4"},
	{`^h(getdel|getex|setex)$`, "came with 8.0"},
	{`^waitaof$`, "came with 7.2"},
	{`^(delifeq|msetex|clusterscan|cluster\|(slot-stats|flushslot)|commandlog|commandlog\|\w+|client\|capa|client\|import-source|script\|show)$`, "came with valkey"},
	{`^hotkeys($|\|)`, "came with 8.6"},
	{`^ar(count|del|delrange|get|getrange|grep|info|insert|lastitems|len|mget|mset|next|op|ring|scan|seek|set)$`, "came with 8.8"},
	{`^(delex|digest|increx|xdelex|xackdel|xcfgset|xidmprecord|xnack)$`, "came with 8.2 to 8.8"},
	{`^(json|ft|bf|cf|cms|topk|tdigest|ts)\.[a-z_|]+$`, "modules of Redis 8"},
	{`^v(add|card|dim|emb|getattr|info|ismember|links|randmember|range|rem|setattr|sim)$`, "vector sets of Redis 8"},
	{`^(b[lr]pop|blmove|brpoplpush|bzpopmin|bzpopmax|wait)\.flags`, "7.2 lets scripts call them"},
	{`^cluster\|(migrateslots|getslotmigrations|cancelslotmigrations|syncslots)`, "moves of slots are those of valkey 9"},
	{`^cluster\|replicate\.arity`, "valkey 9 has NO ONE"},
	{`^cachesrv($|\|)`, "has only what the original has no command for"},
	{`^monitor\.(arity|docs\.)`, "takes filters here"},
	{`^wait\.flags|^wait\.(acl|cat)`, "7.2 calls it blocking"},
	{`^quit\.`, "7.2 made it a command of its own, deprecated in favour of closing"},
	{`\.docs\.(summary|complexity)$`, "the texts are in our own words"},
	{`\.docs\.(history|arguments)`, "7.2 adds entries and display texts"},
}

// moduleCategories are the ACL categories that follow those of Redis 7.0.
var moduleCategories = []string{"json", "bloom", "cuckoo", "cms", "topk", "tdigest", "array", "vectorset", "timeseries", "search"}

// requiredCommands is what the first part promises; COMMAND must list every one.
var requiredCommands = []string{
	"acl|cat", "acl|deluser", "acl|dryrun", "acl|genpass", "acl|getuser", "acl|help", "acl|list", "acl|load", "acl|log", "acl|save", "acl|setuser", "acl|users",
	"acl|whoami",
	"auth", "client|getname", "client|id", "client|info", "client|kill", "client|list", "client|no-evict", "client|no-touch",
	"client|reply", "client|setinfo", "client|setname", "echo", "hello", "ping", "quit", "reset", "select",
	"hdel", "hexists", "hexpire", "hexpireat", "hexpiretime", "hget", "hgetall", "hgetdel", "hgetex", "hincrby", "hincrbyfloat", "hkeys",
	"hlen", "hmget", "hmset", "hpersist", "hpexpire", "hpexpireat", "hpexpiretime", "hpttl", "hrandfield", "hscan", "hset", "hsetex",
	"hsetnx", "hstrlen", "httl", "hvals",
	"eval", "eval_ro", "evalsha", "evalsha_ro", "fcall", "fcall_ro", "function|delete", "function|dump", "function|flush", "function|help", "function|kill", "function|list",
	"function|load", "function|restore", "function|stats", "script|debug", "script|exists", "script|flush", "script|help", "script|kill", "script|load",
	"append", "decr", "decrby", "get", "getdel", "getex", "getrange", "getset", "incr", "incrby", "incrbyfloat", "lcs", "mget",
	"mset", "msetnx", "psetex", "set", "setex", "setnx", "setrange", "strlen", "substr",
	"xack", "xadd", "xautoclaim", "xclaim", "xdel", "xgroup|create", "xgroup|createconsumer", "xgroup|delconsumer", "xgroup|destroy", "xgroup|help",
	"xgroup|setid", "xinfo|consumers", "xinfo|groups", "xinfo|help", "xinfo|stream", "xlen", "xpending", "xrange", "xread", "xreadgroup", "xrevrange",
	"xsetid", "xtrim",
	"zadd", "zcard", "zcount", "zdiff", "zdiffstore", "zincrby", "zinter", "zintercard", "zinterstore", "zlexcount", "zmpop", "zmscore", "zpopmax",
	"zpopmin", "zrandmember", "zrange", "zrangebylex", "zrangebyscore", "zrangestore", "zrank", "zrem", "zremrangebylex", "zremrangebyrank",
	"zremrangebyscore", "zrevrange", "zrevrangebylex", "zrevrangebyscore", "zrevrank", "zscan", "zscore", "zunion", "zunionstore",
	"geoadd", "geodist", "geohash", "geopos", "georadius", "georadius_ro", "georadiusbymember", "georadiusbymember_ro", "geosearch", "geosearchstore",
	"bitcount", "bitfield", "bitfield_ro", "bitop", "bitpos", "getbit", "setbit",
	"pfadd", "pfcount", "pfdebug", "pfmerge", "pfselftest",
	"lindex", "linsert", "llen", "lmove", "lmpop", "lpop", "lpos", "lpush", "lpushx", "lrange", "lrem", "lset", "ltrim", "rpop", "rpoplpush",
	"rpush", "rpushx",
	"copy", "del", "dump", "exists", "expire", "expireat", "expiretime", "keys", "move", "object|encoding", "object|freq", "object|help",
	"object|idletime", "object|refcount", "persist", "pexpire", "pexpireat", "pexpiretime", "pttl", "randomkey", "rename",
	"renamenx", "restore", "restore-asking", "scan", "touch", "ttl", "type", "unlink",
	"blmove", "blmpop", "blpop", "brpop", "brpoplpush", "bzmpop", "bzpopmax", "bzpopmin", "client|unblock", "wait", "waitaof",
	"asking", "bgrewriteaof", "bgsave", "client|pause", "client|unpause", "cluster|info", "cluster|nodes", "cluster|slots", "failover", "lastsave", "latency|doctor", "latency|graph",
	"latency|help", "latency|histogram", "latency|history", "latency|latest", "latency|reset", "module|help", "module|list", "module|load", "module|loadex", "module|unload", "monitor",
	"psync", "readonly", "readwrite", "replconf", "replicaof", "role", "save", "slaveof", "sync",
	"command", "command|count", "command|docs", "command|getkeys", "command|getkeysandflags", "command|info", "command|list",
	"config|get", "config|resetstat", "config|rewrite", "config|set", "dbsize", "debug", "flushall", "flushdb", "info", "lolwut",
	"shutdown", "slowlog|get", "slowlog|len", "slowlog|reset", "swapdb", "time",
}

// allowed says whether a path is on the list, and with which reason.
func allowed(path string) (string, bool) {
	for _, d := range commandDifferences {
		if regexp.MustCompile(d.path).MatchString(path) {
			return d.reason, true
		}
	}
	return "", false
}
