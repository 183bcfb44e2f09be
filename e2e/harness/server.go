// One running server process: how it is started, awaited and stopped.

package harness

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Patience is how long a test waits for what must come. It only ends what hangs: a busy machine makes tests slower, never red.
// The methods that take a limit raise a lower one to it.
const Patience = 2 * time.Minute

// Server is one server process. Its fields are fixed once it runs.
type Server struct {
	Kind string // "redis" or "memcached"
	Name string // for messages: "ours", "oracle"
	Addr string // what clients dial: host:port, or the path of a unix socket
	Net  string // "tcp" or "unix"
	Port int
	Dir  string // its working directory

	cmd   *exec.Cmd
	began time.Time
	out   *os.File      // what it prints. A file and no pipe: a line is there before anything that the process does next
	done  chan struct{} // closed when the process has ended
	err   error         // how it ended; valid once done is closed
}

// Output collects what other processes print; the exec package writes while tests read.
type Output struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (o *Output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.Write(p)
}

func (o *Output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.String()
}

func subjectIsOracle() bool { return os.Getenv("CACHESRV_SUBJECT") == "oracle" }

// Redis starts the server under test in its redis personality; args are further flags (--name=value).
func Redis(t testing.TB, args ...string) *Server {
	t.Helper()
	if subjectIsOracle() {
		return OracleRedis(t, splitFlags(args)...)
	}
	port := FreePort(t)
	all := append([]string{"--engine=redis", "--port=" + strconv.Itoa(port)}, args...)
	return start(t, "redis", "ours", Bin(t), port, all)
}

// Memcached starts the server under test in its memcached personality.
func Memcached(t testing.TB, args ...string) *Server {
	t.Helper()
	if subjectIsOracle() {
		return OracleMemcached(t, "-o", "no_lru_maintainer,no_lru_crawler")
	}
	port := FreePort(t)
	all := append([]string{"--engine=memcached", "--port=" + strconv.Itoa(port)}, args...)
	return start(t, "memcached", "ours", Bin(t), port, all)
}

// splitFlags turns our --name=value into the original's --name value.
func splitFlags(args []string) []string {
	var out []string
	for _, a := range args {
		name, value, ok := strings.Cut(a, "=")
		out = append(out, name)
		if ok {
			out = append(out, value)
		}
	}
	return out
}

// start runs bin and waits until it answers; the process ends with the test.
func start(t testing.TB, kind, name, bin string, port int, args []string) *Server {
	t.Helper()
	s := &Server{Kind: kind, Name: name, Net: "tcp", Port: port, Dir: t.TempDir()}
	s.Addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	return s.launch(t, bin, args)
}

// launch is start for a Server whose address is already chosen.
func (s *Server) launch(t testing.TB, bin string, args []string) *Server {
	t.Helper()
	if err := s.spawn(bin, args); err != nil {
		t.Fatalf("%s: %v", bin, err)
	}
	t.Cleanup(func() { s.end(t) })
	if err := s.ready(); err != nil {
		t.Fatalf("%s %s %v: %v\n%s", s.Name, bin, args, err, s.Output())
	}
	return s
}

// Start runs any command line as a server of kind that listens on port; it does not wait for an answer.
func Start(t testing.TB, kind, bin string, port int, args ...string) *Server {
	t.Helper()
	return StartIn(t, t.TempDir(), kind, bin, port, args...)
}

// StartIn is Start in a directory that is there, which may be that of an earlier process.
func StartIn(t testing.TB, dir, kind, bin string, port int, args ...string) *Server {
	t.Helper()
	s := &Server{Kind: kind, Name: bin, Net: "tcp", Port: port, Dir: dir}
	s.Addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	if err := s.spawn(bin, args); err != nil {
		t.Fatalf("%s: %v", bin, err)
	}
	t.Cleanup(func() { s.end(t) })
	return s
}

// CleanEnv is the environment without the tests' own variables: the server takes every CACHESRV_ name for a setting.
func CleanEnv() []string {
	return slices.DeleteFunc(os.Environ(), func(e string) bool { return strings.HasPrefix(e, "CACHESRV_") })
}

func (s *Server) spawn(bin string, args []string) error {
	var err error
	if s.out, err = os.CreateTemp("", "cachesrv-output-"); err != nil {
		return err
	}
	if err := os.Remove(s.out.Name()); err != nil { // it goes with who has it open
		return err
	}
	s.done, s.began = make(chan struct{}), time.Now()
	s.cmd = exec.Command(bin, args...)
	s.cmd.Dir = s.Dir
	s.cmd.Env = CleanEnv()
	s.cmd.Stdout, s.cmd.Stderr = s.out, s.out
	s.cmd.WaitDelay = time.Second
	if err := s.cmd.Start(); err != nil {
		return err
	}
	Go(func() { // owner: the Server; ends with the process
		s.err = s.cmd.Wait()
		close(s.done)
	})
	return nil
}

// Go runs f in a goroutine and turns its panic into a message that names it, so that a broken helper does not
// end the test process without a trace of which test it was.
func Go(f func()) {
	go func() {
		defer func() {
			if r := recover(); r != nil {
				fmt.Fprintf(os.Stderr, "harness: panic in a helper goroutine: %v\n", r)
			}
		}()
		f()
	}()
}

