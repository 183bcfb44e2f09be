// Members that authenticate each other by certificate.

package member

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/certs"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/testca"
)

// signed makes keys from a certificate that ca has signed. They accept the certificates of trusts.
func signed(t *testing.T, ca, trusts *testca.CA, leaf testca.Leaf) (*Keys, certs.Files) {
	t.Helper()
	dir := t.TempDir()
	f := certs.Files{CA: filepath.Join(dir, "authority.crt")}
	trusts.WriteTo(f.CA)
	f.Cert, f.Key = testca.Files(t, dir, "member", ca.Issue(leaf))
	keys, err := CertificateKeys(f, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	return keys, f
}

// A member with a certificate from the same CA is accepted. One from another CA is rejected even if it trusts the
// group's, and so is one without a certificate.
func TestMembersWithCertificates(t *testing.T) {
	own, foreign := testca.New(t, "own"), testca.New(t, "foreign")
	r := newRig(t)
	r.keys, _ = signed(t, own, own, testca.Leaf{Name: "first"})
	first := r.add(r.options(false))
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	at := control(&group.Member{Host: first.o.Host, Port: first.o.Port})

	stranger := func(keys *Keys) *Member {
		return &Member{o: Options{Group: "g", Keys: keys, System: first.o.System}, listener: first.listener}
	}
	another, _ := signed(t, foreign, own, testca.Leaf{Name: "stranger"})
	expired, _ := signed(t, own, own, testca.Leaf{Name: "expired", Expired: true})
	secret, err := SecretKeys("g", "a secret")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, want string
		keys       *Keys
	}{
		{"another authority", "unknown certificate authority", another},
		{"an expired certificate", "expired certificate", expired},
		{"a secret", "the other side has another secret", secret},
	} {
		if _, _, err := stranger(c.keys).dial("", at, false, 10*time.Second); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v instead of %q", c.name, err, c.want)
		}
	}

	second := r.options(false)
	second.Keys, _ = signed(t, own, own, testca.Leaf{Name: "second"})
	m := r.add(second)
	r.until("the second is in step", func() bool { return r.inStep(m.id) })
	if n := len(first.State().Members); n != 2 {
		t.Errorf("the group has %d members", n)
	}
}

// TestCertificatesAreReloaded renews a member's certificate while it runs.
func TestCertificatesAreReloaded(t *testing.T) {
	ca := testca.New(t, "own")
	keys, files := signed(t, ca, ca, testca.Leaf{Name: "old", Expired: true})
	// The files may be reloaded between any two calls, so the two sides are compared only before and after the renewal.
	accepting := func() string {
		config, err := keys.Accept.GetConfigForClient(nil)
		if err != nil {
			t.Fatal(err)
		}
		return config.Certificates[0].Leaf.Subject.CommonName
	}
	wantBoth := func(want string) {
		t.Helper()
		cert, err := keys.Dial.GetClientCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		if dials, accepts := cert.Leaf.Subject.CommonName, accepting(); dials != want || accepts != want {
			t.Fatalf("dials with %q and accepts with %q, want %q", dials, accepts, want)
		}
	}
	wantBoth("old")
	testca.Files(t, filepath.Dir(files.Cert), "member", ca.Issue(testca.Leaf{Name: "new"}))
	for end := time.Now().Add(time.Minute); accepting() != "new"; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the old certificate stays")
		}
	}
	wantBoth("new")
}

// A node that derives the seed, as earlier releases do, accepts one that uses the precomputed seed.
func TestOpenSeed(t *testing.T) {
	has, err := seedOf(openCluster, "")
	works, wrong := stretch(openCluster, "")
	if err != nil || wrong != nil || !bytes.Equal(has, works) {
		t.Errorf("%x, %v instead of %x, %v", has, err, works, wrong)
	}
}
