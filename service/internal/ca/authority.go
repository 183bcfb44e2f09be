//go:build linux

// Authority: issues the certificates of nodes. Clients verify them with ca.crt.

package ca

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/config/replacing"
)

const (
	AuthorityFile = "ca.crt"
	AuthorityKey  = "ca.key"
	CertFile      = "tls.crt"
	CertKey       = "tls.key"

	AuthorityLife = 20 * 365 * 24 * time.Hour
	certLife      = 10 * 365 * 24 * time.Hour // a node gets a new certificate at each start
	renewBefore   = 30 * 24 * time.Hour       // and when its certificate expires within this time
)

// Authority is created on first use, unless the operator has provided one.
type Authority struct {
	Dir     string
	Publish func(names ...string) error // replicates files to all hosts

	mu          sync.Mutex // guards the fields below
	cert        *x509.Certificate
	key         crypto.Signer
	unpublished bool // the files were created here and are not known to be replicated
}

// Issue writes a certificate and its key for some names and addresses into dir, and returns when it expires.
func (a *Authority) Issue(dir string, hosts ...string) (ends time.Time, err error) {
	cert, signer, err := a.load()
	if err != nil {
		return ends, fmt.Errorf("cannot use the certificate authority: %w", err)
	}
	t := leafTemplate(cert, certLife, hosts)
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	return t.NotAfter, issue(dir, t, cert, signer)
}

// leafTemplate describes a certificate for some names and IP addresses. Empty ones are skipped.
func leafTemplate(by *x509.Certificate, life time.Duration, hosts []string) *x509.Certificate {
	t := Template("cachesrv", life)
	if t.NotAfter.After(by.NotAfter) { // the operator's CA may expire earlier
		t.NotAfter = by.NotAfter
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			t.IPAddresses = append(t.IPAddresses, ip)
		} else if host != "" {
			t.DNSNames = append(t.DNSNames, host)
		}
	}
	return t
}

func issue(dir string, t, by *x509.Certificate, signer crypto.Signer) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	return store(filepath.Join(dir, CertFile), filepath.Join(dir, CertKey), t, by, key, signer)
}

// Create creates the CA ahead of its first use, unless it exists.
func (a *Authority) Create() error {
	_, _, err := a.load()
	return err
}

// ShouldRenew reports whether a certificate expires soon, and a new one would last longer.
func (a *Authority) ShouldRenew(ends time.Time) bool {
	if ends.IsZero() || time.Until(ends) > renewBefore {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.open() == nil && a.cert.NotAfter.After(ends)
}

// FirstCertificate parses the first certificate of a PEM text. It returns nil if there is none.
func FirstCertificate(text []byte) *x509.Certificate {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil
	}
	c, _ := x509.ParseCertificate(block.Bytes) // nil after an error
	return c
}

// Path returns the path of the CA certificate.
func (a *Authority) Path() string { return filepath.Join(a.Dir, AuthorityFile) }

// open loads the CA, or creates it. a.mu is held.
func (a *Authority) open() error {
	if a.cert != nil {
		return nil
	}
	certPath, keyPath := filepath.Join(a.Dir, AuthorityFile), filepath.Join(a.Dir, AuthorityKey)
	if _, err := os.Stat(certPath); errors.Is(err, fs.ErrNotExist) {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return err
		}
		t := Template("cachesrv service", AuthorityLife)
		t.IsCA, t.BasicConstraintsValid, t.KeyUsage = true, true, x509.KeyUsageCertSign
		if err := store(certPath, keyPath, t, t, key, key); err != nil {
			return err
		}
		a.unpublished = true
	}
	return a.read()
}

// read loads the CA from its files. a.mu is held, or a is not shared.
func (a *Authority) read() error {
	certPath, keyPath := a.Path(), filepath.Join(a.Dir, AuthorityKey)
	cert, err := ReadPEM(certPath)
	if err != nil {
		return err
	}
	key, err := ReadPEM(keyPath)
	if err != nil {
		return err
	}
	c, err := x509.ParseCertificate(cert)
	if err != nil {
		return err
	}
	ctl, err := parseKey(key)
	if err != nil {
		return fmt.Errorf("%s: %w", keyPath, err)
	}
	if !c.IsCA {
		return fmt.Errorf("%s is not a CA certificate", certPath)
	}
	a.cert, a.key = c, ctl
	return nil
}

// parseKey parses a private key in any of OpenSSL's formats.
func parseKey(der []byte) (crypto.Signer, error) {
	if ctl, err := x509.ParseECPrivateKey(der); err == nil {
		return ctl, nil
	}
	if ctl, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return ctl, nil
	}
	ctl, err := x509.ParsePKCS8PrivateKey(der)
	if signer, is := ctl.(crypto.Signer); is && err == nil {
		return signer, nil
	}
	return nil, errors.Join(errors.New("not a private key that can sign"), err)
}

func Template(name string, life time.Duration) *x509.Certificate {
	number, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120)) // never fails
	now := time.Now()
	return &x509.Certificate{SerialNumber: number, Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(life), KeyUsage: x509.KeyUsageDigitalSignature}
}

// store signs a certificate and writes it after its key, so that a certificate never exists without one.
func store(certPath, keyPath string, t, by *x509.Certificate, key *ecdsa.PrivateKey, signer crypto.Signer) error {
	cert, err := x509.CreateCertificate(rand.Reader, t, by, &key.PublicKey, signer)
	if err != nil {
		return err
	}
	secret, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return err
	}
	if err := replacing.File(keyPath, string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: secret})), 0o600); err != nil {
		return err
	}
	return replacing.File(certPath, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})), 0o644)
}

func ReadPEM(path string) ([]byte, error) {
	text, err := bom.ReadFile(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s is not a PEM file", path)
	}
	return block.Bytes, nil
}

// load returns the CA's certificate and key once all hosts have them. a.mu is not held while they are replicated.
func (a *Authority) load() (*x509.Certificate, crypto.Signer, error) {
	a.mu.Lock()
	err := a.open()
	cert, key, unpublished := a.cert, a.key, a.unpublished
	a.mu.Unlock()
	if err != nil || !unpublished {
		return cert, key, err
	}
	if err := a.Publish(AuthorityFile, AuthorityKey); err != nil {
		return nil, nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.unpublished = false
	return cert, key, nil
}
