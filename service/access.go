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

// accessFile has one access key and its secret per line.
const accessFile = "access-keys"

// Keys returns the secrets by access key. Without the file it returns none, and only local requests are allowed.
func Keys(dir string) (map[string]string, error) {
	path := filepath.Join(dir, accessFile)
	lines, err := bom.ReadLines(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	keys := map[string]string{}
	for _, line := range lines {
		words := strings.Fields(line.Text)
		if len(words) != 2 {
			// The line may be a secret.
			return nil, fmt.Errorf("%s:%d: expected an access key and its secret", path, line.Number)
		}
		keys[words[0]] = words[1]
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("%s contains no access keys: add one, or remove the file to allow only local requests", path)
	}
	return keys, nil
}
