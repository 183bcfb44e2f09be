package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/hashicorp/go-hclog"
)

func TestMemoryNearTheLimit(t *testing.T) {
	var said bytes.Buffer
	most := int64(0)
	root := fstest.MapFS{
		"proc/self/cgroup":         {Data: []byte("0::/\n")},
		"proc/self/mountinfo":      {Data: []byte("30 23 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n")},
		"sys/fs/cgroup/memory.max": {Data: []byte("1048576000\n")},
	}
	w := &memoryWatch{root: root, maxmemory: func() int64 { return most }, log: hclog.New(&hclog.LoggerOptions{Output: &said})}
	for _, c := range []struct {
		maxmemory int64
		percent   int
		want      string
	}{
		{0, 50, ""}, {0, 90, "90 % of the container's memory"}, {0, 91, ""}, {0, 80, ""}, {0, 91, ""}, {0, 60, ""}, {0, 86, "86 %"},
		{900 << 20, 60, ""}, {900 << 20, 95, ""}, {2000 << 20, 10, "maxmemory is above the container's memory limit"},
	} {
		most = c.maxmemory
		pages := 1048576000 / 100 * c.percent / os.Getpagesize()
		root["proc/self/statm"] = &fstest.MapFile{Data: fmt.Appendf(nil, "99999999 %d 1 1 0 1 0\n", pages+1)}
		said.Reset()
		w.settled()
		w.look()
		if got := said.String(); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: said %q", c, got)
		}
	}
}
