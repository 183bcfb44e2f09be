package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/testca"
)

// TestPing asks real servers, with the settings that they were started by and with addresses.
func TestPing(t *testing.T) {
	dir := t.TempDir()
	ca := testca.New(t, "authority")
	cert, key := testca.Files(t, dir, "server", ca.Issue(testca.Leaf{Name: "server"}))
	authority := filepath.Join(dir, "ca.crt")
	ca.WriteTo(authority)
	users := filepath.Join(dir, "users")
	if err := os.WriteFile(users, []byte("me:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	port := freePort(t)
	socket := filepath.Join(dir, "s")
	alone := []string{"127.0.0.1:" + port} // ping gets no settings
	for name, c := range map[string]struct {
		server []string // settings, which ping gets too
		args   []string // of ping
		status int
		want   string
	}{
		"redis":                {[]string{"--port=" + port}, nil, 0, "PONG"},
		"a password":           {[]string{"--port=" + port, "--requirepass=sesame"}, nil, 0, "PONG"},
		"TLS alone":            {[]string{"--port=0", "--tls-port=" + port, "--tls-cert-file=" + cert, "--tls-key-file=" + key, "--tls-ca-cert-file=" + authority}, nil, 0, "PONG"},
		"a socket":             {[]string{"--port=0", "--unixsocket=" + socket}, nil, 0, "PONG"},
		"a socket by its name": {[]string{"--port=0", "--unixsocket=" + socket}, []string{socket}, 0, "PONG"},
		"memcached":            {[]string{"--engine=memcached", "--port=" + port}, nil, 0, "VERSION "},
		"memcached, a password": {
			[]string{"--engine=memcached", "--port=" + port, "--auth-file=" + users}, nil, 0, "it works, and wants a password",
		},
		"memcached, binary": {[]string{"--engine=memcached", "--port=" + port, "--protocol=binary"}, nil, 0, "it works"},
		"memcached, TLS": {
			[]string{"--engine=memcached", "--port=" + port, "--enable-ssl", "--ssl-chain-cert=" + cert, "--ssl-key=" + key}, nil, 0, "VERSION ",
		},
		"the wrong protocol":              {[]string{"--engine=memcached", "--port=" + port}, []string{"--engine=redis", "127.0.0.1:" + port}, 1, "unexpected reply"},
		"memcached, by its address alone": {[]string{"--engine=memcached", "--port=" + port}, alone, 0, "VERSION "},
		"nobody":                          {nil, []string{"127.0.0.1:" + freePort(t)}, 1, "Connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.server != nil {
				cmd := program(t, "cachesrv", c.server...)
				running(t, cmd)
				defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
			}
			ping := []string{"ping"}
			if !slices.Equal(c.args, alone) {
				ping = append(ping, c.server...)
			}
			out, _ := programOutput(t, append(ping, c.args...))
			if out.status != c.status || !strings.Contains(out.text, c.want) {
				t.Errorf("status %d\n%s", out.status, out.text)
			}
		})
	}
}
