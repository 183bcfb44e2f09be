// Handshakes between members with several secrets, and with peers of releases that have one.

package member

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/big"
	"net"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine/testca"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// set changes settings, given as names and values.
func set(t *testing.T, s *config.Settings, pairs ...string) *config.Settings {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if err := s.Set(pairs[i], pairs[i+1]); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// liveKeys makes the keys of a member of the group "g" that listens at a host.
func liveKeys(t *testing.T, listen string, pairs ...string) (*Keys, *config.Settings) {
	t.Helper()
	s := set(t, config.Defaults(config.Redis), pairs...)
	o := &Options{Group: "g", Listen: []string{listen}, Log: hclog.NewNullLogger()}
	return must(o.LiveKeys(s, CertificateFiles(s), GroupSecret)), s
}

// legacyKeys behave as those of releases with one secret: no ALPN, and the peer's key must be the secret's.
func legacyKeys(secret string) *Keys {
	key := ed25519.NewKeyFromSeed(must(seedOf("g", secret)))
	about := &x509.Certificate{SerialNumber: big.NewInt(1)}
	c := &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true, //nolint:gosec // the key is checked
		Certificates: []tls.Certificate{{Certificate: [][]byte{must(x509.CreateCertificate(rand.Reader, about, about, key.Public(), key))}, PrivateKey: key}},
		VerifyConnection: func(s tls.ConnectionState) error {
			if !key.Public().(ed25519.PublicKey).Equal(s.PeerCertificates[0].PublicKey) {
				return errSecret
			}
			return nil
		},
	}
	return &Keys{Accept: c, Dial: c}
}

// from is a connection that claims another remote address.
type from struct {
	net.Conn
	ip string
}

func (c from) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip), Port: 1} }

// handshake returns the client's error; nil means that both sides have accepted. The server sees the client at ip.
func handshake(client, server *Keys, ip string) error {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	near := must(net.Dial("tcp", l.Addr().String()))
	far := must(l.Accept())
	done := make(chan struct{})
	harness.Go(func() {
		defer close(done)
		defer far.Close()
		_, _ = tls.Server(from{far, ip}, server.Accept).Write([]byte{1}) // the client notices a failure
		_, _ = io.Copy(io.Discard, far)
	})
	_ = near.SetDeadline(time.Now().Add(harness.Patience))
	_, err := tls.Client(near, client.Dial).Read(make([]byte, 1))
	_ = near.Close()
	<-done
	return err
}

// expectHandshakes connects in both directions.
func expectHandshakes(t *testing.T, what string, a, b *Keys, accepted bool) {
	t.Helper()
	for i, err := range []error{handshake(a, b, "127.0.0.1"), handshake(b, a, "127.0.0.1")} {
		if accepted && err != nil || !accepted && !IsAuthError(err) {
			t.Errorf("%s, direction %d: got %v, want accepted = %v", what, i, err, accepted)
		}
	}
}

func TestMembersConnectIfTheyShareASecret(t *testing.T) {
	both := func(primary, alternate string) *Keys {
		keys, _ := liveKeys(t, "*", "group-secret", primary, "group-secret-alternate", alternate)
		return keys
	}
	expectHandshakes(t, "the same secret", both("a", ""), both("a", ""), true)
	expectHandshakes(t, "one side's alternate", both("a", ""), both("b", "a"), true)
	expectHandshakes(t, "both sides' alternates", both("a", "c"), both("b", "c"), true)
	expectHandshakes(t, "nothing shared", both("a", "c"), both("b", ""), false)
	expectHandshakes(t, "another group", both("a", ""), must(SecretKeys("h", "a")), false)
	expectHandshakes(t, "a legacy peer", both("a", ""), legacyKeys("a"), true)
	expectHandshakes(t, "a legacy peer with the alternate", both("b", "a"), legacyKeys("a"), true)
	expectHandshakes(t, "a legacy peer with another secret", both("b", "c"), legacyKeys("a"), false)

	// The key of a legacy client is unknown until a handshake with it has succeeded.
	server, client := both("b", "a"), legacyKeys("a")
	for attempt := range 4 {
		if err := handshake(client, server, "127.0.0.1"); (err == nil) != (attempt > 0) {
			t.Errorf("attempt %d of a legacy client: %v", attempt, err)
		}
	}
	if IsAuthError(io.EOF) || IsAuthError(&net.OpError{Op: "dial", Err: io.EOF}) {
		t.Error("a network error counts as a failed authentication")
	}
}

