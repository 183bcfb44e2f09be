// What /proc says about a server process: resident memory, threads, open files, CPU time.

package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Memory is what the process holds in bytes, and nobody else can have. Pages of its program count as resident too, but the system maps more or fewer of them as it likes, and takes them back.
func (s *Server) Memory(t testing.TB) int64 {
	return (status(t, s.Pid(), "RssAnon") + status(t, s.Pid(), "RssShmem")) << 10
}

// Threads is the number of threads of the process.
func (s *Server) Threads(t testing.TB) int64 { return status(t, s.Pid(), "Threads") }

// FDs is the number of files and sockets that the process holds open. The rings and event queues of its network loops do not count: there are more
// of them after load, and they are kept.
func (s *Server) FDs(t testing.TB) (n int) {
	t.Helper()
	dir := fmt.Sprintf("/proc/%d/fd", s.Pid())
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if what, err := os.Readlink(filepath.Join(dir, f.Name())); err == nil && !strings.HasPrefix(what, "anon_inode:") { // else it has been closed
			n++
		}
	}
	return n
}

// CPU is the time the process has spent in user and system mode.
func (s *Server) CPU(t testing.TB) time.Duration {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.Pid()))
	if err != nil {
		t.Fatal(err)
	}
	// The name in parentheses may hold blanks; what follows is regular. Fields 14 and 15 are in ticks of 10 ms.
	f := strings.Fields(string(b[strings.LastIndexByte(string(b), ')')+1:]))
	user, _ := strconv.ParseInt(f[11], 10, 64)
	system, _ := strconv.ParseInt(f[12], 10, 64)
	return time.Duration(user+system) * 10 * time.Millisecond
}

func awaitStill(t testing.TB, pid int) {
	t.Helper()
	Eventually(t, Patience, fmt.Sprintf("process %d stands still", pid), func() (bool, string) { return standsStill(pid) })
}

// standsStill tells whether all threads of a process are stopped, and if not, what state one is in. The first of them has to run to stop the others, which go on until then: on a busy
// machine for a while.
func standsStill(pid int) (bool, string) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, path := range threads {
		b, err := os.ReadFile(path)
		if err != nil {
			continue // it has ended
		}
		if _, state, _ := strings.Cut(string(b[strings.LastIndexByte(string(b), ')'):]), " "); !strings.HasPrefix(state, "T") {
			return false, state
		}
	}
	return true, ""
}

func status(t testing.TB, pid int, field string) int64 {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(b)) {
		if rest, ok := strings.CutPrefix(line, field+":"); ok {
			n, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
	}
	t.Fatalf("no %s in /proc/%d/status", field, pid)
	return 0
}

// BackNear fails unless the server's memory comes back to within allow bytes of base.
func (s *Server) BackNear(t testing.TB, base, allow int64) {
	t.Helper()
	Eventually(t, 20*time.Second, fmt.Sprintf("%s back near %d KB", s.Name, base>>10), func() (bool, string) {
		now := s.Memory(t)
		return now <= base+allow, fmt.Sprintf("%d KB", now>>10)
	})
}
