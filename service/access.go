//go:build linux

// Access keys, with which remote callers sign API requests.

package service

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/cachesrv/cachesrv/config/bom"
)

// accessFile has one access key and its secret per line, optionally followed by readOnlyWord.
const (
	accessFile   = "access-keys"
	readOnlyWord = "read-only"
)

// Keys returns the secrets of the access keys that have full access. Without the file it returns none, and only local
// requests are allowed.
func Keys(dir string) (map[string]string, error) { return readKeys(dir, false) }

// ReadOnlyKeys returns the secrets of the access keys that may change nothing.
func ReadOnlyKeys(dir string) (map[string]string, error) { return readKeys(dir, true) }

func readKeys(dir string, readOnly bool) (map[string]string, error) {
	path := filepath.Join(dir, accessFile)
	lines, err := bom.ReadLines(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	keys, restricted := map[string]string{}, map[string]bool{}
	for _, line := range lines {
		words := strings.Fields(line.Text)
		marked := len(words) == 3 && words[2] == readOnlyWord
		// The errors do not quote the line, which may be a secret.
		if len(words) != 2 && !marked || words[1] == readOnlyWord {
			return nil, fmt.Errorf("%s:%d: expected an access key and its secret, optionally followed by %s", path, line.Number, readOnlyWord)
		}
		if before, listed := restricted[words[0]]; listed && before != marked {
			return nil, fmt.Errorf("%s:%d: the access key is listed both with and without %s", path, line.Number, readOnlyWord)
		}
		if restricted[words[0]] = marked; marked == readOnly {
			keys[words[0]] = words[1]
		}
	}
	if len(lines) == 0 {
		return nil, fmt.Errorf("%s contains no access keys: add one, or remove the file to allow only local requests", path)
	}
	return keys, nil
}
