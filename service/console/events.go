// The events of the service, and the tab of a cache for its own.

package console

import (
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

func (v *visit) events() (*screen, error) {
	sections, err := v.eventSections(func(api.Event) bool { return true })
	return &screen{Title: "Events", Search: true, Sections: sections}, err
}

func (v *visit) cacheEvents(c *cache) ([]section, error) {
	return v.eventSections(func(e api.Event) bool {
		source := e.SourceIdentifier
		return !strings.HasPrefix(e.SourceType, serverlessSource) && (source == c.ID || slices.ContainsFunc(c.members, func(m member) bool { return m.clusterID == source }))
	})
}

func (v *visit) eventSections(keep func(api.Event) bool) ([]section, error) {
	out, err := ask[api.DescribeEventsOutput](v, "", "DescribeEvents", "Duration", "10080")
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Time (UTC)", "Source", "Message"}, Empty: "No events in the last week.", Limit: 200}
	for _, e := range once(slices.DeleteFunc(out.Events, func(e api.Event) bool { return !keep(e) })) {
		t.add(timestamp(e.Date), text(e.SourceIdentifier), prose(e.Message))
	}
	return []section{{Table: t, Live: 5}}, nil
}

// once removes events that were recorded for both a cache and its node.
func once(list []api.Event) []api.Event {
	return slices.CompactFunc(list, func(a, b api.Event) bool { return a.Message == b.Message && a.Date.Sub(b.Date).Abs() < time.Second })
}
