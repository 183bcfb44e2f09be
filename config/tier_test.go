// Tests of the settings of data tiering.

package config

import (
	"strings"
	"testing"
)

func TestExtstoreOptions(t *testing.T) {
	for _, c := range []struct {
		options, dir string
		size, least  int64
		note         string
	}{
		{"ext_path=/data/file:64G", "/data/file.tier", 64 << 30, 64, ""},
		{"ext_path=/a:5m:compact,ext_item_size=900", "/a.tier", 5 << 20, 900, ""},
		{"ext_path=/a:2t,ext_threads=4,ext_item_age=5", "/a.tier", 2 << 40, 64, "accepted but ignored"},
		{"ext_path=/a:1g,ext_path=/b:2g", "/a.tier", 1 << 30, 64, "only the first path"},
		{"ext_path=/a:100", "", 0, 64, "values stay in memory"},
		{"ext_path=/a:99999p", "", 0, 64, "values stay in memory"},
	} {
		call, err := MemcachedArgs("memcached", []string{"-o", c.options}, nil)
		if err != nil {
			t.Fatal(err)
		}
		s, err := call.Plan.Load()
		if err != nil {
			t.Fatal(err)
		}
		if s.Get("tier-dir") != c.dir || s.Int("tier-size") != c.size || s.Int("tier-min-value-size") != c.least || s.TierIsOptional() != (c.dir != "") {
			t.Errorf("%s: %q, %d bytes, values from %d", c.options, s.Get("tier-dir"), s.Int("tier-size"), s.Int("tier-min-value-size"))
		}
		if notes := strings.Join(call.Notes, "\n"); (notes == "") != (c.note == "") || !strings.Contains(notes, c.note) {
			t.Errorf("%s: notes %q, want %q", c.options, notes, c.note)
		}
	}
}

func TestTierSettingsAreChecked(t *testing.T) {
	for env, want := range map[string]string{
		"TIER_DIR=d TIER_SIZE=1gb MAXMEMORY=8mb":               "",
		"TIER_SIZE=1gb":                                        "requires tier-dir",
		"TIER_DIR=d MAXMEMORY=8mb":                             "requires a tier-size",
		"TIER_DIR=d TIER_SIZE=1gb":                             "requires maxmemory",
		"TIER_DIR=d TIER_SIZE=1gb MAXMEMORY=8mb MEMORY_FILE=m": "cannot be combined with memory-file",
	} {
		plan := Plan{Engine: Redis}
		for _, setting := range strings.Fields(env) {
			plan.Env = append(plan.Env, "CACHESRV_"+setting)
		}
		if _, err := plan.Load(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", env, err, want)
		}
	}
}
