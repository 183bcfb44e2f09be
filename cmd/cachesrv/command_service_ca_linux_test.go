package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestInstallAuthorities(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	cert, key := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})
	if _, err := authoritiesIn(key); err == nil {
		t.Error("a key is accepted as a certificate")
	}
	list, err := authoritiesIn(append(key, cert...))
	if err != nil || strings.Join(list, "") != string(cert) {
		t.Fatalf("%q, %v", list, err)
	}
	dir := t.TempDir()
	missing := trustStore{filepath.Join(dir, "missing"), "true"}
	for _, store := range []trustStore{missing, {dir, "false"}} {
		if err := installAuthorities(io.Discard, []trustStore{store}, list); err == nil {
			t.Errorf("%v: no error", store)
		}
	}
	if err := installAuthorities(io.Discard, []trustStore{missing, {dir, "true"}}, list); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "cachesrv-*.crt"))
	if len(files) != 1 {
		t.Fatalf("%q", files)
	}
	if text, err := os.ReadFile(files[0]); err != nil || string(text) != string(cert) {
		t.Errorf("%q, %v", text, err)
	}
}
