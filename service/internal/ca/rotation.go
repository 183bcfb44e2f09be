//go:build linux

// Replacing the certificate authority while the caches keep serving.

package ca

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
)

// The operator puts the next authority into the service's directory under these names. They are removed when it has
// been installed.
const (
	NextAuthorityFile = "ca-next.crt"
	nextAuthorityKey  = "ca-next.key"
)

// Rotate makes the next CA the signing one. The previous CA stays in ca.crt after it, so that replicas trust both while
// the controllers replace the certificates. Installing the same CA again removes the previous one.
func (a *Authority) Rotate(replicate func(bundle, key string) error) error {
	in := func(name string) string { return filepath.Join(a.Dir, name) }
	bundle, err := os.ReadFile(in(NextAuthorityFile))
	if err != nil {
		return err
	}
	key, err := os.ReadFile(in(nextAuthorityKey))
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(bundle, key)
	switch {
	case err != nil:
		return err
	case !pair.Leaf.IsCA:
		return errors.New("not a CA certificate")
	case time.Now().After(pair.Leaf.NotAfter) || time.Now().Before(pair.Leaf.NotBefore):
		return fmt.Errorf("it is valid only from %s to %s", pair.Leaf.NotBefore.Format(time.RFC3339), pair.Leaf.NotAfter.Format(time.RFC3339))
	}
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey) // the file may have other blocks before the key
	if err != nil {
		return err
	}
	key, bundle = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil

	if previous, err := ReadPEM(a.Path()); err == nil && !bytes.Equal(previous, pair.Leaf.Raw) {
		pair.Certificate = append(pair.Certificate, previous)
	}
	for _, der := range pair.Certificate {
		bundle = append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	// First, or the replicated files would overwrite the new ones.
	if err := replicate(string(bundle), string(key)); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cert, a.key = nil, nil
	if err := errors.Join(replacing.File(in(AuthorityKey), string(key), 0o600), replacing.File(in(AuthorityFile), string(bundle), 0o644)); err != nil {
		return err
	}
	return errors.Join(os.Remove(in(NextAuthorityFile)), os.Remove(in(nextAuthorityKey)))
}

// Superseded reports whether a certificate was signed by a CA that has been replaced. cert may be nil.
func (a *Authority) Superseded(cert *x509.Certificate) bool {
	if cert == nil || !datadir.Exists(a.Path()) {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.open() == nil && cert.CheckSignatureFrom(a.cert) != nil
}
