//go:build linux

// Tags of everything that has a name.

package service

import (
	"context"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/service/api"
)

// The limits of tags, as ElastiCache has them.
const (
	mostTags     = 50
	longestKey   = 128
	longestValue = 256
)

// tagsOf checks tags and gives them in the form in which they are kept.
func tagsOf(list []api.Tag) (map[string]string, error) {
	tags := map[string]string{}
	for _, t := range list {
		switch {
		case t.Key == "" || utf8.RuneCountInString(t.Key) > longestKey:
			return nil, api.InvalidParameterValueException.New("A tag key must have 1 to %d characters: %q", longestKey, t.Key)
		case utf8.RuneCountInString(t.Value) > longestValue:
			return nil, api.InvalidParameterValueException.New("The value of the tag %s has more than %d characters", t.Key, longestValue)
		case len(t.Key) >= len(reservedTags) && strings.EqualFold(t.Key[:len(reservedTags)], reservedTags):
			return nil, api.InvalidParameterValueException.New("Tag keys that begin with %s are reserved: %s", reservedTags, t.Key)
		}
		tags[t.Key] = t.Value
	}
	if len(tags) > mostTags {
		return nil, tooManyTags()
	}
	return tags, nil
}

const reservedTags = "aws:"

func tooManyTags() error {
	return api.TagQuotaPerResourceExceeded.New("A resource can have at most %d tags.", mostTags)
}

func tagsAs(tags map[string]string) []api.Tag {
	list := []api.Tag{}
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		list = append(list, api.Tag{Key: key, Value: tags[key]})
	}
	return list
}

// tagged finds what an ARN names, and gives its tags, and a way to record others. s.mu is held.
func (s *Service) tagged(arn string) (tags map[string]string, put func(map[string]string) error, err error) {
	parts := strings.Split(arn, ":")
	if len(parts) != 7 || parts[0] != "arn" || parts[2] != "elasticache" {
		return nil, nil, api.InvalidARNFault.New("%q is not an ARN of this service; example: %s", arn, s.arn("replicationgroup", "shop"))
	}
	kind, id := parts[5], strings.ToLower(parts[6])
	cacheTags := func(c *cache) (map[string]string, func(map[string]string) error, error) {
		return c.Tags, func(tags map[string]string) error {
			_, err := s.change(c.Group, c.ID, func(c *cache) error {
				c.Tags = tags
				return nil
			})
			return err
		}, nil
	}
	switch kind {
	case "replicationgroup":
		if c := s.groups.rows[id]; c != nil {
			return cacheTags(c)
		}
		return nil, nil, groupNotFound(id)
	case "cluster":
		if c, _ := s.clusterNamed(id); c != nil { // a node has those of its group
			return cacheTags(c)
		}
		return nil, nil, clusterNotFound(id)
	case "parametergroup":
		if g := s.parameterGroups.rows[id]; g != nil {
			return g.Tags, func(tags map[string]string) error { return retag(s.parameterGroups, id, tags) }, nil
		}
		if s.findParameters(id) != nil {
			return nil, func(map[string]string) error {
				return api.InvalidARNFault.New("%s is a default group and cannot have tags", id)
			}, nil
		}
		return nil, nil, parametersNotFound(id)
	case "snapshot":
		if r := s.snapshots.rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.snapshots, id, tags) }, nil
		}
		return nil, nil, snapshotNotFound(id)
	case "subnetgroup":
		if r := s.subnetGroups.rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.subnetGroups, id, tags) }, nil
		}
		if s.findSubnetGroup(id) != nil {
			return nil, func(map[string]string) error { return noSubnetGroupToChange(id) }, nil
		}
		return nil, nil, subnetGroupNotFound(id)
	case "user":
		if r := s.users.rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.users, id, tags) }, nil
		}
		return nil, nil, userNotFound(id)
	case "usergroup":
		if r := s.userGroups.rows[id]; r != nil {
			return r.Tags, func(tags map[string]string) error { return retag(s.userGroups, id, tags) }, nil
		}
		return nil, nil, userGroupNotFound(id)
	}
	return nil, nil, api.InvalidARNFault.New("%q is a %s, which does not support tags", arn, kind)
}

// retag records other tags for a record that has them.
func retag[R any, P interface {
	*R
	setTags(map[string]string)
}](t *table[R], id string, tags map[string]string) error {
	_, err := t.change(id, func(r *R) error {
		P(r).setTags(tags)
		return nil
	})
	return err
}

func (g *parameterGroup) setTags(tags map[string]string) { g.Tags = tags }

// changeTags records what f makes of a copy of the tags.
func (s *Service) changeTags(arn string, f func(tags map[string]string) error) ([]api.Tag, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, put, err := s.tagged(arn)
	if err != nil {
		return nil, err
	}
	tags := map[string]string{}
	maps.Copy(tags, old)
	if err := f(tags); err != nil {
		return nil, err
	}
	if len(tags) > mostTags {
		return nil, tooManyTags()
	}
	if !maps.Equal(tags, old) {
		if err := put(tags); err != nil {
			return nil, err
		}
	}
	return tagsAs(tags), nil
}

func (s *Service) addTagsToResource(_ context.Context, in *api.AddTagsToResourceInput) (*api.AddTagsToResourceOutput, error) {
	more, err := tagsOf(in.Tags)
	if err != nil {
		return nil, err
	}
	list, err := s.changeTags(in.ResourceName, func(tags map[string]string) error {
		maps.Copy(tags, more)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &api.AddTagsToResourceOutput{TagList: list}, nil
}

func (s *Service) removeTagsFromResource(_ context.Context, in *api.RemoveTagsFromResourceInput) (*api.RemoveTagsFromResourceOutput, error) {
	list, err := s.changeTags(in.ResourceName, func(tags map[string]string) error {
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

func (s *Service) listTagsForResource(_ context.Context, in *api.ListTagsForResourceInput) (*api.ListTagsForResourceOutput, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	tags, _, err := s.tagged(in.ResourceName)
	if err != nil {
		return nil, err
	}
	return &api.ListTagsForResourceOutput{TagList: tagsAs(tags)}, nil
}
