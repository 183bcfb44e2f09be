//go:build linux

// Describing a modification, for the events that are emitted when it completes.

package records

import (
	"fmt"
	"slices"
	"strings"
)

// DescribeChanges returns an event message for each difference between two records.
func DescribeChanges(was, is *Cache) (list []string) {
	add := func(format string, values ...any) { list = append(list, fmt.Sprintf(format, values...)) }
	before, after := was.NodeNames(), is.NodeNames()
	for _, name := range after {
		if !slices.Contains(before, name) {
			add("Added cache node %s", name)
		}
	}
	for _, name := range before {
		if !slices.Contains(after, name) {
			add("Removed cache node %s", name)
		}
	}
	for _, one := range []struct{ what, was, is string }{
		{"Engine", was.Engine + " " + was.Version, is.Engine + " " + is.Version},
		{"Node type", was.NodeType, is.NodeType},
		{"Parameter group", was.Parameters, is.Parameters},
		{"Security groups", strings.Join(was.SecurityGroups, ", "), strings.Join(is.SecurityGroups, ", ")},
		{"User group", strings.Join(was.Users, ", "), strings.Join(is.Users, ", ")},
		{"Cluster mode", was.desiredMode(), is.desiredMode()},
		{"Encryption in transit", was.encryptionLabel(), is.encryptionLabel()},
	} {
		if one.was != one.is {
			add("%s changed from %s to %s", one.what, orNone(one.was), orNone(one.is))
		}
	}
	if !slices.Equal(was.Tokens, is.Tokens) {
		add("AUTH token changed")
	}
	return list
}

// desiredMode returns the current cluster mode, or the one that is being enabled.
func (c *Cache) desiredMode() string {
	if c.Enabling {
		return ModeEnabled
	}
	return c.Mode()
}

func (c *Cache) encryptionLabel() string {
	if !c.TLS {
		return "off"
	}
	return c.EncryptionMode()
}

func orNone(text string) string {
	if text == "" {
		return "none"
	}
	return text
}
