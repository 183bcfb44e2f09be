//go:build linux

// Certificates are replaced before they end.

package service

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
	a := &authority{dir: t.TempDir(), publish: func(...string) error { return nil }}
	ends, err := a.certify(t.TempDir(), "127.0.0.1")
	if err != nil || a.outlives(ends) || a.outlives(time.Time{}) || !a.outlives(time.Now().Add(certLeft/2)) || !a.outlives(time.Now().Add(-time.Hour)) {
		t.Errorf("%s, %v", ends, err)
	}

	// An authority of the operator's own that ends soon: no certificate can be good for longer.
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	own := template("own", certLeft/2)
	own.IsCA, own.BasicConstraintsValid = true, true
	b, dir := &authority{dir: t.TempDir()}, t.TempDir()
	if err := store(filepath.Join(b.dir, authorityFile), filepath.Join(b.dir, authorityKey), own, own, key, key); err != nil {
		t.Fatal(err)
	}
	if ends, err = b.certify(dir, "127.0.0.1"); err != nil || b.outlives(ends) {
		t.Errorf("%s, %v", ends, err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, certFile)); err != nil || !firstCertificate(text).NotAfter.Equal(ends.Truncate(time.Second)) {
		t.Errorf("the certificate in the file does not end at %s: %v", ends, err)
	}
}
