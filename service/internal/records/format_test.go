//go:build linux

// The stored JSON is that of the previous release.

package records

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// TestReleasedRecordsRoundTrip uses files that release 6d62e048 has written.
func TestReleasedRecordsRoundTrip(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	v := openStore(t, FileBackend{Dir: dir})
	shop, items, monday := v.Groups().Rows["shop"], v.Clusters().Rows["items"], v.Snapshots().Rows["monday"]
	if !shop.TLS || shop.Status != StatusAvailable || !shop.Shards[0].Nodes[1].Synced || items.Kind() != KindMemcached {
		t.Errorf("%+v\n%+v", shop, items)
	}
	if err := errors.Join(v.Groups().Put("shop", shop), v.Clusters().Put("items", items), v.Snapshots().Put("monday", monday)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"groups/shop.json", "clusters/items.json", "snapshots/monday.json"} {
		var decoded [2]map[string]any
		for i, root := range []string{"testdata", dir} {
			text, err := os.ReadFile(filepath.Join(root, name))
			if err := errors.Join(err, json.Unmarshal(text, &decoded[i])); err != nil {
				t.Fatal(err)
			}
		}
		if !reflect.DeepEqual(decoded[0], decoded[1]) {
			t.Errorf("%s was\n%v\nand is rewritten as\n%v", name, decoded[0], decoded[1])
		}
	}
}

// TestReleasedKeysRemain also covers the keys that are stored only during an operation.
func TestReleasedKeysRemain(t *testing.T) {
	for record, released := range map[reflect.Type]string{
		reflect.TypeFor[Cache](): `
			AtRest,omitempty AutomaticFailover,omitempty Changes,omitempty Clear,omitempty Cluster,omitempty
			Compatible,omitempty Configuration,omitempty Created Data,omitempty DataOn,omitempty
			Description,omitempty Enabling,omitempty Engine Files,omitempty FinalSnapshot,omitempty Formed,omitempty
			Former,omitempty Fresh,omitempty From,omitempty Group ID Key,omitempty LastNode Leased,omitempty
			Logs,omitempty MaintenanceWindow,omitempty Memory Migration,omitempty MinorUpgrades,omitempty
			Misplaced,omitempty Moment,omitempty MultiAZ,omitempty NodeType Parameters Port Reboot,omitempty
			Retained,omitempty Rewrite,omitempty Saver,omitempty Secret SecurityGroups Shards Silent,omitempty
			SnapshotRetention,omitempty SnapshotWindow,omitempty Standby,omitempty Status Strings,omitempty
			SubnetGroup,omitempty TLS,omitempty Tags,omitempty Tested,omitempty TokenSet,omitzero Tokens,omitempty
			Topic,omitempty Unasked,omitempty Unbalanced,omitempty Users,omitempty Version Wish,omitempty`,
		reflect.TypeFor[Node](): `
			Address Behind,omitempty Created Extra,omitempty Host,omitempty ID Joined,omitempty Leaving,omitempty
			Over,omitempty Synced,omitempty Zone`,
		reflect.TypeFor[Entry]():      "Reign Begins,omitempty Sure,omitempty Rows,omitempty",
		reflect.TypeFor[Replicated](): "Hosts Reign Sure Rows",
	} {
		keys := map[string]bool{}
		for _, f := range reflect.VisibleFields(record) {
			tag := f.Tag.Get("json")
			if tag == "" || tag[0] == ',' {
				tag = f.Name + tag
			}
			keys[tag] = true
		}
		for key := range strings.FieldsSeq(released) {
			if !keys[key] {
				t.Errorf("%s has lost the key %s", record, key)
			}
		}
	}
}
