// Tests of HOTKEYS.

package redis

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// wantHotKeys checks parts of the report, written as its lines without those of bulk lengths.
func wantHotKeys(t *testing.T, c *fake, parts ...string) {
	t.Helper()
	report := " "
	for line := range strings.FieldsSeq(c.must("HOTKEYS", "GET")) {
		if line[0] != '$' {
			report += line + " "
		}
	}
	for _, part := range parts {
		if !strings.Contains(report, " "+part+" ") {
			t.Errorf("no %q in%s", part, report)
		}
	}
}

func runLines(c *fake, lines ...string) {
	for _, line := range lines {
		c.must(strings.Fields(line)...)
	}
}

func TestHotKeysSession(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.want("$-1\r\n", "HOTKEYS", "GET")
	runLines(c, "SET before v", "HOTKEYS START METRICS 2 CPU NET COUNT 4",
		"SET k v",                   // 27 + 5 bytes
		"MGET k l",                  // 28 + 16
		"MULTI", "SET t vv", "EXEC", // 15 + 5, and 28 + 5
	)
	c.must("EVAL", "return redis.call('get', KEYS[1])", "1", "e") // 68 + 5
	c.want("-"+string(errHotKeysRunning)+"\r\n", "HOTKEYS", "START", "METRICS", "1", "CPU")
	c.want("-"+string(errHotKeysReset)+"\r\n", "HOTKEYS", "RESET")
	wantHotKeys(t, c, "*1 *24 tracking-active :1 sample-ratio :1 selected-slots *1 *2 :0 :16383", "by-cpu-time-us *8")
	runLines(c, "HOTKEYS STOP", "SET k after")
	wantHotKeys(t, c, "tracking-active :0", "net-bytes-all-commands-all-slots :202", "total-net-bytes :182", "by-net-bytes *8 e :73 k :54 t :33 l :22")
	if r.e.alert.Load()&command.AlertHotKeys != 0 {
		t.Error("requests are still tracked")
	}
	c.want("$-1\r\n", "HOTKEYS", "STOP")
	c.want("+OK\r\n", "HOTKEYS", "RESET")
	c.want("$-1\r\n", "HOTKEYS", "GET")
}

func TestHotKeysDuration(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	runLines(c, "HOTKEYS START METRICS 1 NET DURATION 3600", "SET k v")
	r.e.hotKeys.session.start -= time.Hour
	runLines(c, "SET late v")
	wantHotKeys(t, c, "*18 tracking-active :0", "collection-duration-ms :3600000", "by-net-bytes *2 k :32")
}

func TestHotKeysBySlotAndSample(t *testing.T) {
	c := clusterRig(t).client()
	runLines(c, "HOTKEYS START METRICS 1 NET SAMPLE 2 SLOTS 3 15495 1 2", "SET b v") // a is in slot 15495
	for range 200 {
		runLines(c, "SET a v")
	}
	wantHotKeys(t, c, "*26 tracking-active", "selected-slots *2 *2 :1 :2 *1 :15495", "net-bytes-all-commands-selected-slots :6400",
		"net-bytes-all-commands-all-slots :6432", "by-net-bytes *2 a")
	if strings.Contains(c.must("HOTKEYS", "GET"), bulk("a")+":6400\r\n") {
		t.Error("every command was sampled")
	}
}

func TestHotKeysRefusals(t *testing.T) {
	c := clusterRig(t).client()
	for options, want := range map[string]string{
		"":                                  "METRICS parameter is required",
		"METRICS 3 CPU NET CPU":             "METRICS count must be > 0 and <= 2",
		"METRICS 2 CPU":                     "METRICS count does not match number of metric types provided",
		"METRICS 2 net net":                 "METRICS NET defined more than once!",
		"METRICS 1 DISK":                    "METRICS no valid metrics passed. Supported: CPU|NET",
		"METRICS 1 CPU COUNT 65":            "COUNT must be between 1 and 64",
		"METRICS 1 CPU COUNT":               "syntax error",
		"METRICS 1 CPU DURATION 0":          "DURATION must be between 1 and 1000000",
		"METRICS 1 CPU SAMPLE 0":            "SAMPLE ratio must be positive",
		"METRICS 1 CPU SLOTS 0 1":           "SLOTS count must be between 1 and 16384",
		"METRICS 1 CPU SLOTS 2 1":           "not enough slot numbers provided",
		"METRICS 1 CPU SLOTS 1 16384":       "Invalid or out of range slot",
		"METRICS 1 CPU SLOTS 2 1 1":         "duplicate slot number",
		"METRICS 1 CPU SLOTS 1 1 SLOTS 1 2": "SLOTS parameter already specified",
	} {
		c.want("-ERR "+want+"\r\n", strings.Fields("HOTKEYS START "+options)...)
	}
	c.want("$-1\r\n", "HOTKEYS", "GET")
}

// A key that becomes hot late must displace keys whose single large value has filled the table.
func TestTopKeysFindsALateKeyAmongMany(t *testing.T) {
	var table topKeys
	for i := range 12_000 {
		if table.add([]byte(strconv.Itoa(i)), 1000); i > 4000 && i%100 == 0 {
			table.add([]byte("hot"), 90)
			table.add([]byte("hotter"), 200)
		}
	}
	if top := table.top(1); top[0].name != "hotter" || top[0].sum != 79*200 || len(table.keys) > 2*topKeysKept {
		t.Errorf("%+v is first of %d keys", *top[0], len(table.keys))
	}
}
