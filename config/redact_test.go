package config

import (
	"strings"
	"testing"
)

func TestShowMasksCredentialsInURLs(t *testing.T) {
	for value, want := range map[string]string{
		"https://u:secret@h:1/p": "https://***@h:1/p", "https://secret@h": "https://***@h", "https://u:se/c@r?et@h/p": "https://***@h/p",
		"https://h/p?token=secret": "https://h/p?***", "https://secret@h/a@b": "https://***@h/a@b",
		"https://h/a@b": "https://h/a@b", "/var/log/a@b": "/var/log/a@b", "": "",
	} {
		if got := Find("log-delivery").Show(value); got != want {
			t.Errorf("%s is shown as %s", value, got)
		}
	}
	if line := maskLine("otlp-endpoint htp://u:secret@h"); strings.Contains(line, "secret") {
		t.Errorf("an error quotes %s", line)
	}
}
