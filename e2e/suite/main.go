// The test command behind the Taskfile: runs stages of go test, repeats what failed and what was skipped, and ends with one line per package.

// Command suite runs `go test` over lists of packages, and reports so that the last lines say all: a closing line per package and stage, then every
// skipped test with its reason. With CI=true a skip fails the run.
//
// Usage: suite STAGE... [-- STAGE...]
//
// A test that runs for longer than any should is ended with its package, and the goroutines that it waited for are printed last.
//
// A stage is name=flags and packages, for instance "race=-race ./..."; words like VARIABLE=value before the flags are its environment. Stages run one
// after the other; those behind a -- run at the same time as those before it, since much of each is waiting.
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// event is one line of go test -json.
type event struct {
	Action     string
	Package    string
	ImportPath string
	Test       string
	Output     string
	Elapsed    float64
}

// test names one test of one package.
type test struct{ pkg, name string }

// skip is a test that was left out of a stage, with the line that says so.
type skip struct {
	test test
	line string
}

// report is what a whole run adds up to. ran holds the tests that passed in some stage: one that the race detector's
// stage leaves out and another runs is not skipped.
type report struct {
	mu       sync.Mutex // guards what follows while stages run
	closing  []string
	failures []string // the tests that failed, by name
	stacks   []string // where those were that never ended
	skipped  []skip
	ran      map[test]bool
	took     []timing
	failed   bool
}

// timing is how long a test took, in seconds.
type timing struct {
	line    string
	seconds float64
}

// slowest is how many tests the end of a run names: whoever adds one sees what it costs everybody.
const slowest = 30

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: suite name=\"flags packages\"...")
		os.Exit(2)
	}
	r := report{ran: map[test]bool{}}
	var all sync.WaitGroup
	for _, lane := range lanes(os.Args[1:]) {
		all.Go(func() {
			for _, arg := range lane {
				r.run(arg)
			}
		})
	}
	all.Wait()
	r.print()
	if r.failed {
		os.Exit(1)
	}
}

// lanes parts the arguments at --.
func lanes(args []string) (list [][]string) {
	for {
		end := slices.Index(args, "--")
		if end < 0 {
			return append(list, args)
		}
		list, args = append(list, args[:end]), args[end+1:]
	}
}

// run does a stage as it is on the command line.
func (r *report) run(arg string) {
	name, rest, ok := strings.Cut(arg, "=")
	if !ok {
		r.fail(arg, errors.New("is not name=arguments"))
		return
	}
	fmt.Printf("== %s: go test %s\n", name, rest)
	start := time.Now()
	cpu := r.stage(name, strings.Fields(rest))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closing = append(r.closing, fmt.Sprintf("== %s took %.0f s, and %.0f s of CPU", name, time.Since(start).Seconds(), cpu.Seconds()))
	fmt.Println(r.closing[len(r.closing)-1])
}

// stage runs one go test and takes in its events. It gives the CPU time of all its processes, which says more than the clock on a busy machine.
func (r *report) stage(name string, args []string) (cpu time.Duration) {
	// The compiler and the linker collect garbage less often; the tests run with the default.
	env := append(os.Environ(), "GOGC=400")
	for len(args) > 0 && !strings.HasPrefix(args[0], "-") && strings.Contains(args[0], "=") {
		env, args = append(env, args[0]), args[1:]
	}
	cmd := exec.Command("go", append([]string{"test", "-json", "-exec=env -u GOGC"}, args...)...)
	cmd.Env = env
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		r.fail(name, err)
		return 0
	}
	w := watch{stage: name, running: map[test]time.Time{}}
	ended := make(chan struct{})
	go w.run(cmd.Process.Pid, ended)
	bad := r.read(name, out, &w)
	close(ended)
	if err := cmd.Wait(); err != nil && !bad {
		r.fail(name, err)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

func (r *report) fail(name string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed = true
	r.closing = append(r.closing, fmt.Sprintf("FAIL\t%s\t%v", name, err))
}

// read follows the events of a stage; it says whether a package failed.
func (r *report) read(stage string, out io.Reader, w *watch) (bad bool) {
	output := map[test][]string{}
	lines := bufio.NewReaderSize(out, 1<<20)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return bad
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			fmt.Print(string(line))
			continue
		}
		w.see(&e)
		bad = r.take(stage, &e, output) || bad
	}
}

