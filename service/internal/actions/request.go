//go:build linux

// What requests have in common: names, parameters that may be left out, and what is refused.

package actions

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

// identifier is what ElastiCache takes for a name: it begins with a letter, and has no two hyphens in a row nor one at the end.
var identifier = regexp.MustCompile(`^[a-z](-?[a-z0-9])*$`)

// nameOf checks a name and gives it in the form in which it is kept.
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

// value is what an optional member says, or what holds without it.
func value[T any](given *T, otherwise T) T {
	if given == nil {
		return otherwise
	}
	return *given
}

// unsupported is the honest answer to who asks for what is not there.
func unsupported(what string) error {
	return api.InvalidParameterCombinationException.New("cachesrv service does not support %s yet", what)
}

// rejectUnsupported refuses what a request asks for and the service does not have.
func rejectUnsupported(requested map[string]bool) error {
	if names := namesOf(requested); names != "" {
		return unsupported(names)
	}
	return nil
}

// rejectOverrides refuses parameters that want something otherwise than it is and stays.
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

// differs tells whether something else is asked for than there is.
func differs(requested, is string) bool { return requested != "" && !strings.EqualFold(requested, is) }

// requireImmediate refuses to put off what ElastiCache cannot put off either.
func requireImmediate(is bool) error {
	if !is {
		return api.InvalidParameterValueException.New("ApplyImmediately must be true: this change cannot wait for the maintenance window")
	}
	return nil
}

func nothingToModify() error {
	return api.InvalidParameterCombinationException.New("No modifications were requested")
}
