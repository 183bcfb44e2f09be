// Keys: the content of the file, and its syntax.

package access

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config/bom"
)

// FileName is in the service's directory. Each line is
//
//	KEY SECRET [read-only | connect-only] [connect=USER@CACHE]...
//
// Earlier releases refuse to start with any word after the secret except read-only, so they never mistake a key that
// may only connect for one with full access.
const FileName = "access-keys"

const (
	readOnlyWord    = "read-only"
	connectOnlyWord = "connect-only"
	grantPrefix     = "connect="

	maxGrants = 1000 // their fingerprints must fit into a heartbeat
)

var errNoKeys = errors.New("contains no access keys: add one, or remove the file to allow only local requests")

// Keys is immutable. Without the file, its maps are nil.
type Keys struct {
	Full, ReadOnly map[string]string // the secrets of the keys that may call the API
	Grants         []Grant
}

// Read reads the file in a directory. Its errors name the line but do not quote it, because it contains a secret.
func Read(dir string) (*Keys, error) {
	path := filepath.Join(dir, FileName)
	lines, err := bom.ReadLines(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &Keys{}, nil
	}
	if err != nil {
		return nil, err
	}
	if len(lines) == 0 {
		return nil, fmt.Errorf("%s %w", path, errNoKeys)
	}
	keys, seen := &Keys{Full: map[string]string{}, ReadOnly: map[string]string{}}, map[string]entry{}
	for _, line := range lines {
		if err := keys.add(strings.Fields(line.Text), seen); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, line.Number, err)
		}
	}
	return keys, nil
}

// entry is what the lines so far have said about a key.
type entry struct {
	secret, mode string
	connects     bool
}

func isOption(word string) bool {
	return word == readOnlyWord || word == connectOnlyWord || strings.HasPrefix(word, grantPrefix)
}

func (k *Keys) add(words []string, seen map[string]entry) error {
	if len(words) < 2 || isOption(words[1]) {
		return errors.New("expected an access key and its secret")
	}
	id, e, grants := words[0], entry{secret: words[1]}, []Grant(nil)
	for i, word := range words[2:] {
		switch target, isGrant := strings.CutPrefix(word, grantPrefix); {
		case isGrant:
			user, cache, _ := strings.Cut(strings.ToLower(target), "@")
			if !validPattern(user) || !validPattern(cache) {
				return fmt.Errorf("word %d: expected %sUSER@CACHE, with letters, digits, hyphens and * in both names", i+3, grantPrefix)
			}
			grants = append(grants, Grant{id, e.secret, user, cache})
		case !isOption(word):
			return fmt.Errorf("word %d: expected %s, %s or %sUSER@CACHE", i+3, readOnlyWord, connectOnlyWord, grantPrefix)
		case e.mode != "":
			return fmt.Errorf("word %d: a key can have only one of %s and %s", i+3, readOnlyWord, connectOnlyWord)
		default:
			e.mode = word
		}
	}
	before, listed := seen[id]
	e.connects = before.connects || len(grants) > 0
	switch {
	case listed && before.mode != e.mode:
		return fmt.Errorf("the access key is listed both with and without %s", max(before.mode, e.mode))
	case listed && e.connects && before.secret != e.secret:
		return errors.New("the access key is listed with two different secrets")
	case e.connects && strings.Contains(id, "/"):
		return errors.New("an access key with a slash cannot sign tokens")
	case len(k.Grants)+len(grants) > maxGrants:
		return fmt.Errorf("the file can have at most %d grants", maxGrants)
	}
	seen[id] = e
	for _, g := range grants {
		if !slices.Contains(k.Grants, g) {
			k.Grants = append(k.Grants, g)
		}
	}
	switch e.mode {
	case "":
		k.Full[id] = e.secret
	case readOnlyWord:
		k.ReadOnly[id] = e.secret
	}
	return nil
}

func validPattern(name string) bool {
	return name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-*") == ""
}

// GuardsAPI reports whether API requests must be signed.
func (k *Keys) GuardsAPI() bool { return len(k.Full)+len(k.ReadOnly) > 0 }
