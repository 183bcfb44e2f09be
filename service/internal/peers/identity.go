//go:build linux

// The key of this service, and the TLS configurations that pin the keys of its peers.

package peers

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// createIdentity generates the key when the first host listens for peers.
func (m *Mesh) createIdentity() error {
	if m.Records.Identities().Rows[records.IdentityID] != nil || len(m.Addresses()) == 0 {
		return nil
	}
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // never fails
	return m.Records.Identities().Put(records.IdentityID, &records.Identity{Seed: seed})
}

func (m *Mesh) privateKey() (ed25519.PrivateKey, error) {
	id := m.Records.Identities().Rows[records.IdentityID]
	if id == nil || len(id.Seed) != ed25519.SeedSize {
		return nil, errors.New("this service has no key for peers")
	}
	return ed25519.NewKeyFromSeed(id.Seed), nil
}

// Fingerprint identifies the key of this service. It is "" if there is none.
func (m *Mesh) Fingerprint() string {
	key, err := m.privateKey()
	if err != nil {
		return ""
	}
	return fingerprint(key.Public().(ed25519.PublicKey))
}

func fingerprint(key ed25519.PublicKey) string {
	sum := sha256.Sum256(key)
	return hex.EncodeToString(sum[:])
}

// peerFingerprint returns the fingerprint of the key that the other side of a connection has presented, or "".
func peerFingerprint(state *tls.ConnectionState) string {
	if state != nil && len(state.PeerCertificates) > 0 {
		if key, is := state.PeerCertificates[0].PublicKey.(ed25519.PublicKey); is {
			return fingerprint(key)
		}
	}
	return ""
}

// regionWithKey returns the paired region that has a fingerprint, or nil.
func (m *Mesh) regionWithKey(fingerprint string) *records.Region {
	for _, r := range m.Records.Regions().Rows {
		if r.Fingerprint == fingerprint {
			return r
		}
	}
	return nil
}

// certificate wraps the key for TLS. Peers look at nothing else in it, so it never expires.
func (m *Mesh) certificate() (*tls.Certificate, error) {
	if cert := m.cert.Load(); cert != nil {
		return cert, nil
	}
	key, err := m.privateKey()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	m.cert.Store(&tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key})
	return m.cert.Load(), nil
}

// serverTLS admits the paired regions, if they know this service by its name.
func (m *Mesh) serverTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, SessionTicketsDisabled: true,
		ClientAuth:     tls.RequireAnyClientCert,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return m.certificate() },
		VerifyConnection: func(state tls.ConnectionState) error {
			if m.regionWithKey(peerFingerprint(&state)) == nil || state.ServerName != m.Region {
				return ErrNotPaired
			}
			return nil
		},
	}
}

// clientTLS accepts only the key of a region.
func (m *Mesh) clientTLS(to *records.Region) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, ServerName: to.Name,
		InsecureSkipVerify:   true, // replaced by VerifyConnection
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return m.certificate() },
		VerifyConnection: func(state tls.ConnectionState) error {
			if got := peerFingerprint(&state); got != to.Fingerprint {
				return fmt.Errorf("the listener has the fingerprint %q, not the paired one", got)
			}
			return nil
		},
	}
}
