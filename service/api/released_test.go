package api

import (
	"context"
	"net/http"
	"reflect"
	"strings"
	"testing"
)

func returning[In, Out any](out Out) Handler {
	return Handle(func(context.Context, *In) (*Out, error) { return new(out), nil })
}

func TestReleasedOutputTypes(t *testing.T) {
	two := make([]struct{}, 2)
	for action, c := range map[string]struct {
		in, want       any
		released, full Handler
	}{
		"DescribeServiceUpdates": {&DescribeServiceUpdatesInput{}, &DescribeServiceUpdatesOutput{"m", two},
			returning[DescribeServiceUpdatesInput](DescribeServiceUpdatesOutput{"m", two}),
			returning[DescribeServiceUpdatesInput](ServiceUpdatesMessage{"m", []ServiceUpdate{{ServiceUpdateName: "first"}, {}}})},
		"DescribeUpdateActions": {&DescribeUpdateActionsInput{}, &DescribeUpdateActionsOutput{"m", two},
			returning[DescribeUpdateActionsInput](DescribeUpdateActionsOutput{"m", two}),
			returning[DescribeUpdateActionsInput](UpdateActionsMessage{"m", []UpdateAction{{ServiceUpdateName: "first"}, {}}})},
		"DescribeReservedCacheNodes": {&DescribeReservedCacheNodesInput{}, &DescribeReservedCacheNodesOutput{"m", two},
			returning[DescribeReservedCacheNodesInput](DescribeReservedCacheNodesOutput{"m", two}),
			returning[DescribeReservedCacheNodesInput](ReservedCacheNodeMessage{"m", []ReservedCacheNode{{State: "first"}, {}}})},
		"DescribeReservedCacheNodesOfferings": {&DescribeReservedCacheNodesOfferingsInput{}, &DescribeReservedCacheNodesOfferingsOutput{"m", two},
			returning[DescribeReservedCacheNodesOfferingsInput](DescribeReservedCacheNodesOfferingsOutput{"m", two}),
			returning[DescribeReservedCacheNodesOfferingsInput](ReservedCacheNodesOfferingMessage{"m", []ReservedCacheNodesOffering{{OfferingType: "first"}, {}}})},
	} {
		if a := ElastiCache.Find(action); a.Out != reflect.TypeOf(c.want).Elem() {
			t.Errorf("%s: Out is %v", action, a.Out)
		}
		for kind, table := range map[string]Table{"released": {action: c.released}, "full": {action: c.full}, "no": {}} {
			s, want := NewServer(table, Options{}), c.want
			if kind == "no" {
				want = reflect.New(reflect.TypeOf(want).Elem()).Interface()
			}
			done, errDo := s.Do(t.Context(), "", action, nil)
			called, errCall := s.Call(t.Context(), "", action, c.in)
			if errDo != nil || errCall != nil || !reflect.DeepEqual(done, want) || !reflect.DeepEqual(called, want) {
				t.Errorf("%s, %s handler: %#v, %v; %#v, %v", action, kind, done, errDo, called, errCall)
			}
			if out, err := s.Do(WithFullOutputs(t.Context()), "", action, nil); err != nil || reflect.TypeOf(out).Elem() != c.full.out {
				t.Errorf("%s, %s handler, full output: %T, %v", action, kind, out, err)
			}
			if status, body := post(t, table, Options{}, "Action="+action, nil); status != http.StatusOK || strings.Contains(body, ">first<") != (kind == "full") {
				t.Errorf("%s, %s handler: %d %s", action, kind, status, body)
			}
		}
	}
}

func TestHandlerOfFormerlyAbsentAction(t *testing.T) {
	table := Table{"BatchStopUpdateAction": returning[struct{}](struct{}{})}
	if status, body := post(t, table, Options{}, "Action=BatchStopUpdateAction&ServiceUpdateName=x", nil); status != http.StatusOK {
		t.Errorf("%d %s", status, body)
	}
}
