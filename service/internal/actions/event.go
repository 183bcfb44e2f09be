//go:build linux

// DescribeEvents, which lists the newest event first.

package actions

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

func describeEvents(_ context.Context, s *state.State, in *api.DescribeEventsInput) (*api.DescribeEventsOutput, error) {
	if in.SourceIdentifier != "" && in.SourceType == "" {
		return nil, api.InvalidParameterCombinationException.New("SourceType must be given with SourceIdentifier")
	}
	from, to := in.StartTime, in.EndTime
	if to.IsZero() {
		to = time.Now()
	}
	if from.IsZero() {
		from = to.Add(-time.Duration(value(in.Duration, 60)) * time.Minute)
	}
	out := &api.DescribeEventsOutput{}
	for _, e := range slices.Backward(s.Events.Those(func(e *state.Event) bool {
		return !e.Time.Before(from) && !e.Time.After(to) && (in.SourceType == "" || e.Kind == in.SourceType) && (in.SourceIdentifier == "" || strings.EqualFold(e.ID, in.SourceIdentifier))
	})) {
		out.Events = append(out.Events, api.Event{SourceIdentifier: e.ID, SourceType: e.Kind, Message: e.Text, Date: e.Time})
	}
	return out, nil
}
