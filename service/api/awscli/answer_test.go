package awscli

import (
	"runtime"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
)

// TestOrderOfLaterMaps: a map that is allocated after pagination does not inherit the member order of a discarded one.
func TestOrderOfLaterMaps(t *testing.T) {
	whole := newAnswer()
	for range 1000 {
		page, err := readAnswer(api.ElastiCache.Find("DescribeUsers"), 200, []byte("<R><DescribeUsersResult><Users></Users></DescribeUsersResult></R>"))
		if err != nil {
			t.Fatal(err)
		}
		whole.adopt(page)
	}
	runtime.GC()
	var later []map[string]any
	for range 10_000 {
		later = append(later, map[string]any{"Name": 1})
		if names := whole.names(later[len(later)-1]); !slices.Equal(names, []string{"Name"}) {
			t.Fatalf("its members are said to be %q", names)
		}
	}
}
