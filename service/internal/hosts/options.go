//go:build linux

// The address and zone of this host, the hosts that it joins, and their shared secret.

package hosts

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/config/replacing"
	quorum "github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// DefaultHostPort is the port on which the hosts of a service reach each other.
const DefaultHostPort = 4567

const (
	hostsDir   = "hosts"     // in the service's directory: the Raft log
	selfFile   = "host.json" // in hostsDir: a HostOptions
	secretFile = "secret"    // in the service's directory: authenticates the hosts
	raftGroup  = "service"   // the name of their Raft group
)

// HostOptions describe a host. They are stored in selfFile.
type HostOptions struct {
	Address string   // host:port, at which the other hosts reach it
	Zone    string   // its availability zone
	Join    []string // other hosts as host:port; empty for the first host
}

// HasHosts reports whether a directory belongs to a multi-host service.
func HasHosts(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, hostsDir, selfFile))
	return err == nil
}

// withPort adds the default port to an address that has none.
func withPort(address string) string {
	if _, _, err := net.SplitHostPort(address); err == nil || address == "" {
		return address
	}
	return net.JoinHostPort(strings.Trim(address, "[]"), strconv.Itoa(DefaultHostPort))
}

// resolveOptions fills in omitted options from the previous start, and stores the result.
func resolveOptions(o *state.Options, at HostOptions) (HostOptions, error) {
	at.Address = withPort(at.Address)
	for i := range at.Join {
		at.Join[i] = withPort(at.Join[i])
	}
	path := filepath.Join(o.Dir, hostsDir, selfFile)
	var old HostOptions
	text, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if len(at.Join) == 0 {
			break
		}
		for _, kind := range []string{"groups", "clusters"} {
			if list, _ := filepath.Glob(filepath.Join(o.Dir, kind, "*"+records.RecordSuffix)); len(list) > 0 {
				return at, fmt.Errorf("%s already contains caches: a host must join with an empty directory", o.Dir)
			}
		}
	case err != nil:
		return at, err
	default:
		if err := json.Unmarshal(text, &old); err != nil {
			return at, fmt.Errorf("%s cannot be read: %w", path, err)
		}
	}
	if at.Address == "" {
		if at.Address = old.Address; at.Address == "" {
			at.Address = net.JoinHostPort(quorum.OwnHost([]string{"*"}, at.Join), strconv.Itoa(DefaultHostPort))
		}
	}
	if len(at.Join) == 0 { // a host that has not joined yet must not found a service of its own
		at.Join = old.Join
	}
	if at.Zone == "" {
		if at.Zone = old.Zone; at.Zone == "" {
			at.Zone = o.Region + "a"
		}
	}
	if !strings.HasPrefix(at.Zone, o.Region) && !records.IsZoneName(at.Zone) {
		return at, fmt.Errorf("%s is not an availability zone; example: %sa", at.Zone, o.Region)
	}
	if _, err := netip.ParseAddrPort(at.Address); err != nil {
		return at, fmt.Errorf("%q is not an address at which other hosts can reach this one; examples: 10.0.0.1, 10.0.0.1:%d", at.Address, DefaultHostPort)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return at, err
	}
	if text, err = json.Marshal(at); err != nil {
		return at, err
	}
	return at, replacing.File(path, string(text), 0o600)
}

// hostSecret reads the secret. The first host creates it.
func hostSecret(dir string, first bool) (string, error) {
	path := filepath.Join(dir, secretFile)
	text, err := bom.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && first {
		text = []byte(rand.Text() + "\n")
		err = replacing.File(path, string(text), 0o600)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s is missing: copy it from the first host's directory, because hosts authenticate each other with it", path)
	}
	secret := strings.TrimSpace(string(text))
	if err == nil && len(secret) < 16 {
		err = fmt.Errorf("%s must contain a secret of at least 16 characters", path)
	}
	return secret, err
}
