// The restrictions of service units that the program has to start under unchanged, as seccomp filters. They need no systemd.

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"unsafe"

	"github.com/bradfitz/gomemcache/memcache"
	"github.com/redis/go-redis/v9"
	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// underFilter names the filter that a test process puts over itself before it becomes the program.
const underFilter = "_CACHESRV_TEST_FILTER"

func init() {
	name := os.Getenv(underFilter)
	if name == "" {
		return
	}
	os.Unsetenv(underFilter)
	err := putFilter(filters[name])
	if err == nil {
		// The runtime of the program begins under it too.
		err = syscall.Exec("/proc/self/exe", os.Args, os.Environ())
	}
	fmt.Fprintln(os.Stderr, "no filter:", err)
	os.Exit(77)
}

var filters = map[string][]unix.SockFilter{
	"redis-server.service": debianRedisUnit(),
	"plain directory":      failing(map[uint32]syscall.Errno{unix.SYS_FSYNC: syscall.EINVAL, unix.SYS_FLOCK: syscall.ENOLCK}),
	"no locks":             failing(map[uint32]syscall.Errno{unix.SYS_FLOCK: syscall.ENOLCK}),
	"no io_uring":          failing(map[uint32]syscall.Errno{unix.SYS_IO_URING_SETUP: syscall.EPERM}), // Docker's own
	"no trying":            {load(callNumber), unless(unix.SYS_IO_URING_SETUP, 1), answer(unix.SECCOMP_RET_KILL_PROCESS), answer(unix.SECCOMP_RET_ALLOW)},
	"enter fails":          failing(map[uint32]syscall.Errno{unix.SYS_IO_URING_ENTER: syscall.EPERM}),
	"enter kills":          {load(callNumber), unless(unix.SYS_IO_URING_ENTER, 1), answer(unix.SECCOMP_RET_KILL_PROCESS), answer(unix.SECCOMP_RET_ALLOW)},
}

// Offsets in what a filter is asked about.
const (
	callNumber  = 0
	callMachine = 4
	callFirst   = 16 // arguments, 8 bytes each
)

func load(at uint32) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: at}
}

func answer(what uint32) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: what}
}

// unless skips so many instructions when the loaded word is another.
func unless(word uint32, skip uint8) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: word, Jf: skip}
}

func fails(with syscall.Errno) uint32 { return unix.SECCOMP_RET_ERRNO | uint32(with) }

// ofMask answers a call with EPERM whose third argument has all bits of a mask.
func ofMask(call, mask uint32) []unix.SockFilter {
	return []unix.SockFilter{
		unless(call, 5),
		load(callFirst + 2*8),
		{Code: unix.BPF_ALU | unix.BPF_AND | unix.BPF_K, K: mask},
		unless(mask, 1),
		answer(fails(syscall.EPERM)),
		answer(unix.SECCOMP_RET_ALLOW),
	}
}

// debianRedisUnit is what redis-server.service of Debian 12 lets through: SystemCallFilter=@system-service without @privileged and @resources, at whose others the kernel
// ends the process, and MemoryDenyWriteExecute, RestrictAddressFamilies, RestrictNamespaces and SystemCallArchitectures as far as they are filters.
func debianRedisUnit() []unix.SockFilter {
	f := []unix.SockFilter{
		load(callMachine), {Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.AUDIT_ARCH_X86_64, Jt: 1}, answer(unix.SECCOMP_RET_KILL_PROCESS),
		load(callNumber),
		unless(unix.SYS_CLONE3, 1), answer(fails(syscall.ENOSYS)),
		unless(unix.SYS_SOCKET, 8), load(callFirst),
		unless(unix.AF_UNIX, 1), answer(unix.SECCOMP_RET_ALLOW),
		unless(unix.AF_INET, 1), answer(unix.SECCOMP_RET_ALLOW),
		unless(unix.AF_INET6, 1), answer(unix.SECCOMP_RET_ALLOW),
		answer(fails(syscall.EAFNOSUPPORT)),
	}
	f = append(f, ofMask(unix.SYS_MMAP, unix.PROT_WRITE|unix.PROT_EXEC)...)
	f = append(f, ofMask(unix.SYS_MPROTECT, unix.PROT_EXEC)...)
	for _, call := range unitCalls {
		f = append(f, unless(call, 1), answer(unix.SECCOMP_RET_ALLOW))
	}
	return append(f, answer(unix.SECCOMP_RET_KILL_PROCESS))
}