// take takes one event in; it says whether a package has failed. output is what tests of the stage have printed that have not ended.
func (r *report) take(stage string, e *event, output map[test][]string) (bad bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := test{e.Package, e.Test}
	switch e.Action {
	case "build-output":
		fmt.Print(e.Output)
	case "output":
		output[k] = append(output[k], e.Output)
		if e.Test == "" && strings.Contains(e.Output, ": seed ") {
			fmt.Print(e.Output)
		}
	case "skip":
		if e.Test != "" {
			r.skipped = append(r.skipped, skip{k, fmt.Sprintf("SKIPPED: %s: %s %s: %s", stage, e.Package, e.Test, reason(output[k]))})
		}
		delete(output, k)
	case "fail":
		if e.Test != "" {
			fmt.Print(strings.Join(output[k], ""))
			r.failures = append(r.failures, fmt.Sprintf("FAIL\t%s %s\t(%s)", e.Package, e.Test, stage))
		} else {
			fmt.Print(strings.Join(append(r.unended(stage, e.Package, output), output[k]...), ""))
			bad, r.failed = true, true
			r.close("FAIL", stage, e)
		}
		delete(output, k)
	case "pass":
		r.ran[k] = true
		if e.Test != "" && !strings.Contains(e.Test, "/") {
			r.took = append(r.took, timing{fmt.Sprintf("%6.1fs\t%s %s\t(%s)", e.Elapsed, e.Package, e.Test, stage), e.Elapsed})
		}
		if e.Test == "" {
			r.close("ok  ", stage, e)
		} else if strings.Contains(strings.Join(output[k], ""), ": seed ") {
			fmt.Print(seeds(output[k]))
		}
		delete(output, k)
	}
	return bad
}

// close keeps a package's closing line, in go test's own form.
func (r *report) close(word, stage string, e *event) {
	line := fmt.Sprintf("%s\t%s\t%.3fs", word, e.Package, e.Elapsed)
	fmt.Printf("%s\t(%s)\n", line, stage)
	r.closing = append(r.closing, line+"\t("+stage+")")
}

// unended takes out what the tests of a package have printed that neither passed nor failed: one of them panicked or hung, and go test says nothing more of it.
func (r *report) unended(stage, pkg string, output map[test][]string) (lines []string) {
	for k, o := range output {
		if k.pkg != pkg || k.name == "" {
			continue
		}
		lines = append(lines, o...)
		if !strings.HasPrefix(o[len(o)-1], "=== PAUSE") { // else it was another one's fault
			r.failures = append(r.failures, fmt.Sprintf("FAIL\t%s %s did not end\t(%s)", pkg, k.name, stage))
		}
		text := strings.Join(o, "")
		for l := range strings.Lines(text) {
			if strings.HasPrefix(l, "panic: ") || strings.HasPrefix(l, "fatal error: ") {
				r.stacks = append(r.stacks, l)
			}
		}
		r.stacks = append(r.stacks, harness.Goroutines(text)...)
		delete(output, k)
	}
	return lines
}

// reason is the line in which a test said why it was skipped.
func reason(output []string) string {
	why := ""
	for _, l := range output {
		if l = strings.TrimSpace(l); l != "" && !strings.HasPrefix(l, "=== ") && !strings.HasPrefix(l, "--- ") {
			why = l
		}
	}
	return why
}

// seeds are the lines with which randomised tests can be repeated.
func seeds(output []string) string {
	var b strings.Builder
	for _, l := range output {
		if strings.Contains(l, ": seed ") {
			b.WriteString(l)
		}
	}
	return b.String()
}

// print ends the run.
func (r *report) print() {
	fmt.Println()
	for _, l := range r.closing {
		fmt.Println(l)
	}
	slices.SortFunc(r.took, func(a, b timing) int { return cmp.Compare(b.seconds, a.seconds) })
	fmt.Println("The slowest tests:")
	for _, t := range r.took[:min(len(r.took), slowest)] {
		fmt.Println(t.line)
	}
	for _, l := range append(r.stacks, r.failures...) {
		fmt.Println(l)
	}
	n := 0
	for _, s := range r.skipped {
		if !r.ran[s.test] {
			fmt.Println(s.line)
			n++
		}
	}
	if n == 0 {
		fmt.Println("SKIPPED: nothing")
		return
	}
	fmt.Printf("SKIPPED: %d tests\n", n)
	if os.Getenv("CI") == "true" {
		fmt.Println("FAIL: CI must run every test")
		r.failed = true
	}
}
