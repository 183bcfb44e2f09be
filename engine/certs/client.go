// Connections that this server makes to others of its kind.

package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
)

// Client makes the configuration for connections to other servers: their certificates must be signed by the authorities of CA or CADir, or the system's where neither is given. As with
// redis-server the name in them is not looked at, since replicas are told addresses. Cert is shown to who asks for one; it may be "".
func (f Files) Client() (*tls.Config, error) {
	config := &tls.Config{InsecureSkipVerify: true} //nolint:gosec // verify looks at the chain
	var err error
	if config.MinVersion, config.MaxVersion, err = protocols(f.Protocols); err != nil {
		return nil, err
	}
	if f.Cert != "" {
		cert, err := f.pair()
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{cert}
	}
	var roots *x509.CertPool // nil: the system's
	if f.CA != "" || f.CADir != "" {
		roots = x509.NewCertPool()
	}
	if f.CA != "" {
		if err := addAuthorities(roots, f.CA); err != nil {
			return nil, err
		}
	}
	if f.CADir != "" {
		if err := addDirectory(roots, f.CADir); err != nil {
			return nil, err
		}
	}
	config.VerifyConnection = func(s tls.ConnectionState) error { return Verify(s, roots) }
	return config, nil
}

// Verify tells whether a server's certificate is signed by one of some authorities; nil: those of the system.
func Verify(s tls.ConnectionState, roots *x509.CertPool) error {
	if len(s.PeerCertificates) == 0 {
		return errors.New("the server presented no certificate")
	}
	o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range s.PeerCertificates[1:] {
		o.Intermediates.AddCert(c)
	}
	_, err := s.PeerCertificates[0].Verify(o)
	return err
}
