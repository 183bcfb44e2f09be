// Phonetic codes: the primary code of Lawrence Philips's Double Metaphone algorithm, which Redis uses for PHONETIC.

package text

import (
	"slices"
	"strings"
)

const (
	minPhonetic  = 3 // bytes of a word that has a code
	phoneticCode = 4 // sounds that a code keeps
)

// Phonetic returns the code that a folded word shares with those that sound like it, or "" if it has none. Letters
// outside ASCII are skipped.
func Phonetic(word string) string {
	if len(word) < minPhonetic || len(word) > maxStemmed {
		return ""
	}
	s := spelling{text: word + "     ", last: len(word) - 1} // rules see the end of the word as spaces
	if s.is(0, "gn", "kn", "pn", "wr", "ps") {
		s.at++
	}
	code := ""
	for s.at <= s.last && len(code) < phoneticCode {
		sound, letters := s.next()
		code, s.at = code+sound, s.at+letters
	}
	return code[:min(len(code), phoneticCode)]
}

// spelling is a position in a word. Its methods take offsets from there.
type spelling struct {
	text     string
	at, last int
}

func (s *spelling) is(offset int, choices ...string) bool {
	at := s.at + offset
	return at >= 0 && at < len(s.text) && slices.ContainsFunc(choices, func(c string) bool { return strings.HasPrefix(s.text[at:], c) })
}

func (s *spelling) oneOf(offset int, letters string) bool {
	at := s.at + offset
	return at >= 0 && at < len(s.text) && strings.IndexByte(letters, s.text[at]) >= 0
}

func (s *spelling) vowel(offset int) bool { return s.oneOf(offset, "aeiouy") }

func (s *spelling) begins(choices ...string) bool { return s.is(-s.at, choices...) }

func (s *spelling) germanic() bool { return s.begins("van ", "von ", "sch") }

func (s *spelling) slavoGermanic() bool {
	return strings.ContainsAny(s.text, "wk") || strings.Contains(s.text, "cz")
}

// absorbing returns a sound that also takes the next letter if that is one of letters.
func (s *spelling) absorbing(sound, letters string) (string, int) {
	if s.oneOf(1, letters) {
		return sound, 2
	}
	return sound, 1
}

// next returns the sound at the position, and how many letters spell it.
func (s *spelling) next() (sound string, letters int) {
	switch letter := s.text[s.at : s.at+1]; letter {
	case "a", "e", "i", "o", "u", "y":
		if s.at == 0 {
			return "A", 1
		}
	case "b":
		return s.absorbing("P", letter)
	case "f", "v":
		return s.absorbing("F", letter)
	case "k", "q":
		return s.absorbing("K", letter)
	case "l", "n":
		return s.absorbing(strings.ToUpper(letter), letter)
	case "c":
		return s.c()
	case "d":
		return s.d()
	case "g":
		return s.g()
	case "h":
		if (s.at == 0 || s.vowel(-1)) && s.vowel(1) {
			return "H", 2
		}
	case "j":
		return s.j()
	case "m":
		if s.is(-1, "umb") && (s.at+1 == s.last || s.is(2, "er")) { // thumb
			return "M", 2
		}
		return s.absorbing("M", letter)
	case "p":
		if s.is(1, "h") {
			return "F", 2
		}
		return s.absorbing("P", "pb")
	case "r":
		if s.at == s.last && !s.slavoGermanic() && s.is(-2, "ie") && !s.is(-4, "me", "ma") { // Rogier
			return "", 1
		}
		return s.absorbing("R", letter)
	case "s":
		return s.s()
	case "t":
		return s.t()
	case "w":
		return s.w()
	case "x":
		return s.x()
	case "z":
		if s.is(1, "h") {
			return "J", 2
		}
		return s.absorbing("S", letter)
	}
	return "", 1
}

func (s *spelling) c() (string, int) {
	switch {
	case s.at > 1 && !s.vowel(-2) && s.is(-1, "ach") && !s.is(2, "i") && (!s.is(2, "e") || s.is(-2, "bacher", "macher")):
		return "K", 2
	case s.at == 0 && s.is(0, "caesar"):
		return "S", 2
	case s.is(0, "ch"):
		if s.hardCH() {
			return "K", 2
		}
		return "X", 2
	case s.is(0, "cz") && !s.is(-2, "wicz"):
		return "S", 2
	case s.is(1, "cia"):
		return "X", 3
	case s.is(0, "cc") && (s.at != 1 || !s.begins("m")):
		if !s.oneOf(2, "ieh") || s.is(2, "hu") {
			return "K", 2
		}
		if s.at == 1 && s.begins("a") || s.is(-1, "uccee", "ucces") { // accident, succeed
			return "KS", 3
		}
		return "X", 3
	case s.oneOf(1, "kgq"):
		return "K", 2
	case s.oneOf(1, "iey"):
		return "S", 2
	case s.is(1, " c", " q", " g"):
		return "K", 3
	case s.is(1, "c") && !s.is(1, "ce", "ci"):
		return "K", 2
	}
	return "K", 1
}

