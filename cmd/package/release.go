// One release: its version, the program, and the files that go with it.

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/cachesrv/cachesrv/config"
)

// release is what all machines and formats share.
type release struct {
	version, commit string
	profile         string
	program         string // for this machine; it writes the manual too
}

// gitVersion is that of the tag v1.2.3, or else has the commit's time, so that a later build is the higher version.
func gitVersion() string {
	if tag := git("describe", "--tags", "--exact-match", "--match=v[0-9]*"); tag != "" {
		return tag[1:]
	}
	return strings.TrimSuffix(config.Version+"."+git("log", "-1", "--format=%cd", "--date=format-local:%Y%m%d%H%M%S"), ".")
}

// git gives a command's answer, "" outside a clone.
func git(args ...string) string {
	c := exec.Command("git", args...)
	c.Env = append(os.Environ(), "TZ=UTC")
	out, err := c.Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}

// compile makes a program that needs no C library.
func (r *release) compile(path, machine string) error {
	const config = "github.com/cachesrv/cachesrv/config"
	c := exec.Command("go", "build", "-trimpath", "-pgo="+r.profile, "-o", path,
		"-ldflags", fmt.Sprintf("-s -w -X %s.release=%s -X %s.Commit=%s", config, r.version, config, r.commit), "./cmd/cachesrv")
	c.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+machine)
	return run(c)
}

// writeTree writes a tree as /usr has it: the program for a machine, its manual, completion for shells, licenses, and files to start from.
func (r *release) writeTree(tree, machine string) error {
	program := filepath.Join(tree, "bin/cachesrv")
	if machine != runtime.GOARCH {
		if err := r.compile(program, machine); err != nil {
			return err
		}
	} else if err := writeFile(program, 0o755, fileContent(r.program)); err != nil {
		return err
	}
	share := filepath.Join(tree, "share")
	for name, content := range map[string]content{
		"bash-completion/completions/cachesrv":           output(r.program, "completion", "bash"),
		"fish/vendor_completions.d/cachesrv.fish":        output(r.program, "completion", "fish"),
		"zsh/site-functions/_cachesrv":                   output(r.program, "completion", "zsh"),
		"doc/cachesrv/copyright":                         func() ([]byte, error) { return licenses(program) },
		"doc/cachesrv/examples/redis.yaml":               fileContent("cmd/package/files/redis.yaml"),
		"doc/cachesrv/examples/memcached.yaml":           fileContent("cmd/package/files/memcached.yaml"),
		"doc/cachesrv/examples/cachesrv@.service":        fileContent("cmd/package/files/cachesrv@.service"),
		"doc/cachesrv/examples/cachesrv-service.service": fileContent("cmd/package/files/cachesrv-service.service"),
		"doc/cachesrv/examples/cachesrv-caches.service":  fileContent("cmd/package/files/cachesrv-caches.service"),
		"doc/cachesrv/examples/service.env":              fileContent("cmd/package/files/service.env"),
		"doc/cachesrv/examples/cachesrv.logrotate":       fileContent("cmd/package/files/logrotate"),
	} {
		if err := writeFile(filepath.Join(share, name), 0o644, content); err != nil {
			return err
		}
	}
	manual := filepath.Join(share, "man/man1")
	if err := run(exec.Command(r.program, "man", manual)); err != nil {
		return err
	}
	pages, err := filepath.Glob(filepath.Join(manual, "*.1"))
	if err != nil {
		return err
	}
	return run(exec.Command("gzip", append([]string{"-9nf"}, pages...)...))
}

// content is what a file is to hold.
type content func() ([]byte, error)

func fileContent(path string) content { return func() ([]byte, error) { return os.ReadFile(path) } }

func output(program string, args ...string) content { return exec.Command(program, args...).Output }

// writeFile writes a file and the directories above it.
func writeFile(path string, mode os.FileMode, c content) error {
	text, err := c()
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, text, mode)
}
