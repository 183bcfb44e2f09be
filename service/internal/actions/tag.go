//go:build linux

// Tags of ElastiCache resources.

package actions

import (
	"context"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// ElastiCache's limits for tags.
const (
	maxTags     = 50
	maxTagKey   = 128
	maxTagValue = 256
)

// tagsOf validates tags and returns them as a map.
func tagsOf(list []api.Tag) (map[string]string, error) {
	tags := map[string]string{}
	for _, t := range list {
		switch {
		case t.Key == "" || utf8.RuneCountInString(t.Key) > maxTagKey:
			return nil, api.InvalidParameterValueException.New("A tag key must have 1 to %d characters: %q", maxTagKey, t.Key)
		case utf8.RuneCountInString(t.Value) > maxTagValue:
			return nil, api.InvalidParameterValueException.New("The value of the tag %s has more than %d characters", t.Key, maxTagValue)
		case len(t.Key) >= len(reservedTags) && strings.EqualFold(t.Key[:len(reservedTags)], reservedTags):
			return nil, api.InvalidParameterValueException.New("Tag keys that begin with %s are reserved: %s", reservedTags, t.Key)
		}
		tags[t.Key] = t.Value
	}
	if len(tags) > maxTags {
		return nil, tooManyTags()
	}
	return tags, nil
}

const reservedTags = "aws:"

func tooManyTags() error {
	return api.TagQuotaPerResourceExceeded.New("A resource can have at most %d tags.", maxTags)
}

func renderTags(tags map[string]string) []api.Tag {
	list := []api.Tag{}
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		list = append(list, api.Tag{Key: key, Value: tags[key]})
	}
	return list
}

// findTags returns the tags of the resource with an ARN, and a function that replaces them.
func findTags(s *state.State, arn string) (tags map[string]string, put func(map[string]string) error, err error) {
	parts := strings.Split(arn, ":")
	if len(parts) != 7 || parts[0] != "arn" || parts[2] != "elasticache" {
		return nil, nil, api.InvalidARNFault.New("%q is not an ARN of this service; example: %s", arn, s.ARN("replicationgroup", "shop"))
	}
	kind, id := parts[5], strings.ToLower(parts[6])
	cacheTags := func(c *records.Cache) (map[string]string, func(map[string]string) error, error) {
		return c.Tags, func(tags map[string]string) error {
			_, err := s.ChangeCacheAt(records.KeyOf(c), func(c *records.Cache) error {
				c.Tags = tags
				return nil
			})
			return err
		}, nil
	}
	switch kind {
	case "replicationgroup":
		if c := s.Groups().Rows[id]; c != nil {
			return cacheTags(c)
		}
		return nil, nil, state.GroupNotFound(id)
	case "cluster":
		if c, _ := clusterNamed(s, id); c != nil { // a node has the tags of its group
			return cacheTags(c)
		}
		return nil, nil, clusterNotFound(id)
	case serverlessKind:
		c, err := findServerless(s, id)
		if err != nil {
			return nil, nil, err
		}
		return cacheTags(c)
	case "parametergroup":
		if g := s.ParameterGroups().Rows[id]; g != nil {
			return g.Tags, func(tags map[string]string) error { return retag(s.ParameterGroups(), id, tags) }, nil
		}
		if s.FindParameters(id) != nil {
			return nil, func(map[string]string) error {
				return api.InvalidARNFault.New("%s is a default group and cannot have tags", id)
			}, nil
		}
		return nil, nil, parametersNotFound(id)
	case "snapshot", serverlessSnapshotKind:
		find := nodeBasedSnapshot
		if kind == serverlessSnapshotKind {
			find = serverlessSnapshot
		}
		r, err := find(s, id)
		if err != nil {
			return nil, nil, err
		}
		return r.Tags, func(tags map[string]string) error { return retag(s.Snapshots(), r.Name, tags) }, nil
	case "subnetgroup":
		if r := s.SubnetGroups().Rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.SubnetGroups(), id, tags) }, nil
		}
		if findSubnetGroup(s, id) != nil {
			return nil, func(map[string]string) error { return noSubnetGroupToChange(id) }, nil
		}
		return nil, nil, subnetGroupNotFound(id)
	case reservationKind:
		if r := s.Reservations().Rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.Reservations(), id, tags) }, nil
		}
		return nil, nil, reservationNotFound(id)
	case "user":
		if r := s.Users().Rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.Users(), id, tags) }, nil
		}
		return nil, nil, userNotFound(id)
	case "usergroup":
		if r := s.UserGroups().Rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.UserGroups(), id, tags) }, nil
		}
		return nil, nil, userGroupNotFound(id)
	}
	return nil, nil, api.InvalidARNFault.New("%q is a %s, which does not support tags", arn, kind)
}

// retag replaces the tags of a record.
func retag[R any, P interface {
	*R
	SetTags(map[string]string)
}](t records.Table[R], id string, tags map[string]string) error {
	_, err := t.Change(id, func(r *R) error {
		P(r).SetTags(tags)
		return nil
	})
	return err
}

// changeTags applies f to the tags of a resource.
func changeTags(s *state.State, arn string, f func(tags map[string]string) error) (_ []api.Tag, err error) {
	s = s.Begin()
	defer s.End(&err)
	old, put, err := findTags(s, arn)
	if err != nil {
		return nil, err
	}
	tags := map[string]string{}
	maps.Copy(tags, old)
	if err := f(tags); err != nil {
		return nil, err
	}
	if len(tags) > maxTags {
		return nil, tooManyTags()
	}
	if !maps.Equal(tags, old) {
		if err := put(tags); err != nil {
			return nil, err
		}
	}
	return renderTags(tags), nil
}

func addTagsToResource(_ context.Context, s *state.State, in *api.AddTagsToResourceInput) (*api.AddTagsToResourceOutput, error) {
	more, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	list, err := changeTags(s, in.ResourceName, func(tags map[string]string) error {
		maps.Copy(tags, more)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &api.AddTagsToResourceOutput{TagList: list}, nil
}

func removeTagsFromResource(_ context.Context, s *state.State, in *api.RemoveTagsFromResourceInput) (*api.RemoveTagsFromResourceOutput, error) {
	list, err := changeTags(s, in.ResourceName, func(tags map[string]string) error {
		for _, key := range in.TagKeys {
			if _, has := tags[key]; !has {
				return api.TagNotFoundFault.New("%s has no tag %q.", in.ResourceName, key)
			}
		}
		for _, key := range in.TagKeys {
			delete(tags, key)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &api.RemoveTagsFromResourceOutput{TagList: list}, nil
}

func listTagsForResource(_ context.Context, s *state.State, in *api.ListTagsForResourceInput) (*api.ListTagsForResourceOutput, error) {
	s = s.Pin()
	tags, _, err := findTags(s, in.ResourceName)
	if err != nil {
		return nil, err
	}
	return &api.ListTagsForResourceOutput{TagList: renderTags(tags)}, nil
}
