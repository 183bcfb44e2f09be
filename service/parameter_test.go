//go:build linux

// Parameters stand for settings that there are, and their values are good ones.

package service

import (
	"slices"
	"strings"
	"testing"
)

func TestParametersAreSettings(t *testing.T) {
	for _, family := range families() {
		for _, p := range parametersOf(family) {
			if p.doc == "" && p.row() == nil {
				t.Errorf("%s: there is no setting %s", family, p.name)
				continue
			}
			if err := p.check(family, p.value(family)); err != nil {
				t.Errorf("%s: %s is %q: %v", family, p.name, p.value(family), err)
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
		g := &parameterGroup{Family: c.family}
		err := g.set(map[string]string{c.name: c.value})
		if c.refusal == "" {
			if err != nil || g.Values[c.name] != c.value {
				t.Errorf("%+v: %v", c, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestParametersOfOneSetting: several parameters can be words of one setting, and old names do as well as new ones.
func TestParametersOfOneSetting(t *testing.T) {
	g := &parameterGroup{Name: "mine", Family: "redis5.0"}
	s := &Service{parameterGroups: &table[parameterGroup]{rows: map[string]*parameterGroup{"mine": g}}}
	for _, values := range []map[string]string{
		{"client-output-buffer-limit-slave-hard-limit": "1000", "client-output-buffer-limit-pubsub-soft-seconds": "90", "min-replicas-to-write": "1"}, {"min-slaves-to-write": "2"},
	} {
		if err := g.set(values); err != nil {
			t.Fatal(err)
		}
	}
	settings := map[string]string{}
	s.applyParameters(&cache{Engine: engineRedis, Parameters: "mine", Memory: 1}, settings)
	if limits := settings["client-output-buffer-limit"]; !strings.HasPrefix(limits, "normal ") || !strings.Contains(limits, " slave 1000 ") || !strings.HasSuffix(limits, " 90") || settings["min-replicas-to-write"] != "2" {
		t.Errorf("%v", settings)
	}
	var told []string
	for _, p := range describeParameters(g, sourceUser) {
		told = append(told, p.ParameterName)
	}
	slices.Sort(told)
	if got := strings.Join(told, " "); got != "client-output-buffer-limit-pubsub-soft-seconds client-output-buffer-limit-slave-hard-limit min-slaves-to-write" {
		t.Errorf("the group tells of %s", got)
	}
}

func TestVersions(t *testing.T) {
	for _, c := range []struct{ engine, asked, got string }{
		{"redis", "", "7.1"}, {"redis", "7.0", "7.0"}, {"redis", "7.1.0", "7.1"}, {"redis", "6.x", "6.2"}, {"redis", "5.0.6", "5.0.6"}, {"redis", "9.1", ""},
		{"valkey", "8", "8.2"}, {"valkey", "", "8.2"}, {"valkey", "9.0", "9.0"}, {"valkey", "9", "9.1"}, {"memcached", "1.6.17", "1.6.17"}, {"memcached", "7.0", ""},
	} {
		v, err := versionOf(c.engine, c.asked)
		if (v == nil) != (err != nil) || v != nil && v.version != c.got || v == nil && c.got != "" {
			t.Errorf("%+v: %v, %v", c, v, err)
		}
	}
	for asked, told := range map[string]string{"": "7.1", "7.x": "7.1", "7": "7.1", "7.0.7": "7.0.7", "6.x": "6.2"} {
		if v, err := versionOf(engineRedis, asked); err != nil || v.told(asked) != told {
			t.Errorf("whoever asks for %q is told %+v, %v, and not %s", asked, v, err, told)
		}
	}
}

func TestParametersThatNeedARestart(t *testing.T) {
	for _, test := range []struct {
		engine, before, after string
		want                  bool
	}{
		{engineRedis, "maxmemory: '1'\ndatabases: '16'\n", "maxmemory: '2'\ndatabases: '16'\n", false},
		{engineRedis, "maxmemory: '1'\n", "databases: '32'\nmaxmemory: '1'\n", true},
		{engineRedis, "port-tls: 'no'\n", "port-tls: 'yes'\n", false},
		{engineMemcached, "port: '1'\n", "disable-cas: 'yes'\nport: '1'\n", true},
		{engineRedis, "", "databases: '32'\n", false}, // its host did not answer when it was asked for them
	} {
		if got := needsRestart(&cache{Engine: test.engine}, test.before, test.after); got != test.want {
			t.Errorf("%+v: %v", test, got)
		}
	}
}
