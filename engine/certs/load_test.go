// Tests of loading: what is asked of clients, and reasons that name the file.

package certs

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/testca"
)

// fixture is a directory with an authority and a server's certificate.
type fixture struct {
	dir string
	ca  *testca.CA
	Files
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{dir: t.TempDir(), ca: testca.New(t, "authority")}
	f.CA = filepath.Join(f.dir, "ca.crt")
	f.ca.WriteTo(f.CA)
	f.Cert, f.Key = testca.Files(t, f.dir, "server", f.ca.Issue(testca.Leaf{Name: "server"}))
	return f
}

func TestLoad(t *testing.T) {
	f := newFixture(t)
	for clients, want := range map[Clients]tls.ClientAuthType{
		NoCertificate: tls.NoClientCert, OptionalCertificate: tls.VerifyClientCertIfGiven, Certificate: tls.RequireAndVerifyClientCert,
	} {
		f.Clients = clients
		c, notes, err := f.Load()
		if err != nil || len(notes) != 0 {
			t.Fatal(notes, err)
		}
		if c.ClientAuth != want || (c.ClientCAs == nil) != (clients == NoCertificate) {
			t.Errorf("%v: %v, authorities %v", clients, c.ClientAuth, c.ClientCAs != nil)
		}
		if c.MinVersion != tls.VersionTLS12 || c.MaxVersion != tls.VersionTLS13 {
			t.Errorf("versions %x to %x", c.MinVersion, c.MaxVersion)
		}
	}
	f.CADir, f.CA = f.dir, ""
	if _, _, err := f.Load(); err != nil {
		t.Error("a directory of authorities:", err)
	}
	text, _ := os.ReadFile(f.Cert)
	key, _ := os.ReadFile(f.Key)
	os.WriteFile(f.Cert, append(key, text...), 0o600)
	f.Key = ""
	if _, _, err := f.Load(); err != nil {
		t.Error("key and certificate in one file:", err)
	}
}

func TestReasonsNameTheFile(t *testing.T) {
	f := newFixture(t)
	other := testca.New(t, "other")
	_, otherKey := testca.Files(t, f.dir, "other", other.Issue(testca.Leaf{Name: "other"}))
	junk, empty := filepath.Join(f.dir, "junk"), filepath.Join(f.dir, "empty")
	os.WriteFile(junk, []byte("nothing of interest\n"), 0o600)
	os.Mkdir(empty, 0o700)
	missing := filepath.Join(f.dir, "missing")
	for _, c := range []struct {
		change func(f *Files)
		path   string
		reason string
	}{
		{func(f *Files) { f.Cert = "" }, "", "no certificate file is set"},
		{func(f *Files) { f.Cert = missing }, missing, "no such file"},
		{func(f *Files) { f.Cert = junk }, junk, "no certificate found"},
		{func(f *Files) { f.Cert = f.Key }, f.Key, "no certificate found"},
		{func(f *Files) { f.Cert = empty }, empty, "not a file"},
		{func(f *Files) { f.Key = missing }, missing, "no such file"},
		{func(f *Files) { f.Key = junk }, junk, "no private key found"},
		{func(f *Files) { f.Key = otherKey }, f.Cert, "does not match"},
		{func(f *Files) { f.CA = missing }, missing, "no such file"},
		{func(f *Files) { f.CA = junk }, junk, "no certificate found"},
		{func(f *Files) { f.CADir = missing }, missing, "no such file"},
		{func(f *Files) { f.CADir = empty }, empty, "no file in the directory contains a certificate"},
		{func(f *Files) { f.CA, f.Clients = "", Certificate }, "", "no CA certificate file or directory"},
		{func(f *Files) { f.Protocols = "SSLv3" }, "", `"SSLv3" is no protocol version`},
		{func(f *Files) { f.Ciphers = "RC4-MD5" }, "", `unsupported cipher "RC4-MD5"`},
		{func(f *Files) { f.Suites = "TLS_AES_128_CCM_SHA256" }, "", `unsupported cipher suite "TLS_AES_128_CCM_SHA256"`},
	} {
		files := f.Files
		c.change(&files)
		_, _, err := files.Load()
		if err == nil || !strings.HasPrefix(err.Error(), c.path) || !strings.Contains(err.Error(), c.reason) {
			t.Errorf("got %v, want %s: %s", err, c.path, c.reason)
		}
	}
}

func TestExpiredCertificateIsNoted(t *testing.T) {
	f := newFixture(t)
	f.Cert, f.Key = testca.Files(t, f.dir, "late", f.ca.Issue(testca.Leaf{Name: "late", Expired: true}))
	if _, notes, err := f.Load(); err != nil || len(notes) != 1 || !strings.Contains(notes[0], "is valid from") {
		t.Error(notes, err)
	}
}

// Files that editors on Windows have saved, and such files put together, lose nothing.
func TestMarkedFiles(t *testing.T) {
	const mark = "\ufeff"
	f := newFixture(t)
	other := testca.New(t, "other")
	other.WriteTo(filepath.Join(f.dir, "other.crt"))
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// The authority behind the server's certificate is its chain.
	write(f.Cert, strings.ReplaceAll(mark+read(f.Cert)+mark+read(f.CA), "\n", "\r\n"))
	write(f.Key, mark+read(f.Key))
	write(f.CA, mark+read(f.CA)+mark+read(filepath.Join(f.dir, "other.crt")))
	f.Clients = Certificate
	c, _, err := f.Load()
	if err != nil {
		t.Fatal(err)
	}
	if n := len(c.Certificates[0].Certificate); n != 2 {
		t.Errorf("%d certificates of the chain", n)
	}
	both := x509.NewCertPool()
	if err := addAuthorities(both, f.CA); err != nil || !both.Equal(c.ClientCAs) || len(both.Subjects()) != 2 { //nolint:staticcheck // not the system's pool
		t.Errorf("%d authorities, %v", len(both.Subjects()), err) //nolint:staticcheck
	}
	write(f.CA, "\xff\xfe-\x00-\x00")
	if _, _, err := f.Load(); err == nil || !strings.Contains(err.Error(), "ca.crt: this is text in UTF-16") {
		t.Errorf("UTF-16: %v", err)
	}
}
