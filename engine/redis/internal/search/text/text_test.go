// Tests of splitting, stemming and matching.

package text

import (
	"slices"
	"strings"
	"testing"
)

func TestTokens(t *testing.T) {
	for _, c := range []struct{ language, text, want string }{
		{"english", "Hello, wide-World!\nsnake_case", "hello|wide|world|snake_case"},
		{"english", `a\-b c\\d e\f trailing\`, `a-b|c\d|e\f|trailing`},
		{"english", "ÉTÉ 我喜欢 \xffA", "été|我喜欢|\xffa"},
		{"chinese", "我喜欢Go，编程", "我|喜|欢|go|编|程"},
	} {
		var words []string
		for token := range FindLanguage(c.language).Tokens(c.text) {
			words = append(words, token.Word)
		}
		if got := strings.Join(words, "|"); got != c.want {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}

func TestStem(t *testing.T) {
	for _, c := range [][3]string{{"English", "running", "run"}, {"GERMAN", "kindern", "kind"}, {"english", "\xffings", "\xffings"}} {
		if got := FindLanguage(c[0]).Stem(c[1]); got != c[2] {
			t.Errorf("%q: got %q", c, got)
		}
	}
}

func TestPatterns(t *testing.T) {
	for word, want := range map[string]bool{"café": true, "cafe": true, "caf": true, "scafé": true, "acfé": false, "ca": false} {
		if NewFuzzy("café", 1).Match(word) != want {
			t.Errorf("fuzzy %q: want %v", word, want)
		}
	}
	for pattern, want := range map[string]bool{"*": true, "caf?*s": true, `caf?\**`: true, "*?*?": true, "caf?": false, `\*s`: false} {
		if MatchWildcard(pattern, "café*s") != want {
			t.Errorf("wildcard %q: want %v", pattern, want)
		}
	}
}

func TestGreekFormsShareAStem(t *testing.T) {
	seen := map[string]bool{}
	for _, forms := range []string{"άνθρωπος ανθρώπου άνθρωποι ανθρώπων ανθρώπους ΆΝΘΡΩΠΟΣ", "θάλασσα θάλασσες θαλασσών",
		"όνομα ονόματος ονόματα ονομάτων", "παιδί παιδιού παιδιά παιδιών", "πόλη πόλεις πόλεων", "περπατώ περπατούν περπάτησε"} {
		var stems []string
		for word := range strings.FieldsSeq(forms) {
			stems = append(stems, FindLanguage("greek").Stem(Fold(word)))
		}
		if len(slices.Compact(slices.Clone(stems))) != 1 || seen[stems[0]] {
			t.Errorf("%s: the stems are %q", forms, stems)
		}
		seen[stems[0]] = true
	}
}

func TestPhonetic(t *testing.T) {
	for pair := range strings.FieldsSeq(`jon=JN john=JN smith=SM0 schmidt=XMT thomas=TMS knight=NT laugh=LF michael=MKL
		church=XRX accident=AKST edge=AJ xavier=SF jose=HS island=ALNT school=SKL filipowicz=FLPT breaux=PR thumb=0M
		nation=NXN wright=RT jo= 1234= été=T`) {
		if word, want, _ := strings.Cut(pair, "="); Phonetic(word) != want {
			t.Errorf("%s: got %q, want %q", word, Phonetic(word), want)
		}
	}
}
