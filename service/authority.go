//go:build linux

// authority: signs the certificates of caches with encryption in transit. Clients need its own, ca.crt.

package service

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
	authorityFile = "ca.crt"
	authorityKey  = "ca.key"
	certFile      = "tls.crt"
	certKey       = "tls.key"

	authorityLife = 20 * 365 * 24 * time.Hour
	certLife      = 10 * 365 * 24 * time.Hour // a server gets a new one at each start
	certLeft      = 30 * 24 * time.Hour       // and when its own is not good for longer than this
)

// authority is made when the first cache needs it, unless the operator has brought one.
type authority struct {
	dir     string
	publish func(names ...string) error // brings files to all hosts

	mu   sync.Mutex // guards what follows
	cert *x509.Certificate
	key  crypto.Signer
}

// certify writes a certificate for a node, which may be found at any address of its cache, and tells until when it is good.
func (a *authority) certify(dir string, addresses ...string) (ends time.Time, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.open(); err != nil {
		return ends, fmt.Errorf("cannot use the certificate authority: %w", err)
	}
	t := template("cachesrv", certLife)
	if t.NotAfter.After(a.cert.NotAfter) { // of an authority that the operator has brought
		t.NotAfter = a.cert.NotAfter
	}
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for _, address := range addresses {
		if ip := net.ParseIP(address); ip != nil {
			t.IPAddresses = append(t.IPAddresses, ip)
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return ends, err
	}
	return t.NotAfter, store(filepath.Join(dir, certFile), filepath.Join(dir, certKey), t, a.cert, key, a.key)
}

// outlives tells whether a certificate ends soon, and a new one would be good for longer.
func (a *authority) outlives(ends time.Time) bool {
	if ends.IsZero() || time.Until(ends) > certLeft {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.open() == nil && a.cert.NotAfter.After(ends)
}

// firstCertificate parses the first one in a text; nil if there is none.
func firstCertificate(text []byte) *x509.Certificate {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil
	}
	c, _ := x509.ParseCertificate(block.Bytes) // nil after an error
	return c
}

// path is what clients need to know the servers.
func (a *authority) path() string { return filepath.Join(a.dir, authorityFile) }

// open reads the authority, or makes it. a.mu is held.
func (a *authority) open() error {
	if a.cert != nil {
		return nil
	}
	certPath, keyPath := filepath.Join(a.dir, authorityFile), filepath.Join(a.dir, authorityKey)
	if _, err := os.Stat(certPath); errors.Is(err, fs.ErrNotExist) {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return err
		}
		t := template("cachesrv service", authorityLife)
		t.IsCA, t.BasicConstraintsValid, t.KeyUsage = true, true, x509.KeyUsageCertSign
		if err := store(certPath, keyPath, t, t, key, key); err != nil {
			return err
		}
		if err := a.publish(authorityFile, authorityKey); err != nil {
			return err
		}
	}
	cert, err := readPEM(certPath)
	if err != nil {
		return err
	}
	key, err := readPEM(keyPath)
	if err != nil {
		return err
	}
	c, err := x509.ParseCertificate(cert)
	if err != nil {
		return err
	}
	k, err := parseKey(key)
	if err != nil {
		return fmt.Errorf("%s: %w", keyPath, err)
	}
	if !c.IsCA {
		return fmt.Errorf("%s is not a CA certificate", certPath)
	}
	a.cert, a.key = c, k
	return nil
}

// parseKey reads a key as openssl writes it, in any of its forms.
func parseKey(der []byte) (crypto.Signer, error) {
	if k, err := x509.ParseECPrivateKey(der); err == nil {
		return k, nil
	}
	if k, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return k, nil
	}
	k, err := x509.ParsePKCS8PrivateKey(der)
	if signer, is := k.(crypto.Signer); is && err == nil {
		return signer, nil
	}
	return nil, errors.Join(errors.New("not a private key that can sign"), err)
}

func template(name string, life time.Duration) *x509.Certificate {
	number, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120)) // never fails
	now := time.Now()
	return &x509.Certificate{SerialNumber: number, Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(life), KeyUsage: x509.KeyUsageDigitalSignature}
}

// store signs a certificate and writes it, the key first: a certificate that is there has its key.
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

func readPEM(path string) ([]byte, error) {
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
