// Characters that look like plain ones: web pages and word processors put them into what is copied from there.

package config

import (
	"fmt"
	"unicode"
)

// Lookalike says which character of a text somebody may take for a blank, a hyphen or a quotation mark, or not see at all; "" if there is none.
func Lookalike(text string) string {
	for _, r := range text {
		switch {
		case r == ' ' || r == '-':
		case unicode.Is(unicode.Zs, r):
			return fmt.Sprintf("a non-standard space (%U)", r)
		case unicode.Is(unicode.Cf, r):
			return fmt.Sprintf("an invisible character (%U)", r)
		case unicode.Is(unicode.Pd, r):
			return fmt.Sprintf("a typographic dash (%U)", r)
		case unicode.In(r, unicode.Pi, unicode.Pf) || r == '„' || r == '‚':
			return fmt.Sprintf("a typographic quotation mark (%U)", r)
		}
	}
	return ""
}
