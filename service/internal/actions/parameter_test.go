//go:build linux

// Parameters, as the API describes them.

package actions

import (
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// TestParametersOfOneSetting: several parameters can be words of one setting, and old names do as well as new ones.
func TestParametersOfOneSetting(t *testing.T) {
	g := &records.ParameterGroup{Name: "mine", Family: "redis5.0"}

	for _, values := range []map[string]string{
		{"client-output-buffer-limit-slave-hard-limit": "1000", "client-output-buffer-limit-pubsub-soft-seconds": "90", "min-replicas-to-write": "1"}, {"min-slaves-to-write": "2"},
	} {
		if err := parameters.Set(g, values); err != nil {
			t.Fatal(err)
		}
	}
	settings := map[string]string{}
	parameters.Apply(g, &records.Cache{CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Parameters: "mine", Memory: 1}}, settings)
	if limits := settings["client-output-buffer-limit"]; !strings.HasPrefix(limits, "normal ") || !strings.Contains(limits, " slave 1000 ") || !strings.HasSuffix(limits, " 90") || settings["min-replicas-to-write"] != "2" {
		t.Errorf("%v", settings)
	}
	var told []string
	for _, p := range describeParameters(g, sourceUser) {
		told = append(told, p.ParameterName)
	}
	slices.Sort(told)
	if got := strings.Join(told, " "); got != "client-output-buffer-limit-pubsub-soft-seconds client-output-buffer-limit-slave-hard-limit min-slaves-to-write" {
		t.Errorf("the group tells of %s", got)
	}
}
