// The listeners of the service's API: HTTP, and optionally HTTPS.

package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/spf13/pflag"

	"github.com/cachesrv/cachesrv/service"
)

// apiFlags say where the API and the console are served.
type apiFlags struct{ listen, https, cert, key string }

func (f *apiFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.listen, "listen", "127.0.0.1:4566", "listen address of the API")
	flags.StringVar(&f.https, "https", "", "additional listen address of the API and the console, with TLS, such as :4443")
	flags.StringVar(&f.cert, "https-cert-file", "", "certificate chain for --https; by default the service's CA issues one")
	flags.StringVar(&f.key, "https-key-file", "", "private key of --https-cert-file, unless that file contains it")
}

// open returns the HTTP listener, followed by the HTTPS listener if there is one.
func (f *apiFlags) open(o service.Options) (_ []net.Listener, err error) {
	var secure *tls.Config
	switch {
	case f.cert != "" && f.https == "" || f.key != "" && f.cert == "":
		err = errors.New("--https-key-file needs --https-cert-file, and that needs --https")
	case f.cert != "":
		secure, err = reloadingTLS(f.cert, f.key, o.Log)
	case f.https != "":
		secure, err = service.TLSConfig(o, f.https)
	}
	if err != nil {
		return nil, err
	}
	plain, err := net.Listen("tcp", f.listen)
	if err != nil {
		return nil, fmt.Errorf("cannot serve the API: %w", err)
	}
	if secure == nil {
		return []net.Listener{plain}, nil
	}
	l, err := tls.Listen("tcp", f.https, secure)
	if err != nil {
		plain.Close()
		return nil, fmt.Errorf("cannot serve the API over HTTPS: %w", err)
	}
	return []net.Listener{plain, l}, nil
}
