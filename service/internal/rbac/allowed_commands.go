//go:build linux

// The commands that clients may send to a Redis or Valkey cache.

package rbac

import (
	"slices"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis"
)

// clientCommands is an allow list, so that a new command or subcommand is refused until it is added. It leaves out what
// the service owns, as ElastiCache does: configuration, users, persistence, replication and the cluster's topology.
// CACHESRV ASSUME and VERIFY are listed because nodes of earlier releases reject a rule that names them. They refuse
// every user that has a restriction, which all clients do.
var clientCommands = strings.Fields(`
	bitcount bitfield bitfield_ro bitop bitpos getbit setbit

	asking cluster|count-failure-reports cluster|countkeysinslot cluster|getkeysinslot cluster|help cluster|info
	cluster|keyslot cluster|links cluster|myid cluster|myshardid cluster|nodes cluster|replicas cluster|shards
	cluster|slaves cluster|slots cluster|getslotmigrations cluster|slot-stats cluster|flushslot clusterscan readonly
	readwrite

	auth client|caching client|getredir client|tracking client|trackinginfo client|capa client|import-source
	client|getname client|id client|info client|kill client|list client|no-evict client|no-touch client|reply
	client|setinfo client|setname client|unblock client|pause client|unpause client|help echo hello ping quit reset
	select

	copy del dump exists expire expireat expiretime keys move object|encoding object|freq object|idletime
	object|refcount object|help persist pexpire pexpireat pexpiretime pttl randomkey rename renamenx restore scan sort
	sort_ro touch ttl type unlink wait waitaof

	arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring
	arscan arseek arset

	ft._aliasaddifnx ft._aliasdelifx ft._alterifnx ft._createifnx ft._dropifx ft._dropindexifx ft.config ft.debug
	ft._aliaslist ft._list ft.aggregate ft.aliasadd ft.aliasdel ft.aliaslist ft.aliasupdate ft.alter ft.create ft.cursor ft.del
	ft.dictadd ft.dictdel ft.dictdump ft.drop ft.dropindex ft.explain ft.explaincli ft.get ft.hybrid ft.info ft.mget ft.profile
	ft.search ft.spellcheck ft.sugadd ft.sugdel ft.sugget ft.suglen ft.syndump ft.synupdate ft.tagvals

	geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore

	hdel hexists hexpire hexpireat hexpiretime hget hgetall hgetdel hgetex hincrby hincrbyfloat hkeys hlen hmget hmset
	hpersist hpexpire hpexpireat hpexpiretime hpttl hrandfield hscan hset hsetex hsetnx hstrlen httl hvals

	pfadd pfcount pfmerge

	json.arrappend json.arrindex json.arrinsert json.arrlen json.arrpop json.arrtrim json.clear json.debug|help
	json.debug|memory json.del json.forget json.get json.merge json.mget json.mset json.numincrby json.nummultby
	json.numpowby json.objkeys json.objlen json.resp json.set json.strappend json.strlen json.toggle json.type

	blmove blmpop blpop brpop brpoplpush lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset ltrim
	rpop rpoplpush rpush rpushx

	psubscribe publish pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub pubsub|help
	punsubscribe spublish ssubscribe subscribe sunsubscribe unsubscribe

	eval eval_ro evalsha evalsha_ro fcall fcall_ro function|delete function|dump function|flush function|help
	function|kill function|list function|load function|restore function|stats script|debug script|exists script|flush
	script|help script|kill script|load script|show

	acl|cat acl|dryrun acl|genpass acl|getuser acl|help acl|list acl|log acl|users acl|whoami cachesrv|top
	cachesrv|tag cachesrv|tags cachesrv|invalidate cachesrv|invalidate-prefix cachesrv|events
	cachesrv|tags-dropped cachesrv|prefix-done cachesrv|event-added cachesrv|event-done
	cachesrv|limit cachesrv|quota cachesrv|assume cachesrv|verify cachesrv|watch-memory cachesrv|state cachesrv|key-state
	cachesrv|advise cachesrv|help command command|count command|docs command|getkeys command|getkeysandflags
	command|help command|info command|list commandlog|get commandlog|len commandlog|reset commandlog|help dbsize
	hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop
	flushall flushdb info lastsave latency|doctor latency|graph latency|help latency|histogram latency|history
	latency|latest latency|reset lolwut memory|doctor memory|help memory|malloc-stats memory|purge memory|stats
	memory|usage monitor restore-asking role slowlog|get slowlog|len slowlog|reset slowlog|help swapdb time

	sadd scard sdiff sdiffstore sinter sintercard sinterstore sismember smembers smismember smove spop srandmember srem
	sscan sunion sunionstore

	bzmpop bzpopmax bzpopmin zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop
	zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex
	zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion zunionstore

	xack xackdel xadd xautoclaim xcfgset xclaim xdel xdelex xgroup|create xgroup|createconsumer xgroup|delconsumer
	xgroup|destroy xgroup|setid xgroup|help xidmprecord xinfo|consumers xinfo|groups xinfo|stream xinfo|help xlen xnack
	xpending xrange xread xreadgroup xrevrange xsetid xtrim

	append decr decrby delex delifeq digest get getdel getex getrange getset incr incrby incrbyfloat increx lcs mget
	mset msetex msetnx psetex set setex setnx setrange strlen substr

	bf.add bf.card bf.debug bf.exists bf.info bf.insert bf.load bf.loadchunk bf.madd bf.mexists bf.reserve bf.scandump
	cf.add cf.addnx cf.compact cf.count cf.debug cf.del cf.exists cf.info cf.insert cf.insertnx cf.loadchunk cf.mexists
	cf.reserve cf.scandump cms.incrby cms.info cms.initbydim cms.initbyprob cms.merge cms.query tdigest.add
	tdigest.byrank tdigest.byrevrank tdigest.cdf tdigest.create tdigest.info tdigest.max tdigest.merge tdigest.min
	tdigest.quantile tdigest.rank tdigest.reset tdigest.revrank tdigest.trimmed_mean topk.add topk.count topk.incrby
	topk.info topk.list topk.query topk.reserve

	vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim
	ts.add ts.alter ts.create ts.createrule ts.decrby ts.del ts.deleterule ts.get ts.incrby ts.info ts.madd ts.mget
	ts.mrange ts.mrevrange ts.queryindex ts.range ts.revrange

	discard exec multi unwatch watch
`)

// RestrictedRules returns the ACL rules that end every client's access string. They only take permissions away, so
// that the access string still decides within the allow list.
var RestrictedRules = sync.OnceValue(func() string { return rulesAgainst(redis.CommandNames()) })

// rulesAgainst denies the commands that are not in clientCommands. A command without any allowed subcommand is denied
// as a whole.
func rulesAgainst(commands map[string][]string) string {
	var rules []string
	for name, subs := range commands {
		denied := slices.DeleteFunc(slices.Clone(subs), func(sub string) bool { return slices.Contains(clientCommands, sub) })
		if len(denied) == len(subs) && !slices.Contains(clientCommands, name) {
			denied = []string{name}
		}
		for _, name := range denied {
			rules = append(rules, " -"+name)
		}
	}
	slices.Sort(rules)
	return strings.Join(rules, "")
}
