// keyring: authentication with several secrets at once, so that a secret can be replaced one member at a time.
//
// Each secret yields an Ed25519 key. A member runs the TLS handshake with a random key of its own and presents one
// certificate for that key per secret, signed with the secret's key. The peer accepts it if it holds any of the signing
// keys, so two members connect whenever they share a secret. The handshake key must not be one of the secrets' keys:
// an attacker who knows a retired secret could then replay the certificate that the new secret signed for it.
//
// Legacy peers, of releases that have only one secret, require the handshake key to be the secret's key. They get a
// self-signed certificate of that key, and theirs passes the same check as any other.

package member

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// keyringProtocol is the ALPN name by which a client shows that it is not a legacy peer. A server shows it by naming a
// certificate authority in its certificate request.
const keyringProtocol = "cachesrv-keyring/1"

// The serial number of a certificate shows the peer whether it can rely on the signing key. Legacy peers always use 1.
const (
	serialSettled   = 1 // the secret is configured, and its key survives a restart
	serialUnsettled = 2 // it is a previous secret, or its key has not been stored yet
)

// maxKeys bounds the keys of a member, and so the signatures that an unauthenticated peer can have it verify.
const maxKeys = 10

// secrets are the settings of a keyring.
type secrets struct {
	primary   string
	alternate string // "": none
	grace     bool   // previous secrets are accepted until they are retired
}

// secretKey is the key of one secret. It is stored as JSON.
type secretKey struct {
	Seed []byte
	// LocalOnly marks the key of the empty secret on a control port that only this machine could reach. The key is
	// public knowledge, so it must not admit other machines after a restart with a wider bind.
	LocalOnly bool `json:",omitempty"`
}

// keySet is an immutable snapshot of a keyring.
type keySet struct {
	from       secrets
	keys       []secretKey // the primary one, the alternate one if any, then previous ones from newest to oldest
	configured int         // how many of them come from the settings
	stored     bool        // the member's directory is up to date

	public []ed25519.PublicKey // parallel to keys
	legacy []tls.Certificate   // parallel to keys
	chain  tls.Certificate     // the handshake key with one certificate per key
	marker *x509.CertPool      // see keyringProtocol
}

// previous returns the keys that are no longer configured.
func (s *keySet) previous() []secretKey { return s.keys[s.configured:] }

// keyring holds the keys of one member. Its methods may be called from any goroutine.
type keyring struct {
	group  string
	local  bool // only this machine can reach the control port
	source func() secrets
	own    ed25519.PrivateKey // the handshake key

	legacyKey  atomic.Pointer[ed25519.PublicKey] // the key that a legacy peer presented last
	legacyTurn atomic.Uint32                     // without one, the keys are tried in turn

	mu  sync.Mutex // guards set; never held during I/O
	set *keySet
}

func newKeyring(group string, local bool, source func() secrets) (*keyring, error) {
	_, own, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	r := &keyring{group: group, local: local, source: source, own: own}
	return r, r.replace(source(), nil, false)
}

// current returns the keys for the settings as they are now.
func (r *keyring) current() (*keySet, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.source()
	if now.primary == "" { // clearing a password must not open the control port of a running member
		now.primary = r.set.from.primary
	}
	if now != r.set.from {
		if err := r.replace(now, r.set.keys, false); err != nil {
			return nil, err
		}
	}
	return r.set, nil
}

// restore adds the keys that the member had before its restart.
func (r *keyring) restore(keys []secretKey) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.replace(r.set.from, slices.Concat(r.set.keys, keys), false)
}

// markStored records that a set is on disk, unless it has been replaced since.
func (r *keyring) markStored(set *keySet) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.set != set {
		return nil
	}
	return r.replace(set.from, set.keys, true)
}

// retire drops the previous keys of a set, unless it has been replaced since.
func (r *keyring) retire(set *keySet) (done bool, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.set != set {
		return false, nil
	}
	err = r.replace(set.from, nil, false)
	return err == nil, err
}

// replace builds the set of some secrets and earlier keys. The caller holds mu, or has the only reference.
func (r *keyring) replace(from secrets, earlier []secretKey, stored bool) error {
	s := &keySet{from: from, stored: stored, chain: tls.Certificate{PrivateKey: r.own}, marker: x509.NewCertPool()}
	add := func(k secretKey) {
		if !slices.ContainsFunc(s.keys, func(o secretKey) bool { return bytes.Equal(o.Seed, k.Seed) }) {
			s.keys = append(s.keys, k)
		}
	}
	configured := []string{from.primary}
	if from.alternate != "" {
		configured = append(configured, from.alternate)
	}
	for _, secret := range configured {
		seed, err := seedOf(r.group, secret)
		if err != nil {
			return err
		}
		add(secretKey{Seed: seed, LocalOnly: secret == "" && r.local})
	}
	s.configured = len(s.keys)
	if from.grace {
		for _, k := range earlier {
			add(k)
		}
	}
	if n := len(s.keys); n > maxKeys { // the oldest stays: it is the one of a member that has missed every change
		s.keys = slices.Delete(s.keys, maxKeys-1, n-1)
	}
	if err := s.sign(r.own.Public().(ed25519.PublicKey)); err != nil {
		return err
	}
	r.set = s
	return nil
}

