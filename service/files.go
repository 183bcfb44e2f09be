//go:build linux

// The small files that all hosts need.

package service

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cachesrv/cachesrv/config/replacing"
)

// tableFiles has the small files that all hosts need: the certificates' authority, the keys of data at rest, and what messages are signed with.
const tableFiles = "files"

// publish brings files of the service's directory to all hosts.
func (s *Service) publish(names ...string) error {
	if s.reign == nil {
		return nil
	}
	var rows []row
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(s.options.Dir, name))
		if err != nil {
			return err
		}
		quoted, err := json.Marshal(string(text))
		if err != nil {
			return err
		}
		rows = append(rows, row{tableFiles, name, quoted})
	}
	return s.reign.write(rows...)
}

// publishOld does it with those that only this host has, since it was the only one.
func (s *Service) publishOld() error {
	names := []string{authorityFile, authorityKey, signingCert, signingKey}
	keys, err := filepath.Glob(filepath.Join(s.options.Dir, "keys", "*.key"))
	if err != nil {
		return err
	}
	for _, path := range keys {
		names = append(names, filepath.Join("keys", filepath.Base(path)))
	}
	common := s.reign.h.state().Rows[tableFiles]
	names = slices.DeleteFunc(names, func(name string) bool {
		_, err := os.Stat(filepath.Join(s.options.Dir, name))
		return err != nil || common[name] != nil
	})
	if len(names) == 0 {
		return nil
	}
	return s.publish(names...)
}

// writeFiles brings the common files in this host's directory up to date.
func (h *Hosts) writeFiles() error {
	for name, quoted := range h.state().Rows[tableFiles] {
		var text string
		if err := json.Unmarshal(quoted, &text); err != nil {
			return err
		}
		if !filepath.IsLocal(name) {
			return fmt.Errorf("%q is not a file in the service's directory", name)
		}
		path := filepath.Join(h.o.Dir, name)
		if old, err := os.ReadFile(path); err == nil && string(old) == text {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		mode := fs.FileMode(0o600)
		if name == authorityFile {
			mode = 0o644
		}
		if err := replacing.File(path, text, mode); err != nil {
			return err
		}
	}
	return nil
}
