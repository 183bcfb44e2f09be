//go:build linux

// Parameters: ElastiCache's names for settings, and groups of values for them.

package service

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/service/api"
)

// parameter is a row: what callers may set, and which setting of the server it is.
type parameter struct {
	name    string
	old     string // as families before redis7 call it, which is taken for all
	setting string // if it has another name
	word    int    // of a setting with several values: which of its words this is
	initial string // what it is in a new group, if not the setting's default
	fixed   bool   // cannot be changed
	first   bool   // says what a group is made as, and no more after that
	doc     string // of one that is no setting, or has other values than its setting

	shown   string                    // the default in the parameter's own unit, where the setting is left alone
	legacy  string                    // replaces initial for caches that were created before currentDefaults
	choices []string                  // the values that it takes, if its setting does not say
	convert func(value string) string // to the setting's value; "" leaves the setting as it is
	valid   func(value string) error  // of one whose values are not a list
}

const (
	reservedPercent   = "reserved-memory-percent"
	reservedMemcached = "memcached_connections_overhead"
	clusterEnabled    = "cluster-enabled"
	pubsubDefault     = "acl-pubsub-default"
	renameCommands    = "rename-commands"
)

// currentDefaults is cache.Defaults of a new cache.
const currentDefaults = 1

// redisParameters are named as the settings are, where no other is given.
var redisParameters = []parameter{
	{name: reservedPercent, initial: "25", doc: "Percentage of a node's memory that is reserved for non-data use."},
	{name: "maxmemory-policy", initial: "volatile-lru"}, {name: "maxmemory-samples"}, {name: "maxmemory-clients"},
	{name: "appendonly", initial: "yes"}, {name: "appendfsync"}, {name: "databases"}, {name: "timeout"}, {name: "tcp-keepalive"},
	{name: "notify-keyspace-events"}, {name: "slowlog-log-slower-than"}, {name: "slowlog-max-len"}, {name: "latency-tracking"}, {name: "acllog-max-len"},
	{name: "hash-max-listpack-entries", old: "hash-max-ziplist-entries"}, {name: "hash-max-listpack-value", old: "hash-max-ziplist-value"},
	{name: "list-max-listpack-size", old: "list-max-ziplist-size"}, {name: "list-compress-depth"},
	{name: "set-max-intset-entries"}, {name: "set-max-listpack-entries"}, {name: "set-max-listpack-value"},
	{name: "zset-max-listpack-entries", old: "zset-max-ziplist-entries"}, {name: "zset-max-listpack-value", old: "zset-max-ziplist-value"},
	{name: "hll-sparse-max-bytes"}, {name: "stream-node-max-bytes"}, {name: "stream-node-max-entries"}, {name: "tracking-table-max-keys"},
	{name: "lazyfree-lazy-eviction"}, {name: "lazyfree-lazy-expire"}, {name: "lazyfree-lazy-server-del"}, {name: "lazyfree-lazy-user-del"}, {name: "lazyfree-lazy-user-flush"},
	{name: "activerehashing"}, {name: "active-expire-effort"}, {name: "lfu-log-factor"}, {name: "lfu-decay-time"}, {name: "proto-max-bulk-len"}, {name: "busy-reply-threshold", old: "lua-time-limit"},
	{name: "repl-backlog-size"}, {name: "repl-backlog-ttl"}, {name: "repl-timeout"},
	{name: "min-replicas-to-write", old: "min-slaves-to-write"}, {name: "min-replicas-max-lag", old: "min-slaves-max-lag"},
	{name: "client-output-buffer-limit-normal-hard-limit", setting: outputLimits, word: 1}, {name: "client-output-buffer-limit-normal-soft-limit", setting: outputLimits, word: 2},
	{name: "client-output-buffer-limit-normal-soft-seconds", setting: outputLimits, word: 3},
	{name: "client-output-buffer-limit-replica-hard-limit", old: "client-output-buffer-limit-slave-hard-limit", setting: outputLimits, word: 5},
	{name: "client-output-buffer-limit-replica-soft-limit", old: "client-output-buffer-limit-slave-soft-limit", setting: outputLimits, word: 6},
	{name: "client-output-buffer-limit-replica-soft-seconds", old: "client-output-buffer-limit-slave-soft-seconds", setting: outputLimits, word: 7},
	{name: "client-output-buffer-limit-pubsub-hard-limit", setting: outputLimits, word: 9}, {name: "client-output-buffer-limit-pubsub-soft-limit", setting: outputLimits, word: 10},
	{name: "client-output-buffer-limit-pubsub-soft-seconds", setting: outputLimits, word: 11},
	{name: "activedefrag"}, {name: "active-defrag-cycle-min"}, {name: "active-defrag-cycle-max"}, {name: "active-defrag-ignore-bytes"}, {name: "active-defrag-max-scan-fields"},
	{name: "active-defrag-threshold-lower"}, {name: "active-defrag-threshold-upper"},
	{name: "cluster-require-full-coverage", initial: "no", legacy: "yes"}, {name: "cluster-allow-reads-when-down"},
	{name: "cluster-allow-pubsubshard-when-down", old: "cluster-allow-pubsub-shard-when-down"},
	{name: "client-query-buffer-limit"}, {name: "close-on-replica-write", old: "close-on-slave-write"}, {name: "replica-lazy-flush", old: "slave-lazy-flush"},
	{name: renameCommands, valid: checkRenames},
	{name: pubsubDefault, initial: "allchannels", legacy: "resetchannels", choices: []string{"allchannels", "resetchannels"},
		doc: "Default Pub/Sub channel permissions for users whose access string has no channel rule."},
	{name: "cluster-preferred-endpoint-type", initial: "ip", choices: []string{"ip", "tls-dynamic"},
		doc: "Both values announce IP addresses, because nodes have no host names and their certificates contain their addresses."},
	{name: clusterEnabled, initial: "no", first: true}, {name: "maxclients", initial: "65000", fixed: true},
}

