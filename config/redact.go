// Credentials inside URLs, which must not reach pages, logs and error messages.

package config

import "strings"

// RedactURL masks the user information and the query of a URL, where passwords and tokens are. It does not parse the
// URL, because error messages quote URLs that do not parse. Other text is returned unchanged.
func RedactURL(text string) string {
	scheme, rest, isURL := strings.Cut(text, "://")
	if !isURL {
		return text
	}
	// An @ after a slash belongs to the path, unless a colon before it may start a password with an unescaped slash.
	if at := strings.LastIndexByte(rest, '@'); at >= 0 && (strings.Contains(rest[:at], ":") || !strings.Contains(rest[:at], "/")) {
		rest = "***" + rest[at:]
	} else if host, _, _ := strings.Cut(rest, "/"); strings.Contains(host, "@") {
		rest = "***" + rest[strings.LastIndexByte(host, '@'):]
	}
	if before, _, hasQuery := strings.Cut(rest, "?"); hasQuery {
		rest = before + "?***"
	}
	return scheme + "://" + rest
}
