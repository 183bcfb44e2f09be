// The page of one serverless cache, and its tabs.

package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
)

// serverless is the kind of a summary.
const serverless = "serverless"

// serverlessCache is what the tabs show.
type serverlessCache struct {
	summary
	settings *api.ServerlessCache
}

func ofServerless(c *api.ServerlessCache) summary {
	s := summary{ID: c.ServerlessCacheName, Kind: serverless, Engine: c.Engine, Version: c.MajorEngineVersion, Status: c.Status, TLS: true,
		Endpoints: append(at("primary", c.Endpoint), at("reader", c.ReaderEndpoint)...)}
	if c.UserGroupId != "" {
		s.UserGroups = []string{c.UserGroupId}
	}
	return s
}

func (v *visit) serverlessSummaries() (list []summary, err error) {
	out, err := ask[api.DescribeServerlessCachesResponse](v, "", "DescribeServerlessCaches")
	for i := range orZero(out).ServerlessCaches {
		list = append(list, ofServerless(&out.ServerlessCaches[i]))
	}
	return list, err
}

func (v *visit) serverless() (*screen, error) {
	name := v.query.Get("id")
	out, err := ask[api.DescribeServerlessCachesResponse](v, "", "DescribeServerlessCaches", "ServerlessCacheName", name)
	if err != nil || name == "" {
		return nil, cmp.Or(err, errNoPage)
	}
	c := &serverlessCache{ofServerless(&out.ServerlessCaches[0]), &out.ServerlessCaches[0]}
	state := c.state()
	s := &screen{Title: c.ID, Search: v.query.Get("tab") == "events", Heading: &page.Heading{Parent: page.Tab{Name: "Caches", URL: link("")}, Name: c.ID, State: state.Text, Tone: state.Tone}}
	err = errNoPage
	for _, t := range []struct {
		id, name string
		show     func(*serverlessCache) ([]section, error)
	}{
		{"", "Overview", v.serverlessOverview}, {"connect", "Connect", v.serverlessConnect}, {"backups", "Backups", v.serverlessBackups},
		{"events", "Events", v.serverlessEvents}, {"settings", "Settings", v.serverlessSettings},
	} {
		current := t.id == v.query.Get("tab")
		if s.Heading.Tabs = append(s.Heading.Tabs, page.Tab{Name: t.name, URL: c.url(t.id), Current: current}); current {
			s.Sections, err = t.show(c)
		}
	}
	return s, err
}

func (v *visit) serverlessOverview(c *serverlessCache) ([]section, error) {
	storage, ecpu := c.limits()
	facts := slices.Concat([]fact{{"Engine", text(c.Engine + " " + c.settings.FullEngineVersion)}, {"Access", c.access()}}, c.endpointFacts(), []fact{
		{"Storage", text(rangeOf(storage.Minimum, storage.Maximum, "GB"))}, {"Requests", text(rangeOf(ecpu.Minimum, ecpu.Maximum, "ECPUs/s"))},
		{"Description", prose(strings.TrimSpace(c.settings.Description))},
	})
	sections := []section{{ID: "cache", Facts: facts, Live: 3, From: c.url("") + "&past=none"}}
	if v.query.Get("past") == "none" {
		return sections, nil
	}
	charts, err := v.metricsSection(c.summary)
	return append(sections, charts), err
}

func (c *serverlessCache) limits() (api.DataStorage, api.ECPUPerSecond) {
	limits := orZero(c.settings.CacheUsageLimits)
	return orZero(limits.DataStorage), orZero(limits.ECPUPerSecond)
}

func rangeOf(minimum, maximum *int, unit string) string {
	switch low, high := limitText(minimum), limitText(maximum); {
	case low != "" && high != "":
		return low + " to " + high + " " + unit
	case low != "":
		return "at least " + low + " " + unit
	case high != "":
		return "up to " + high + " " + unit
	}
	return "no limit"
}

// limitText returns "" for a limit that is not set.
func limitText(limit *int) string {
	if orZero(limit) == 0 {
		return ""
	}
	return strconv.Itoa(*limit)
}

// serverlessConnect shows the snippets of a cache with one node at the endpoint.
func (v *visit) serverlessConnect(c *serverlessCache) ([]section, error) {
	return v.connect(&cache{summary: c.summary, members: []member{{at: address(c.settings.Endpoint)}}})
}

func (v *visit) serverlessEvents(c *serverlessCache) ([]section, error) {
	return v.eventSections(func(e api.Event) bool { return e.SourceType == serverlessSource && e.SourceIdentifier == c.ID })
}

// serverlessSource is the source type in events and costs.
const serverlessSource = "serverless-cache"

func (c *serverlessCache) modification(title, button string, fields ...field) form {
	return form{Title: title, Action: "ModifyServerlessCache", Hidden: []string{"ServerlessCacheName", c.ID}, Fields: fields, Button: button}
}

func (v *visit) serverlessSettings(c *serverlessCache) ([]section, error) {
	securityGroups, err := v.securityGroupOptions()
	if err != nil {
		return nil, err
	}
	userGroups, err := v.userGroupOptions()
	if err != nil {
		return nil, err
	}
	limits := c.modification("Usage limits", "Save limits", limitFields(c.limits())...)
	limits.About, limits.Hidden = limitsAbout, append(limits.Hidden, "_limits", "all")
	general := c.modification("Settings", "Save settings", input("Description", "Description").with(strings.TrimSpace(c.settings.Description)).optional("none"))
	general.Confirm = "Modify " + c.ID + " now?"
	if c.Engine != memcached {
		current := slices.IndexFunc(serverlessEngines, func(o option) bool { return o.Value == c.Engine+" "+c.Version })
		if c.settings.UserGroupId != "" {
			userGroups = append(userGroups, option{noUserGroup, "none: no login is needed"})
		}
		general.Fields = append(general.Fields, change("_engine", "Engine", c.Engine+" "+c.Version, serverlessEngines[:current+1]).help("An upgrade cannot be undone."),
			change("UserGroupId", "User group", cmp.Or(c.settings.UserGroupId, "none"), userGroups))
	}
	if len(securityGroups) > 0 {
		general.Fields = append(general.Fields, checkboxes("SecurityGroupIds", "Security groups", securityGroups, c.settings.SecurityGroupIds...).help("If none is selected, they stay as they are."))
	}
	deletion := form{
		Title: "Delete the cache", About: "Its data is removed.", Action: "DeleteServerlessCache", Hidden: []string{"ServerlessCacheName", c.ID, "_name", c.ID},
		Fields: []field{retype(c.ID), input("FinalSnapshotName", "Name of a final backup").optional("no final backup")},
		Button: "Delete cache", Confirm: "Delete " + c.ID + " and its data?", Danger: true,
	}
	return []section{forms(limits, general), forms(deletion)}, nil
}