// outputLimits is a setting whose words are normal, its three limits, slave, and so on.
const outputLimits = "client-output-buffer-limit"

var memcachedParameters = []parameter{
	{name: reservedMemcached, initial: "100", doc: "Megabytes of a node's memory that are reserved for non-item use."},
	{name: "max_item_size", setting: "item-size-max"}, {name: "backlog_queue_limit", setting: "tcp-backlog"}, {name: "binding_protocol", setting: "protocol"},
	{name: "cas_disabled", setting: "disable-cas"}, {name: "disable_flush_all", setting: "disable-flush-all"}, {name: "idle_timeout", setting: "timeout"},
	{name: "large_memory_pages", setting: "large-pages"}, {name: "lock_down_paged_memory", setting: "lock-memory"}, {name: "verbosity", setting: "verbosity"},
	{name: "chunk_size_growth_factor", setting: "slab-growth-factor"}, {name: "chunk_size", setting: "slab-min-size"}, {name: "requests_per_event", setting: "requests-per-event"},
	{name: "slab_automove", setting: "slab-automove"}, {name: "hot_lru_pct", setting: "hot-lru-pct"}, {name: "warm_lru_pct", setting: "warm-lru-pct"}, {name: "temporary_ttl", setting: "temporary-ttl"},
	{name: "track_sizes", setting: "track-sizes"}, {name: "maximize_core_file_limit", setting: "core-dumps"},
	{name: "watcher_logbuf_size", setting: "watcher-buffer", shown: "256", doc: "Size in kilobytes of the event buffer of each watch client.", convert: func(kb string) string { return kb + "kb" }},
	// Of these three, the last one that is set decides.
	evictionSwitch("lru_maintainer", "memcached-lru"), evictionSwitch("expirezero_does_not_evict", "volatile-lru"), evictionSwitch("error_on_memory_exhausted", "noeviction"),
	noEffect("hash_algorithm", "the hash function is fixed", "murmur3", "jenkins", "xxh3"),
	noEffect("lru_crawler", "expired items are always removed", "1", "0"), noEffect("slab_reassign", "free memory is always available to all item sizes", "1", "0"),
	noEffect("maxconns_fast", "connections over the limit are always refused immediately", "1", "0"),
	noEffect("modern", "the features it controls are always enabled", "1", "0"), noEffect("no_modern", "the features it controls are always enabled", "0", "1"),
	noEffect("inline_ascii_resp", "replies are not stored in items", "0", "1"),
	{name: "slab_chunk_max", initial: "524288", doc: "Has no effect: an item is stored in one block regardless of its size."},
	{name: "worker_logbuf_size", initial: "64", doc: "Has no effect: only watchers have buffers."},
	{name: "max_simultaneous_connections", setting: "maxclients", initial: "65000", fixed: true},
}