// sign makes the certificates of a new set.
func (s *keySet) sign(own ed25519.PublicKey) error {
	expiry := time.Now().Add(forever)
	for i, k := range s.keys {
		key := ed25519.NewKeyFromSeed(k.Seed)
		public := key.Public().(ed25519.PublicKey)
		about := &x509.Certificate{SerialNumber: big.NewInt(serialSettled), NotAfter: expiry}
		selfSigned, err := x509.CreateCertificate(rand.Reader, about, about, public, key)
		if err != nil {
			return err
		}
		about.Subject, about.AuthorityKeyId = pkix.Name{CommonName: keyringProtocol}, public
		if !s.stored || i >= s.configured {
			about.SerialNumber = big.NewInt(serialUnsettled)
		}
		signed, err := x509.CreateCertificate(rand.Reader, about, about, own, key)
		if err != nil {
			return err
		}
		s.public = append(s.public, public)
		s.legacy = append(s.legacy, tls.Certificate{Certificate: [][]byte{selfSigned}, PrivateKey: key})
		s.chain.Certificate = append(s.chain.Certificate, signed)
	}
	first, err := x509.ParseCertificate(s.chain.Certificate[0])
	if err != nil {
		return err
	}
	s.marker.AddCert(first)
	return nil
}

// signedWith returns the certificate by which a peer proves that it holds a key, or nil.
func signedWith(key ed25519.PublicKey, peer []*x509.Certificate) *x509.Certificate {
	for _, c := range peer[:min(len(peer), maxKeys)] {
		named := bytes.Equal(c.AuthorityKeyId, key) || key.Equal(c.PublicKey)
		// TLS proves only that the peer holds the key of its first certificate.
		if named && bytes.Equal(c.RawSubjectPublicKeyInfo, peer[0].RawSubjectPublicKeyInfo) {
			if ed25519.Verify(key, c.RawTBSCertificate, c.Signature) {
				return c
			}
			return nil
		}
	}
	return nil
}

// verify accepts a peer that holds one of the set's keys. remote: it has connected from another machine.
func (r *keyring) verify(s *keySet, peer []*x509.Certificate, remote bool) error {
	for i, key := range s.public {
		if remote && s.keys[i].LocalOnly && i >= s.configured {
			continue
		}
		if c := signedWith(key, peer); c != nil {
			if key.Equal(c.PublicKey) {
				r.legacyKey.Store(&key)
			}
			return nil
		}
	}
	return errSecret
}

// legacyCertificate guesses which key a legacy peer has. As a client the member has just seen it.
func (r *keyring) legacyCertificate(s *keySet) *tls.Certificate {
	if seen := r.legacyKey.Load(); seen != nil {
		if i := slices.IndexFunc(s.public, func(key ed25519.PublicKey) bool { return key.Equal(*seen) }); i >= 0 {
			return &s.legacy[i]
		}
	}
	return &s.legacy[(r.legacyTurn.Add(1)-1)%uint32(len(s.legacy))]
}

// keys makes the TLS configurations.
func (r *keyring) keys() *Keys {
	return &Keys{
		Accept: &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: r.serverConfig},
		Dial: &tls.Config{
			MinVersion:           tls.VersionTLS13,
			NextProtos:           []string{keyringProtocol},
			InsecureSkipVerify:   true, //nolint:gosec // verifyServer checks the keys
			VerifyConnection:     r.verifyServer,
			GetClientCertificate: r.clientCertificate,
		},
	}
}

func (r *keyring) serverConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	s, err := r.current()
	if err != nil {
		return nil, err
	}
	host, _, err := net.SplitHostPort(hello.Conn.RemoteAddr().String())
	remote := err != nil || !Local([]string{host})
	config := &tls.Config{
		MinVersion:             tls.VersionTLS13,
		ClientAuth:             tls.RequireAnyClientCert,
		SessionTicketsDisabled: true,
		VerifyConnection:       func(c tls.ConnectionState) error { return r.verify(s, c.PeerCertificates, remote) },
	}
	if slices.Contains(hello.SupportedProtos, keyringProtocol) {
		config.Certificates, config.ClientCAs = []tls.Certificate{s.chain}, s.marker
	} else {
		config.Certificates = []tls.Certificate{*r.legacyCertificate(s)}
	}
	return config, nil
}

func (r *keyring) verifyServer(c tls.ConnectionState) error {
	s, err := r.current()
	if err != nil {
		return err
	}
	return r.verify(s, c.PeerCertificates, false)
}

func (r *keyring) clientCertificate(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	s, err := r.current()
	if err != nil {
		return nil, err
	}
	if len(request.AcceptableCAs) == 0 {
		return r.legacyCertificate(s), nil
	}
	return &s.chain, nil
}
