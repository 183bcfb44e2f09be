// The blocks of a page as somebody pastes them, one after the other.

package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// pages are run, and this is what each has to show. Blocks marked sh and python are; those marked bash need another machine, a compiler, or minutes.
var pages = map[string][]string{
	"README.md":                  {"\nOK\n"},
	"docs/running.md":            {"\nhello\n", "'name': 'Kettle'", "b'<html></html>'", "\nCONFIG cluster 0 "},
	"docs/persistence.md":        {"\nhello\n", "\neverysec\n", ": ok"},
	"docs/security.md":           {"\nNOPERM ", "\nCLIENT_ERROR unauthenticated", "\nSTORED", "\nPONG\n", ": ok"},
	"docs/replication.md":        {"\nhello\n", "state=online", "replica_link_up: 1"},
	"docs/cluster.md":            {"\nhello\n", "  replica  "},
	"docs/failover.md":           {"\nhello\n", "\nmaster\n"},
	"docs/monitoring.md":         {"\nredis_up 1\n"},
	"docs/operations.md":         {"\ngroup_status:no-quorum", "\nhello again\n"},
	"docs/configuration.md":      {": ok (engine redis)", "\n1073741824\n"},
	"docs/types.md":              {"\n[16,4]\n", `["Kettle"]`, "\nteapot\n3\nmug\n2\n", "\n14\n250\n", "\n12\nann\n4000000000\nbob\n", "\n19.5\n23\n", "\n63.5\n", "\n0\n20.5\n60000\n23\n"},
	"docs/search.md":             {"\nParis\nmiss\nmiss\n", "\nWhistling kettle\n", "\naverage\n21\n", "\nalien\narrival\n", "\narrival\n0.96"},
	"docs/shared-caches.md":      {"\ninvalidated 2\n", "\ncart:ada expired with a kettle\n", "shop keys: 100 blog keys: 1\n", "refused: THROTTLED "},
	"docs/backup.md":             {"\nhello\n"},
	"docs/service.md":            {"\nhello\n"},
	"docs/service-global.md":     {"\nhello\n", "\n42\n"},
	"docs/service-serverless.md": {"\nhello\n"},
	"docs/service-costs.md":      {"\na month      ", "\nreserved     "},
	"docs/coming-from.md":        {"\ntwo kettles\n", "\ntwo kettles and a cup\n", "\nhello\n", "1 items copied", "\na spoon\n", "\na fork\n"},
}

var blocks = regexp.MustCompile("(?ms)^```(sh|python)\n(.*?)^```")

func TestPages(t *testing.T) {
	for _, tool := range []string{"redis-cli", "redis-server", "valkey-server", "memcached", "memccat", "openssl", "curl"} {
		harness.Need(t, tool)
	}
	harness.Python(t, "redis")
	harness.Python(t, "pymemcache")
	for page, wanted := range pages {
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(filepath.Join(harness.Root(), page))
			if err != nil {
				t.Fatal(err)
			}
			script := ""
			for _, b := range blocks.FindAllStringSubmatch(string(text), -1) {
				if b[1] == "python" {
					b[2] = "python3 - <<'PYTHON'\n" + b[2] + "PYTHON\n"
				}
				script += b[2]
			}
			c := newClone(t)
			out := c.paste(t, script)
			for _, want := range wanted {
				if !strings.Contains(out, want) {
					t.Errorf("no %q", want)
				}
			}
			for _, bad := range []string{"No such file", "cachesrv: ", "command not found", "\nERR ", "READONLY"} {
				if strings.Contains(out, bad) {
					t.Errorf("there is %q", bad)
				}
			}
			if left, _ := filepath.Glob(filepath.Join(c.dir, "*")); len(left) != 2 {
				t.Errorf("left in the clone: %q", left)
			}
			if t.Failed() {
				t.Logf("%s", out)
			}
		})
	}
}
