//go:build linux

// Every parameter maps to an existing setting and has a valid default.

package parameters

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestParametersAreSettings(t *testing.T) {
	for _, family := range Families() {
		for _, p := range ParametersOf(family) {
			if p.Doc == "" && p.Row() == nil {
				t.Errorf("%s: there is no setting %s", family, p.Name)
				continue
			}
			if err := p.check(family, p.Value(family)); err != nil {
				t.Errorf("%s: %s is %q: %v", family, p.Name, p.Value(family), err)
			}
		}
	}
}

func TestParameterValues(t *testing.T) {
	for _, c := range []struct{ family, name, value, refusal string }{
		{"redis7", "maxmemory-policy", "allkeys-lru", ""},
		{"redis7", "maxmemory-policy", "some", "must be one of"},
		{"redis7", "timeout", "-1", "between 0 and"},
		{"redis7", "reserved-memory-percent", "95", "leaves memory"},
		{"redis7", "cluster-enabled", "yes", ""},
		{"redis6.x", "hash-max-ziplist-entries", "100", ""},
		{"redis7", "client-output-buffer-limit-pubsub-soft-seconds", "90", ""},
		{"redis7", "client-output-buffer-limit-pubsub-soft-seconds", "long", "buffer limit"},
		{"redis7", "maxclients", "10", "cannot be modified"},
		{"redis7", "max_item_size", "1", "Could not find"},
		{"memcached1.6", "cas_disabled", "1", ""},
		{"memcached1.6", "max_item_size", "2097152", ""},
		{"memcached1.6", "max_item_size", "1", "between"},
	} {
		g := &records.ParameterGroup{Family: c.family}
		err := Set(g, map[string]string{c.name: c.value})
		if c.refusal == "" {
			if err != nil || g.Values[c.name] != c.value {
				t.Errorf("%+v: %v", c, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestVersions(t *testing.T) {
	for _, c := range []struct{ engine, asked, got string }{
		{"redis", "", "7.1"}, {"redis", "7.0", "7.0"}, {"redis", "7.1.0", "7.1"}, {"redis", "6.x", "6.2"}, {"redis", "5.0.6", "5.0.6"}, {"redis", "9.1", ""},
		{"valkey", "8", "8.2"}, {"valkey", "", "8.2"}, {"valkey", "9.0", "9.0"}, {"valkey", "9", "9.1"}, {"memcached", "1.6.17", "1.6.17"}, {"memcached", "7.0", ""},
	} {
		v, err := VersionOf(c.engine, c.asked)
		if (v == nil) != (err != nil) || v != nil && v.Version != c.got || v == nil && c.got != "" {
			t.Errorf("%+v: %v, %v", c, v, err)
		}
	}
	for requested, told := range map[string]string{"": "7.1", "7.x": "7.1", "7": "7.1", "7.0.7": "7.0.7", "6.x": "6.2"} {
		if v, err := VersionOf(records.EngineRedis, requested); err != nil || v.Displayed(requested) != told {
			t.Errorf("whoever asks for %q is told %+v, %v, and not %s", requested, v, err, told)
		}
	}
}

func TestParametersThatNeedARestart(t *testing.T) {
	for _, test := range []struct {
		engine, before, after string
		want                  bool
	}{
		{records.EngineRedis, "maxmemory: '1'\ndatabases: '16'\n", "maxmemory: '2'\ndatabases: '16'\n", false},
		{records.EngineRedis, "maxmemory: '1'\n", "databases: '32'\nmaxmemory: '1'\n", true},
		{records.EngineRedis, "port-tls: 'no'\n", "port-tls: 'yes'\n", false},
		{records.EngineMemcached, "port: '1'\n", "disable-cas: 'yes'\nport: '1'\n", true},
		{records.EngineRedis, "", "databases: '32'\n", false}, // its settings could not be read from its host
	} {
		if got := NeedsRestart(&records.Cache{CacheSpec: records.CacheSpec{Engine: test.engine}}, test.before, test.after); got != test.want {
			t.Errorf("%+v: %v", test, got)
		}
	}
}
