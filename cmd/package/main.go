// Command package makes what the server is installed from: a .deb, an .rpm and a tarball for each machine.
//
// Usage, from the top of the repository: go run ./cmd/package [flags]
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// nfpm writes the packages. It is run from the module proxy, so that the server's go.mod does not have its dependencies.
const nfpm = "github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0"

func main() {
	r := &release{commit: git("describe", "--always", "--dirty", "--abbrev=12", "--exclude=*")}
	out := flag.String("out", "bin/packages", "directory that the packages are written to")
	machines := flag.String("arch", "amd64,arm64", "target architectures, as GOARCH names")
	tree := flag.String("tree", "", "only write the binary and its files for this architecture to a directory, laid out as in /usr")
	flag.StringVar(&r.version, "version", gitVersion(), "version of the packages")
	flag.StringVar(&r.profile, "pgo", "cmd/cachesrv/release.pgo", "profile for profile-guided optimization; off builds faster")
	flag.StringVar(&r.program, "program", "", "prebuilt static binary for this architecture to use instead of compiling")
	flag.Parse()
	if err := r.write(*out, *tree, strings.Split(*machines, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

func (r *release) write(out, tree string, machines []string) error {
	work, err := os.MkdirTemp("", "cachesrv-package-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if r.program == "" {
		r.program = filepath.Join(work, "cachesrv")
		if err := r.compile(r.program, runtime.GOARCH); err != nil {
			return err
		}
	}
	if tree != "" {
		return r.writeTree(tree, runtime.GOARCH)
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	for _, machine := range machines {
		if err := r.packages(out, work, machine); err != nil {
			return fmt.Errorf("%s: %w", machine, err)
		}
	}
	return nil
}

// packages writes all formats for one machine.
func (r *release) packages(out, work, machine string) error {
	name := fmt.Sprintf("cachesrv-%s-linux-%s", r.version, machine)
	tree := filepath.Join(work, name)
	if err := r.writeTree(tree, machine); err != nil {
		return err
	}
	for _, format := range []string{"deb", "rpm"} {
		c := exec.Command("go", "run", nfpm, "package", "--config=cmd/package/nfpm.yaml", "--packager="+format, "--target="+out)
		c.Env = append(os.Environ(), "TREE="+tree, "ARCH="+machine, "VERSION="+r.version)
		if err := run(c); err != nil {
			return err
		}
	}
	return run(exec.Command("tar", "--owner=root:0", "--group=root:0", "-czf", filepath.Join(out, name+".tar.gz"), "-C", work, name))
}

// run runs a command and shows what it says.
func run(c *exec.Cmd) error {
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	if err := c.Run(); err != nil {
		return fmt.Errorf("%s: %w", strings.Join(c.Args, " "), err)
	}
	return nil
}
