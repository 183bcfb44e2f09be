// The pages of log groups, and the tab of a cache for log delivery.

package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/logs"
)

// logWindow is how many of a stream's latest events a search covers.
const logWindow = 5000

func (v *visit) logGroups() (*screen, error) {
	out, err := ask[logs.DescribeLogGroupsOutput](v, logs.Model.Version, "DescribeLogGroups")
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Log group", "Retention"}, Empty: "No log groups. Turn on log delivery on the Logs tab of a cache."}
	for _, g := range out.Groups {
		t.add(linked(g.Name, link("log-group", "name", g.Name)), text(retentionOf(g.Retention))).Actions = []form{
			removal(logs.Model.Version, "DeleteLogGroup", "the log group "+g.Name+" and all its events", "logGroupName", g.Name),
		}
	}
	return &screen{Title: "Logs", Search: true, Sections: []section{{Table: t}}}, nil
}

func retentionOf(days *int) string {
	switch {
	case days == nil:
		return "unlimited"
	case *days == 1:
		return "1 day"
	}
	return strconv.Itoa(*days) + " days"
}

func (v *visit) logGroup() (*screen, error) {
	name := v.query.Get("name")
	groups, err := ask[logs.DescribeLogGroupsOutput](v, logs.Model.Version, "DescribeLogGroups", "logGroupNamePrefix", name)
	i := slices.IndexFunc(orZero(groups).Groups, func(g logs.Group) bool { return g.Name == name })
	if err != nil || i < 0 {
		return nil, cmp.Or(err, errNoPage)
	}
	events, err := v.logEvents(name)
	if err != nil {
		return nil, err
	}
	current := groups.Groups[i].Retention
	keep := choice("retentionInDays", "Keep events for").with(strconv.Itoa(cmp.Or(orZero(current), 30)))
	for _, days := range slices.Compact(slices.Sorted(slices.Values([]int{1, 7, 30, 90, 365, cmp.Or(orZero(current), 30)}))) {
		keep.Options = append(keep.Options, option{strconv.Itoa(days), retentionOf(&days)})
	}
	id := []string{"logGroupName", name}
	list := []form{{Title: "Retention", About: "It is " + retentionOf(current) + " now.", Version: logs.Model.Version, Action: "PutRetentionPolicy", Hidden: id,
		Fields: []field{keep}, Button: "Set retention", Confirm: "Set the retention? Older events are deleted."}}
	if current != nil {
		list = append(list, form{Title: "Unlimited retention", Version: logs.Model.Version, Action: "DeleteRetentionPolicy", Hidden: id, Button: "Keep all events"})
	}
	s := detail(name, "Logs", "logs", events, forms(list...))
	s.Search = true
	return s, nil
}

// logEvents shows the newest events of the stream that the query names, or of the first one.
func (v *visit) logEvents(group string) (section, error) {
	t := &table{Columns: []string{"Time (UTC)", "Message"}, Empty: "No events yet.", Limit: 100}
	part := section{Table: t, Live: 10}
	out, err := call[logs.DescribeLogStreamsOutput](v, logs.Model.Version, "DescribeLogStreams", &logs.DescribeLogStreamsInput{Group: group})
	if err != nil || len(out.Streams) == 0 {
		return part, err
	}
	chosen := cmp.Or(v.query.Get("stream"), out.Streams[0].Name)
	for _, s := range out.Streams {
		part.Choices = append(part.Choices, page.Tab{Name: streamLabel(s.Name), URL: link("log-group", "name", group, "stream", s.Name), Current: s.Name == chosen})
	}
	events, err := call[logs.GetLogEventsOutput](v, logs.Model.Version, "GetLogEvents", &logs.GetLogEventsInput{Group: group, Stream: chosen, Limit: new(logWindow)})
	for _, e := range slices.Backward(orZero(events).Events) {
		t.add(timestamp(time.UnixMilli(e.At)), code(e.Message))
	}
	if len(t.Rows) == logWindow {
		part.About = fmt.Sprintf("The search covers the latest %s events. For older ones, use: cachesrv aws logs filter-log-events", page.Count(logWindow))
	}
	return part, err
}

// streamLabel shortens elasticache/ENGINE/CLUSTER/NODE/LOG. A Redis cluster has only one node.
func streamLabel(name string) string {
	if parts := strings.Split(name, "/"); len(parts) == 5 {
		return parts[2] + " " + parts[4]
	}
	return name
}

func (v *visit) cacheLogs(c *cache) ([]section, error) {
	const member = "LogDeliveryConfigurations.member.1."
	t := &table{Columns: []string{"Log", "State", "Log group", "Format"}, Empty: "No logs are delivered."}
	for _, d := range c.settings.LogDeliveryConfigurations {
		group := orZero(orZero(d.DestinationDetails).CloudWatchLogsDetails).LogGroup
		stop := c.modification("", "Stop")
		stop.Hidden, stop.Confirm, stop.Danger = append(stop.Hidden, member+"LogType", d.LogType, member+"Enabled", "false"), "Stop delivering the "+d.LogType+"?", true
		t.add(text(d.LogType), status(d.Status).noted(d.Message), linked(group, link("log-group", "name", group)), text(d.LogFormat)).Actions = []form{stop}
	}
	deliver := c.modification("Deliver a log", "Deliver log",
		choice(member+"LogType", "Log", optionsOf("engine-log", "slow-log")...),
		input(member+"DestinationDetails.CloudWatchLogsDetails.LogGroup", "Log group").with(c.ID),
		choice(member+"LogFormat", "Format", optionsOf("text", "json")...))
	deliver.Hidden = append(deliver.Hidden, member+"DestinationType", "cloudwatch-logs")
	return []section{{Table: t, Forms: []form{deliver}}}, nil
}
