// The direction of imports: cmd over engines over core; config is a leaf but for the names of eviction policies; the two engines never meet.

package main

import (
	"os/exec"
	"strings"
	"testing"
)

const module = "github.com/cachesrv/cachesrv"

// mayImport says for every part of the module which parts it may use, or which single packages. A part's own sub-packages are always allowed.
var mayImport = map[string][]string{
	"config":           {"core/evict"},
	"core":             {},
	"engine":           {"core", "config", "internal/replies"},
	"engine/redis":     {"engine", "core", "config", "internal/replies", "internal/sigv4"},
	"engine/memcached": {"engine", "core", "config"},
	"service":          {"engine", "engine/redis", "engine/memcached", "core", "config", "internal/admin", "internal/client", "internal/datacopy", "internal/replies", "internal/sigv4"},

	// Shared packages. Only datacopy links an engine, so a controller that needs admin stays small.
	"internal/replies":  {},
	"internal/sigv4":    {},
	"internal/client":   {"config", "core", "engine/changelog", "engine/redis/resp"},
	"internal/admin":    {"internal/client", "core", "engine"},
	"internal/datacopy": {"internal/client", "engine", "engine/redis", "core", "config"},
}

// commandLineOnly are the packages that those under internal/ must not import.
var commandLineOnly = []string{"github.com/spf13/cobra", "github.com/spf13/pflag", "os/exec", "os/signal", "text/tabwriter", "log"}

// partOf gives the longest part that holds a package, "" for none.
func partOf(pkg string) string {
	best := ""
	for part := range mayImport {
		if (pkg == part || strings.HasPrefix(pkg, part+"/")) && len(part) > len(best) {
			best = part
		}
	}
	return best
}

func TestImportsRunOneWay(t *testing.T) {
	out, err := exec.Command("go", "list", "-e", "-f", `{{.ImportPath}}: {{join .Imports " "}} {{range .TestImports}}test:{{.}} {{end}}{{range .XTestImports}}test:{{.}} {{end}}`, module+"/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	seen := map[string]bool{}
	for _, line := range strings.Split(strings.TrimSpace(string(out)), "\n") {
		name, imports, _ := strings.Cut(line, ": ")
		from := partOf(strings.TrimPrefix(name, module+"/"))
		if from == "" {
			if strings.HasPrefix(name, module+"/internal/") {
				t.Errorf("%s is missing from mayImport", name)
			}
			continue
		}
		seen[from] = true
		for _, path := range strings.Fields(imports) {
			path, test := strings.CutPrefix(path, "test:")
			inside, ours := strings.CutPrefix(path, module+"/")
			if !ours {
				if strings.HasPrefix(from, "internal/") && !test && contains(commandLineOnly, path) {
					t.Errorf("%s imports %s, which belongs to the command line", name, path)
				}
				continue
			}
			to := partOf(inside)
			if to == from || test && inside == "e2e/harness" { // which knows nothing of the product
				continue
			}
			if may := mayImport[from]; !contains(may, to) && !contains(may, inside) {
				t.Errorf("%s imports %s", name, path)
			}
		}
	}
	for part := range mayImport {
		if !seen[part] {
			t.Errorf("no package of %s was listed: the test looks at nothing", part)
		}
	}
}

// redisLayers says which of the packages in engine/redis/internal each of them may import. None imports the engine.
var redisLayers = map[string][]string{
	"memwait":     {},
	"command":     {"memwait"},
	"scriptstore": {"command"},
	"introspect":  {"command"},
	"tenants":     {"command"},
	"iam":         {"command"},
	"migrate":     {"command"},
	"relay":       {"command"},
	"snapshot":    {"command", "scriptstore"},
	"replication": {"command", "scriptstore", "snapshot"},
	"clusternode": {"command", "memwait", "snapshot", "replication", "types/generic"},

	"search/text":      {},
	"search/shape":     {},
	"search/query":     {"search/text", "search/shape"},
	"search/expr":      {"search/text"},
	"search/aggregate": {"search/expr"},
	"search/index":     {"search/text", "search/query", "search/expr", "search/shape", "vector"},
}

func TestRedisLayers(t *testing.T) {
	const engine = module + "/engine/redis"
	for name, may := range redisLayers {
		out, err := exec.Command("go", "list", "-f", `{{join .Imports " "}}`, engine+"/internal/"+name).Output()
		if err != nil {
			t.Fatalf("go list %s: %v", name, err)
		}
		for _, path := range strings.Fields(string(out)) {
			if layer, internal := strings.CutPrefix(path, engine+"/internal/"); path == engine || internal && !contains(may, layer) {
				t.Errorf("%s imports %s", name, path)
			}
		}
	}
}

func contains(list []string, word string) bool {
	for _, w := range list {
		if w == word {
			return true
		}
	}
	return false
}
