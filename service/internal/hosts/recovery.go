//go:build linux

// Rotating the secret of the hosts, and recovering a service that has lost its quorum.

package hosts

import (
	"crypto/rand"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/engine/certs"
	quorum "github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// memberOptions describes this host as a Raft member. secret is called for each handshake. grace: previous secrets are
// accepted until every host has the current one.
func memberOptions(o *state.Options, at HostOptions, secret func() string, grace bool) (*quorum.Options, error) {
	address := netip.MustParseAddrPort(at.Address) // validated by resolveOptions
	m := &quorum.Options{Group: raftGroup, Within: raftGroup, Dir: filepath.Join(o.Dir, hostsDir), Listen: []string{address.Addr().String()}, Door: int(address.Port()),
		Join: at.Join, Version: config.Version, Log: o.Log.Named(hostsDir), Begin: records.NewReplicated()}
	m.Host, m.Port, m.Control, m.Zone = m.Listen[0], m.Door, m.Door, at.Zone
	settings := config.Defaults(config.Redis)
	if !grace {
		settings.Note("group-secret-grace", "no")
	}
	var err error
	m.Keys, err = m.LiveKeys(settings, certs.Files{}, func(func(string) string) (string, bool) { return secret(), false })
	return m, err
}

// watchSecret reloads the secret when its file changes. An unreadable file leaves the secret unchanged.
func (h *Hosts) watchSecret() {
	reported := ""
	for h.pause(time.Second); h.ctx.Err() == nil; h.pause(time.Second) {
		secret, err := hostSecret(h.o.Dir, false)
		switch {
		case err != nil && err.Error() != reported:
			reported = err.Error()
			h.log.Error("cannot load the new secret: keeping the current one", "error", err)
		case err == nil:
			if reported = ""; *h.secret.Swap(&secret) != secret {
				h.log.Info("loaded a new secret")
			}
		}
	}
}

// RecoverQuorum makes the host of a directory the only voter of its service, after more than half of the voters have
// been lost for good. No service may be running there. The secret is replaced, so that a host which returns with the
// old Raft log cannot take part. It returns the path of the new secret.
func RecoverQuorum(dir string, log hclog.Logger) (secretPath string, err error) {
	if !HasHosts(dir) {
		return "", fmt.Errorf("%s is not the directory of a service with several hosts", dir)
	}
	lock, err := datadir.Lock(dir)
	if err != nil {
		return "", fmt.Errorf("%w: stop it first", err)
	}
	defer lock.Close()
	if !datadir.Exists(filepath.Join(dir, hostsDir, "consensus.db")) {
		return "", fmt.Errorf("%s has no Raft log: run this on another host", filepath.Join(dir, hostsDir))
	}
	o := &state.Options{Dir: dir, Log: log}
	at, err := resolveOptions(o, HostOptions{})
	if err != nil {
		return "", err
	}
	secret, secretPath := rand.Text(), filepath.Join(dir, secretFile)
	m, err := memberOptions(o, at, func() string { return secret }, false)
	if err != nil {
		return "", err
	}
	if err := replacing.File(secretPath, secret+"\n", 0o600); err != nil {
		return "", err
	}
	m.Alone = true
	member, err := quorum.Open(*m)
	if err != nil {
		return "", err
	}
	member.Close()
	return secretPath, nil
}
