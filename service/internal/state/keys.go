//go:build linux

// The keys for encryption at rest.

package state

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/crypt"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// keyName matches the last part of a KmsKeyId, which may be an ARN.
var keyName = regexp.MustCompile(`^(?:[^/]*/)?([A-Za-z0-9_-]{1,128})$`)

// KeyFile returns the path of a cache's key. The operator may provide the file.
func (s *State) KeyFile(c *records.Cache) string {
	name := "default"
	if m := keyName.FindStringSubmatch(c.Key); m != nil {
		name = m[1]
	}
	return filepath.Join(s.Options.Dir, "keys", name+".key")
}

// PrepareKey creates and replicates the key of a new cache if it does not exist.
func (s *State) PrepareKey(c *records.Cache) error {
	if !c.AtRest {
		if c.Key != "" {
			return api.InvalidParameterCombinationException.New("KmsKeyId requires AtRestEncryptionEnabled")
		}
		return nil
	}
	if c.Key != "" && !keyName.MatchString(c.Key) {
		return api.InvalidKMSKeyFault.New("%q is not a valid key ID: its last part must have 1 to 128 letters, digits, - and _", c.Key)
	}
	path := s.KeyFile(c)
	name := filepath.Join("keys", filepath.Base(path))
	if _, err := os.Stat(path); err == nil { // the transaction that created it may have been discarded
		return s.replicateFiles(name)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	s.Log.Warn("created a key for encryption at rest: back it up, because the data cannot be read without it", "key", path)
	if err := replacing.File(path, crypt.NewKeyText(), 0o600); err != nil {
		return err
	}
	return s.replicateFiles(name)
}

// DataFS returns the file system through which a cache's data in dir can be read.
func (s *State) DataFS(c *records.Cache, dir string) (vfs.FS, error) {
	if !c.AtRest {
		return vfs.OS, nil
	}
	text, err := os.ReadFile(s.KeyFile(c))
	if err != nil {
		return nil, err
	}
	key, err := crypt.ParseKey(text)
	if err != nil {
		return nil, err
	}
	return crypt.New(vfs.OS, dir, key)
}
