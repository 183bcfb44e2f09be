// The subcommands service ca and service certificate: the certificate authority of a service.

package main

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service"
)

func serviceCACommand() *cobra.Command {
	var dir string
	var install bool
	c := &cobra.Command{
		Use:   "ca [FILE]",
		Short: "Print the certificate of the service's CA, or install it in the system's trust store",
		Long: `Print the certificate of the service's certificate authority (CA), with which clients verify caches and the API.

FILE is a copy of the certificate to use instead of the one in the service directory; - is the standard input.
After --install, programs on this machine trust the CA for any host name.`,
		Example: `  sudo cachesrv service ca > ca.crt
  ssh root@10.0.0.1 cachesrv service ca | sudo cachesrv service ca --install -`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			var text []byte
			switch {
			case len(args) == 0:
				text, err = bom.ReadFile(filepath.Join(dir, service.AuthorityFile))
				err = explainMissingCA(err)
			case args[0] == "-":
				text, err = io.ReadAll(io.LimitReader(c.InOrStdin(), 1<<20))
			default:
				text, err = bom.ReadFile(args[0])
			}
			if err != nil {
				return err
			}
			authorities, err := authoritiesIn(text)
			if err != nil {
				return err
			}
			if install {
				return installAuthorities(c.OutOrStdout(), trustStores, authorities)
			}
			_, err = io.WriteString(c.OutOrStdout(), strings.Join(authorities, ""))
			return err
		},
	}
	c.Flags().StringVar(&dir, "dir", "/var/lib/cachesrv/service", "directory of the service")
	c.Flags().BoolVar(&install, "install", false, "add the certificate to the system's trust store; needs root")
	return c
}

func explainMissingCA(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: check --dir. The service creates its CA when it starts with --advertise, --domain or --https, or when a cache needs it", err)
	}
	return err
}

// authoritiesIn returns the CA certificates of a PEM text, each as PEM. Other blocks, such as a key, are left out.
func authoritiesIn(text []byte) (list []string, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		if cert.IsCA {
			list = append(list, string(pem.EncodeToMemory(block)))
		}
	}
	if len(list) == 0 {
		return nil, errors.New("the input contains no CA certificate in PEM format")
	}
	return list, nil
}

// trustStore is a directory of additional CAs, and the program that activates them.
type trustStore struct{ dir, update string }

var trustStores = []trustStore{
	{"/usr/local/share/ca-certificates", "update-ca-certificates"},   // Debian, Alpine
	{"/etc/pki/ca-trust/source/anchors", "update-ca-trust"},          // Red Hat
	{"/etc/pki/trust/anchors", "update-ca-certificates"},             // SUSE
	{"/etc/ca-certificates/trust-source/anchors", "update-ca-trust"}, // Arch
}

// installAuthorities names each file after its content, so that the CAs of several services can coexist.
func installAuthorities(out io.Writer, stores []trustStore, authorities []string) error {
	at := slices.IndexFunc(stores, func(s trustStore) bool {
		_, noDir := os.Stat(s.dir)
		_, noProgram := exec.LookPath(s.update)
		return noDir == nil && noProgram == nil
	})
	if at < 0 {
		return errors.New("found no system trust store: install the package ca-certificates, and run this command as root")
	}
	var paths []string
	for _, text := range authorities {
		sum := sha256.Sum256([]byte(text))
		path := filepath.Join(stores[at].dir, fmt.Sprintf("cachesrv-%x.crt", sum[:8]))
		if err := replacing.File(path, text, 0o644); err != nil {
			return err
		}
		paths = append(paths, path)
	}
	if said, err := exec.Command(stores[at].update).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", stores[at].update, err, said)
	}
	_, err := fmt.Fprintf(out, "Installed %s. To undo this, delete it and run %s.\n", strings.Join(paths, " and "), stores[at].update)
	return err
}

func serviceCertificateCommand() *cobra.Command {
	var dir, out string
	c := &cobra.Command{
		Use:     "certificate HOST...",
		Short:   "Issue a certificate from the service's CA, such as for the console of a single server",
		Example: `  sudo cachesrv service certificate --out=/etc/cachesrv/console cache1.example 10.0.0.1`,
		Args:    cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, hosts []string) error {
			cert, key := filepath.Join(out, service.CertificateFile), filepath.Join(out, service.KeyFile)
			for _, path := range []string{cert, key} {
				if _, err := os.Lstat(path); err == nil {
					return fmt.Errorf("%s exists: remove it, or choose another --out", path)
				}
			}
			if err := os.MkdirAll(out, 0o755); err != nil {
				return err
			}
			expires, err := service.IssueCertificate(dir, out, hosts)
			if err != nil {
				return explainMissingCA(err)
			}
			_, err = fmt.Fprintf(c.OutOrStdout(), "Wrote %s and %s, valid until %s.\n", cert, key, expires.Format(time.DateOnly))
			return err
		},
	}
	c.Flags().StringVar(&dir, "dir", "/var/lib/cachesrv/service", "directory of the service")
	c.Flags().StringVar(&out, "out", ".", "directory for the certificate and its key")
	return c
}
