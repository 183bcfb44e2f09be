//go:build linux

// Files that all hosts share, including the certificate authority's.

package state

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
)

// replicateFiles replicates files of the service's directory to all hosts, unless they are replicated already.
func (s *State) replicateFiles(names ...string) (err error) {
	if s.Fleet == nil {
		return nil
	}
	s = s.Begin()
	defer s.End(&err)
	for _, name := range names {
		if s.Files().Rows[name] != nil {
			continue
		}
		text, err := os.ReadFile(filepath.Join(s.Options.Dir, name))
		if err != nil {
			return err
		}
		if err := s.Files().Put(name, new(string(text))); err != nil {
			return err
		}
	}
	return nil
}

// replicateExistingFiles replicates the files that this host created while it was the only one.
func (s *State) replicateExistingFiles() error {
	names := []string{ca.AuthorityFile, ca.AuthorityKey, signingCert, signingKey}
	keys, err := filepath.Glob(filepath.Join(s.Options.Dir, "keys", "*.key"))
	if err != nil {
		return err
	}
	for _, path := range keys {
		names = append(names, filepath.Join("keys", filepath.Base(path)))
	}
	return s.replicateFiles(slices.DeleteFunc(names, func(name string) bool { return !datadir.Exists(filepath.Join(s.Options.Dir, name)) })...)
}

// WatchAuthority installs the next CA when the operator provides one.
func (s *State) WatchAuthority() {
	t := time.NewTicker(time.Second)
	defer t.Stop()
	reported := ""
	for {
		select {
		case <-t.C:
		case <-s.Ctx.Done():
			return
		}
		if !datadir.Exists(filepath.Join(s.Options.Dir, ca.NextAuthorityFile)) {
			continue
		}
		if err := s.CA.Rotate(s.replicateAuthority); err == nil {
			reported = ""
			s.Log.Info("the certificate authority was replaced: all nodes get new certificates")
		} else if err.Error() != reported {
			reported = err.Error()
			s.Log.Error("cannot replace the certificate authority", "file", ca.NextAuthorityFile, "error", err)
		}
	}
}

// replicateAuthority replaces the CA's files on all hosts.
func (s *State) replicateAuthority(bundle, key string) error {
	if s.Fleet == nil {
		return nil
	}
	return s.Update(func(s *State) error {
		return errors.Join(s.Files().Put(ca.AuthorityFile, &bundle), s.Files().Put(ca.AuthorityKey, &key))
	})
}

func (s *State) LogDir(group string) string { return filepath.Join(s.Options.Dir, "logs", group) }