// ready waits until the server answers one harmless request.
func (s *Server) ready() error {
	var last error
	if !Poll(Patience, 5*time.Millisecond, func() bool {
		if s.Ended() {
			last = fmt.Errorf("it ended at once: %v", s.err)
			return true
		}
		last = s.ping(2 * time.Second)
		return last == nil
	}) {
		return fmt.Errorf("no answer within %v: %v", Patience, last)
	}
	return last
}

// AwaitReady waits until the server answers, for servers begun by Start.
func (s *Server) AwaitReady(t testing.TB) {
	t.Helper()
	if err := s.ready(); err != nil {
		t.Fatalf("%s: %v\n%s", s.Name, err, s.Output())
	}
}

// ping sends a request that a server answers once it has loaded its data: an error reply (no password given) counts too.
func (s *Server) ping(limit time.Duration) error {
	c, err := net.DialTimeout(s.Net, s.Addr, limit)
	if err != nil {
		return err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(limit))
	ask := "PING\r\n"
	if s.Kind == "memcached" {
		ask = "version\r\n"
	}
	if _, err := c.Write([]byte(ask)); err != nil {
		return err
	}
	var b [64]byte
	n, err := c.Read(b[:])
	if bytes.HasPrefix(b[:n], []byte("-LOADING")) {
		return errors.New("still loading")
	}
	if n > 0 {
		return nil
	}
	return err
}

// Alive fails the test unless the server answers a new connection as it should.
func (s *Server) Alive(t testing.TB) {
	t.Helper()
	select {
	case <-s.done:
		t.Fatalf("%s has ended: %v\n%s", s.Name, s.err, tail(s.Output()))
	default:
	}
	if err := s.ping(Patience); err != nil {
		t.Fatalf("%s does not answer: %v\n%s", s.Name, err, tail(s.Output()))
	}
}

// Pid is the process id.
func (s *Server) Pid() int { return s.cmd.Process.Pid }

// Signal sends sig to the process. After SIGSTOP it returns when that does nothing any more.
func (s *Server) Signal(t testing.TB, sig syscall.Signal) {
	t.Helper()
	if err := s.cmd.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
	if sig == sigStop {
		awaitStill(t, s.Pid())
	}
}

// Wait waits for the process to end and gives its exit status, -1 when a signal ended it.
func (s *Server) Wait(t testing.TB, limit time.Duration) int {
	t.Helper()
	limit = max(limit, Patience)
	select {
	case <-s.done:
	case <-time.After(limit):
		t.Fatalf("%s still runs after %v\n%s", s.Name, limit, tail(s.Output()))
	}
	var exit *exec.ExitError
	if errors.As(s.err, &exit) {
		return exit.ExitCode()
	}
	return 0
}

// Output is everything the process printed so far.
func (s *Server) Output() string {
	text, err := io.ReadAll(io.NewSectionReader(s.out, 0, math.MaxInt64))
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// AwaitOutput waits until the process has printed text.
func (s *Server) AwaitOutput(t testing.TB, text string, limit time.Duration) {
	t.Helper()
	limit = max(limit, Patience)
	if !Poll(limit, 5*time.Millisecond, func() bool { return strings.Contains(s.Output(), text) }) {
		t.Fatalf("%s did not print %q within %v:\n%s", s.Name, text, limit, tail(s.Output()))
	}
}

// end stops the process by its pid, hard if it does not go when asked. A crash that nobody looked at fails the test.
func (s *Server) end(t testing.TB) {
	select {
	case <-s.done:
	default:
		if t.Failed() && s.cmd.Path == build.path && time.Since(s.began) > Patience {
			t.Logf("%s was doing this when the test gave up:\n%s", s.Name, s.halt())
			return
		}
		s.cmd.Process.Signal(syscall.SIGTERM)
		limit := Patience
		if s.Name == "oracle" { // the original now and then hangs on its way out; that is not what is tested
			limit = 5 * time.Second
		}
		select {
		case <-s.done:
		case <-time.After(limit):
			printed := tail(s.Output())
			doing := s.halt()
			if s.Name == "oracle" {
				return
			}
			t.Errorf("%s did not stop within %v of SIGTERM\n%s\n%s", s.Name, limit, printed, doing)
		}
	}
	if out := s.Output(); crashed(out) {
		t.Errorf("%s crashed:\n%s", s.Name, crashText(out))
	}
}

// crashMarks are what a Go process prints when it dies, is about to, or would if nobody had recovered.
var crashMarks = []string{"panic:", "fatal error:", "WARNING: DATA RACE", "unexpected fault address", "goroutine panic", "recovered panic"}

func crashed(out string) bool {
	for _, m := range crashMarks {
		if strings.Contains(out, m) {
			return true
		}
	}
	return false
}

// crashText is the output from the first crash mark on, cut to a readable length.
func crashText(out string) string {
	for _, m := range crashMarks {
		if i := strings.Index(out, m); i >= 0 {
			out = out[i:]
			break
		}
	}
	if len(out) > 4000 {
		out = out[:4000]
	}
	return out
}

// tail is the end of a long output.
func tail(s string) string {
	if len(s) > 3000 {
		return "...\n" + s[len(s)-3000:]
	}
	return s
}

// Ended tells whether the process has.
func (s *Server) Ended() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}
