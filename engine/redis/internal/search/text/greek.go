// A light stemmer for Greek, which the Snowball library lacks. It removes accents and inflectional endings, and leaves
// derivational suffixes alone.

package text

import (
	"strings"
	"unicode/utf8"
)

// greekEndings are those of nouns, adjectives and verbs, without accents and with σ for ς.
const greekEndings = "α ε η ι ο υ ω αι ασ ει εσ ησ οι οσ ου υσ ων εισ εων εωσ ουσ " +
	"ια ιο ιασ ιεσ ιοι ιοσ ιου ιων ιουσ εια ειο ειασ ειεσ ειου ειων αδεσ αδων ηδεσ ηδων " +
	"αν αω αει αμε ανε ατε ετε ουν ειτε ομαι οταν ουμε ουνε εσαι εστε εται ομουν ονται οσουν ομαστε ονταν οντασ ωντασ " +
	"ησα ησε ησω ησαν ησει ησεσ ησαμε ησατε ησεισ ησεων ησετε ησουν ησουμε ουσα ουσε ουσαν ουσεσ ουσαμε ουσατε"

// minGreekStem is in letters.
const minGreekStem = 3

func unaccentGreek(r rune) rune {
	const marked, plain = "άέήίϊΐόύϋΰώς", "αεηιιιουυυωσ" // each letter has two bytes
	if at := strings.IndexRune(marked, r); at >= 0 {
		r, _ = utf8.DecodeRuneInString(plain[at:])
	}
	return r
}

func stemGreek(word string) string {
	word = strings.Map(unaccentGreek, word)
	// Neuters such as όνομα have a longer stem in their other forms.
	for _, ending := range [...]string{"ματα", "ματοσ", "ματων"} {
		if stem, ok := strings.CutSuffix(word, ending); ok && utf8.RuneCountInString(stem) >= minGreekStem-1 {
			return stem + "μ"
		}
	}
	shortest := word
	for ending := range strings.FieldsSeq(greekEndings) {
		if stem, ok := strings.CutSuffix(word, ending); ok && len(stem) < len(shortest) && utf8.RuneCountInString(stem) >= minGreekStem {
			shortest = stem
		}
	}
	return shortest
}
