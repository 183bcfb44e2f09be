// The Helm chart: what it renders is what Kubernetes takes, and its settings start the servers that it promises.

//go:build chart

package manual

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// settings writes the files that the servers of a chart get, and checks each as cachesrv config check does.
func settings(t *testing.T, objects, dir string) (names []string) {
	t.Helper()
	d := yaml.NewDecoder(strings.NewReader(objects))
	for {
		var object struct {
			Kind string
			Data map[string]string
		}
		if err := d.Decode(&object); err != nil {
			return names
		}
		if object.Kind != "ConfigMap" {
			continue
		}
		for name, text := range object.Data {
			file := filepath.Join(dir, name)
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			if out, err := exec.Command(harness.Bin(t), "config", "check", file).CombinedOutput(); err != nil {
				t.Errorf("%s: %s\n%s", name, out, text)
			}
			names = append(names, name)
		}
	}
}

func TestChart(t *testing.T) {
	t.Parallel()
	render := helm(t)
	for _, c := range []struct {
		values  string
		servers int
		want    string // a part of what is rendered, or of the reason
	}{
		{"{}", 1, "claim"},
		{"{settings: {save: [900 1, 60 1000], timeout: 1000000, appendonly: true}}", 1, `timeout: "1000000"`},
		{"{settings: {save: [1000000, 1]}}", 1, `save: "1000000 1"`},
		{"{engine: memcached, settings: {slab-growth-factor: 1.5}}", 1, `factor: "1.5"`},
		{"{settings: null}", 1, "httpGet: {path: /healthz"},
		{"{settings: {allow-from: [10.0.0.0/8]}}", 1, `allow-from: "10.0.0.0/8 127.0.0.1"`},
		{"{settings: {protected-mode: true}}", 1, "command: [cachesrv, probe"},
		{"{storage: {enabled: false}, existingSecret: mine}", 1, "name: mine, key: password"},
		{"{engine: memcached}", 1, "containerPort: 11211"},
		{"{engine: memcached, servers: 3, affinity: {nodeAffinity: {}}}", 3, "cluster-nodes: "},
		{"{servers: 5, password: secret}", 5, "group-join: "},
		{"{servers: 2, password: secret}", 0, "odd number"},
		{"{servers: 3}", 0, "a group and a cluster need one"},
		{"{servers: 3, password: secret, storage: {enabled: false}}", 0, "a group and a cluster need storage"},
		{"{servers: 6, shards: 3, password: secret}", 6, "cluster-announce-ip: "},
		{"{servers: 6, shards: 4, password: secret}", 0, "servers is a multiple"},
		{"{servers: 6, shards: 3}", 0, "a group and a cluster need one"},
		{"{engine: memcached, servers: 6, shards: 3}", 0, "share the keys by themselves"},
		{"{engine: memcached, password: secret}", 0, "only redis takes one"},
		{"{settings: {port: 7000}}", 0, "port is set by the chart"},
		{"{replicas: 3}", 0, "replicas"},
		{"{service: {type: Magic}}", 0, "service"},
	} {
		out, err := render(c.values)
		if (err == nil) != (c.servers > 0) || !strings.Contains(strings.ToLower(out), strings.ToLower(c.want)) {
			t.Errorf("%s: no %q, %v\n%s", c.values, c.want, err, out)
			continue
		}
		if names := settings(t, out, t.TempDir()); len(names) != c.servers {
			t.Errorf("%s: settings for %q", c.values, names)
		}
	}
	t.Run("group", func(t *testing.T) { chartedGroup(t, render) })
	t.Run("cluster", func(t *testing.T) { chartedCluster(t, render) })
	t.Run("upgrades", func(t *testing.T) { chartUpgrades(t, render) })
	t.Run("password", func(t *testing.T) { chartedPasswordChange(t, render) })
	t.Run("scale-in", func(t *testing.T) { chartedScaleIn(t, render) })
	t.Run("memcached", func(t *testing.T) { chartedMemcached(t, render) })
}

// pods writes the settings of a chart's pods into a directory of the clone, and gives the beginning of a script that starts them. Each has an address
// of its own for its name.
func (c *clone) pods(t *testing.T, n int) string {
	t.Helper()
	hosts := "127.0.0.1 localhost\n"
	for i := range n {
		hosts += fmt.Sprintf("127.0.1.%d cache-cachesrv-%d.cache-cachesrv-members.default.svc\n", i, i)
	}
	if err := os.WriteFile(filepath.Join(c.data, "hosts"), []byte(hosts), 0o600); err != nil {
		t.Fatal(err)
	}
	return `
mount --bind /tmp/try/hosts /etc/hosts
export CACHESRV_IMAGE=yes CACHESRV_REQUIREPASS=secret CACHESRV_MASTERAUTH=secret CACHESRV_GROUP_SECRET=other REDISCLI_AUTH=secret
pod() {
  mkdir -p /tmp/try/$2
  CACHESRV_CONFIG=/tmp/try/$1/cache-cachesrv-$2.yaml bin/cachesrv --bind=127.0.1.$2 --dir=/tmp/try/$2 --pidfile=/tmp/try/$2.pid --daemonize=yes
}
ask() { until redis-cli -h 127.0.1.$1 $2 | grep "$3"; do sleep 0.2; done; }
`
}

// chart renders one with these values, and writes the settings of its pods into a directory of the clone.
func (c *clone) chart(t *testing.T, render render, values, name string, live ...string) string {
	t.Helper()
	out, err := render(values, live...)
	dir := filepath.Join(c.data, name)
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	if err != nil || len(settings(t, out, dir)) == 0 {
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// chartedGroup has the first server lose its disk after the group was founded.
func chartedGroup(t *testing.T, render render) {
	c := newClone(t)
	c.chart(t, render, "{servers: 3, password: secret}", "new")
	c.chart(t, render, "{servers: 3, password: secret, founded: true}", "founded")
	out := c.paste(t, c.pods(t, 3)+`
pod new 2; pod new 1; pod new 0
for i in 0 1 2; do ask $i "sentinel ckquorum cache" "OK 3"; done
ask 1 "sentinel get-master-addr-by-name cache" cache-cachesrv-0.cache-cachesrv-members.default.svc
redis-cli -h 127.0.1.0 set greeting hello
ask 0 "info replication" group_heirs:2
redis-cli -h 127.0.1.0 shutdown
while [ -e /tmp/try/0.pid ]; do sleep 0.2; done
rm -r /tmp/try/0
until redis-cli -h 127.0.1.1 info replication | grep role:master || redis-cli -h 127.0.1.2 info replication | grep role:master; do sleep 0.2; done
pod founded 0
ask 0 "info replication" role:slave
ask 0 "get greeting" hello
`)
	if t.Failed() {
		t.Log(out)
	}
}

// chartedCluster does what the chart's job does once the pods are there.
func chartedCluster(t *testing.T, render render) {
	c := newClone(t)
	objects := c.chart(t, render, "{servers: 6, shards: 3, password: secret}", "new")
	out := c.paste(t, c.pods(t, 6)+`
for i in 0 1 2 3 4 5; do pod new $i; done
until bin/cachesrv `+strings.Join(object(t, objects, "Job").container().Args, " ")+`; do sleep 0.5; done # as the job is tried again
for i in 0 1 2 3 4 5; do ask $i "cluster info" cluster_state:ok; done
redis-cli -c -h 127.0.1.0 set greeting hello
redis-cli -c -h 127.0.1.5 get greeting | grep hello
bin/cachesrv cluster status --addr=127.0.1.0:6379
`)
	if t.Failed() {
		t.Log(out)
	}
}
