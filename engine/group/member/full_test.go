//go:build linux

// Tests with disks too full even for the Raft log.

package member

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/group"
)

// fill uses up all free space on a disk.
func fill(t *testing.T, dir string) (free func()) {
	name := filepath.Join(dir, "ballast")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for part := make([]byte, 4096); err == nil; {
		_, err = f.Write(part)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	return func() { _ = os.Remove(name) }
}

// When the reserve of all members is used up, nothing is committed, and the primary keeps serving. Once there is space
// the group resumes, with all committed entries intact.
func TestGroupSurvivesFullDisks(t *testing.T) {
	r := newRig(t)
	for i := range 3 {
		o := r.options(i == 2)
		if err := syscall.Mount("none", o.Dir, "tmpfs", 0, "size=6m"); err != nil {
			t.Skip("no disk of its own can be had for a test: ", err)
		}
		t.Cleanup(func() { _ = syscall.Unmount(o.Dir, syscall.MNT_DETACH) })
		r.add(o)
		if i == 0 {
			r.until("the first server takes writes", func() bool { return r.writer() == 0 })
		}
	}
	r.until("the second is in step", func() bool { return r.inStep(r.members[1].id) })
	r.until("the arbiter leads", func() bool { return r.members[2].consensus.leads() })
	var free []func()
	for _, m := range r.members {
		free = append(free, fill(t, m.o.Dir))
	}
	propose := func(host string) error {
		at := *r.members[1].State().Find(r.members[1].id)
		at.Hostname = host
		return r.members[0].Propose(&group.Change{Action: group.Join, ID: at.ID, Member: at}, false)
	}
	n := 0
	for ; n < 100 && propose(strings.Repeat("x", reserved/10)+strconv.Itoa(n)) == nil; n++ {
	}
	if n == 0 || n == 100 {
		t.Errorf("%d big decisions on full disks", n)
	}
	time.Sleep(group.Lease) // outlasts the lease that it already had
	r.until("the primary still takes writes", func() bool { return r.writer() == 0 })
	for _, f := range free {
		f()
	}
	r.until("the group decides again", func() bool { return propose("back") == nil })
	for _, m := range r.members {
		r.until("all know", func() bool { return m.State().Find(r.members[1].id).Hostname == "back" })
	}
}