// Any peer can collect a member's certificates. They must be useless with another handshake key.
func TestCopiedCertificatesAreRefused(t *testing.T) {
	member, _ := liveKeys(t, "*", "group-secret", "b", "group-secret-alternate", "a")
	rotated, _ := liveKeys(t, "*", "group-secret", "b")
	old := legacyKeys("a").Dial.Certificates[0]
	for name, chain := range map[string][][]byte{
		"behind its own": append(old.Certificate, member.ring.set.chain.Certificate...),
		"self-signed":    append(old.Certificate, member.ring.set.legacy[0].Certificate...),
	} {
		client := &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{{Certificate: chain, PrivateKey: old.PrivateKey}}} //nolint:gosec // the server is under test
		if err := handshake(&Keys{Dial: client}, rotated, "127.0.0.1"); !IsAuthError(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestKeysFollowTheSettings(t *testing.T) {
	keys, s := liveKeys(t, "*", "group-secret", "a")
	set(t, s, "group-secret", "b")
	expectHandshakes(t, "the new secret", keys, must(SecretKeys("g", "b")), true)
	expectHandshakes(t, "the previous secret", keys, must(SecretKeys("g", "a")), true)
	set(t, s, "group-secret-grace", "no")
	expectHandshakes(t, "the previous secret without grace", keys, must(SecretKeys("g", "a")), false)
	if err := s.Set("group-secret", ""); !errors.Is(err, errNoSecret) {
		t.Errorf("removing the secret of a member that other machines reach: %v", err)
	}
}

func TestTheEmptySecretStaysLocal(t *testing.T) {
	before, _ := liveKeys(t, "127.0.0.1")
	after, _ := liveKeys(t, "*", "group-secret", "a")
	if err := after.ring.restore(before.ring.set.keys); err != nil {
		t.Fatal(err)
	}
	expectHandshakes(t, "a member on this machine", before, after, true)
	if err := handshake(before, after, "192.0.2.1"); !IsAuthError(err) {
		t.Errorf("another machine without a secret: %v", err)
	}

	keys, s := liveKeys(t, "127.0.0.1", "group-secret", "a")
	set(t, s, "group-secret", "")
	expectHandshakes(t, "after the secret was cleared", keys, before, false)
}

func TestPreviousKeysAreBounded(t *testing.T) {
	keys, _ := liveKeys(t, "*", "group-secret", "a")
	var earlier []secretKey
	for i := range 2 * maxKeys {
		earlier = append(earlier, secretKey{Seed: append(make([]byte, ed25519.SeedSize-1), byte(i))})
	}
	if err := keys.ring.restore(append(earlier, secretKey{Seed: must(seedOf("g", "b"))})); err != nil || len(keys.ring.set.keys) != maxKeys {
		t.Fatal(err, len(keys.ring.set.keys))
	}
	expectHandshakes(t, "the oldest secret", keys, must(SecretKeys("g", "b")), true)
}

// A new certificate authority is introduced beside the old one, by settings that name other files.
func TestCertificateAuthorityRotation(t *testing.T) {
	cas := []*testca.CA{testca.New(t, "old"), testca.New(t, "new")}
	trust := func(cas ...*testca.CA) string {
		dir := t.TempDir()
		for i, ca := range cas {
			ca.WriteTo(filepath.Join(dir, strconv.Itoa(i)+".crt"))
		}
		return dir
	}
	issue := func(ca *testca.CA) []string {
		cert, key := testca.Files(t, t.TempDir(), "member", ca.Issue(testca.Leaf{Name: "member"}))
		return []string{"tls-cert-file", cert, "tls-key-file", key}
	}
	begin := func() (*Keys, *config.Settings) {
		return liveKeys(t, "*", append(issue(cas[0]), "tls-ca-cert-dir", trust(cas[0]))...)
	}
	a, settingsA := begin()
	b, settingsB := begin()
	stale, _ := begin()
	for i, step := range [][]string{{"tls-ca-cert-dir", trust(cas...)}, issue(cas[1]), {"tls-ca-cert-dir", trust(cas[1])}} {
		for _, s := range []*config.Settings{settingsA, settingsB} {
			set(t, s, step...)
			expectHandshakes(t, "step "+strconv.Itoa(i), a, b, true)
		}
	}
	expectHandshakes(t, "the old authority", a, stale, false)
	if err := settingsA.Set("group-secret", "a"); !errors.Is(err, errByCertificate) {
		t.Errorf("switching to a secret at run time: %v", err)
	}
}
