// Languages and their stemmers.

package text

import (
	"strings"
	"unicode/utf8"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/arabic"
	"github.com/blevesearch/snowballstem/danish"
	"github.com/blevesearch/snowballstem/dutch"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/finnish"
	"github.com/blevesearch/snowballstem/french"
	"github.com/blevesearch/snowballstem/german"
	"github.com/blevesearch/snowballstem/hungarian"
	"github.com/blevesearch/snowballstem/irish"
	"github.com/blevesearch/snowballstem/italian"
	"github.com/blevesearch/snowballstem/norwegian"
	"github.com/blevesearch/snowballstem/portuguese"
	"github.com/blevesearch/snowballstem/romanian"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/swedish"
	"github.com/blevesearch/snowballstem/tamil"
	"github.com/blevesearch/snowballstem/turkish"
)

// Language selects how text is split and stemmed.
type Language struct {
	Name        string
	stem        func(word string) string
	ideographic bool // each Han character is a word, and a run of them in a query is a phrase
}

// English is the default language.
var English = &Language{Name: "english", stem: snowball(english.Stem)}

var languages = []*Language{
	English,
	{Name: "chinese", stem: snowball(english.Stem), ideographic: true},
	{Name: "arabic", stem: snowball(arabic.Stem)},
	{Name: "danish", stem: snowball(danish.Stem)},
	{Name: "dutch", stem: snowball(dutch.Stem)},
	{Name: "finnish", stem: snowball(finnish.Stem)},
	{Name: "french", stem: snowball(french.Stem)},
	{Name: "german", stem: snowball(german.Stem)},
	{Name: "greek", stem: stemGreek},
	{Name: "hungarian", stem: snowball(hungarian.Stem)},
	{Name: "irish", stem: snowball(irish.Stem)},
	{Name: "italian", stem: snowball(italian.Stem)},
	{Name: "norwegian", stem: snowball(norwegian.Stem)},
	{Name: "portuguese", stem: snowball(portuguese.Stem)},
	{Name: "romanian", stem: snowball(romanian.Stem)},
	{Name: "russian", stem: snowball(russian.Stem)},
	{Name: "spanish", stem: snowball(spanish.Stem)},
	{Name: "swedish", stem: snowball(swedish.Stem)},
	{Name: "tamil", stem: snowball(tamil.Stem)},
	{Name: "turkish", stem: snowball(turkish.Stem)},

	// Redis has stemmers for these too. Its indexes load, and match words as they are written.
	{Name: "armenian"}, {Name: "basque"}, {Name: "catalan"}, {Name: "hindi"}, {Name: "indonesian"}, {Name: "lithuanian"},
	{Name: "nepali"}, {Name: "serbian"}, {Name: "yiddish"},
}

// FindLanguage returns the language of a name in any case, or nil.
func FindLanguage(name string) *Language {
	for _, l := range languages {
		if strings.EqualFold(l.Name, name) {
			return l
		}
	}
	return nil
}

// Ideographic reports whether the language is written without spaces between words.
func (l *Language) Ideographic() bool { return l.ideographic }

// HasStemmer reports whether Stem changes any word.
func (l *Language) HasStemmer() bool { return l.stem != nil }

// maxStemmed bounds the words that are stemmed, because each of a stemmer's edits copies the word.
const maxStemmed = 128

// Stem returns the stem of a folded word.
func (l *Language) Stem(word string) string {
	if !l.HasStemmer() || len(word) > maxStemmed || !utf8.ValidString(word) {
		return word
	}
	return l.cachedStem(word)
}

func snowball(stem func(*snowballstem.Env) bool) func(string) string {
	return func(word string) string {
		env := snowballstem.NewEnv(word)
		stem(env)
		return env.Current()
	}
}
