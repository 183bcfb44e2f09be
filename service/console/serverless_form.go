// The page that creates or restores a serverless cache, and the fields that it shares with the settings.

package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

// serverlessEngines are the values of the field _engine. A cache can be upgraded to those before its own.
var serverlessEngines = optionsOf("valkey 9", "valkey 8", "valkey 7", "redis 7", "memcached 1.6")

const (
	limitsAbout = "At the maximum, keys are evicted and requests are throttled. The minimum of storage is reserved on the hosts."
	noUserGroup = "-" // not a valid ID

	storagePrefix = "CacheUsageLimits.DataStorage."
	ecpuPrefix    = "CacheUsageLimits.ECPUPerSecond."
)

func limitFields(storage api.DataStorage, ecpu api.ECPUPerSecond) []field {
	limit := func(name, label string, value *int, least, most int) field {
		return counter(name, label, 0, least, most).with(limitText(value)).optional("none")
	}
	return []field{
		limit(storagePrefix+"Minimum", "Minimum storage (GB)", storage.Minimum, 1, 5000), limit(storagePrefix+"Maximum", "Maximum storage (GB)", storage.Maximum, 1, 5000),
		limit(ecpuPrefix+"Minimum", "Minimum ECPUs per second", ecpu.Minimum, 1000, 15_000_000), limit(ecpuPrefix+"Maximum", "Maximum ECPUs per second", ecpu.Maximum, 1000, 15_000_000),
	}
}

// serverlessMembers converts the fields of serverless caches. With _limits, an empty limit is sent as 0, which removes it.
func serverlessMembers(form url.Values) {
	if engine, major, is := strings.Cut(form.Get("_engine"), " "); is {
		form.Set("Engine", engine)
		form.Set("MajorEngineVersion", major)
	}
	if form.Get("UserGroupId") == noUserGroup && form.Get("Action") == "ModifyServerlessCache" {
		form.Del("UserGroupId")
		form.Set("RemoveUserGroup", "true")
	}
	if form.Has("_limits") {
		form.Set(storagePrefix+"Unit", "GB")
		for _, name := range []string{storagePrefix + "Maximum", ecpuPrefix + "Maximum"} {
			form.Set(name, cmp.Or(form.Get(name), "0"))
		}
	}
}

func (v *visit) createServerless() (*screen, error) {
	securityGroups, err := v.securityGroupOptions()
	if err != nil {
		return nil, err
	}
	userGroups, err := v.userGroupOptions()
	if err != nil {
		return nil, err
	}
	f := form{Title: "Serverless cache", About: "It grows and shrinks with its data, has a replica, and is reached through one TLS endpoint. " + limitsAbout,
		Action: "CreateServerlessCache", Hidden: []string{"_limits", "all"}, Button: "Create serverless cache"}
	if arn := v.query.Get("snapshot"); arn != "" {
		f.Hidden = append(f.Hidden, "SnapshotArnsToRestore.member.1", arn)
		f.About = "It starts with the data of the backup " + arn[strings.LastIndex(arn, ":")+1:] + ". " + limitsAbout
	}
	f.Fields = slices.Concat([]field{
		input("ServerlessCacheName", "Name"), choice("_engine", "Engine", serverlessEngines...).with(cmp.Or(v.query.Get("engine"), "valkey 8")),
		choice("UserGroupId", "User group", append([]option{{"", "none: no login is needed"}}, userGroups...)...).help("Not for Memcached"),
		counter("SnapshotRetentionLimit", "Keep daily backups (days)", 1, 0, maxRetention).help("0 turns daily backups off."),
	}, limitFields(api.DataStorage{}, api.ECPUPerSecond{}))
	if len(securityGroups) > 0 {
		f.Fields = append(f.Fields, checkboxes("SecurityGroupIds", "Security groups", securityGroups))
	}
	return detail("Create a serverless cache", "Caches", "", forms(f)), nil
}
