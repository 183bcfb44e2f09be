//go:build linux

// The configuration of log delivery.

package actions

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

var logGroup = regexp.MustCompile(`^[A-Za-z0-9_./#-]{1,512}$`)

func validLogGroup(name string) bool {
	return logGroup.MatchString(name) && !slices.Contains(strings.Split(name, "/"), "..")
}

// setLogs applies changes to the log delivery configuration of a cache.
func setLogs(s *state.State, c *records.Cache, wanted []api.LogDeliveryConfigurationRequest) error {
	for _, w := range wanted {
		if !c.Kind().LogDelivery {
			return api.InvalidParameterCombinationException.New("Log delivery is supported only for redis and valkey")
		}
		if w.LogType == "" {
			return api.InvalidParameterValueException.New("LogType is required: slow-log or engine-log")
		}
		d := records.LogDelivery{Log: w.LogType, JSON: w.LogFormat == "json"}
		if value(w.Enabled, true) {
			if w.DestinationType != "cloudwatch-logs" {
				return api.InvalidParameterValueException.New("The only supported destination is cloudwatch-logs, whose log groups are directories in %s; %q is not supported", s.LogDir(""), w.DestinationType)
			}
			if w.DestinationDetails != nil && w.DestinationDetails.CloudWatchLogsDetails != nil {
				d.Group = w.DestinationDetails.CloudWatchLogsDetails.LogGroup
			}
			if !validLogGroup(d.Group) {
				return api.InvalidParameterValueException.New("%q is not a valid log group name", d.Group)
			}
		}
		c.Logs = slices.DeleteFunc(c.Logs, func(old records.LogDelivery) bool { return old.Log == d.Log })
		if d.Group != "" {
			c.Logs = append(c.Logs, d)
		}
	}
	return nil
}

// renderLogDelivery returns the API representation of a cache's log delivery.
func renderLogDelivery(s *state.State, c *records.Cache) []api.LogDeliveryConfiguration {
	list := []api.LogDeliveryConfiguration{}
	for _, d := range c.Logs {
		out := api.LogDeliveryConfiguration{LogType: d.Log, DestinationType: "cloudwatch-logs", LogFormat: "text", Status: "active",
			DestinationDetails: &api.DestinationDetails{CloudWatchLogsDetails: &api.CloudWatchLogsDestinationDetails{LogGroup: d.Group}}}
		if d.JSON {
			out.LogFormat = "json"
		}
		if trouble := s.Observed.LogError(records.KeyOf(c)); trouble != "" {
			out.Status, out.Message = "error", trouble
		}
		list = append(list, out)
	}
	return list
}
