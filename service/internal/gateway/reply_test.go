//go:build linux

// Tests of the parts that need no connection.

package gateway

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

func TestECPULimit(t *testing.T) {
	var m meter
	admitted := func(now time.Duration) (n int) {
		for m.spend(now, ecpuBytes, 1000, true) {
			n++
		}
		return n
	}
	if first, later, afterPause := admitted(0), admitted(100*time.Millisecond), admitted(time.Hour); first != 1000 || later != 100 || afterPause != 1000 {
		t.Errorf("admitted %d, %d and %d", first, later, afterPause)
	}
	m.spend(time.Hour, 500*ecpuBytes, 1000, false)
	if inDebt, repaid := admitted(time.Hour+500*time.Millisecond), admitted(time.Hour+time.Second); inDebt != 0 || repaid != 500 {
		t.Errorf("after a large reply: admitted %d and %d", inDebt, repaid)
	}
}

// A request has waited for a minute behind another one. Meanwhile other clients have stayed far below the limit.
func TestDelayedRequestIsNotThrottled(t *testing.T) {
	g := &Gateway{started: time.Now().Add(-time.Minute)}
	g.settings.Store(&activeSettings{Settings: Settings{ECPUPerSecond: 1000}})
	other, delayed := &Client{g: g, received: time.Now()}, &Client{g: g, received: g.started}
	if !other.Admit() || !delayed.Admit() {
		t.Error("one of two requests was throttled")
	}
}

// A short request, such as CLIENT GETNAME, can have a large reply that needs no node.
func TestLocalRepliesFillTheBatch(t *testing.T) {
	var c Client
	if c.batch.addReply(make([]byte, maxBatchBytes), call{}); !c.Full() {
		t.Error("the batch would collect more replies")
	}
	if c.batch.reset(); c.Full() {
		t.Error("an empty batch is full")
	}
}

func TestSettingsFile(t *testing.T) {
	want := Settings{
		Protocol: ProtocolMemcached, AdminSocket: "a", ControlSocket: "b", LogFile: "c", CertFile: "d", KeyFile: "e", CAFile: "f", AllowFrom: "::1 10.0.0.0/8",
		MaxClients: 1, ECPUPerSecond: 2, Endpoint: "g:1", ReaderEndpoint: "g:2", ReaderListeners: []string{":2", "[::1]:2"}, User: "h", Secret: "007",
		Nodes: []Node{{"i:1", "/a dir/x=y"}, {Address: "[::1]:1"}}, Primaries: []string{"i:1"}, SourceAddress: "::1",
	}
	all := want.Map()
	all["from-a-later-release"] = "yes"
	text, err := yaml.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "settings.yaml")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := readSettings(path); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
}
