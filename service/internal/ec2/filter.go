// The filters of EC2's Describe actions.

package ec2

import (
	"maps"
	"slices"
	"strings"
)

// Fields has the values by which one resource can be selected, by the names of filters.
type Fields map[string][]string

// Select returns the resources that match all filters. describe returns a resource's fields and tags. It must return
// every name of a field also for the zero value, which is how unknown filters are recognized.
func Select[R any](all []R, filters []Filter, describe func(R) (Fields, []Tag)) ([]R, error) {
	var zero R
	known, _ := describe(zero)
	for _, f := range filters {
		if _, is := known[f.Name]; !is && f.Name != "tag-key" && !strings.HasPrefix(f.Name, "tag:") {
			return nil, Invalid.New("The filter %q is not supported. Supported filters: %s, tag-key, tag:KEY", f.Name, strings.Join(slices.Sorted(maps.Keys(known)), ", "))
		}
	}
	return slices.DeleteFunc(all, func(r R) bool {
		fields, tags := describe(r)
		for _, t := range tags {
			fields["tag-key"], fields["tag:"+t.Key] = append(fields["tag-key"], t.Key), []string{*t.Value}
		}
		return slices.ContainsFunc(filters, func(f Filter) bool { return !f.matches(fields[f.Name]) })
	}), nil
}

func (f *Filter) matches(values []string) bool {
	return slices.ContainsFunc(f.Values, func(pattern string) bool {
		return slices.ContainsFunc(values, func(v string) bool { return wildcard([]rune(pattern), []rune(v)) })
	})
}

// wildcard matches text against a pattern in which * is any text, ? is any character, and a backslash escapes.
func wildcard(pattern, text []rune) bool {
	p, t, star, resume := 0, 0, -1, 0
	for t < len(text) {
		switch escaped := p+1 < len(pattern) && pattern[p] == '\\'; {
		case escaped && pattern[p+1] == text[t]:
			p, t = p+2, t+1
		case p < len(pattern) && pattern[p] == '*':
			p, star, resume = p+1, p+1, t
		case !escaped && p < len(pattern) && (pattern[p] == '?' || pattern[p] == text[t]):
			p, t = p+1, t+1
		case star >= 0: // the last * takes one more character
			resume++
			p, t = star, resume
		default:
			return false
		}
	}
	return !slices.ContainsFunc(pattern[p:], func(r rune) bool { return r != '*' })
}
