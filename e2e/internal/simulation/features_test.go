// The data beside the tokens: a function, an index, tags, values of several types, and cold values.

package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
)

// coldSize is the length of a cold value. All other values are shorter, and stay in memory.
const coldSize = 16 << 10

const library = `#!lua name=simulation
redis.register_function('record', function(keys, args)
	local token = args[1]
	redis.call('APPEND', keys[1], token)
	redis.call('RPUSH', keys[2], token)
	redis.call('ZADD', keys[3], 0, token)
	redis.call('XADD', keys[4], '*', 'token', token)
	redis.call('JSON.SET', keys[5], '$', '[]', 'NX')
	redis.call('JSON.ARRAPPEND', keys[5], '$', cjson.encode(token))
	return redis.call('HINCRBY', keys[6], 'count', 1)
end)`

// audit returns what is wrong with the values that the function has written for one key.
const audit = `local want = {}
for token in (redis.call('GET', KEYS[1]) or ''):gmatch('f%d+,') do want[#want + 1] = token end
local counts = {redis.call('ZCARD', KEYS[3]), redis.call('XLEN', KEYS[4]), #cjson.decode(redis.call('JSON.GET', KEYS[5]) or '[]'),
	tonumber(redis.call('HGET', KEYS[6], 'count') or 0)}
if table.concat(redis.call('LRANGE', KEYS[2], 0, -1)) ~= table.concat(want) then return 'the list differs from the string' end
for i, count in ipairs(counts) do
	if count ~= #want then return KEYS[i + 2] .. ' has ' .. count .. ' elements instead of ' .. #want end
end
return ''`

// featureKeys returns the keys of the function and of audit, after their number.
func featureKeys(key string) string {
	return strings.ReplaceAll("6 @ {@}:list {@}:zset {@}:stream {@}:json {@}:doc", "@", key)
}

func docKey(key string) string   { return "{" + key + "}:doc" }
func coldKey(key string) string  { return "{" + key + "}:cold" }
func coldTokenOf(key int) string { return fmt.Sprintf("%c%05d,", coldToken, key) }

// coldValue begins with its token, so that a saved copy is found.
func coldValue(key int) string { return coldTokenOf(key) + strings.Repeat("-", coldSize-tokenSize) }

// populate loads the definitions and the cold values into a settled system without faults.
func (w *world) populate() {
	if w.failed() || !w.features && !w.tiered {
		return
	}
	if w.features {
		for shard := range w.serving {
			w.must(w.primary(shard), "FUNCTION", "LOAD", strconv.Quote(library))
		}
		w.must(w.primary(0), "FT.CREATE docs PREFIX 1 { SCHEMA key TAG count NUMERIC")
	}
	for i, key := range w.keys {
		n := w.primary(i % w.shards % w.serving)
		if w.tiered {
			w.writeCold(n, i)
		}
		if w.features {
			w.must(n, "HSET", docKey(key), "key", key)
			w.must(n, "CACHESRV", "TAG", docKey(key), "of-"+key)
			op := &operation{process: n.live(), key: i, token: w.newToken(witnessToken), call: time.Now()}
			w.must(n, "APPEND", key, op.token)
			op.ret, op.acknowledged = time.Now(), time.Now()
			w.record(op)
		}
	}
	time.Sleep(200 * time.Millisecond) // for the replicas
}

// writeCold writes the cold value of a key to its primary. An earlier loss of that value does not excuse another.
func (w *world) writeCold(n *node, key int) {
	if name := coldKey(w.keys[key]); w.engine == config.Memcached {
		w.must(n, "ms", name, strconv.Itoa(coldSize)+"\r\n"+coldValue(key))
	} else {
		w.must(n, "SET", name, coldValue(key))
	}
	token, op := coldTokenOf(key), &operation{process: n.live()}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.coldWrites[token] = op
	delete(w.excused, token)
	delete(w.destroyed, token)
	delete(w.overwritten, token)
}

// hasCold reports whether a running server of the first shard has the cold value of the first key.
func (w *world) hasCold(n *node) bool {
	data := w.sample(n.live())
	return data != nil && data[len(w.keys)] != ""
}

// restoreCold writes that value again if an earlier phase has lost it: a tier that holds nothing cannot fail a read.
func (w *world) restoreCold() {
	if n := w.primary(0); !w.hasCold(n) {
		w.note("write the lost cold value to %s again", n)
		w.writeCold(n, 0)
		time.Sleep(200 * time.Millisecond) // for the replicas
	}
}

// checkFeatures checks that what belongs to the tokens of each key has gone wherever they went.
func (w *world) checkFeatures() {
	for i, key := range w.keys {
		if w.features || w.tiered {
			// A migration may still be running, so the owner can change between two commands.
			w.await(6, 10*time.Second, func() string { return w.flaw(i, key) })
		}
	}
}

// flaw describes what is wrong on the shard that has a key.
func (w *world) flaw(i int, key string) string {
	shard := w.owner(i)
	primary := w.primary(shard)
	data := w.sample(primary.live())
	expect := func(n *node, right func(reply string) bool, words ...string) string {
		if reply, err := w.command(n, words...); err != nil || !right(reply) {
			return fmt.Sprintf("%.60s on %s returns %.200q, %v. ", strings.Join(words, " "), n, reply, err)
		}
		return ""
	}
	is := func(want string) func(string) bool { return func(reply string) bool { return reply == want } }
	has := func(word string) func(string) bool {
		return func(reply string) bool { return slices.Contains(strings.Fields(reply), word) }
	}
	flaw := ""
	if data[len(w.keys)+i] != "" {
		read := map[config.Engines]string{config.Redis: "GET %s", config.Memcached: "mg %s v"}[w.engine]
		flaw += expect(primary, is(coldValue(i)), fmt.Sprintf(read, coldKey(key)))
	}
	if w.features && data[i] != "" {
		flaw += expect(primary, is(""), "EVAL_RO", strconv.Quote(audit), featureKeys(key))
	}
	if strings.IndexByte(data[i], witnessToken) < 0 {
		return flaw
	}
	for _, n := range w.servers(shard) {
		flaw += expect(n, has("record"), "FUNCTION", "LIST") + expect(n, has("docs"), "FT._LIST")
	}
	query := "@key:{" + key + "}"
	if count := strings.Count(data[i], string(functionToken)); count > 0 {
		query += " @count:[" + strconv.Itoa(count) + " +inf]"
	}
	return flaw + expect(primary, is("of-"+key), "CACHESRV", "TAGS", docKey(key)) +
		expect(primary, is("1 "+docKey(key)), "FT.SEARCH", "docs", strconv.Quote(query), "NOCONTENT")
}
