// Keys: how members authenticate each other on the control port, by a shared secret or by certificates.

package member

import (
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/certs"
)

// Keys are both sides of the control port's TLS. The configurations never change; their callbacks look up the current
// credentials for each handshake.
type Keys struct {
	Accept, Dial *tls.Config

	ring *keyring // nil unless the keys follow a secret that can change
}

var (
	errSecret      = errors.New("the other side has another secret, or belongs to another group")
	errCertificate = errors.New("the other side's certificate is not trusted")
)

// IsAuthError reports whether a connection to another member failed because the two share no secret, or because one
// does not trust the other's certificate. Retrying does not help until the settings of one of them change.
func IsAuthError(err error) bool {
	var op *net.OpError // crypto/tls reports the peer's alerts this way
	return errors.Is(err, errSecret) || errors.Is(err, errCertificate) || errors.As(err, &op) && op.Op == "remote error"
}

// pbkdf2Iterations is the PBKDF2 iteration count: the cost of one guess at the secret for an attacker who has seen a
// certificate derived from it.
const pbkdf2Iterations = 200_000

// The precomputed seed of clusters without a secret, which is public anyway. It saves more than half of a node's CPU
// time at startup.
const openCluster, openSeed = "cluster", "8127872ea3494c481e15ab96bccd1c82c8bfffb749936283945a965e1603655c"

// seeds caches the results of stretch, which takes tens of milliseconds. Callers must not modify a seed.
var seeds struct {
	sync.Mutex
	byInput map[[sha256.Size]byte][]byte
}

// maxCachedSeeds bounds the cache; a full one is emptied.
const maxCachedSeeds = 256

func seedOf(group, secret string) ([]byte, error) {
	if group == openCluster && secret == "" {
		return hex.DecodeString(openSeed)
	}
	input := sha256.Sum256(fmt.Appendf(nil, "%q%q", group, secret))
	seeds.Lock()
	defer seeds.Unlock()
	if seed, ok := seeds.byInput[input]; ok {
		return seed, nil
	}
	seed, err := stretch(group, secret)
	if err != nil {
		return nil, err
	}
	if seeds.byInput == nil || len(seeds.byInput) >= maxCachedSeeds {
		seeds.byInput = map[[sha256.Size]byte][]byte{}
	}
	seeds.byInput[input] = seed
	return seed, nil
}

func stretch(group, secret string) ([]byte, error) {
	return pbkdf2.Key(sha256.New, secret, []byte("cachesrv group "+group), pbkdf2Iterations, ed25519.SeedSize)
}

// SecretKeys makes keys from a secret that never changes. Only a peer that knows it can connect to the group or read
// its traffic. Several members may share the keys.
func SecretKeys(group, secret string) (*Keys, error) {
	ring, err := newKeyring(group, false, func() secrets { return secrets{primary: secret} })
	if err != nil {
		return nil, err
	}
	return ring.keys(), ring.markStored(ring.set)
}

// CertificateKeys makes keys from certificates: any peer with a certificate from the same certificate authority is
// accepted. The files are reloaded when they change, since members outlive certificates.
func CertificateKeys(files certs.Files, log hclog.Logger) (*Keys, error) {
	return liveCertificateKeys(func() certs.Files { return files }, log)
}

// liveCertificateKeys is CertificateKeys for files whose paths can change too.
func liveCertificateKeys(source func() certs.Files, log hclog.Logger) (*Keys, error) {
	c := &certificates{source: source, keeper: certs.NewKeeper(log), log: log}
	files := source()
	if err := c.load(files); err != nil {
		return nil, err
	}
	dial, err := files.Client()
	if err != nil {
		return nil, err
	}
	dial.Certificates = nil
	dial.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return &c.config().Certificates[0], nil
	}
	dial.VerifyConnection = func(s tls.ConnectionState) error {
		if err := certs.Verify(s, c.config().ClientCAs); err != nil {
			return fmt.Errorf("%w: %w", errCertificate, err)
		}
		return nil
	}
	accept := &tls.Config{MinVersion: dial.MinVersion, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.config(), nil }}
	return &Keys{Accept: accept, Dial: dial}, nil
}

// certificates follows the paths in the settings; the keeper follows the contents of the files.
type certificates struct {
	source func() certs.Files
	keeper *certs.Keeper
	log    hclog.Logger

	mu     sync.Mutex // guards what follows
	loaded certs.Files
	failed certs.Files // the last ones that could not be loaded, so that the error is logged once
}

// load switches to other files. The caller holds mu, or has the only reference.
func (c *certificates) load(files certs.Files) error {
	mutual := files
	mutual.Clients = certs.Certificate
	commit, err := c.keeper.Prepare(mutual)
	if err != nil {
		return err
	}
	commit()
	c.loaded = files
	return nil
}

// config returns the configuration for the next handshake.
func (c *certificates) config() *tls.Config {
	c.mu.Lock()
	defer c.mu.Unlock()
	if files := c.source(); files != c.loaded {
		if err := c.load(files); err != nil && files != c.failed {
			c.failed = files
			c.log.Error("The control port keeps its previous certificates", "error", err)
		}
	}
	return c.keeper.Config()
}
