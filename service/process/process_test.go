//go:build linux

// Starting, finding and stopping processes.

package process

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// program writes a script that writes its PID file like a server. It starts no child, which could outlive it and hold
// its lock.
func program(t *testing.T, then string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\necho $$ > pid\n"+then+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFoundAgain(t *testing.T) {
	dir, log := t.TempDir(), hclog.NewNullLogger()
	if p, err := Find(dir, log); p != nil || err != nil {
		t.Fatalf("%v, %v", p, err)
	}
	p, err := Start(dir, program(t, "exec sleep 1000"), log)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	if _, err := Start(dir, program(t, "exec sleep 1000"), log); !errors.Is(err, ErrRuns) {
		t.Errorf("a second process: %v", err)
	}
	same, err := Find(dir, log)
	if err != nil || same == nil || same.PID != p.PID || !same.Alive() {
		t.Fatalf("%+v, %v", same, err)
	}
	same.Kill()
	if <-p.Ended(); p.Alive() || !strings.Contains(p.How(), "killed") {
		t.Error(p.How())
	}
	if runs, err := Runs(dir); runs || err != nil {
		t.Errorf("%v, %v", runs, err)
	}
}

func TestLastWords(t *testing.T) {
	p, err := Start(t.TempDir(), program(t, "echo the address is taken; exit 3"), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	if how := p.How(); !strings.Contains(how, "exit status 3") || !strings.Contains(how, "the address is taken") {
		t.Error(how)
	}
}

func TestStopIsHeard(t *testing.T) {
	dir := t.TempDir()
	p, err := Start(dir, program(t, "trap 'echo saved > data; exit 0' TERM\ntouch ready\nwhile :; do sleep 0.01; done"), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	for p.Alive() {
		if _, err := os.Stat(filepath.Join(dir, "ready")); err == nil {
			break
		}
	}
	p.Stop(time.Minute)
	if text, err := os.ReadFile(filepath.Join(dir, "data")); err != nil || string(text) != "saved\n" {
		t.Errorf("%q, %v", text, err)
	}
}