// evictionSwitch is a parameter that selects an eviction policy when it is 1.
func evictionSwitch(name, policy string) parameter {
	return parameter{name: name, setting: "maxmemory-policy", initial: "0", choices: []string{"0", "1"}, doc: "1 selects the eviction policy " + policy + ".",
		convert: func(value string) string { return map[string]string{"1": policy}[value] }}
}

// noEffect is a parameter that tunes something that this engine does not have. The first choice is its default.
func noEffect(name, why string, choices ...string) parameter {
	return parameter{name: name, initial: choices[0], choices: choices, doc: "Has no effect: " + why + "."}
}

// neededByService are the commands that the service and the nodes send to each other under their own names.
var neededByService = strings.Fields(`acl asking auth bgsave cachesrv client cluster config dbsize exec failover hello info migrate multi
	ping psync replconf replicaof restore restore-asking select slaveof slowlog sync`)

func checkRenames(pairs string) error {
	for i, word := range strings.Fields(strings.ToLower(pairs)) {
		if i%2 == 0 && slices.Contains(neededByService, word) {
			return fmt.Errorf("%s cannot be renamed, because the service needs it; use access strings to deny it to users", word)
		}
	}
	return redis.CheckRenames(pairs)
}

// parameterGroup is a record. Default groups, which nobody can change, are none.
type parameterGroup struct {
	Name, Family string
	Description  string            `json:",omitempty"`
	Values       map[string]string // that differ from a new group's
	Created      time.Time
	Tags         map[string]string `json:",omitempty"`
}

const (
	defaultPrefix = "default."
	clusterSuffix = ".cluster.on"
)

// parametersOf are the rows of a family.
func parametersOf(family string) []parameter {
	if strings.HasPrefix(family, engineMemcached) {
		return memcachedParameters
	}
	return redisParameters
}

// row is the setting behind a parameter; nil: the service's own.
func (p *parameter) row() *config.Row {
	if p.setting == "" && p.doc != "" {
		return nil
	}
	return config.Find(cmp.Or(p.setting, p.name))
}

// value is what the parameter is in a new group.
func (p *parameter) value(family string) string {
	switch {
	case p.shown != "":
		return p.shown
	case p.initial != "" || p.row() == nil:
		return p.initial
	case p.word > 0:
		return strings.Fields(p.row().Default)[p.word]
	case strings.HasPrefix(family, engineMemcached):
		return p.row().DefaultFor(config.Memcached)
	}
	return p.row().Default
}

// into gives what the setting is with the parameter's value, and was before with others; "": its default.
func (p *parameter) into(before, value string) string {
	if p.word == 0 {
		return p.translate(value)
	}
	words := strings.Fields(cmp.Or(before, p.row().Default))
	words[p.word] = value
	return strings.Join(words, " ")
}

// parameterNamed finds a row of a family, also by its old name; nil: there is none.
func parameterNamed(family, name string) *parameter {
	rows := parametersOf(family)
	if i := slices.IndexFunc(rows, func(p parameter) bool { return name != "" && (name == p.name || name == p.old) }); i >= 0 {
		return &rows[i]
	}
	return nil
}

// translate gives what the server's setting is to be. Memcached's switches are 0 and 1.
func (p *parameter) translate(value string) string {
	if p.convert != nil {
		return p.convert(value)
	}
	if slices.Equal(p.row().Choices(), []string{"yes", "no"}) {
		switch value {
		case "0":
			return "no"
		case "1":
			return "yes"
		}
	}
	return value
}

// check has the server's own settings judge a value.
func (p *parameter) check(family, value string) error {
	r := p.row()
	switch n, err := strconv.Atoi(value); {
	case p.choices != nil && !slices.Contains(p.choices, value):
		return fmt.Errorf("it must be one of %s", strings.Join(p.choices, ", "))
	case p.choices != nil:
		return nil
	case r == nil && (err != nil || n < 0 || p.name == reservedPercent && n > 90):
		return errors.New("it must be an integer that leaves memory for data")
	case r == nil:
		return nil
	}
	if p.valid != nil {
		if err := p.valid(value); err != nil {
			return err
		}
	}
	words := []string{p.into("", value)}
	if p.word > 0 {
		words = strings.Fields(words[0])
	}
	plan := config.Plan{Engine: config.Redis, Flags: []config.Assignment{{Name: r.Name, Words: words}}}
	if strings.HasPrefix(family, engineMemcached) {
		plan.Engine = config.Memcached
	}
	_, err := plan.Load()
	var wrong *config.Error
	if errors.As(err, &wrong) {
		return wrong.Err
	}
	return err
}

