//go:build linux

// Certificates are renewed before they expire.

package ca

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestCertificatesAreReplacedInTime(t *testing.T) {
	a := &Authority{Dir: t.TempDir(), Publish: func(...string) error { return nil }}
	ends, err := a.Issue(t.TempDir(), "127.0.0.1")
	if err != nil || a.ShouldRenew(ends) || a.ShouldRenew(time.Time{}) || !a.ShouldRenew(time.Now().Add(renewBefore/2)) || !a.ShouldRenew(time.Now().Add(-time.Hour)) {
		t.Errorf("%s, %v", ends, err)
	}

	// The operator's CA expires soon, and no certificate can outlast it.
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	own := Template("own", renewBefore/2)
	own.IsCA, own.BasicConstraintsValid = true, true
	b, dir := &Authority{Dir: t.TempDir()}, t.TempDir()
	if err := store(filepath.Join(b.Dir, AuthorityFile), filepath.Join(b.Dir, AuthorityKey), own, own, key, key); err != nil {
		t.Fatal(err)
	}
	if ends, err = b.Issue(dir, "127.0.0.1"); err != nil || b.ShouldRenew(ends) {
		t.Errorf("%s, %v", ends, err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, CertFile)); err != nil || !FirstCertificate(text).NotAfter.Equal(ends.Truncate(time.Second)) {
		t.Errorf("the certificate in the file does not end at %s: %v", ends, err)
	}
}
