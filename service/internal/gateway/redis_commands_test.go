//go:build linux

package gateway

import (
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis"
)

func TestOverridesAreCommands(t *testing.T) {
	commands := redis.CommandNames()
	for name := range overrides {
		parent, _, isSub := strings.Cut(name, "|")
		if subs, known := commands[parent]; !known || isSub && !slices.Contains(subs, name) {
			t.Errorf("%s has an override, but is not a command", name)
		}
	}
}
