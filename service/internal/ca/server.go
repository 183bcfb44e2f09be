//go:build linux

// ServerCertificate: the certificate with which a host serves the API over HTTPS.

package ca

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"sync"
	"time"
)

// serverLife is within the limit that browsers set.
const serverLife = 390 * 24 * time.Hour

// ServerCertificate is issued from the CA files in Dir and kept in memory. It never creates a CA: only the leader may.
type ServerCertificate struct {
	Dir   string
	Hosts []string // names and IP addresses

	mu      sync.Mutex // guards the fields below
	current *tls.Certificate
	checked time.Time
}

// Get implements tls.Config.GetCertificate. The certificate is renewed when it is about to expire or the CA changes.
func (s *ServerCertificate) Get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil && time.Since(s.checked) < time.Second {
		return s.current, nil
	}
	s.checked = time.Now()
	// The CA's two files do not match for a moment while they are replaced.
	if err := s.renew(); err != nil && s.current == nil {
		return nil, fmt.Errorf("cannot use the certificate authority: %w", err)
	}
	return s.current, nil
}

func (s *ServerCertificate) renew() error {
	a := &Authority{Dir: s.Dir}
	if err := a.read(); err != nil {
		return err
	}
	if s.current != nil && bytes.Equal(s.current.Certificate[1], a.cert.Raw) && !a.ShouldRenew(s.current.Leaf.NotAfter) {
		return nil
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	t := leafTemplate(a.cert, serverLife, s.Hosts)
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	der, err := x509.CreateCertificate(rand.Reader, t, a.cert, &key.PublicKey, a.key)
	if err != nil {
		return err
	}
	leaf, err := x509.ParseCertificate(der)
	if err == nil { // the chain includes the CA, which may be an intermediate one
		s.current = &tls.Certificate{Certificate: [][]byte{der, a.cert.Raw}, PrivateKey: key, Leaf: leaf}
	}
	return err
}

// IssueForServer writes a certificate for some hosts and its key into dir, using the existing CA in caDir.
func IssueForServer(caDir, dir string, hosts []string) (ends time.Time, err error) {
	a := &Authority{Dir: caDir}
	if err := a.read(); err != nil {
		return ends, err
	}
	t := leafTemplate(a.cert, serverLife, hosts)
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	return t.NotAfter, issue(dir, t, a.cert, a.key)
}
