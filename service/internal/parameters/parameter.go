//go:build linux

// The table of ElastiCache's parameters, and their translation into server settings.

package parameters

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Parameter describes a parameter and the setting that it maps to.
type Parameter struct {
	Name    string
	old     string // its name in families before redis7, which all families accept
	setting string // if it differs from the parameter's name
	word    int    // the index of its value in a setting with several
	initial string // its default, if that differs from the setting's
	Fixed   bool   // cannot be changed
	first   bool   // applies only when a cache is created
	Doc     string // if there is no such setting, or its values differ

	shown   string                    // the setting's default in the parameter's unit
	legacy  string                    // replaces initial for caches that were created before CurrentDefaults
	Choices []string                  // the allowed values, if the setting does not define them
	convert func(value string) string // to the setting's value; "" leaves the setting as it is
	valid   func(value string) error  // an additional check
}

const (
	ReservedPercent   = "reserved-memory-percent"
	ReservedMemcached = "memcached_connections_overhead"
	ClusterEnabled    = "cluster-enabled"
	PubsubDefault     = "acl-pubsub-default"
	RenameCommands    = "rename-commands"
)

// CurrentDefaults is the value of Cache.Defaults for new caches.
const CurrentDefaults = 1

// redisParameters have the names of their settings unless stated otherwise.
var redisParameters = []Parameter{
	{Name: ReservedPercent, initial: "25", Doc: "Percentage of a node's memory that is reserved for non-data use."},
	{Name: "maxmemory-policy", initial: "volatile-lru"}, {Name: "maxmemory-samples"}, {Name: "maxmemory-clients"},
	{Name: "appendonly", initial: "yes"}, {Name: "appendfsync"}, {Name: "databases"}, {Name: "timeout"}, {Name: "tcp-keepalive"},
	{Name: "notify-keyspace-events"}, {Name: "slowlog-log-slower-than"}, {Name: "slowlog-max-len"}, {Name: "latency-tracking"}, {Name: "acllog-max-len"},
	{Name: "hash-max-listpack-entries", old: "hash-max-ziplist-entries"}, {Name: "hash-max-listpack-value", old: "hash-max-ziplist-value"},
	{Name: "list-max-listpack-size", old: "list-max-ziplist-size"}, {Name: "list-compress-depth"},
	{Name: "set-max-intset-entries"}, {Name: "set-max-listpack-entries"}, {Name: "set-max-listpack-value"},
	{Name: "zset-max-listpack-entries", old: "zset-max-ziplist-entries"}, {Name: "zset-max-listpack-value", old: "zset-max-ziplist-value"},
	{Name: "hll-sparse-max-bytes"}, {Name: "stream-node-max-bytes"}, {Name: "stream-node-max-entries"}, {Name: "tracking-table-max-keys"},
	{Name: "lazyfree-lazy-eviction"}, {Name: "lazyfree-lazy-expire"}, {Name: "lazyfree-lazy-server-del"}, {Name: "lazyfree-lazy-user-del"}, {Name: "lazyfree-lazy-user-flush"},
	{Name: "activerehashing"}, {Name: "active-expire-effort"}, {Name: "lfu-log-factor"}, {Name: "lfu-decay-time"}, {Name: "proto-max-bulk-len"}, {Name: "busy-reply-threshold", old: "lua-time-limit"},
	{Name: "repl-backlog-size"}, {Name: "repl-backlog-ttl"}, {Name: "repl-timeout"},
	{Name: "min-replicas-to-write", old: "min-slaves-to-write"}, {Name: "min-replicas-max-lag", old: "min-slaves-max-lag"},
	{Name: "client-output-buffer-limit-normal-hard-limit", setting: outputLimits, word: 1}, {Name: "client-output-buffer-limit-normal-soft-limit", setting: outputLimits, word: 2},
	{Name: "client-output-buffer-limit-normal-soft-seconds", setting: outputLimits, word: 3},
	{Name: "client-output-buffer-limit-replica-hard-limit", old: "client-output-buffer-limit-slave-hard-limit", setting: outputLimits, word: 5},
	{Name: "client-output-buffer-limit-replica-soft-limit", old: "client-output-buffer-limit-slave-soft-limit", setting: outputLimits, word: 6},
	{Name: "client-output-buffer-limit-replica-soft-seconds", old: "client-output-buffer-limit-slave-soft-seconds", setting: outputLimits, word: 7},
	{Name: "client-output-buffer-limit-pubsub-hard-limit", setting: outputLimits, word: 9}, {Name: "client-output-buffer-limit-pubsub-soft-limit", setting: outputLimits, word: 10},
	{Name: "client-output-buffer-limit-pubsub-soft-seconds", setting: outputLimits, word: 11},
	{Name: "activedefrag"}, {Name: "active-defrag-cycle-min"}, {Name: "active-defrag-cycle-max"}, {Name: "active-defrag-ignore-bytes"}, {Name: "active-defrag-max-scan-fields"},
	{Name: "active-defrag-threshold-lower"}, {Name: "active-defrag-threshold-upper"},
	{Name: "cluster-require-full-coverage", initial: "no", legacy: "yes"}, {Name: "cluster-allow-reads-when-down"},
	{Name: "cluster-allow-pubsubshard-when-down", old: "cluster-allow-pubsub-shard-when-down"},
	{Name: "client-query-buffer-limit"}, {Name: "close-on-replica-write", old: "close-on-slave-write"}, {Name: "replica-lazy-flush", old: "slave-lazy-flush"},
	{Name: RenameCommands, valid: checkRenames},
	{Name: PubsubDefault, initial: "allchannels", legacy: "resetchannels", Choices: []string{"allchannels", "resetchannels"},
		Doc: "Default Pub/Sub channel permissions for users whose access string has no channel rule."},
	{Name: "cluster-preferred-endpoint-type", initial: "ip", Choices: []string{"ip", "tls-dynamic"},
		Doc: "Both values announce the endpoints that the API reports, which the certificates include."},
	{Name: ClusterEnabled, initial: "no", first: true}, {Name: "maxclients", initial: "65000", Fixed: true},
}

