package console

import "testing"

func TestKeysOfLogEntries(t *testing.T) {
	for word, want := range map[string]logEntry{
		"user:1":                   {Key: "user:1", HasKey: true, Whole: true},
		"long... (72 more bytes)":  {Key: "long... (72 more bytes)", HasKey: true},
		"... (16 in one pipeline)": {},
	} {
		var got logEntry
		if got.setKey(word); got.Key != want.Key || got.HasKey != want.HasKey || got.Whole != want.Whole {
			t.Errorf("%q: %+v, want %+v", word, got, want)
		}
	}
}
