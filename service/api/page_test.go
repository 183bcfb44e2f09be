package api

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

// New events arrive at the front of the list, and many have the same source and even the same time.
func TestPagesOfEventsWhileMoreArrive(t *testing.T) {
	var events []Event
	add := func(second int64, message string) {
		events = slices.Insert(events, 0, Event{SourceIdentifier: "shop", Message: message, Date: time.Unix(second, 0)})
	}
	for i, message := range []string{"e", "d", "c", "b", "a"} {
		add(int64(i/3), message)
	}
	got, in := "", &DescribeEventsInput{MaxRecords: new(2)}
	for pages := int64(0); pages == 0 || in.Marker != "" && pages < 10; pages++ {
		out := &DescribeEventsOutput{Events: slices.Clone(events)}
		if err := ElastiCache.Find("DescribeEvents").paging.cut(in, out); err != nil {
			t.Fatal(err)
		}
		for _, e := range out.Events {
			got += e.Message
		}
		in.Marker = out.Marker
		add(10+pages, "new")
		add(20+pages, "new")
	}
	if got != "abcde" {
		t.Errorf("the pages have %s", got)
	}
}

func TestEveryListHasASortKey(t *testing.T) {
	for _, a := range ElastiCache.Actions {
		if a.paging == nil {
			continue
		}
		out := a.FullOut()
		if a.paging.Inner != "" {
			out = out.Field(0).Type.Elem()
		}
		list, _ := out.FieldByName(a.paging.List)
		if entry := list.Type.Elem(); entry.NumField() > 0 && sortKey(reflect.New(entry).Elem()) != "" && entry.Field(0).Type.Kind() != reflect.String {
			t.Errorf("the entries of %s do not begin with a name", a.Name)
		}
	}
}
