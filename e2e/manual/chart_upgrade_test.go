// Upgrades of the Helm chart: scaling, and changing the password.

//go:build chart

package manual

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// manifest has the fields of Kubernetes objects that the tests read.
type manifest struct {
	Kind       string
	StringData map[string]string `yaml:"stringData"`
	Spec       struct {
		Template struct {
			Metadata map[string]any
			Spec     struct {
				Containers []container
				Rest       map[string]any `yaml:",inline"`
			}
		}
	}
}

type container struct {
	Args []string
	Env  []struct {
		Name, Value string
		ValueFrom   struct {
			Secret struct{ Key string } `yaml:"secretKeyRef"`
		} `yaml:"valueFrom"`
	}
	Liveness struct {
		Exec struct{ Command []string }
	} `yaml:"livenessProbe"`
	Rest map[string]any `yaml:",inline"`
}

func (m *manifest) container() *container { return &m.Spec.Template.Spec.Containers[0] }

// object returns the first object of a kind, or an empty one.
func object(t *testing.T, objects, kind string) *manifest {
	t.Helper()
	for text := range strings.SplitSeq(objects, "\n---\n") {
		var m manifest
		if err := yaml.Unmarshal([]byte(text), &m); err != nil {
			t.Fatal(err)
		}
		if m.Kind == kind {
			return &m
		}
	}
	return &manifest{}
}

// exports is a shell command that sets the server's variables as the pods get them.
func exports(t *testing.T, objects string) string {
	t.Helper()
	line, secret := "export", object(t, objects, "Secret").StringData
	for _, v := range object(t, objects, "StatefulSet").container().Env {
		if v.Name != "CACHESRV_CONFIG" {
			line += fmt.Sprintf(" %s='%s'", v.Name, v.Value+secret[v.ValueFrom.Secret.Key])
		}
	}
	return line
}

// released is what a cluster has of a group that was installed by the first release of the chart.
const released = `kind: Secret
metadata: {name: cache-cachesrv}
stringData: {password: old, group-secret: derived}
---
kind: StatefulSet
metadata: {name: cache-cachesrv}
spec: {replicas: 3}
`

func chartUpgrades(t *testing.T, render render) {
	upgrade := func(values string, live ...string) string {
		t.Helper()
		out, err := render(values, live...)
		if err != nil {
			t.Fatalf("%s: %v\n%s", values, err, out)
		}
		return out
	}
	refused := func(values, live, reason string) {
		t.Helper()
		if out, err := render(values, live); err == nil || !strings.Contains(out, reason) {
			t.Errorf("%s: %v, want %q\n%s", values, err, reason, out)
		}
	}
	restarts := func(before, after string) bool {
		return !reflect.DeepEqual(object(t, before, "StatefulSet").Spec.Template, object(t, after, "StatefulSet").Spec.Template)
	}
	secret := func(objects, key string) string { return object(t, objects, "Secret").StringData[key] }

	for _, c := range []struct {
		from, to      string
		restarts, job bool
	}{
		{"{engine: memcached, servers: 3}", "{engine: memcached, servers: 2}", false, false},
		{"{engine: memcached, servers: 1}", "{engine: memcached, servers: 3}", false, false},
		{"{servers: 3, password: a}", "{servers: 5, password: a, founded: true}", false, false},
		{"{servers: 5, password: a}", "{servers: 3, password: a}", false, true},
		{"{servers: 3, password: a}", "{servers: 1, password: a}", true, true},
		{"{servers: 3, password: a}", "{servers: 3, password: a, groupSecret: b}", true, false},
		{"{password: a}", "{password: b}", true, false},
		{"{}", "{settings: {timeout: 5}}", true, false},
	} {
		before := upgrade(c.from, "")
		after := upgrade(c.to, before)
		if r, job := restarts(before, after), strings.Contains(after, "pre-upgrade"); r != c.restarts || job != c.job {
			t.Errorf("%s to %s: restarts = %v, scale-in job = %v", c.from, c.to, r, job)
		}
	}
	if out := upgrade("{servers: 3, password: a, previousServers: 5}"); !strings.Contains(out, "pre-upgrade") {
		t.Error("helm template renders no scale-in job")
	}
	cluster := upgrade("{servers: 9, shards: 3, password: a}", "")
	refused("{servers: 6, shards: 3, password: a}", cluster, "cluster remove for the pods 6 to 8")
	upgrade("{servers: 6, shards: 3, password: a, previousServers: 9}", cluster)

	const group = "{servers: 3, password: old}"
	if a, b := secret(upgrade(group, ""), "group-secret"), secret(upgrade(group, ""), "group-secret"); a == b {
		t.Error("the group secret of an installation can be derived from its password")
	}
	if got := secret(upgrade(group), "group-secret"); got != "9c35fbb6bc9ca799023d3075577ea2166835aa43f5122be8a24e3e8ad80412e2" {
		t.Errorf("helm template changes the group secret of installed groups to %s", got)
	}

	// null: helm upgrade --reuse-values does not add the defaults of a newer chart.
	same := upgrade("{servers: 3, password: old, previousPassword: null, groupSecret: null, previousServers: null, minReadySeconds: null}", released)
	changed := upgrade("{servers: 3, password: new}", same)
	rolling := strings.Replace(changed, "kind: StatefulSet\n", "kind: StatefulSet\nstatus: {replicas: 3, updatedReplicas: 1}\n", 1)
	finished := upgrade("{servers: 3, password: new}", changed)
	for _, c := range []struct{ name, objects, previous string }{
		{"an upgrade of the first release", same, ""},
		{"a new password", changed, "old"},
		{"both at once", upgrade("{servers: 3, password: new}", released), "old"},
		{"an upgrade during the rollout", upgrade("{servers: 3, password: new}", rolling), "old"},
		{"changing it back", upgrade(group, rolling), "new"},
		{"an upgrade after the rollout", finished, ""},
		{"previousPassword", upgrade("{servers: 3, password: new, previousPassword: old}", changed), "old"},
	} {
		if previous, group := secret(c.objects, "previous-password"), secret(c.objects, "group-secret"); previous != c.previous || group != "derived" {
			t.Errorf("%s: previous password %q, group secret %q", c.name, previous, group)
		}
	}
	if !restarts(same, changed) || !restarts(changed, finished) {
		t.Error("a step of the rotation restarts no pod")
	}
	refused("{servers: 3, password: third}", rolling, "has not reached all pods")
}

