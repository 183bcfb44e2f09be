//go:build linux

// The actions of CloudWatch Logs that manage log groups. Package logs reads their events.

package actions

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/logs"
)

// Logs returns the supported actions of CloudWatch Logs.
func Logs(s *state.State) api.Table {
	r := &logs.Reader{
		Dir:    s.LogDir(""),
		ARN:    func(name string) string { return logGroupARN(s, name) },
		Groups: func() []string { return logGroupNames(s.Pin()) },
		Details: func(out *logs.Group) {
			if g := findLogGroup(s.Pin(), out.Name); g != nil {
				if out.Created = g.Created.UnixMilli(); g.Retention > 0 {
					out.Retention = new(g.Retention)
				}
			}
		},
	}
	table := api.Table{
		"CreateLogGroup":        handle(s, createLogGroup),
		"DeleteLogGroup":        handle(s, deleteLogGroup),
		"PutRetentionPolicy":    handle(s, putRetentionPolicy),
		"DeleteRetentionPolicy": handle(s, deleteRetentionPolicy),
		"ListTagsForResource":   handle(s, listLogGroupTags),
		"TagResource":           handle(s, tagLogGroup),
		"UntagResource":         handle(s, untagLogGroup),
	}
	maps.Copy(table, r.Actions())
	return table
}

func logGroupARN(s *state.State, name string) string {
	return strings.Join([]string{"arn:aws:logs", s.Options.Region, state.Account, "log-group", name}, ":")
}

// logGroupNames returns the groups that have been created, and those that caches deliver to.
func logGroupNames(s *state.State) (list []string) {
	for _, g := range s.LogGroups().Rows {
		list = append(list, g.Name)
	}
	for _, c := range s.Caches() {
		for _, d := range c.Logs {
			list = append(list, d.Group)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// findLogGroup returns the record of a group, a new one if it exists only because a cache delivers to it, or nil.
func findLogGroup(s *state.State, name string) *records.LogGroup {
	id := records.LogGroupID(name)
	if g := s.LogGroups().Rows[id]; g != nil {
		return g
	}
	for _, c := range s.Caches() {
		for _, d := range c.Logs {
			if records.LogGroupID(d.Group) == id {
				return &records.LogGroup{Name: d.Group, Created: c.Created}
			}
		}
	}
	return nil
}

func logGroupNotFound(name string) error {
	return logs.NotFound.New("The specified log group does not exist: %s", name)
}

// checkLogTags validates tags like those of ElastiCache.
func checkLogTags(tags map[string]string) error {
	if _, err := tagsOf(renderTags(tags)); err != nil {
		return logs.Invalid.New("%v", err)
	}
	return nil
}

func createLogGroup(_ context.Context, s *state.State, in *logs.CreateLogGroupInput) (_ *logs.NoOutput, err error) {
	if !validLogGroup(in.Group) || slices.ContainsFunc(strings.Split(in.Group, "/"), func(part string) bool { return len(part) > 255 }) {
		return nil, logs.Invalid.New("%q is not a valid log group name", in.Group)
	}
	if in.Key != "" {
		return nil, logs.Invalid.New("kmsKeyId is not supported: log groups are not encrypted")
	}
	if err := checkLogTags(in.Tags); err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	id := records.LogGroupID(in.Group)
	if g := s.LogGroups().Rows[id]; g != nil {
		return nil, logs.AlreadyExists.New("The specified log group already exists: %s", g.Name)
	}
	return nil, s.LogGroups().Put(id, &records.LogGroup{Name: in.Group, Created: time.Now().UTC(), Tags: in.Tags})
}

// deleteLogGroup deletes a group's settings and events. A cache that still delivers to it creates it again.
func deleteLogGroup(_ context.Context, s *state.State, in *logs.GroupInput) (*logs.NoOutput, error) {
	if !validLogGroup(in.Group) {
		return nil, logGroupNotFound(in.Group)
	}
	g := findLogGroup(s.Pin(), in.Group)
	if g != nil && g.Name != in.Group { // another spelling, with the same directory
		return nil, logGroupNotFound(in.Group)
	}
	hadEvents, err := logs.Delete(logs.GroupDir(s.LogDir(""), in.Group)) // first, so that a failure can be retried
	if err != nil {
		return nil, err
	}
	if g == nil && !hadEvents {
		return nil, logGroupNotFound(in.Group)
	}
	return nil, s.LogGroups().Remove(records.LogGroupID(in.Group))
}

// changeLogGroup applies f to a copy of a group's record, and stores it.
func changeLogGroup(s *state.State, name string, f func(g *records.LogGroup)) (err error) {
	s = s.Begin()
	defer s.End(&err)
	old := findLogGroup(s, name)
	if old == nil {
		return logGroupNotFound(name)
	}
	g := *old
	g.Tags = map[string]string{}
	maps.Copy(g.Tags, old.Tags)
	f(&g)
	if err := checkLogTags(g.Tags); err != nil {
		return err
	}
	return s.LogGroups().Put(records.LogGroupID(name), &g)
}

// retentionDays are the values that CloudWatch Logs allows.
var retentionDays = []int{1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288, 3653}

func putRetentionPolicy(_ context.Context, s *state.State, in *logs.PutRetentionPolicyInput) (*logs.NoOutput, error) {
	if !slices.Contains(retentionDays, in.Days) {
		return nil, logs.Invalid.New("retentionInDays must be one of %v, not %d", retentionDays, in.Days)
	}
	return nil, changeLogGroup(s, in.Group, func(g *records.LogGroup) { g.Retention = in.Days })
}

func deleteRetentionPolicy(_ context.Context, s *state.State, in *logs.GroupInput) (*logs.NoOutput, error) {
	return nil, changeLogGroup(s, in.Group, func(g *records.LogGroup) { g.Retention = 0 })
}

func listLogGroupTags(_ context.Context, s *state.State, in *logs.ListTagsForResourceInput) (*logs.ListTagsForResourceOutput, error) {
	g := findLogGroup(s.Pin(), logs.NameOf(in.ARN))
	if g == nil {
		return nil, logGroupNotFound(in.ARN)
	}
	out := &logs.ListTagsForResourceOutput{Tags: map[string]string{}}
	maps.Copy(out.Tags, g.Tags)
	return out, nil
}

func tagLogGroup(_ context.Context, s *state.State, in *logs.TagResourceInput) (*logs.NoOutput, error) {
	return nil, changeLogGroup(s, logs.NameOf(in.ARN), func(g *records.LogGroup) { maps.Copy(g.Tags, in.Tags) })
}

func untagLogGroup(_ context.Context, s *state.State, in *logs.UntagResourceInput) (*logs.NoOutput, error) {
	return nil, changeLogGroup(s, logs.NameOf(in.ARN), func(g *records.LogGroup) {
		maps.DeleteFunc(g.Tags, func(key, _ string) bool { return slices.Contains(in.Keys, key) })
	})
}
