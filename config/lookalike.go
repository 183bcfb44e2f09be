// Unicode characters that resemble ASCII ones, as pasted from web pages and word processors.

package config

import (
	"fmt"
	"unicode"
)

// Lookalike describes a character of a text that is invisible or resembles a space, a hyphen or a quote. It returns ""
// if there is none.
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
