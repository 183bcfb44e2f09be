// Access keys, from the same sources as in the AWS CLI.

package awscli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/service/api"
)

// FindKey returns the caller's access key. It checks the environment, unless a profile is selected, and then the
// credentials file. A missing key is not an error, because a service without keys needs none.
func FindKey(profile string, getenv func(string) string) (api.Key, error) {
	if key := (api.Key{ID: getenv("AWS_ACCESS_KEY_ID"), Secret: getenv("AWS_SECRET_ACCESS_KEY"), Session: getenv("AWS_SESSION_TOKEN")}); profile == "" && key.ID != "" {
		return key, nil
	}
	asked := cmp.Or(profile, getenv("AWS_PROFILE"))
	path := getenv("AWS_SHARED_CREDENTIALS_FILE")
	if path == "" && getenv("HOME") != "" {
		path = filepath.Join(getenv("HOME"), ".aws", "credentials")
	}
	keys, err := readKeys(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return api.Key{}, err
	}
	key, ok := keys[cmp.Or(asked, "default")]
	if !ok && asked != "" {
		return key, fmt.Errorf("The config profile (%s) could not be found", asked) //nolint:staticcheck // the original's words
	}
	return key, nil
}

// readKeys reads a credentials file, which has a section for each profile:
//
//	[default]
//	aws_access_key_id = AKID
//	aws_secret_access_key = a secret
//
// Profiles without a key of their own are left out.
func readKeys(path string) (map[string]api.Key, error) {
	lines, err := bom.ReadLines(path)
	if err != nil {
		return nil, err
	}
	keys := map[string]api.Key{}
	profile := ""
	for _, l := range lines {
		line, number := l.Text, l.Number
		if line[0] == ';' {
			continue
		}
		if name, ok := strings.CutPrefix(line, "["); ok {
			if profile, ok = strings.CutSuffix(name, "]"); !ok {
				return nil, fmt.Errorf("%s:%d: missing ] after the profile name", path, number)
			}
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		if !ok || profile == "" {
			return nil, fmt.Errorf("%s:%d: expected [profile], or name = value inside a profile", path, number)
		}
		k := keys[profile]
		switch value = strings.TrimSpace(value); strings.ToLower(strings.TrimSpace(name)) {
		case "aws_access_key_id":
			k.ID = value
		case "aws_secret_access_key":
			k.Secret = value
		case "aws_session_token":
			k.Session = value
		}
		keys[profile] = k
	}
	for profile, k := range keys {
		if k.ID == "" || k.Secret == "" {
			delete(keys, profile)
		}
	}
	return keys, nil
}
