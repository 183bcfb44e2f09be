// Member options from the settings, which are the same for all engines.

package member

import (
	"errors"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/certs"
)

// ErrNoPort reports that a member has no TCP port at which it could be reached.
var ErrNoPort = errors.New("a member of a group needs a TCP port")

var errNoSecret = errors.New("bind admits other hosts, so the members need group-secret, or a certificate and its CA, to authenticate each other")

// FromSettings returns the options of a member with the given client port; the caller adds those that concern the
// server. files are the server's certificates, if any.
func FromSettings(s *config.Settings, port int, files certs.Files, log hclog.Logger) (*Options, error) {
	if port <= 0 {
		return nil, ErrNoPort
	}
	o := &Options{Group: s.Get("group"), Dir: filepath.Join(s.Get("dir"), "group-"+strconv.Itoa(port)), Version: config.Version,
		Listen: config.BindHosts(s.Get("bind")), Log: log.Named("group")}
	o.Port = port
	for _, place := range strings.Fields(s.Get("group-join")) {
		host, port, _ := net.SplitHostPort(place)
		n, _ := strconv.Atoi(port)
		o.Join = append(o.Join, net.JoinHostPort(host, strconv.Itoa(ControlPort(n))))
	}
	if o.Host = s.Get("replica-announce-ip"); o.Host == "" {
		o.Host = OwnHost(o.Listen, o.Join)
	}
	var err error
	o.Keys, err = o.LiveKeys(s, files, GroupSecret)
	return o, err
}

// KeysOf makes keys from certificates or a secret. A group that listens only on loopback needs neither.
func (o *Options) KeysOf(secret string, files certs.Files) (*Keys, error) {
	switch byCertificate, err := o.authentication(secret, false, files); {
	case err != nil:
		return nil, err
	case byCertificate:
		return CertificateKeys(files, o.Log.Named("tls"))
	}
	return SecretKeys(o.Group, secret)
}

// authentication reports whether members authenticate by certificate rather than by a secret, which may be empty.
func (o *Options) authentication(secret string, open bool, files certs.Files) (byCertificate bool, err error) {
	switch {
	case secret != "" || open:
		return false, nil
	case files.Cert != "" && (files.CA != "" || files.CADir != ""):
		return true, nil
	case !Local(o.Listen):
		return false, errNoSecret
	}
	return false, nil
}

// SecretRule selects the secret of the control port from the settings. open allows an empty secret although other
// machines can reach the port.
type SecretRule func(get func(name string) string) (secret string, open bool)

// GroupSecret is the SecretRule of groups.
func GroupSecret(get func(name string) string) (secret string, open bool) {
	return get("group-secret"), false
}

var errByCertificate = errors.New("this member authenticates by certificate, and can switch to a secret only at a start")

// LiveKeys makes keys that follow the settings: each handshake uses the secrets or certificate files that are
// configured at that moment. The choice between certificates and secrets is made once, here. The keys belong to one
// member.
func (o *Options) LiveKeys(s *config.Settings, files certs.Files, rule SecretRule) (*Keys, error) {
	secret, open := rule(s.Get)
	byCertificate, err := o.authentication(secret, open, files)
	if err != nil {
		return nil, err
	}
	if o.ID == "" { // with an ID, the server replaces its member and has registered the check before
		s.Vet([]string{"group-secret"}, func(get func(string) string) (func(), error) {
			secret, open := rule(get)
			if byCertificate && get("group-secret") != "" {
				return nil, errByCertificate
			}
			_, err := o.authentication(secret, open, files) // the next start would fail with this error
			return nil, err
		})
	}
	if byCertificate {
		initial := CertificateFiles(s)
		return liveCertificateKeys(func() certs.Files {
			if now := CertificateFiles(s); now != initial {
				return now
			}
			return files
		}, o.Log.Named("tls"))
	}
	ring, err := newKeyring(o.Group, Local(o.Listen), func() secrets {
		primary, _ := rule(s.Get)
		return secrets{primary: primary, alternate: s.Get("group-secret-alternate"), grace: s.Bool("group-secret-grace")}
	})
	if err != nil {
		return nil, err
	}
	keys := ring.keys()
	keys.ring = ring
	return keys, nil
}

// CertificateFiles returns the files with which members authenticate by certificate.
func CertificateFiles(s *config.Settings) certs.Files {
	if s.Engine() == config.Memcached {
		return certs.Files{Cert: s.Get("ssl-chain-cert"), Key: s.Get("ssl-key"), CA: s.Get("ssl-ca-cert")}
	}
	return certs.Files{Cert: s.Get("tls-cert-file"), Key: s.Get("tls-key-file"), KeyPass: s.Get("tls-key-file-pass"),
		CA: s.Get("tls-ca-cert-file"), CADir: s.Get("tls-ca-cert-dir"), Protocols: s.Get("tls-protocols")}
}
