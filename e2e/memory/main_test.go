//go:build linux

// The frame of the package, and the measurement that its tests share.

package memory

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const mb = 1 << 20

func TestMain(m *testing.M) { harness.Main(m) }

// peak returns the most memory in bytes that the server has held since its start. Like a container's limit, it leaves
// out the pages of the executable, which the kernel can reclaim.
func peak(t testing.TB, s *harness.Server) int64 {
	t.Helper()
	total, file, err := residentBytes(s, "VmHWM")
	if err != nil {
		t.Fatal(err)
	}
	return total - file
}

// residentBytes returns a field of the process's status, and its current pages of files.
func residentBytes(s *harness.Server, name string) (total, file int64, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.Pid()))
	field := func(name string) int64 {
		_, rest, _ := strings.Cut(string(status), "\n"+name+":")
		number, _, _ := strings.Cut(rest, "kB")
		n, bad := strconv.ParseInt(strings.TrimSpace(number), 10, 64)
		if bad != nil && err == nil {
			err = fmt.Errorf("no %s in the status of the process: %w", name, bad)
		}
		return n << 10
	}
	total, file = field(name), field("RssFile")
	return total, file, err
}

// watchPeak samples the server's memory every millisecond until stop is called. It replaces peak for a peak during the
// start: the server then drops the pages of its executable, and the kernel's peak still includes them.
func watchPeak(t testing.TB, s *harness.Server) (stop func() int64) {
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan int64, 1)
	go func() {
		var most int64
		for ended := false; !ended; time.Sleep(time.Millisecond) {
			ended = ctx.Err() != nil
			if total, file, err := residentBytes(s, "VmRSS"); err == nil {
				most = max(most, total-file)
			}
		}
		result <- most
	}()
	return func() int64 {
		cancel()
		most := <-result
		if most == 0 {
			t.Error("no sample of the server's memory")
		}
		return most
	}
}