// failing lets everything through but some calls, which fail: a file system that does not know them. Go syncs files by another call than directories.
func failing(calls map[uint32]syscall.Errno) []unix.SockFilter {
	f := []unix.SockFilter{load(callNumber)}
	for call, errno := range calls {
		f = append(f, unless(call, 1), answer(fails(errno)))
	}
	return append(f, answer(unix.SECCOMP_RET_ALLOW))
}

// under runs the program under a filter.
func under(t *testing.T, filter, name string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := program(t, name, args...)
	cmd.Env = append(cmd.Env, underFilter+"="+filter)
	return cmd
}

// patientClient is one to whom a busy machine may be slow.
func patientClient(o redis.Options) *redis.Client {
	o.DialTimeout, o.ReadTimeout, o.WriteTimeout = harness.Patience, harness.Patience, harness.Patience
	return redis.NewClient(&o)
}

// TestDebiansRedisUnit starts the program as redis-server.service of Debian 12 does, has it save, rewrite its log and its configuration, and load.
func TestDebiansRedisUnit(t *testing.T) {
	dir := t.TempDir()
	conf := filepath.Join(dir, "redis.conf")
	port := freePort(t)
	text := "bind 127.0.0.1 -::1\ndaemonize yes\nport " + port + "\nunixsocket " + filepath.Join(dir, "s") + "\npidfile " + filepath.Join(dir, "redis.pid") +
		"\ndir " + dir + "\nsave 900 1\nappendonly yes\n"
	if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for start := range 2 {
		systemd := newListener(t)
		cmd := under(t, "redis-server.service", "redis-server", conf, "--supervised", "systemd", "--daemonize", "no")
		cmd.Env = append(cmd.Env, notifySocket+"="+systemd.name, "INVOCATION_ID=0")
		log := running(t, cmd)
		systemd.until(t, "READY=1")
		c := patientClient(redis.Options{Addr: "127.0.0.1:" + port})
		defer c.Close()
		ctx := t.Context()
		if n := c.Exists(ctx, "k").Val(); n != int64(start) {
			t.Errorf("start %d has %d keys", start, n)
		}
		for _, words := range [][]any{
			{"set", "k", "v"}, {"save"}, {"bgrewriteaof"}, {"config", "set", "timeout", "100"}, {"config", "rewrite"}, {"script", "load", "return 1"},
		} {
			if err := c.Do(ctx, words...).Err(); err != nil {
				t.Errorf("%v: %v", words, err)
			}
		}
		until(t, log, "Background AOF rewrite finished successfully")
		if err := c.Do(ctx, "bgsave", "schedule").Err(); err != nil { // the rewrite may still be tidying up
			t.Fatal(err)
		}
		until(t, log, "Background saving terminated with success")
		signalTo(t, cmd.Process, syscall.SIGTERM)
		systemd.until(t, "STOPPING=1")
		if err := cmd.Wait(); err != nil {
			t.Fatalf("start %d: %v", start, err)
		}
	}
}