// outputLimits is a setting whose words are normal, its three limits, slave, and so on.
const outputLimits = "client-output-buffer-limit"

var memcachedParameters = []Parameter{
	{Name: ReservedMemcached, initial: "100", Doc: "Megabytes of a node's memory that are reserved for non-item use."},
	{Name: "max_item_size", setting: "item-size-max"}, {Name: "backlog_queue_limit", setting: "tcp-backlog"}, {Name: "binding_protocol", setting: "protocol"},
	{Name: "cas_disabled", setting: "disable-cas"}, {Name: "disable_flush_all", setting: "disable-flush-all"}, {Name: "idle_timeout", setting: "timeout"},
	{Name: "large_memory_pages", setting: "large-pages"}, {Name: "lock_down_paged_memory", setting: "lock-memory"}, {Name: "verbosity", setting: "verbosity"},
	{Name: "chunk_size_growth_factor", setting: "slab-growth-factor"}, {Name: "chunk_size", setting: "slab-min-size"}, {Name: "requests_per_event", setting: "requests-per-event"},
	{Name: "slab_automove", setting: "slab-automove"}, {Name: "hot_lru_pct", setting: "hot-lru-pct"}, {Name: "warm_lru_pct", setting: "warm-lru-pct"}, {Name: "temporary_ttl", setting: "temporary-ttl"},
	{Name: "track_sizes", setting: "track-sizes"}, {Name: "maximize_core_file_limit", setting: "core-dumps"},
	{Name: "watcher_logbuf_size", setting: "watcher-buffer", shown: "256", Doc: "Size in kilobytes of the event buffer of each watch client.", convert: func(kb string) string { return kb + "kb" }},
	// Of these three, the last one that is set decides.
	evictionSwitch("lru_maintainer", "memcached-lru"), evictionSwitch("expirezero_does_not_evict", "volatile-lru"), evictionSwitch("error_on_memory_exhausted", "noeviction"),
	noEffect("hash_algorithm", "the hash function is fixed", "murmur3", "jenkins", "xxh3"),
	noEffect("lru_crawler", "expired items are always removed", "1", "0"), noEffect("slab_reassign", "free memory is always available to all item sizes", "1", "0"),
	noEffect("maxconns_fast", "connections over the limit are always refused immediately", "1", "0"),
	noEffect("modern", "the features it controls are always enabled", "1", "0"), noEffect("no_modern", "the features it controls are always enabled", "0", "1"),
	noEffect("inline_ascii_resp", "replies are not stored in items", "0", "1"),
	{Name: "slab_chunk_max", initial: "524288", Doc: "Has no effect: an item is stored in one block regardless of its size."},
	{Name: "worker_logbuf_size", initial: "64", Doc: "Has no effect: only watchers have buffers."},
	{Name: "max_simultaneous_connections", setting: "maxclients", initial: "65000", Fixed: true},
}

