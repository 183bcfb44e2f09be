//go:build linux

package ca

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestServerCertificateFollowsTheCA(t *testing.T) {
	s := &ServerCertificate{Dir: t.TempDir(), Hosts: []string{"", "api.example", "10.0.0.1"}}
	if _, err := s.Get(nil); err == nil {
		t.Fatal("a certificate was issued without a CA")
	}
	for range 2 {
		a := &Authority{Dir: s.Dir, Publish: func(...string) error { return nil }}
		if err := a.Create(); err != nil {
			t.Fatal(err)
		}
		s.checked = time.Time{}
		cert, err := s.Get(nil)
		if err != nil {
			t.Fatal(err)
		}
		roots := x509.NewCertPool()
		roots.AddCert(a.cert)
		for host, valid := range map[string]bool{"api.example": true, "10.0.0.1": true, "other.example": false} {
			if _, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); (err == nil) != valid {
				t.Errorf("%s: %v", host, err)
			}
		}
		if err := os.Remove(filepath.Join(s.Dir, AuthorityFile)); err != nil {
			t.Fatal(err)
		}
	}
}
