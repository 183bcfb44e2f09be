// The definition of a memory quota, as the setting and the command spell it.

package config

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Quota limits the keys that start with a prefix.
type Quota struct {
	Name, Prefix string
	MaxMemory    int64 // bytes
	MaxKeys      int64 // 0: no limit
	Reject       bool  // refuse writes instead of evicting
}

const (
	maxQuotaName   = 128
	maxQuotaPrefix = 1024
)

// Policy returns "evict" or "reject".
func (q Quota) Policy() string {
	if q.Reject {
		return "reject"
	}
	return "evict"
}

// Words returns the definition in the form that ParseQuotas reads.
func (q Quota) Words() []string {
	return []string{q.Name, "PREFIX", q.Prefix, "MAXMEMORY", strconv.FormatInt(q.MaxMemory, 10),
		"MAXKEYS", strconv.FormatInt(q.MaxKeys, 10), "POLICY", q.Policy()}
}

// ParseQuotas reads any number of definitions: name PREFIX prefix MAXMEMORY bytes [MAXKEYS n] [POLICY evict|reject].
func ParseQuotas(words []string) (list []Quota, err error) {
	names, prefixes := map[string]bool{}, map[string]bool{}
	for len(words) > 0 {
		var q Quota
		if q, words, err = cutQuota(words); err != nil {
			return nil, err
		}
		if names[q.Name] || prefixes[q.Prefix] {
			return nil, fmt.Errorf("quota '%s' has the name or the prefix of another quota", q.Name)
		}
		names[q.Name], prefixes[q.Prefix] = true, true
		list = append(list, q)
	}
	return list, nil
}

var quotaOptions = []string{"prefix", "maxmemory", "maxkeys", "policy"}

// cutQuota reads the first definition, which ends before a word that is not an option.
func cutQuota(words []string) (q Quota, rest []string, err error) {
	q.Name, rest = words[0], words[1:]
	special := func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\'' }
	if q.Name == "" || len(q.Name) > maxQuotaName || strings.ContainsFunc(q.Name, special) || indexFold(quotaOptions, q.Name) >= 0 {
		return q, nil, errors.New("a quota's name is 1 to 128 printable ASCII characters without quotes, and not the name of an option")
	}
	for ; len(rest) > 0 && indexFold(quotaOptions, rest[0]) >= 0; rest = rest[2:] {
		if len(rest) < 2 || !q.setOption(strings.ToLower(rest[0]), rest[1]) {
			return q, nil, fmt.Errorf("quota '%s' has an invalid %s", q.Name, strings.ToUpper(rest[0]))
		}
	}
	if q.Prefix == "" || q.MaxMemory == 0 {
		return q, nil, fmt.Errorf("quota '%s' needs PREFIX and MAXMEMORY", q.Name)
	}
	return q, rest, nil
}

func (q *Quota) setOption(name, value string) (ok bool) {
	switch name {
	case "prefix":
		q.Prefix = value
		return value != "" && len(value) <= maxQuotaPrefix
	case "maxmemory":
		q.MaxMemory, ok = ParseMemory(value)
		return ok && q.MaxMemory > 0
	case "maxkeys":
		q.MaxKeys, ok = wholeNumber(value)
		return ok && q.MaxKeys >= 0
	}
	q.Reject = strings.EqualFold(value, "reject")
	return q.Reject || strings.EqualFold(value, "evict")
}

// quotaKind is a list of definitions; the lines of a file add up.
type quotaKind struct{ wordsKind }

func quotas() Kind {
	return quotaKind{wordsKind{"list of quota definitions", func(words []string) error {
		_, err := ParseQuotas(words)
		return err
	}}}
}

func (quotaKind) merge(current, line string, first bool) string {
	return saveKind{}.merge(current, line, first)
}
