//go:build linux

// Who may call the API from other machines, and has to sign requests.

package service

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/cachesrv/cachesrv/config/bom"
)

// accessFile has an access key and its secret a line.
const accessFile = "access-keys"

// Keys reads the secrets by access key. Without the file there are none, and only this machine may call.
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
			return nil, fmt.Errorf("%s:%d: expected an access key and its secret", path, line.Number) // the line may be a secret
		}
		keys[words[0]] = words[1]
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("%s contains no access keys: add one, or remove the file to allow only local requests", path)
	}
	return keys, nil
}
