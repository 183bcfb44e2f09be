//go:build linux

// Certificates for HTTPS from the service's certificate authority.

package service

import (
	"crypto/tls"
	"net"
	"os"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// The names of certificate files.
const (
	AuthorityFile   = ca.AuthorityFile // in the service's directory
	CertificateFile = ca.CertFile      // written by IssueCertificate
	KeyFile         = ca.CertKey
)

// TLSConfig returns the configuration for serving the API with a certificate from the service's CA. It is valid for the
// advertised host, the domain, the host of listen, and this machine's name and addresses.
func TLSConfig(o Options, listen string) (*tls.Config, error) {
	normal, err := state.Options(o).Normalize()
	if err != nil {
		return nil, err
	}
	// If one of these fails, the certificate is still valid for the other hosts.
	given, _, _ := net.SplitHostPort(listen)
	name, _ := os.Hostname()
	addresses, _ := net.InterfaceAddrs()
	hosts := []string{normal.Advertise, normal.Domain, given, name, "localhost", "127.0.0.1"}
	for _, a := range addresses {
		if network, is := a.(*net.IPNet); is {
			hosts = append(hosts, network.IP.String())
		}
	}
	slices.Sort(hosts)
	cert := &ca.ServerCertificate{Dir: o.Dir, Hosts: slices.Compact(hosts)}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: cert.Get}, nil
}

// IssueCertificate writes a server certificate for some names or addresses, and its key, into the directory to. The CA
// of the service in dir signs it.
func IssueCertificate(dir, to string, hosts []string) (expires time.Time, err error) {
	return ca.IssueForServer(dir, to, hosts)
}
