// secureFlags: the TLS options of client subcommands.

package main

import (
	"crypto/tls"
	"errors"

	"github.com/spf13/pflag"

	"github.com/cachesrv/cachesrv/engine/certs"
)

type secureFlags struct {
	on, insecure              bool
	caFile, certFile, keyFile string
}

func (f *secureFlags) add(flags *pflag.FlagSet) {
	flags.BoolVar(&f.on, "tls", false, "connect with TLS")
	flags.BoolVar(&f.insecure, "insecure", false, "skip verification of the server certificate")
	flags.StringVar(&f.caFile, "cacert", "", "CA certificates to trust")
	flags.StringVar(&f.certFile, "cert", "", "client certificate to present to the server")
	flags.StringVar(&f.keyFile, "key", "", "private key of the client certificate")
}

// config returns the TLS configuration for an address, or nil without TLS.
func (f *secureFlags) config(address string) (*tls.Config, error) {
	if !f.on {
		return nil, nil
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: f.insecure, ServerName: hostOf(address)} //nolint:gosec // only where the user wants that
	if f.caFile != "" {
		var err error
		if c.RootCAs, err = certs.Authorities(f.caFile); err != nil {
			return nil, err
		}
	}
	if (f.certFile == "") != (f.keyFile == "") {
		return nil, errors.New("--cert and --key must be used together")
	}
	if f.certFile != "" {
		pair, err := certs.Pair(f.certFile, f.keyFile)
		if err != nil {
			return nil, err
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}
