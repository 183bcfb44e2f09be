// Pagination: the client specifies a page size, and passes each page's marker to get the next.

package api

import (
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// pageMost is the largest and the default page size, unless the limit's member has a tag such as most:"1000".
const pageMost = 100

// Paging names the pagination members of an action. The models have three naming schemes for them.
type Paging struct {
	Marker, Limit string
	Inner         string // the member of the output that has the list and the marker, "" for the output itself
	List          string
	most          int
}

// pagingOf finds the pagination members, or returns nil. If an output has several lists, the first is paginated.
func pagingOf(a *Action) *Paging {
	p := &Paging{Marker: "Marker", Limit: "MaxRecords"}
	if _, ok := a.In.FieldByName("NextToken"); ok {
		p.Marker, p.Limit = "NextToken", "MaxResults"
	}
	if _, ok := a.In.FieldByName("PaginationToken"); ok {
		p.Marker, p.Limit = "PaginationToken", "ResourcesPerPage"
	}
	limit, ok := a.In.FieldByName(p.Limit)
	if !ok {
		return nil
	}
	p.most = pageMost
	if most, err := strconv.Atoi(limit.Tag.Get("most")); err == nil {
		p.most = most
	}
	out := a.Out
	if _, ok := out.FieldByName(p.Marker); !ok {
		p.Inner, out = out.Field(0).Name, out.Field(0).Type.Elem()
	}
	for _, m := range MembersOf(out) {
		if m.Item != "" {
			p.List = m.Name
			return p
		}
	}
	return nil
}

// cut reduces out to the page that in requests.
func (p *Paging) cut(in, out any) error {
	from, to := reflect.ValueOf(in).Elem(), reflect.ValueOf(out).Elem()
	if p.Inner != "" {
		if to = to.FieldByName(p.Inner); to.IsNil() {
			return nil
		}
		to = to.Elem()
	}
	limit := p.most
	if asked := from.FieldByName(p.Limit); !asked.IsNil() {
		limit = int(asked.Elem().Int())
	}
	if limit < 1 || limit > p.most {
		return InvalidParameterValueException.New("The parameter %s must be from 1 to %d, not %d.", p.Limit, p.most, limit)
	}
	list, marker := to.FieldByName(p.List), from.FieldByName(p.Marker).String()
	if marker == "" && list.Len() <= limit {
		return nil // a single page keeps the order that the action chose
	}
	entries := make([]reflect.Value, list.Len())
	for i := range entries {
		entries[i] = list.Index(i)
	}
	entries, next, ok := Page(entries, sortKey, marker, limit)
	if !ok {
		return InvalidParameterValueException.New("The parameter %s is not a token that this service returned: %s.", p.Marker, strconv.Quote(marker))
	}
	to.FieldByName(p.Marker).SetString(next)
	list.Set(reflect.Append(reflect.MakeSlice(list.Type(), 0, len(entries)), entries...))
	return nil
}

// sortKey orders events by time, newest first, and resources by ARN or name.
func sortKey(v reflect.Value) string {
	for _, name := range []string{"Date", "StartTime"} { // of events and scaling activities
		if at := v.FieldByName(name); at.IsValid() && !v.FieldByName("Schedule").IsValid() && !v.FieldByName("ReservationARN").IsValid() {
			return TimeKey(at.Interface().(time.Time), true)
		}
	}
	key := v.Field(0).String()
	// Where the first member is not unique.
	for _, name := range []string{"CacheClusterId", "ServiceUpdateName", "EngineVersion", "ScalableTargetARN", "ScheduledActionARN"} {
		if part := v.FieldByName(name); part.IsValid() && !v.FieldByName("ARN").IsValid() {
			key += " " + part.String()
		}
	}
	return key
}

// TimeKey returns a key for Page that orders entries by time.
func TimeKey(t time.Time, newestFirst bool) string {
	n := uint64(t.UnixNano())
	if newestFirst {
		n = ^n
	}
	return fmt.Sprintf("%016x", n)
}

const tokenPrefix = "after-"

// Page orders a list by key and returns up to limit entries after a token, and the token of the next page, which is ""
// at the end. A token holds the last key and not a position, so entries that are added or deleted between two pages
// make no other entry be skipped or repeated. Entries with equal keys keep their order. ok is false for a token that
// Page did not return.
func Page[T any](list []T, key func(T) string, token string, limit int) (entries []T, next string, ok bool) {
	encoded, prefixed := strings.CutPrefix(token, tokenPrefix)
	last, err := base64.RawURLEncoding.DecodeString(encoded)
	if token != "" && (!prefixed || err != nil) {
		return nil, "", false
	}
	type keyed struct {
		key string
		at  int
	}
	var rest []keyed
	equal := map[string]int{}
	for i, entry := range list {
		k := key(entry)
		equal[k]++
		if k = fmt.Sprintf("%s\x00%08x", k, equal[k]); k > string(last) {
			rest = append(rest, keyed{k, i})
		}
	}
	slices.SortFunc(rest, func(a, b keyed) int { return strings.Compare(a.key, b.key) })
	if len(rest) > limit {
		rest, next = rest[:limit], tokenPrefix+base64.RawURLEncoding.EncodeToString([]byte(rest[limit-1].key))
	}
	for _, k := range rest {
		entries = append(entries, list[k.at])
	}
	return entries, next, true
}
