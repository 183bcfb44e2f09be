//go:build linux

// The engine versions that can be requested, and their parameter group families.

package parameters

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Version is an engine version of ElastiCache. Nodes always run this binary, which behaves like the newest one.
type Version struct {
	Engine, Version, Family string
}

// Versions are in ascending order for each engine.
var Versions = []Version{
	{records.EngineMemcached, "1.4.34", "memcached1.4"}, {records.EngineMemcached, "1.5.10", "memcached1.5"}, {records.EngineMemcached, "1.5.16", "memcached1.5"},
	{records.EngineMemcached, "1.6.6", "memcached1.6"}, {records.EngineMemcached, "1.6.12", "memcached1.6"}, {records.EngineMemcached, "1.6.17", "memcached1.6"}, {records.EngineMemcached, "1.6.22", "memcached1.6"},
	{records.EngineRedis, "4.0.10", "redis4.0"}, {records.EngineRedis, "5.0.6", "redis5.0"}, {records.EngineRedis, "6.0", "redis6.x"}, {records.EngineRedis, "6.2", "redis6.x"},
	{records.EngineRedis, "7.0", "redis7"}, {records.EngineRedis, "7.1", "redis7"},
	{records.EngineValkey, "7.2", "valkey7"}, {records.EngineValkey, "8.0", "valkey8"}, {records.EngineValkey, "8.1", "valkey8"}, {records.EngineValkey, "8.2", "valkey8"},
	{records.EngineValkey, "9.0", "valkey9"}, {records.EngineValkey, "9.1", "valkey9"},
}

// DefaultVersion returns the version for requests that name none, or nil for an unknown engine. Valkey's stays in the
// family valkey8, because such requests may name a parameter group of that family.
func DefaultVersion(engine string) *Version {
	if engine == records.EngineValkey {
		return Newest(engine, "valkey8")
	}
	return Newest(engine, "")
}

// VersionOf resolves a requested version: "" is the default, and 7 or 7.x is the newest of that series.
func VersionOf(engine, requested string) (*Version, error) {
	latest := DefaultVersion(engine)
	if latest == nil {
		return nil, api.InvalidParameterValueException.New("%q is not a valid engine: expected redis, valkey or memcached", engine)
	}
	if requested == "" {
		return latest, nil
	}
	prefix := strings.TrimSuffix(requested, ".x")
	for i := len(Versions) - 1; i >= 0; i-- {
		v := &Versions[i]
		if v.Engine != engine {
			continue
		}
		// 7.1.0 is 7.1 in full.
		if v.Version == prefix || strings.HasPrefix(v.Version, prefix+".") || strings.HasPrefix(prefix, v.Version+".") {
			return v, nil
		}
	}
	var known []string
	for _, v := range Versions {
		if v.Engine == engine {
			known = append(known, v.Version)
		}
	}
	return nil, api.InvalidParameterValueException.New("Cannot find version %s for %s; available versions: %s", requested, engine, strings.Join(known, ", "))
}

// Displayed returns the version to report: the requested one if that is more exact, but never a pattern such as 7.x,
// which clients cannot parse.
func (v *Version) Displayed(requested string) string {
	if strings.HasPrefix(requested, v.Version) {
		return requested
	}
	return v.Version
}

// DiffersFrom reports whether a version is requested and is not the current one. 7, 7.x and 7.1.0 all match 7.1.
func DiffersFrom(requested, is string) bool {
	prefix := strings.TrimSuffix(requested, ".x")
	return requested != "" && prefix != is && !strings.HasPrefix(is, prefix+".") && !strings.HasPrefix(prefix, is+".")
}

// Newest returns the newest version of an engine or a family, or nil.
func Newest(engine, family string) *Version {
	for i := len(Versions) - 1; i >= 0; i-- {
		if v := &Versions[i]; (engine == "" || v.Engine == engine) && (family == "" || v.Family == family) {
			return v
		}
	}
	return nil
}

func Families() (list []string) {
	for _, v := range Versions {
		if !slices.Contains(list, v.Family) {
			list = append(list, v.Family)
		}
	}
	return list
}
