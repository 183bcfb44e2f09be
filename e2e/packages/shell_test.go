//go:build campaign

// The image with a shell, and the Compose example that uses it.

package packages

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// TestShellImage takes the base image and its packages from this machine's Debian.
func TestShellImage(t *testing.T) {
	needRoot(t)
	text, err := os.ReadFile(filepath.Join(harness.Root(), "docs/examples/compose/server.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var compose struct {
		Services map[string]struct {
			Build       struct{ Target string }
			Command     []string
			Healthcheck struct{ Test []string }
		}
	}
	if err := yaml.Unmarshal(text, &compose); err != nil {
		t.Fatal(err)
	}
	cache := compose.Services["cache"]
	i := buildImage(t, cache.Build.Target)
	port, env := harness.FreePort(t), []string{"REDIS_PASSWORD=sesame"}
	_, first := i.run(t, port, env, append(cache.Command, "--port", strconv.Itoa(port), "--bind", "127.0.0.1")...)
	line := strings.NewReplacer("$$", "$", "redis-cli", fmt.Sprint("redis-cli -p ", port)).Replace(cache.Healthcheck.Test[1])
	for _, check := range [][]string{i.healthy, {"sh", "-c", line}} {
		i.healthy = check
		harness.Eventually(t, harness.Patience, fmt.Sprint(check), func() (bool, string) {
			said, err := i.check(first, env)
			return err == nil && said == "PONG\n", fmt.Sprint(said, err)
		})
	}
}
