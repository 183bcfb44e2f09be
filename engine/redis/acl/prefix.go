// Whether a user has any keys under a prefix.

package acl

import (
	"bytes"
	"slices"
)

// CheckUnder is CheckPrefix for at least one key with the prefix. It compares a pattern only up to its first special
// character, so it can be true for a user without such a key: the caller still checks each key.
func (u *User) CheckUnder(r *Request, prefix []byte, access Access) bool {
	return u.Free || slices.ContainsFunc(u.selectors, func(s *selector) bool {
		why, _ := s.check(r)
		return why == Allowed && (s.anyKey || slices.ContainsFunc(s.keys, func(p pattern) bool {
			special := bytes.IndexAny(p.text, `*?[\`)
			return p.access&access == access && (bytes.HasPrefix(p.text, prefix) || special >= 0 && bytes.HasPrefix(prefix, p.text[:special]))
		}))
	})
}