// TestPriorityUnderAFilter: a filter that does not mind is no reason to save at full priority. What ends the process for trying is TestDebiansRedisUnit's.
func TestPriorityUnderAFilter(t *testing.T) {
	cmd := under(t, "no locks", "cachesrv", "--port=0", "--unixsocket=s", "--rdb-key-save-delay=100000")
	cmd.Env = append(cmd.Env, "INVOCATION_ID=")
	log := running(t, cmd)
	c := patientClient(redis.Options{Network: "unix", Addr: filepath.Join(cmd.Dir, "s")})
	defer c.Close()
	for i := range 100 { // ten seconds of saving, which nobody waits for
		c.Set(t.Context(), strconv.Itoa(i), "v", 0)
	}
	if err := c.BgSave(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}
	until(t, log, "Background saving started")
	for lowest := 0; lowest != 10; {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", cmd.Process.Pid))
		if err != nil || len(threads) == 0 {
			t.Fatal("no thread", err)
		}
		for _, thread := range threads {
			stat, _ := os.ReadFile(thread)
			_, rest, _ := strings.Cut(string(stat), ") ")
			if fields := strings.Fields(rest); len(fields) > 16 {
				nice, _ := strconv.Atoi(fields[16])
				lowest = max(lowest, nice)
			}
		}
		if c.Info(t.Context(), "persistence").Val() != "" && !strings.Contains(c.Info(t.Context(), "persistence").Val(), "rdb_bgsave_in_progress:1") {
			t.Fatal("it was saved at full priority")
		}
	}
}

// TestWithoutIOUring: a busy server that finds it refused says so once and goes on, also where trying would end the process.
func TestWithoutIOUring(t *testing.T) {
	for filter, why := range map[string]string{
		"no io_uring": "operation not permitted", "no trying": "blocked by a seccomp filter",
		"enter fails": "operation not permitted", "enter kills": "blocked by a seccomp filter",
	} {
		t.Run(filter, func(t *testing.T) {
			cmd := under(t, filter, "cachesrv", "--port=0", "--unixsocket=s")
			log := running(t, cmd)
			var clients sync.WaitGroup
			over := make(chan struct{})
			for range 20 {
				clients.Go(func() {
					if err := floodWithPings(filepath.Join(cmd.Dir, "s"), over); err != nil {
						t.Error(err)
					}
				})
			}
			if line := until(t, log, "io_uring is unavailable"); !strings.Contains(line, why) {
				t.Errorf("the reason is missing: %s", line)
			}
			close(over)
			clients.Wait()
		})
	}
}

// floodWithPings sends pipelines of PING until over is closed. It uses no client library, because the server tries
// io_uring only while it is slower than its clients.
func floodWithPings(socket string, over <-chan struct{}) error {
	c, err := net.Dial("unix", socket)
	if err != nil {
		return err
	}
	defer c.Close()
	pings, pongs := bytes.Repeat([]byte("PING\r\n"), 100), bytes.Repeat([]byte("+PONG\r\n"), 100)
	got := make([]byte, len(pongs))
	for {
		if _, err := c.Write(pings); err != nil {
			return err
		}
		if _, err := io.ReadFull(c, got); err != nil {
			return err
		}
		if !bytes.Equal(got, pongs) {
			return fmt.Errorf("replies to PING: %q", got)
		}
		select {
		case <-over:
			return nil
		default:
		}
	}
}

// TestDirectoriesThatLackSomething: one warning for each lack, and everything else as it is elsewhere.
func TestDirectoriesThatLackSomething(t *testing.T) {
	port := freePort(t)
	dir := t.TempDir()
	for start := range 2 {
		cmd := under(t, "plain directory", "cachesrv", "--port="+port, "--dir="+dir, "--appendonly=yes", "--save=900 1")
		log := running(t, cmd)
		c := patientClient(redis.Options{Addr: "127.0.0.1:" + port})
		defer c.Close()
		if n := c.Exists(t.Context(), "k").Val(); n != int64(start) {
			t.Errorf("start %d has %d keys", start, n)
		}
		if err := errors.Join(c.Set(t.Context(), "k", "v", 0).Err(), c.Save(t.Context()).Err()); err != nil {
			t.Error(err)
		}
		signalTo(t, cmd.Process, syscall.SIGTERM)
		rest, _ := io.ReadAll(log)
		if err := cmd.Wait(); err != nil {
			t.Fatalf("start %d: %v\n%s", start, err, rest)
		}
	}
	for start := range 2 {
		cmd := under(t, "no locks", "memcached", "-p", port, "-l", "127.0.0.1", "-u", "root", "-e", filepath.Join(dir, "memory"))
		log := running(t, cmd)
		c := memcache.New("127.0.0.1:" + port)
		c.Timeout = harness.Patience
		defer c.Close()
		if _, err := c.Get("k"); (err == nil) != (start == 1) {
			t.Errorf("start %d: %v", start, err)
		}
		if err := c.Set(&memcache.Item{Key: "k", Value: []byte("v")}); err != nil {
			t.Error(err)
		}
		signalTo(t, cmd.Process, syscall.SIGTERM)
		rest, _ := io.ReadAll(log)
		if err := cmd.Wait(); err != nil {
			t.Fatalf("start %d: %v\n%s", start, err, rest)
		}
	}
}

