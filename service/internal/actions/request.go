//go:build linux

// Validation that many requests share: names, optional parameters and unsupported features.

package actions

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

// identifier matches ElastiCache's names: a letter first, and neither consecutive nor trailing hyphens.
var identifier = regexp.MustCompile(`^[a-z](-?[a-z0-9])*$`)

// nameOf validates a name and returns it in lower case.
func nameOf(kind, name string, limit int) (string, error) {
	lower := strings.ToLower(name)
	switch {
	case !identifier.MatchString(lower):
		return "", api.InvalidParameterValueException.New("The parameter %s is not a valid identifier. Identifiers must begin with a letter; must contain only ASCII letters, digits, and hyphens; "+
			"and must not end with a hyphen or contain two consecutive hyphens.", kind)
	case len(lower) > limit:
		return "", api.InvalidParameterValueException.New("The parameter %s must be no more than %d characters, but has %d.", kind, limit, len(lower))
	}
	return lower, nil
}

// value returns an optional member, or the default if it is absent.
func value[T any](given *T, otherwise T) T {
	if given == nil {
		return otherwise
	}
	return *given
}

// unsupported returns the error for a feature that is not implemented.
func unsupported(what string) error {
	return api.InvalidParameterCombinationException.New("cachesrv service does not support %s yet", what)
}

// rejectUnsupported rejects the unsupported features that a request uses.
func rejectUnsupported(requested map[string]bool) error {
	if names := namesOf(requested); names != "" {
		return unsupported(names)
	}
	return nil
}

// rejectOverrides rejects parameters that contradict inherited settings.
func rejectOverrides(why string, otherwise map[string]bool) error {
	if names := namesOf(otherwise); names != "" {
		return api.InvalidParameterCombinationException.New("%s cannot be specified: %s", names, why)
	}
	return nil
}

func namesOf(names map[string]bool) string {
	maps.DeleteFunc(names, func(_ string, is bool) bool { return !is })
	return strings.Join(slices.Sorted(maps.Keys(names)), ", ")
}

// differs reports whether a value is requested and is not the current one.
func differs(requested, is string) bool { return requested != "" && !strings.EqualFold(requested, is) }

// requireImmediate rejects a deferred change where ElastiCache does.
func requireImmediate(is bool) error {
	if !is {
		return api.InvalidParameterValueException.New("ApplyImmediately must be true: this change cannot wait for the maintenance window")
	}
	return nil
}

func nothingToModify() error {
	return api.InvalidParameterCombinationException.New("No modifications were requested")
}
