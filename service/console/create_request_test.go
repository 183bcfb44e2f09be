package console

import "testing"

func TestShellQuote(t *testing.T) {
	for text, want := range map[string]string{
		"cache.t4g.micro":     "cache.t4g.micro",
		"":                    "''",
		"ann's $(date) `id`":  "'ann'\\''s $(date) `id`'",
		"a\x03date\n\x15\x1b": "'a date   '",
		"shop\n":              "'shop '",
	} {
		if got := shellQuote(text); got != want {
			t.Errorf("shellQuote(%q) = %q, want %q", text, got, want)
		}
	}
}
