// The allow list of managed nodes.

package memcached

import (
	"slices"
	"testing"
)

func TestManagedAllowList(t *testing.T) {
	added := []command{{name: "later", min: 1, run: cmdNothing, syntax: "later", about: "A command of a later version."}}
	table := newTable(append(slices.Clone(families), added))
	var refused []string
	for i, cmd := range table.rows {
		if table.restricted[i] {
			refused = append(refused, cmd.name)
		}
	}
	if slices.Sort(refused); !slices.Equal(refused, []string{"cache_memlimit", "group", "later", "refresh_auth", "refresh_certs", "shutdown"}) {
		t.Errorf("refused: %q", refused)
	}
	for _, name := range managedCommands {
		if table.find([]byte(name)) == nil {
			t.Errorf("%s is allowed, but is not a command", name)
		}
	}
}