// putFilter puts a filter over all threads of this process, for good.
func putFilter(f []unix.SockFilter) error {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	all := unix.SockFprog{Len: uint16(len(f)), Filter: &f[0]}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&all))); errno != 0 {
		return errno
	}
	return nil
}

// unitCalls are the system calls of the unit that x86-64 has.
var unitCalls = []uint32{
	unix.SYS_ACCEPT, unix.SYS_ACCEPT4, unix.SYS_ACCESS, unix.SYS_ADD_KEY, unix.SYS_ALARM, unix.SYS_ARCH_PRCTL, unix.SYS_BIND, unix.SYS_BRK, unix.SYS_CAPGET,
	unix.SYS_CHDIR, unix.SYS_CHMOD, unix.SYS_CLOCK_GETRES, unix.SYS_CLOCK_GETTIME, unix.SYS_CLOCK_NANOSLEEP, unix.SYS_CLONE, unix.SYS_CLONE3, unix.SYS_CLOSE,
	unix.SYS_CLOSE_RANGE, unix.SYS_CONNECT, unix.SYS_COPY_FILE_RANGE, unix.SYS_CREAT, unix.SYS_DUP, unix.SYS_DUP2, unix.SYS_DUP3, unix.SYS_EPOLL_CREATE,
	unix.SYS_EPOLL_CREATE1, unix.SYS_EPOLL_CTL, unix.SYS_EPOLL_CTL_OLD, unix.SYS_EPOLL_PWAIT, unix.SYS_EPOLL_PWAIT2, unix.SYS_EPOLL_WAIT, unix.SYS_EPOLL_WAIT_OLD,
	unix.SYS_EVENTFD, unix.SYS_EVENTFD2, unix.SYS_EXECVE, unix.SYS_EXECVEAT, unix.SYS_EXIT, unix.SYS_EXIT_GROUP, unix.SYS_FACCESSAT, unix.SYS_FACCESSAT2,
	unix.SYS_FADVISE64, unix.SYS_FALLOCATE, unix.SYS_FCHDIR, unix.SYS_FCHMOD, unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2, unix.SYS_FCNTL, unix.SYS_FDATASYNC,
	unix.SYS_FGETXATTR, unix.SYS_FLISTXATTR, unix.SYS_FLOCK, unix.SYS_FORK, unix.SYS_FREMOVEXATTR, unix.SYS_FSETXATTR, unix.SYS_FSTAT, unix.SYS_FSTATFS,
	unix.SYS_FSYNC, unix.SYS_FTRUNCATE, unix.SYS_FUTEX, unix.SYS_FUTEX_WAITV, unix.SYS_FUTIMESAT, unix.SYS_GET_MEMPOLICY, unix.SYS_GET_ROBUST_LIST,
	unix.SYS_GET_THREAD_AREA, unix.SYS_GETCPU, unix.SYS_GETCWD, unix.SYS_GETDENTS, unix.SYS_GETDENTS64, unix.SYS_GETEGID, unix.SYS_GETEUID, unix.SYS_GETGID,
	unix.SYS_GETGROUPS, unix.SYS_GETITIMER, unix.SYS_GETPEERNAME, unix.SYS_GETPGID, unix.SYS_GETPGRP, unix.SYS_GETPID, unix.SYS_GETPPID, unix.SYS_GETPRIORITY,
	unix.SYS_GETRANDOM, unix.SYS_GETRESGID, unix.SYS_GETRESUID, unix.SYS_GETRLIMIT, unix.SYS_GETRUSAGE, unix.SYS_GETSID, unix.SYS_GETSOCKNAME, unix.SYS_GETSOCKOPT,
	unix.SYS_GETTID, unix.SYS_GETTIMEOFDAY, unix.SYS_GETUID, unix.SYS_GETXATTR, unix.SYS_INOTIFY_ADD_WATCH, unix.SYS_INOTIFY_INIT, unix.SYS_INOTIFY_INIT1,
	unix.SYS_INOTIFY_RM_WATCH, unix.SYS_IO_CANCEL, unix.SYS_IO_DESTROY, unix.SYS_IO_GETEVENTS, unix.SYS_IO_PGETEVENTS, unix.SYS_IO_SETUP, unix.SYS_IO_SUBMIT,
	unix.SYS_IO_URING_ENTER, unix.SYS_IO_URING_REGISTER, unix.SYS_IO_URING_SETUP, unix.SYS_IOCTL, unix.SYS_IOPRIO_GET, unix.SYS_KCMP, unix.SYS_KEYCTL, unix.SYS_KILL,
	unix.SYS_LGETXATTR, unix.SYS_LINK, unix.SYS_LINKAT, unix.SYS_LISTEN, unix.SYS_LISTXATTR, unix.SYS_LLISTXATTR, unix.SYS_LREMOVEXATTR, unix.SYS_LSEEK,
	unix.SYS_LSETXATTR, unix.SYS_LSTAT, unix.SYS_MADVISE, unix.SYS_MEMBARRIER, unix.SYS_MEMFD_CREATE, unix.SYS_MKDIR, unix.SYS_MKDIRAT, unix.SYS_MKNOD,
	unix.SYS_MKNODAT, unix.SYS_MLOCK, unix.SYS_MLOCK2, unix.SYS_MLOCKALL, unix.SYS_MMAP, unix.SYS_MPROTECT, unix.SYS_MQ_GETSETATTR, unix.SYS_MQ_NOTIFY,
	unix.SYS_MQ_OPEN, unix.SYS_MQ_TIMEDRECEIVE, unix.SYS_MQ_TIMEDSEND, unix.SYS_MQ_UNLINK, unix.SYS_MREMAP, unix.SYS_MSGCTL, unix.SYS_MSGGET, unix.SYS_MSGRCV,
	unix.SYS_MSGSND, unix.SYS_MSYNC, unix.SYS_MUNLOCK, unix.SYS_MUNLOCKALL, unix.SYS_MUNMAP, unix.SYS_NAME_TO_HANDLE_AT, unix.SYS_NANOSLEEP, unix.SYS_NEWFSTATAT,
	unix.SYS_OPEN, unix.SYS_OPENAT, unix.SYS_OPENAT2, unix.SYS_PAUSE, unix.SYS_PERSONALITY, unix.SYS_PIDFD_OPEN, unix.SYS_PIDFD_SEND_SIGNAL, unix.SYS_PIPE,
	unix.SYS_PIPE2, unix.SYS_POLL, unix.SYS_PPOLL, unix.SYS_PRCTL, unix.SYS_PREAD64, unix.SYS_PREADV, unix.SYS_PREADV2, unix.SYS_PRLIMIT64, unix.SYS_PROCESS_MADVISE,
	unix.SYS_PROCESS_VM_READV, unix.SYS_PROCESS_VM_WRITEV, unix.SYS_PSELECT6, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2, unix.SYS_READ,
	unix.SYS_READAHEAD, unix.SYS_READLINK, unix.SYS_READLINKAT, unix.SYS_READV, unix.SYS_RECVFROM, unix.SYS_RECVMMSG, unix.SYS_RECVMSG, unix.SYS_REMAP_FILE_PAGES,
	unix.SYS_REMOVEXATTR, unix.SYS_RENAME, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_REQUEST_KEY, unix.SYS_RESTART_SYSCALL, unix.SYS_RMDIR, unix.SYS_RSEQ,
	unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPENDING, unix.SYS_RT_SIGPROCMASK, unix.SYS_RT_SIGQUEUEINFO, unix.SYS_RT_SIGRETURN, unix.SYS_RT_SIGSUSPEND,
	unix.SYS_RT_SIGTIMEDWAIT, unix.SYS_RT_TGSIGQUEUEINFO, unix.SYS_SCHED_GET_PRIORITY_MAX, unix.SYS_SCHED_GET_PRIORITY_MIN, unix.SYS_SCHED_GETAFFINITY,
	unix.SYS_SCHED_GETATTR, unix.SYS_SCHED_GETPARAM, unix.SYS_SCHED_GETSCHEDULER, unix.SYS_SCHED_RR_GET_INTERVAL, unix.SYS_SCHED_YIELD, unix.SYS_SELECT,
	unix.SYS_SEMCTL, unix.SYS_SEMGET, unix.SYS_SEMOP, unix.SYS_SEMTIMEDOP, unix.SYS_SENDFILE, unix.SYS_SENDMMSG, unix.SYS_SENDMSG, unix.SYS_SENDTO,
	unix.SYS_SET_ROBUST_LIST, unix.SYS_SET_THREAD_AREA, unix.SYS_SET_TID_ADDRESS, unix.SYS_SETFSGID, unix.SYS_SETGID, unix.SYS_SETITIMER, unix.SYS_SETNS,
	unix.SYS_SETPGID, unix.SYS_SETREGID, unix.SYS_SETRESGID, unix.SYS_SETSID, unix.SYS_SETSOCKOPT, unix.SYS_SETXATTR, unix.SYS_SHMAT, unix.SYS_SHMCTL, unix.SYS_SHMDT,
	unix.SYS_SHMGET, unix.SYS_SHUTDOWN, unix.SYS_SIGALTSTACK, unix.SYS_SIGNALFD, unix.SYS_SIGNALFD4, unix.SYS_SOCKET, unix.SYS_SOCKETPAIR, unix.SYS_SPLICE,
	unix.SYS_STAT, unix.SYS_STATFS, unix.SYS_STATX, unix.SYS_SYMLINK, unix.SYS_SYMLINKAT, unix.SYS_SYNC, unix.SYS_SYNC_FILE_RANGE, unix.SYS_SYNCFS, unix.SYS_SYSINFO,
	unix.SYS_TEE, unix.SYS_TGKILL, unix.SYS_TIME, unix.SYS_TIMER_CREATE, unix.SYS_TIMER_DELETE, unix.SYS_TIMER_GETOVERRUN, unix.SYS_TIMER_GETTIME,
	unix.SYS_TIMER_SETTIME, unix.SYS_TIMERFD_CREATE, unix.SYS_TIMERFD_GETTIME, unix.SYS_TIMERFD_SETTIME, unix.SYS_TIMES, unix.SYS_TKILL, unix.SYS_TRUNCATE,
	unix.SYS_UMASK, unix.SYS_UNAME, unix.SYS_UNLINK, unix.SYS_UNLINKAT, unix.SYS_UNSHARE, unix.SYS_URETPROBE, unix.SYS_USERFAULTFD, unix.SYS_UTIME, unix.SYS_UTIMENSAT,
	unix.SYS_UTIMES, unix.SYS_VFORK, unix.SYS_VMSPLICE, unix.SYS_WAIT4, unix.SYS_WAITID, unix.SYS_WRITE, unix.SYS_WRITEV,
}