// rollout has shell functions for a group: whole waits until the first n pods are in sync, and roll replaces three pods
// as a StatefulSet does.
const rollout = `
whole() { for j in $(seq 0 $(($1-1))); do ask $j "info replication" group_heirs:$(($1-1)); done; }
stop() { kill $(cat /tmp/try/$1.pid); while [ -e /tmp/try/$1.pid ]; do sleep 0.1; done; }
roll() {
  for i in 2 1 0; do
    stop $i; pod $1 $i
    ask $i "info replication" master_link_status:up
    whole 3
  done
}
`

// chartedPasswordChange rolls a group to a new password, and again to revoke the old one.
func chartedPasswordChange(t *testing.T, render render) {
	c := newClone(t)
	old := c.chart(t, render, "{servers: 3, password: old}", "old", "")
	both := c.chart(t, render, "{servers: 3, password: new, founded: true}", "both", old)
	final := c.chart(t, render, "{servers: 3, password: new, founded: true}", "final", both)
	out := c.paste(t, c.pods(t, 3)+rollout+exports(t, old)+`
pod old 0; pod old 1; pod old 2; whole 3
redis-cli -h 127.0.1.0 set greeting hello | grep OK
`+exports(t, both)+` REDISCLI_AUTH=old
roll both
`+exports(t, final)+`
roll final
for i in 0 1 2; do
  ask $i "get greeting" hello
  REDISCLI_AUTH=old redis-cli -h 127.0.1.$i get greeting | grep NOAUTH
done
`)
	if t.Failed() {
		t.Log(out)
	}
}

// chartedScaleIn goes from five members to three while one that leaves is the primary. Two of the three must then have
// a quorum, which they would not among five voters.
func chartedScaleIn(t *testing.T, render render) {
	c := newClone(t)
	five := c.chart(t, render, "{servers: 5, password: secret}", "five", "")
	three := c.chart(t, render, "{servers: 3, password: secret}", "three", five)
	job := "bin/cachesrv " + strings.Join(object(t, three, "Job").container().Args, " ")
	out := c.paste(t, c.pods(t, 5)+rollout+`
for i in 0 1 2 3 4; do pod five $i; done; whole 5
until redis-cli -h 127.0.1.4 set greeting hello | grep OK; do redis-cli -h 127.0.1.0 failover to cache-cachesrv-4.cache-cachesrv-members.default.svc 6379; sleep 0.5; done
`+job+`
stop 3; stop 4
`+job+`
whole 3
ask 0 "sentinel ckquorum cache" "OK 3"
for i in 0 1 2; do ask $i "get greeting" hello; done
kill -9 $(cat /tmp/try/0.pid)
until redis-cli -h 127.0.1.1 set a b | grep OK || redis-cli -h 127.0.1.2 set a b | grep OK; do sleep 0.2; done
`)
	if t.Failed() {
		t.Log(out)
	}
}

// chartedMemcached has a running node learn of a new one, and passes the probe of a pod with allow-from.
func chartedMemcached(t *testing.T, render render) {
	c := newClone(t)
	two := c.chart(t, render, "{engine: memcached, servers: 2, settings: {maxmemory: 64mb, allow-from: 192.0.2.0/24}}", "two")
	c.chart(t, render, "{engine: memcached, servers: 3, settings: {maxmemory: 64mb, allow-from: 192.0.2.0/24}}", "three")
	out := c.paste(t, exports(t, two)+`
ln -s two /tmp/try/mounted
CACHESRV_IMAGE=yes bin/cachesrv --config=/tmp/try/mounted/cache-cachesrv-0.yaml --daemonize=yes
bin/`+strings.Join(object(t, two, "StatefulSet").container().Liveness.Exec.Command, " ")+`
say() { exec 3<>/dev/tcp/127.0.0.1/11211; printf "$1\r\nquit\r\n" >&3; cat <&3; }
say "set greeting 0 0 5\r\nhello" | grep STORED
ln -sfn three /tmp/try/mounted
until say "config get cluster" | grep cache-cachesrv-2; do sleep 0.2; done
say "get greeting" | grep hello
`)
	if t.Failed() {
		t.Log(out)
	}
}