// hardCH reports whether "ch" sounds like k, as in words from Greek, Italian and German.
func (s *spelling) hardCH() bool {
	return s.is(0, "chia") || s.at > 0 && (s.is(0, "chae") || s.begins("mc")) ||
		s.at == 0 && s.is(1, "harac", "haris", "hor", "hym", "hia", "hem") && !s.begins("chore") ||
		s.germanic() || s.is(-2, "orches", "archit", "orchid") || s.oneOf(2, "ts") ||
		(s.at == 0 || s.oneOf(-1, "aoue")) && s.oneOf(2, "lrnmbhfvw ")
}

func (s *spelling) d() (string, int) {
	switch {
	case s.is(0, "dg") && s.oneOf(2, "iey"):
		return "J", 3
	case s.is(0, "dg"):
		return "TK", 2
	}
	return s.absorbing("T", "td")
}

func (s *spelling) g() (string, int) {
	switch {
	case s.is(1, "h"):
		return s.gh(), 2
	case s.is(1, "n"):
		if !s.slavoGermanic() && (s.at != 1 || !s.vowel(-1)) && !s.is(2, "ey") {
			return "N", 2
		}
		return "KN", 2
	case s.is(1, "li") && !s.slavoGermanic():
		return "KL", 2
	case s.at == 0 && s.is(1, "y", "es", "ep", "eb", "el", "ey", "ib", "il", "in", "ie", "ei", "er"),
		s.is(1, "er", "y") && !s.begins("danger", "ranger", "manger") && !s.oneOf(-1, "ei") && !s.is(-1, "rgy", "ogy"):
		return "K", 2
	case s.oneOf(1, "eiy") || s.is(-1, "aggi", "oggi"):
		if s.germanic() || s.is(1, "et") {
			return "K", 2
		}
		return "J", 2
	}
	return s.absorbing("K", "g")
}

func (s *spelling) gh() string {
	switch {
	case s.at == 0 && s.is(2, "i"):
		return "J"
	case !s.vowel(-1):
		return "K"
	case s.oneOf(-2, "bhd") || s.oneOf(-3, "bhd") || s.oneOf(-4, "bh") || s.is(-1, "i"): // Hugh, bough, night
		return ""
	case s.is(-1, "u") && s.oneOf(-3, "cglrt"): // laugh
		return "F"
	}
	return "K"
}

func (s *spelling) j() (string, int) {
	switch {
	case s.at == 0 && s.is(0, "jose ") || s.begins("san "):
		return "H", 1
	case s.is(0, "jose"):
		return "J", 1
	case s.at == 0 || s.at == s.last || s.vowel(-1) && !s.slavoGermanic() && s.oneOf(1, "ao"),
		!s.oneOf(1, "ltksnmbz") && !s.oneOf(-1, "skl"):
		return s.absorbing("J", "j")
	}
	return s.absorbing("", "j")
}

func (s *spelling) s() (string, int) {
	switch {
	case s.is(-1, "isl", "ysl"):
		return "", 1
	case s.at == 0 && s.is(0, "sugar"):
		return "X", 1
	case s.is(0, "sh") && s.is(1, "heim", "hoek", "holm", "holz"):
		return "S", 2
	case s.is(0, "sh"):
		return "X", 2
	case s.is(0, "sio", "sia", "sci", "sce", "scy"):
		return "S", 3
	case s.is(0, "sch") && !s.is(3, "oo", "uy", "ed", "em"):
		return "X", 3
	case s.is(0, "sc"):
		return "SK", 3
	case s.at == s.last && s.is(-2, "ai", "oi"): // Artois
		return "", 1
	}
	return s.absorbing("S", "sz")
}

func (s *spelling) t() (string, int) {
	switch {
	case s.is(0, "tion", "tia", "tch"):
		return "X", 3
	case s.is(0, "th", "tth") && !s.is(2, "om", "am") && !s.germanic():
		return "0", 2 // the algorithm's symbol for th
	}
	return s.absorbing("T", "tdh")
}

func (s *spelling) w() (string, int) {
	switch {
	case s.is(1, "r"):
		return "R", 2
	case s.at == 0 && s.is(0, "wicz", "witz"):
		return "ATS", 4
	case s.at == 0 && (s.vowel(1) || s.is(1, "h")):
		return "A", 1
	case s.is(0, "wicz", "witz") && !s.begins("sch"):
		return "TS", 4
	}
	return "", 1
}

func (s *spelling) x() (string, int) {
	switch {
	case s.at == 0:
		return "S", 1
	case s.at == s.last && s.is(-2, "au", "ou"): // Breaux
		return "", 1
	}
	return s.absorbing("KS", "cx")
}
