// Rotation of group-secret.

package group

import (
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const secretRetired = "the previous secret is refused from now on"

// The members, the arbiter too, are restarted one at a time with only the new secret in their settings.
func TestSecretRotationByRestarts(t *testing.T) {
	t.Parallel()
	g := newTrio(t, "--group-secret=old", "--save=3600 1")
	if _, err := ask(g.members[g.ready()], "SET", "kept", "yes"); err != nil {
		t.Fatal(err)
	}
	g.more = []string{"--group-secret=new", "--save=3600 1"}
	for i := range g.members {
		g.members[i].Signal(t, syscall.SIGTERM)
		g.again(i)
		g.ready()
	}
	for _, s := range g.members {
		s.AwaitOutput(t, secretRetired, harness.Patience)
	}
	if got, err := ask(g.members[g.ready()], "GET", "kept"); got != "yes" {
		t.Errorf("the key is %v, %v", got, err)
	}
}

// A group without a secret gets one: the arbiter at run time, the servers by restarts.
func TestMemcachedSecretRotation(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.ready()
	if _, err := ask(p.arbiter, "CONFIG", "SET", "group-secret", "new"); err != nil {
		t.Fatal(err)
	}
	p.more = []string{"--group-secret=new"}
	for i, s := range p.servers {
		s.Signal(t, syscall.SIGTERM)
		s.Wait(t, harness.Patience)
		p.start(i, s.Port, s.Dir)
		p.ready()
	}
	for _, s := range append(p.servers[:], p.arbiter) {
		s.AwaitOutput(t, secretRetired, harness.Patience)
	}
}