// findParameters gives a group by name, also a default one. s.mu is held.
func (s *Service) findParameters(name string) *parameterGroup {
	if g := s.parameterGroups.rows[name]; g != nil {
		return g
	}
	family, is := strings.CutPrefix(name, defaultPrefix)
	family, cluster := strings.CutSuffix(family, clusterSuffix)
	if !is || newest("", family) == nil {
		return nil
	}
	g := &parameterGroup{Name: name, Family: family, Description: "Default parameter group for " + family}
	if cluster {
		g.Values = map[string]string{clusterEnabled: "yes"}
	}
	return g
}

// parametersFor checks the group that a caller names for a version; "" is the default one. s.mu is held.
func (s *Service) parametersFor(name string, v *version) (string, error) {
	if name == "" {
		return defaultPrefix + v.family, nil
	}
	name = strings.ToLower(name)
	switch g := s.findParameters(name); {
	case g == nil:
		return "", api.CacheParameterGroupNotFoundFault.New("CacheParameterGroup not found: %s", name)
	case g.Family != v.family:
		return "", api.InvalidParameterCombinationException.New("Expected a parameter group of family %s but found one of family %s", v.family, g.Family)
	}
	return name, nil
}

// applyParameters writes what a cache's group says into settings, and gives how many percent of the memory are kept from data. s.mu is held.
func (s *Service) applyParameters(c *cache, settings map[string]string) (reserved int64) {
	return s.findParameters(c.Parameters).apply(c, settings)
}

// apply is applyParameters for a group that need not be on record yet.
func (g *parameterGroup) apply(c *cache, settings map[string]string) (reserved int64) {
	rows := parametersOf(c.Engine)
	for i := range rows {
		p := &rows[i]
		value := g.valueFor(c, p)
		switch {
		case p.name == reservedPercent:
			reserved, _ = strconv.ParseInt(value, 10, 64)
		case p.name == reservedMemcached:
			megabytes, _ := strconv.ParseInt(value, 10, 64)
			reserved = min(50, megabytes<<20*100/c.Memory)
		case value != "" && !p.fixed && !p.first && p.row() != nil && p.translate(value) != "":
			settings[p.row().Name] = p.into(settings[p.row().Name], value)
		}
	}
	return reserved
}

// parameterOf is the value that a parameter has for a cache; "": the setting's default. s.mu is held.
func (s *Service) parameterOf(c *cache, p *parameter) string {
	return s.findParameters(c.Parameters).valueFor(c, p)
}

func (g *parameterGroup) valueFor(c *cache, p *parameter) string {
	if g != nil { // nil in a state that was copied in parts
		if _, value, changed := g.given(p); changed {
			return value
		}
	}
	if c.Defaults < currentDefaults && p.legacy != "" {
		if r := p.row(); r != nil && r.Default == p.legacy {
			return "" // its settings file stays as it is
		}
		return p.legacy
	}
	return p.initial
}

func noParameter(name string) error {
	return api.InvalidParameterValueException.New("Could not find parameter with name: %s", name)
}

// given is the value that somebody has set, and the name under which he did.
func (g *parameterGroup) given(p *parameter) (name, value string, is bool) {
	if value, is = g.Values[p.old]; is {
		return p.old, value, true
	}
	value, is = g.Values[p.name]
	return p.name, value, is
}

// set checks and records other values for parameters of a group.
func (g *parameterGroup) set(values map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		p, value := parameterNamed(g.Family, name), values[name]
		if p == nil {
			return noParameter(name)
		}
		if p.fixed {
			return api.InvalidParameterValueException.New("The parameter %s cannot be modified.", name)
		}
		if err := p.check(g.Family, value); err != nil {
			return api.InvalidParameterValueException.New("Invalid parameter value %q for %s: %v", value, name, err)
		}
		if g.Values == nil {
			g.Values = map[string]string{}
		}
		g.reset(p)
		g.Values[name] = value
	}
	return nil
}

func (g *parameterGroup) reset(p *parameter) {
	delete(g.Values, p.name)
	delete(g.Values, p.old)
}
