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
	for _, cmd := range table.list {
		if !cmd.has(flagManaged) {
			refused = append(refused, cmd.name)
		}
	}
	if slices.Sort(refused); !slices.Equal(refused, []string{"cache_memlimit", "group", "later", "refresh_auth", "refresh_certs", "shutdown"}) {
		t.Errorf("refused: %q", refused)
	}
}
