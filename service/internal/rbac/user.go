//go:build linux

// The ACL rules of a user.

package rbac

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// DefaultUser is the user of clients that do not name one.
const DefaultUser = "default"

// Rule returns the user's rules for the ACL file.
func Rule(u *records.User) string {
	password := "nopass"
	if len(u.Passwords) > 0 {
		password = "#" + strings.Join(u.Passwords, " #")
	}
	return password + " " + access(u)
}

// access returns the access string with the restricted commands denied. Each selector grants permissions of its own, so
// they are denied in each.
func access(u *records.User) string {
	words, open := strings.Fields(u.Access), false
	for i, word := range words {
		open = open || word[0] == '('
		if rest, ends := strings.CutSuffix(word, ")"); open && ends {
			words[i], open = rest+RestrictedRules()+")", false
		}
	}
	return strings.Join(words, " ") + RestrictedRules()
}

// NamesChannels reports whether the access string has a rule about channels. Then no default widens it.
func NamesChannels(u *records.User) bool {
	return slices.ContainsFunc(strings.Fields(strings.ToLower(u.Access)), func(word string) bool {
		word = strings.Trim(word, "()")
		return strings.HasPrefix(word, "&") || word == "allchannels" || word == "resetchannels"
	})
}