// evictionSwitch is a parameter that selects an eviction policy when it is 1.
func evictionSwitch(name, policy string) Parameter {
	return Parameter{Name: name, setting: "maxmemory-policy", initial: "0", Choices: []string{"0", "1"}, Doc: "1 selects the eviction policy " + policy + ".",
		convert: func(value string) string { return map[string]string{"1": policy}[value] }}
}

// noEffect is a parameter that tunes something that this engine does not have. The first choice is its default.
func noEffect(name, why string, choices ...string) Parameter {
	return Parameter{Name: name, initial: choices[0], Choices: choices, Doc: "Has no effect: " + why + "."}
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

const (
	DefaultPrefix = "default."
	ClusterSuffix = ".cluster.on"
)

// ParametersOf returns the parameters of a family or an engine.
func ParametersOf(family string) []Parameter {
	if strings.HasPrefix(family, records.EngineMemcached) {
		return memcachedParameters
	}
	return redisParameters
}

// Row returns the setting behind a parameter, or nil if the service implements it.
func (p *Parameter) Row() *config.Row {
	if p.setting == "" && p.Doc != "" {
		return nil
	}
	return config.Find(cmp.Or(p.setting, p.Name))
}

// Value returns the default of a parameter.
func (p *Parameter) Value(family string) string {
	switch {
	case p.shown != "":
		return p.shown
	case p.initial != "" || p.Row() == nil:
		return p.initial
	case p.word > 0:
		return strings.Fields(p.Row().Default)[p.word]
	case strings.HasPrefix(family, records.EngineMemcached):
		return p.Row().DefaultFor(config.Memcached)
	}
	return p.Row().Default
}

// into returns the setting's value with the parameter applied. before is the setting's value so far, or "" for its
// default.
func (p *Parameter) into(before, value string) string {
	if p.word == 0 {
		return p.translate(value)
	}
	words := strings.Fields(cmp.Or(before, p.Row().Default))
	words[p.word] = value
	return strings.Join(words, " ")
}

// ParameterNamed returns a parameter of a family by its current or old name, or nil.
func ParameterNamed(family, name string) *Parameter {
	rows := ParametersOf(family)
	if i := slices.IndexFunc(rows, func(p Parameter) bool { return name != "" && (name == p.Name || name == p.old) }); i >= 0 {
		return &rows[i]
	}
	return nil
}

// translate converts a parameter's value to the setting's. Memcached's booleans are 0 and 1.
func (p *Parameter) translate(value string) string {
	if p.convert != nil {
		return p.convert(value)
	}
	if slices.Equal(p.Row().Choices(), []string{"yes", "no"}) {
		switch value {
		case "0":
			return "no"
		case "1":
			return "yes"
		}
	}
	return value
}

// check validates a value with the server's configuration parser.
func (p *Parameter) check(family, value string) error {
	r := p.Row()
	switch n, err := strconv.Atoi(value); {
	case p.Choices != nil && !slices.Contains(p.Choices, value):
		return fmt.Errorf("it must be one of %s", strings.Join(p.Choices, ", "))
	case p.Choices != nil:
		return nil
	case r == nil && (err != nil || n < 0 || p.Name == ReservedPercent && n > 90):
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
	if strings.HasPrefix(family, records.EngineMemcached) {
		plan.Engine = config.Memcached
	}
	_, err := plan.Load()
	var wrong *config.Error
	if errors.As(err, &wrong) {
		return wrong.Err
	}
	return err
}

// Apply writes a group's values into settings, and returns the percentage of reserved memory. g need not be stored yet.
func Apply(g *records.ParameterGroup, c *records.Cache, settings map[string]string) (reserved int64) {
	rows := ParametersOf(c.Engine)
	for i := range rows {
		p := &rows[i]
		value := ValueFor(g, c, p)
		switch {
		case p.Name == ReservedPercent:
			reserved, _ = strconv.ParseInt(value, 10, 64)
		case p.Name == ReservedMemcached:
			megabytes, _ := strconv.ParseInt(value, 10, 64)
			reserved = min(50, megabytes<<20*100/c.Memory)
		case value != "" && !p.Fixed && !p.first && p.Row() != nil && p.translate(value) != "":
			settings[p.Row().Name] = p.into(settings[p.Row().Name], value)
		}
	}
	return reserved
}

func ValueFor(g *records.ParameterGroup, c *records.Cache, p *Parameter) string {
	if g != nil { // nil if the directory was only partly restored
		if _, value, changed := UserValue(g, p); changed {
			return value
		}
	}
	if c.Defaults < CurrentDefaults && p.legacy != "" {
		if r := p.Row(); r != nil && r.Default == p.legacy {
			return "" // its settings file stays as it is
		}
		return p.legacy
	}
	return p.initial
}

func NoParameter(name string) error {
	return api.InvalidParameterValueException.New("Could not find parameter with name: %s", name)
}

// UserValue returns the value that a caller has set, and the name that it used.
func UserValue(g *records.ParameterGroup, p *Parameter) (name, value string, is bool) {
	if value, is = g.Values[p.old]; is {
		return p.old, value, true
	}
	value, is = g.Values[p.Name]
	return p.Name, value, is
}

// Set validates values and sets them in a group.
func Set(g *records.ParameterGroup, values map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		p, value := ParameterNamed(g.Family, name), values[name]
		if p == nil {
			return NoParameter(name)
		}
		if p.Fixed {
			return api.InvalidParameterValueException.New("The parameter %s cannot be modified.", name)
		}
		if err := p.check(g.Family, value); err != nil {
			return api.InvalidParameterValueException.New("Invalid parameter value %q for %s: %v", value, name, err)
		}
		if g.Values == nil {
			g.Values = map[string]string{}
		}
		Reset(g, p)
		g.Values[name] = value
	}
	return nil
}

func Reset(g *records.ParameterGroup, p *Parameter) {
	delete(g.Values, p.Name)
	delete(g.Values, p.old)
}

func MaxMemory(g *records.ParameterGroup, c *records.Cache) int64 {
	return c.Memory / 100 * (100 - Apply(g, c, map[string]string{}))
}

// NeedsRestart reports whether two settings files differ in a parameter that a running server cannot change.
func NeedsRestart(c *records.Cache, before, after string) bool {
	var was, is map[string]string
	if err := errors.Join(yaml.Unmarshal([]byte(before), &was), yaml.Unmarshal([]byte(after), &is)); err != nil || before == "" {
		return false // its current settings are unknown
	}
	return slices.ContainsFunc(ParametersOf(c.Engine), func(p Parameter) bool {
		r := p.Row()
		return r != nil && !p.first && !r.Changeable() && was[r.Name] != is[r.Name]
	})
}
