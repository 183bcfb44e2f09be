// Terraform itself, with Amazon's provider. The task campaign:terraform installs both, with a mirror that TF_CLI_CONFIG_FILE
// names: in the test's network there is nothing to load the provider from. provider_test.go makes the same calls without them.

//go:build terraform

package service

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// terraform is a directory with a configuration.
type terraform struct {
	*service
	dir string
}

func (s *service) terraform(config string) *terraform {
	s.Helper()
	f := &terraform{s, s.TempDir()}
	config = strings.ReplaceAll(config, "http://127.0.0.1:4566", "http://"+s.At)
	if err := os.WriteFile(filepath.Join(f.dir, "main.tf"), []byte(config), 0o600); err != nil {
		s.Fatal(err)
	}
	f.run("init")
	return f
}

// run gives the status, which must be 0 or 2: plan says so that there is something to change.
func (f *terraform) run(args ...string) (status int, out string) {
	f.Helper()
	c := exec.Command("terraform", append(args, "-no-color")...)
	c.Dir = f.dir
	c.Env = append(os.Environ(), "CHECKPOINT_DISABLE=1", "AWS_EC2_METADATA_DISABLED=true", "TF_IN_AUTOMATION=1", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null")
	text, err := c.CombinedOutput()
	var ended *exec.ExitError
	if errors.As(err, &ended) && ended.ExitCode() == 2 {
		return 2, string(text)
	}
	if err != nil {
		f.Fatalf("terraform %s: %v\n%s", args[0], err, text)
	}
	return 0, string(text)
}

// apply makes what the configuration says, and wants the next plan to find nothing to change.
func (f *terraform) apply(vars ...string) {
	f.Helper()
	f.run(append([]string{"apply", "-auto-approve", "-input=false"}, vars...)...)
	if status, out := f.run(append([]string{"plan", "-detailed-exitcode", "-input=false"}, vars...)...); status != 0 {
		f.Errorf("after %v there is still something to change:\n%s", vars, out)
	}
}

func TestTerraform(t *testing.T) {
	s := newService(t)
	config, err := os.ReadFile("testdata/main.tf")
	if err != nil {
		t.Fatal(err)
	}
	f := s.terraform(string(config))
	f.apply()
	f.apply("-var=more=true")
	f.run("destroy", "-auto-approve", "-var=more=true")
	if left := s.servers(); len(left) > 0 {
		t.Errorf("after destroy there are %v", left)
	}
}

// TestTerraformInTheManual runs the example of docs/service.md.
func TestTerraformInTheManual(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(harness.Root(), "docs/service.md"))
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```hcl\n(.*?)```").FindAllStringSubmatch(string(text), -1)
	if len(blocks) != 1 {
		t.Fatalf("docs/service.md has %d blocks of hcl", len(blocks))
	}
	f := newService(t).terraform(blocks[0][1])
	f.apply()
	f.run("destroy", "-auto-approve")
}
