//go:build linux

// Validation of windows and tags.

package actions

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestSchedule(t *testing.T) {
	for _, test := range []struct {
		engine                 string
		days                   int
		snapshots, maintenance string
		want                   string // the snapshot window, or a part of the error
	}{
		{records.EngineRedis, 35, "", "", "03:00-04:00"},
		{records.EngineRedis, 36, "", "", "from 0 to 35"},
		{records.EngineRedis, -1, "", "", "from 0 to 35"},
		{records.EngineMemcached, 1, "", "", "not available"},
		{records.EngineRedis, 1, "03:00-03:59", "", "at least 60 minutes"},
		{records.EngineRedis, 1, "", "sun:03:30-sun:04:30", "00:00-01:00"}, // chosen to fit
		{records.EngineRedis, 1, "04:00-05:00", "sun:03:30-sun:04:30", "must not overlap"},
		{records.EngineRedis, 1, "23:30-00:30", "sun:00:00-sun:01:00", "must not overlap"},
		{records.EngineRedis, 1, "23:00-00:00", "sun:00:00-sun:01:00", "23:00-00:00"},
		{records.EngineRedis, 0, "", "sun:03:00-mon:04:00", "03:00-04:00"},
	} {
		c := &records.Cache{CacheSpec: records.CacheSpec{Engine: test.engine}}
		err := setWindows(c, &test.days, test.snapshots, test.maintenance)
		if got := fmt.Sprint(c.SnapshotWindow, err); !strings.Contains(got, test.want) {
			t.Errorf("%+v: %s", test, got)
		}
	}
}

func TestTags(t *testing.T) {
	many := make([]api.Tag, maxTags+1)
	for i := range many {
		many[i].Key = fmt.Sprint(i)
	}
	for _, test := range []struct {
		tags []api.Tag
		code string
	}{
		{[]api.Tag{{Key: "team", Value: "a"}, {Key: "of:aws:", Value: "aws:"}}, ""},
		{[]api.Tag{{Key: "aws:cloudformation:stack-name"}}, "InvalidParameterValue"},
		{[]api.Tag{{Key: "AWS:x"}}, "InvalidParameterValue"},
		{[]api.Tag{{Key: strings.Repeat("k", maxTagKey+1)}}, "InvalidParameterValue"},
		{[]api.Tag{{Key: "k", Value: strings.Repeat("v", maxTagValue+1)}}, "InvalidParameterValue"},
		{many, "TagQuotaPerResourceExceeded"},
	} {
		_, err := tagsOf(test.tags)
		var refused *api.Error
		if errors.As(err, &refused) != (test.code != "") || refused != nil && refused.Code != test.code {
			t.Errorf("%.60v: %v, want %q", test.tags, err, test.code)
		}
	}
}
