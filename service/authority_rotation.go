//go:build linux

// Replacing the certificate authority while the caches keep serving.

package service

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
)

// The operator puts the next authority into the service's directory under these names. They are removed when it has
// been installed.
const (
	nextAuthorityFile = "ca-next.crt"
	nextAuthorityKey  = "ca-next.key"
)

// watchAuthority installs the next authority when there is one.
func (s *Service) watchAuthority() {
	t := time.NewTicker(time.Second)
	defer t.Stop()
	reported := ""
	for {
		select {
		case <-t.C:
		case <-s.ctx.Done():
			return
		}
		if !exists(filepath.Join(s.options.Dir, nextAuthorityFile)) {
			continue
		}
		if err := s.rotateAuthority(); err == nil {
			reported = ""
			s.log.Info("the certificate authority was replaced: all nodes get new certificates")
		} else if err.Error() != reported {
			reported = err.Error()
			s.log.Error("cannot replace the certificate authority", "file", nextAuthorityFile, "error", err)
		}
	}
}

// rotateAuthority makes the next authority the one that signs. The previous one stays in ca.crt behind it, so that
// replicas trust both while the keepers replace the certificates. Installing the same authority again removes it.
func (s *Service) rotateAuthority() error {
	in := func(name string) string { return filepath.Join(s.options.Dir, name) }
	bundle, err := os.ReadFile(in(nextAuthorityFile))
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
	s.ca.mu.Lock()
	defer s.ca.mu.Unlock()
	if previous, err := readPEM(s.ca.path()); err == nil && !bytes.Equal(previous, pair.Leaf.Raw) {
		pair.Certificate = append(pair.Certificate, previous)
	}
	for _, der := range pair.Certificate {
		bundle = append(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if s.reign != nil { // first, or the files would be overwritten with what the hosts have agreed on
		quotedBundle, _ := json.Marshal(string(bundle)) // a string never fails
		quotedKey, _ := json.Marshal(string(key))
		if err := s.reign.write(row{tableFiles, authorityFile, quotedBundle}, row{tableFiles, authorityKey, quotedKey}); err != nil {
			return err
		}
	}
	s.ca.cert, s.ca.key = nil, nil
	if err := errors.Join(replacing.File(in(authorityKey), string(key), 0o600), replacing.File(in(authorityFile), string(bundle), 0o644)); err != nil {
		return err
	}
	return errors.Join(os.Remove(in(nextAuthorityFile)), os.Remove(in(nextAuthorityKey)))
}

// superseded reports whether a node's certificate was signed by an authority that has been replaced; nil: it has none.
func (a *authority) superseded(cert *x509.Certificate) bool {
	if cert == nil || !exists(a.path()) {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.open() == nil && cert.CheckSignatureFrom(a.cert) != nil
}
