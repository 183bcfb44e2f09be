//go:build linux

// Versions of engines: those that callers may ask for, and the families of parameters that belong to them.

package service

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

// version is one that ElastiCache has. What runs is always this program, which speaks as the newest does.
type version struct {
	engine, version, family string
}

// versions are in ascending order for each engine.
var versions = []version{
	{engineMemcached, "1.4.34", "memcached1.4"}, {engineMemcached, "1.5.10", "memcached1.5"}, {engineMemcached, "1.5.16", "memcached1.5"},
	{engineMemcached, "1.6.6", "memcached1.6"}, {engineMemcached, "1.6.12", "memcached1.6"}, {engineMemcached, "1.6.17", "memcached1.6"}, {engineMemcached, "1.6.22", "memcached1.6"},
	{engineRedis, "4.0.10", "redis4.0"}, {engineRedis, "5.0.6", "redis5.0"}, {engineRedis, "6.0", "redis6.x"}, {engineRedis, "6.2", "redis6.x"},
	{engineRedis, "7.0", "redis7"}, {engineRedis, "7.1", "redis7"},
	{engineValkey, "7.2", "valkey7"}, {engineValkey, "8.0", "valkey8"}, {engineValkey, "8.1", "valkey8"}, {engineValkey, "8.2", "valkey8"},
	{engineValkey, "9.0", "valkey9"}, {engineValkey, "9.1", "valkey9"},
}

// defaultVersion is for callers who name none; nil for an unknown engine. Valkey's stays in the family valkey8, since such
// callers may name a parameter group of that family.
func defaultVersion(engine string) *version {
	if engine == engineValkey {
		return newest(engine, "valkey8")
	}
	return newest(engine, "")
}

// checkUpgrade refuses a version that is older than the cache's. c.Engine is the new engine already. From Valkey there
// is a way back to the last Redis only.
func (c *cache) checkUpgrade(to *version) error {
	from, err := versionOf(c.Engine, c.Version)
	if err != nil && c.Engine == engineRedis {
		from = newest(engineRedis, "")
	}
	if from != nil && slices.Index(versions, *to) < slices.Index(versions, *from) {
		return api.InvalidParameterCombinationException.New("Cannot modify %s from version %s to %s %s: a downgrade needs a new cache, restored from a snapshot", c.ID, c.Version, to.engine, to.version)
	}
	return nil
}

// versionOf finds the version that is asked for: "" is the default, 7 or 7.x the newest of them.
func versionOf(engine, asked string) (*version, error) {
	latest := defaultVersion(engine)
	if latest == nil {
		return nil, api.InvalidParameterValueException.New("%q is not a valid engine: expected redis, valkey or memcached", engine)
	}
	if asked == "" {
		return latest, nil
	}
	prefix := strings.TrimSuffix(asked, ".x")
	for i := len(versions) - 1; i >= 0; i-- {
		v := &versions[i]
		if v.engine != engine {
			continue
		}
		// 7.1.0 is 7.1 in full.
		if v.version == prefix || strings.HasPrefix(v.version, prefix+".") || strings.HasPrefix(prefix, v.version+".") {
			return v, nil
		}
	}
	var known []string
	for _, v := range versions {
		if v.engine == engine {
			known = append(known, v.version)
		}
	}
	return nil, api.InvalidParameterValueException.New("Cannot find version %s for %s; available versions: %s", asked, engine, strings.Join(known, ", "))
}

// told is the version as callers see it: what they asked for where that is more exact, and never a pattern such as 7.x, which they could not read.
func (v *version) told(asked string) string {
	if strings.HasPrefix(asked, v.version) {
		return asked
	}
	return v.version
}

// differsFrom tells whether another version is asked for than there is: 7, 7.x and 7.1.0 are 7.1.
func differsFrom(asked, is string) bool {
	prefix := strings.TrimSuffix(asked, ".x")
	return asked != "" && prefix != is && !strings.HasPrefix(is, prefix+".") && !strings.HasPrefix(prefix, is+".")
}

// newest is the newest version of an engine, or of a family.
func newest(engine, family string) *version {
	for i := len(versions) - 1; i >= 0; i-- {
		if v := &versions[i]; (engine == "" || v.engine == engine) && (family == "" || v.family == family) {
			return v
		}
	}
	return nil
}
