// What common alert rules for redis_exporter select is in /metrics, and limits are reported as they are in force.

package clients

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func awaitMetrics(t *testing.T, port int, want ...string) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "the metrics are there", func() (bool, string) {
		answer, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/metrics", port))
		if err != nil {
			return false, err.Error()
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		missing := slices.DeleteFunc(slices.Clone(want), func(line string) bool { return strings.Contains(string(text), "\n"+line+"\n") })
		return err == nil && len(missing) == 0, fmt.Sprint("missing: ", missing, err)
	})
}

func TestMetricsOfAlertRules(t *testing.T) {
	first, second := harness.FreePort(t), harness.FreePort(t)
	primary := harness.Redis(t, fmt.Sprint("--http-port=", first), "--maxmemory=100000000", "--maxclients=500", "--repl-diskless-sync-delay=0")
	replica := harness.Redis(t, fmt.Sprint("--http-port=", second))
	replica.Dial(t).Do("REPLICAOF", "127.0.0.1", fmt.Sprint(primary.Port))
	primary.Dial(t).Do("PSUBSCRIBE", "news.*")
	awaitMetrics(t, first, "redis_config_maxclients 500", "redis_config_maxmemory 1e+08", "redis_pubsub_patterns 1",
		fmt.Sprintf(`redis_connected_slave_online{replica="127.0.0.1:%d",slave_ip="127.0.0.1",slave_port="%[1]d"} 1`, replica.Port))
	awaitMetrics(t, second, fmt.Sprintf(`redis_slave_info{master_host="127.0.0.1",master_port="%d",read_only="1"} 1`, primary.Port))
}

func TestMaxClientsIsWhatFileDescriptorsAllow(t *testing.T) {
	const beyondAnyLimit = "--maxclients=4000000000" // not even root may open so many files
	c := harness.Redis(t, beyondAnyLimit).Dial(t)
	limit := c.Do("CONFIG", "GET", "maxclients").Strings()[1]
	if info := c.Do("INFO", "clients").Raw; !strings.Contains(info, "maxclients:"+limit+"\r\n") {
		t.Errorf("CONFIG GET says %s, and INFO says %s", limit, info)
	}
	c = harness.Memcached(t, beyondAnyLimit).Dial(t)
	c.Send("stats settings\r\n")
	if lines := c.UntilEnd(); !strings.Contains(strings.Join(lines, " ")+" ", "STAT maxconns "+limit+" ") {
		t.Errorf("the limit is %s, and stats settings says %q", limit, lines)
	}
}

func TestInfoWithRestoreRenamed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(path, []byte("rename-command restore \"\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if info := harness.Redis(t, "--config="+path).Dial(t).Do("INFO", "stats"); !strings.Contains(info.Raw, "dump_payload_sanitizations:0") {
		t.Errorf("INFO answers %s", info)
	}
}
