//go:build linux

// The frame of the package, and the measurement that its tests share.

package memory

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const mb = 1 << 20

func TestMain(m *testing.M) { harness.Main(m) }

// peak returns the most memory in bytes that the server has held since its start. Like a container's limit, it leaves
// out the pages of the executable, which the kernel can reclaim.
func peak(t testing.TB, s *harness.Server) int64 {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.Pid()))
	if err != nil {
		t.Fatal(err)
	}
	field := func(name string) int64 {
		_, rest, _ := strings.Cut(string(status), "\n"+name+":")
		number, _, _ := strings.Cut(rest, "kB")
		n, err := strconv.ParseInt(strings.TrimSpace(number), 10, 64)
		if err != nil {
			t.Fatalf("no %s in the status of the process: %v", name, err)
		}
		return n << 10
	}
	return field("VmHWM") - field("RssFile")
}
