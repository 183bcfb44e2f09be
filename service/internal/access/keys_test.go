// The syntax of the file, and its edits while the service runs.

package access

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func write(t *testing.T, dir, content string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, FileName), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestGrants(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "A a\nB b read-only connect=App@shop\nC c connect-only connect=*@test-*\nC c connect=*@test-* connect=ann@blog connect-only\n")
	keys, err := Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	want := []Grant{{"B", "b", "app", "shop"}, {"C", "c", "*", "test-*"}, {"C", "c", "ann", "blog"}}
	if !maps.Equal(keys.Full, map[string]string{"A": "a"}) || !maps.Equal(keys.ReadOnly, map[string]string{"B": "b"}) || !slices.Equal(keys.Grants, want) {
		t.Fatalf("%+v", keys)
	}
	if !want[0].Allows("app", Target{Name: "shop"}) || want[0].Allows("app", Target{Name: "shop2"}) || want[0].Allows("ann", Target{Name: "shop"}) || !want[1].Allows("bob", Target{Name: "test-1"}) {
		t.Error("wrong matches")
	}
}

func TestErrorsNameTheLineButNoSecret(t *testing.T) {
	for _, line := range []string{
		"B hush connect=app", "B hush connect=@shop", "B hush connect=app@sh[o]p", "B hush connect=app@shop@x", "B connect-only", "B connect=app@shop", "B b hush",
		"B hush read-only connect-only", "A a connect-only", "A hush connect=app@shop", "B/C hush connect=app@shop", "B hush" + strings.Repeat(" connect=a@b", maxGrants+1),
	} {
		dir := t.TempDir()
		write(t, dir, "A a\n"+line)
		if _, err := Read(dir); err == nil || !strings.Contains(err.Error(), FileName+":2: ") || strings.Contains(err.Error(), "hush") {
			t.Errorf("%.40s: %v", line, err)
		}
	}
}

func TestEdits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		f := Open(dir, hclog.NewNullLogger())
		edit := func(content string) *Version {
			write(t, dir, content)
			for range 2 {
				f.Refresh()
				time.Sleep(settleTime)
			}
			return f.Current()
		}
		if v := f.Current(); v.GuardsAPI() || v.Summary != "" {
			t.Errorf("without a file: %+v", v)
		}
		if v := edit("C c connect-only connect=app@shop"); v.GuardsAPI() || len(v.Grants) != 1 {
			t.Errorf("with a key that only connects: %+v", v)
		}
		const content = "A a connect=app@shop"
		first := edit(content)
		write(t, dir, "")
		f.Refresh()
		if edit(content+"\n# a comment") != first {
			t.Error("a file that was empty for a moment took effect")
		}
		if edit("A") != first {
			t.Error("an invalid file took effect")
		}
		if v := edit("A other connect=app@shop"); v.Summary == first.Summary {
			t.Error("the summary ignores the secret")
		}
		if v := edit("# none"); !v.GuardsAPI() || v.Full["A"] != "" || len(v.Grants) != 0 || v.Summary != NoGrants {
			t.Errorf("after the last key was revoked: %+v", v)
		}
	})
}
