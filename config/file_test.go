// YAML and TOML of any shape: settings, or one line that names the file.

package config

import (
	"strings"
	"testing"
	"unicode/utf16"
)

func FuzzTree(f *testing.F) {
	f.Add("port: 7000\nbind: [a, b]\n", true)
	f.Add("port = 7000\n[x]\ny = 1\n", false)
	f.Add("a: &a [*a]\n", true)
	f.Add("? [x]\n: y\n", true)
	f.Add("unixsocketperm: 0o700\nlogfile: ~\nmaxmemory: 1e3\n", true)
	f.Add("dir = 1979-05-27\nport = inf\n", false)
	f.Fuzz(func(t *testing.T, text string, yaml bool) {
		syntax := map[bool]string{true: "yaml", false: "toml"}[yaml]
		found, err := parseTree("f."+syntax, syntax, text)
		if err != nil {
			if strings.ContainsAny(err.Error(), "\r\n\x00") || !strings.HasPrefix(err.Error(), "f."+syntax) {
				t.Fatalf("%q: %q", text, err)
			}
			return
		}
		for _, a := range found {
			if Find(a.Name) == nil || len(a.Words) != 1 {
				t.Fatalf("%q gave %v", text, a)
			}
		}
	})
}

// A refused file is one line of words, with the line of the file where it can be told.
func TestRefusedFiles(t *testing.T) {
	cases := []struct{ syntax, text, want string }{
		{"yaml", "engine: redis\n  port: 1\n", "f.yaml:2: not valid YAML: line 2: mapping values are not allowed in this context"},
		{"yaml", "port: 1\nport: 2\n", "f.yaml:2: not valid YAML: line 2: mapping key \"port\" already defined at line 1"},
		{"toml", "port = 1\nport = 2\n", "f.toml:2: not valid TOML: key port is already defined"},
		{"toml", "engine = \"redis\"\nport = 99999999999999999999\n", "f.toml:2: not valid TOML: "},
		{"toml", "# c\n\n[redis]\nport = 1\n", "f.toml:3: redis: unknown setting"},
		{"yaml", "# c\nredis:\n  port: 1\n", "f.yaml:2: redis: unknown setting"},
	}
	for _, c := range cases {
		_, err := parseTree("f."+c.syntax, c.syntax, c.text)
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%q: %v, want %s", c.text, err, c.want)
		}
	}
}

// passwordFrom gives what a file makes of requirepass.
func passwordFrom(t *testing.T, syntax, text string) (string, error) {
	t.Helper()
	s, err := (&Plan{File: write(t, "c."+syntax, text)}).Load()
	if err != nil {
		return "", err
	}
	return s.Get("requirepass"), nil
}

// Text is taken as it is written: what looks like a number, a date or a truth value is a password as good as any.
func TestTextAsWritten(t *testing.T) {
	words := []string{"1.10", "12e4", "true", "0x10", "0o17", "1_000", "+5", "-0", "1979-05-27", "1979-05-27T07:32:00Z", "07:32:00", "inf"}
	for _, word := range words {
		if got, err := passwordFrom(t, "toml", "requirepass = "+word+" # a remark\n"); err != nil || got != word {
			t.Errorf("TOML %s: %q, %v", word, got, err)
		}
	}
	for _, word := range append(words, "0123456789", "False", "1e400", "~", "null", "yes", "No", "on", ".5", "1.", ".inf", "a#b", "a!b&c*d", "12:30:45", "=", "<<", "-x", "größe", "1,2", "\\n") {
		if got, err := passwordFrom(t, "yaml", "requirepass: "+word+" # a remark\n"); err != nil || got != word {
			t.Errorf("YAML %s: %q, %v", word, got, err)
		}
	}
	for text, want := range map[string]string{
		"requirepass: !!str 0123\n":          "0123",
		"requirepass: '!secret'\n":           "!secret",
		"requirepass: \"&a\\tb\"\n":          "&a\tb",
		"requirepass: |-\n  #a b\n":          "#a b",
		"requirepass: a\n  b\n":              "a b", // one text on two lines
		"\"RequirePass\": 010\r\n":           "010",
		"{requirepass: 010, port: 7000}\n":   "010",
		"---\n# c\nrequirepass: 010\n...\n":  "010",
		"  requirepass: 010\n  port: 7000\n": "010",
		"requirepass: &pw \"!x\"\n":          "!x",
		"requirepass:\n":                     "",
		"requirepass: # none\n":              "",
		"\xef\xbb\xbfrequirepass: 010\n":     "010",
		"timeout: &t 5\ntcp-keepalive: *t\n": "",
		"requirepass: \u00a0a\n":             "\u00a0a",
	} {
		if got, err := passwordFrom(t, "yaml", text); err != nil || got != want {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	s, err := (&Plan{File: write(t, "c.yaml", "logfile: 1.10\nbind: [127.0.0.1, 1.10]\nunixsocket: 007\naclfile: ~\n")}).Load()
	if err != nil || s.Get("logfile") != "1.10" || s.Get("bind") != "127.0.0.1 1.10" || s.Get("unixsocket") != "007" || s.Get("aclfile") != "" {
		t.Errorf("other texts: %v", err)
	}
}

// What YAML would take away from the front of a text is refused, and not repeated: it may be a password.
func TestTextThatYAMLTakesAway(t *testing.T) {
	for text, want := range map[string]string{
		"port: 1\nrequirepass: !hunter2\n":       ":2: requirepass: begins with !, which makes it a tag",
		"requirepass: ! hunter2\n":               ":1: requirepass: begins with !",
		"requirepass: !!hunter2\n":               ":1: requirepass: begins with !",
		"requirepass: !!str\n":                   ":1: requirepass: begins with !",
		"requirepass: !vault \"hunter2\"\n":      ":1: requirepass: begins with !",
		"requirepass: &hunter2\n":                ":1: requirepass: begins with & or *",
		"requirepass: &hunter2 hunter2\n":        ":1: requirepass: begins with & or *",
		"port: 1\nrequirepass: *hunter2\n":       ":2: not valid YAML: a value begins with *",
		"timeout: &t 5\nrequirepass: *t\n":       ":2: requirepass: begins with & or *",
		"requirepass: #hunter2\n":                ":1: requirepass: is empty, because # begins a comment",
		"requirepass: [hunter2]\n":               ":1: requirepass: takes one value, not a list; a value that begins with [ must be quoted",
		"requirepass: {hunter2}\n":               ":1: requirepass: takes a value, not a section; a value that begins with { must be quoted",
		"requirepass: @hunter2\n":                ":1: not valid YAML: ",
		"requirepass=hunter2\n":                  ":1: not valid YAML: settings are expected",
		"port: 1\n---\nrequirepass: hunter2\n":   ":2: not valid YAML: a second document begins here",
		"requirepass: hunter2\nRequirePass: x\n": ":2: not valid YAML: line 2: mapping key \"RequirePass\" already defined at line 1",
		"redis:\n  requirepass: hunter2\n":       ":1: redis: unknown setting",
		"bind: [127.0.0.1, !x y]\n":              ":1: bind: begins with !",
		"port: !hunter2 1\n":                     ":1: port: begins with !",
		"port: #7000\n":                          ":1: port: is empty",
		"bind: &b [*b]\n":                        ":1: bind: takes a value, not a section",
	} {
		_, err := passwordFrom(t, "yaml", text)
		if err == nil || !strings.Contains(err.Error(), "c.yaml"+want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	for text, want := range map[string]string{
		"port = 1\nrequirepass = 0123\n":             ":2: not valid TOML: ",
		"requirepass = hunter2\n":                    "; strings must be quoted",
		"requirepass = \"a\"\nRequirePass = \"b\"\n": ":2: not valid TOML: ",
		"requirepass.x = 1\n":                        ":1: requirepass: takes a value, not a section",
		"port = 1\n[redis]\nrequirepass = \"a\"\n":   ":2: redis: unknown setting",
	} {
		_, err := passwordFrom(t, "toml", text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// Numbers and truth values are those of the file's language.
func TestNumbersOfOtherLanguages(t *testing.T) {
	for text, want := range map[string]string{
		"maxmemory: 1e9": "maxmemory=1000000000", "maxmemory: 100_000_000": "maxmemory=100000000", "port: 0x1b58": "port=7000",
		"port: +7000": "port=7000", "timeout: 5.0": "timeout=5", "appendonly: True": "appendonly=yes", "appendonly: on": "appendonly=yes",
		"unixsocketperm: 0o700": "unixsocketperm=700", "unixsocketperm: 0700": "unixsocketperm=700", "unixsocketperm: 448": "unixsocketperm=700",
		"unixsocketperm: 0x1c0": "unixsocketperm=700", "unixsocketperm: '0700'": "unixsocketperm=700", "save: [900, 1]": "save=900 1",
		"maxmemory: 1gb": "maxmemory=1073741824", "enable-debug-command: true": "enable-debug-command=yes", "port: ~": "port=6379",
	} {
		s, err := (&Plan{File: write(t, "c.yaml", text+"\n")}).Load()
		name, value, _ := strings.Cut(want, "=")
		if err != nil || s.Get(name) != value {
			t.Errorf("%s: %v", text, err)
		}
	}
	for _, text := range []string{"port: 07000", "timeout: 0100", "port: 1.5", "timeout: .inf", "databases: 16x"} { // 0100 is 64 in one version of YAML, 100 in the next
		if s, err := (&Plan{File: write(t, "c.yaml", text+"\n")}).Load(); err == nil {
			t.Errorf("%s was taken as %d, %d", text, s.Int("port"), s.Int("timeout"))
		}
	}
}

// Files as editors on Windows save them.
func TestByteOrderMarks(t *testing.T) {
	const mark = "\xef\xbb\xbf"
	part := write(t, "part.conf", mark+"timeout 5\r\n")
	for name, text := range map[string]string{"c.conf": "port 7000\r\ninclude " + part + "\r\n", "c.toml": "port = 7000\r\ntimeout = 5\r\n", "c.yaml": "port: 7000\r\ntimeout: 5\r\n"} {
		s, err := (&Plan{File: write(t, name, mark+text)}).Load()
		if err != nil || s.Int("port") != 7000 || s.Int("timeout") != 5 {
			t.Errorf("%s: %v", name, err)
		}
		var wide []byte
		for _, u := range utf16.Encode([]rune("\ufeff" + text)) {
			wide = append(wide, byte(u), byte(u>>8))
		}
		if _, err := (&Plan{File: write(t, name, string(wide))}).Load(); err == nil || !strings.Contains(err.Error(), name+":1: this is text in UTF-16") {
			t.Errorf("%s in UTF-16: %v", name, err)
		}
	}
	for _, name := range []string{"c.yaml", "c.toml"} {
		if _, err := (&Plan{File: write(t, name, "# a\n# gr\xf6\xdfe\n")}).Load(); err == nil || !strings.Contains(err.Error(), name+":2: the file is not UTF-8 text") {
			t.Errorf("%s in Latin-1: %v", name, err)
		}
	}
	if s, err := (&Plan{File: write(t, "c.conf", "# all in one line\rport 7000\rtimeout 5\r")}).Load(); err != nil || s.Int("port") != 7000 || s.Int("timeout") != 5 {
		t.Errorf("carriage returns alone: %v", err)
	}
	conf, err := ParseRedisConf("-", strings.NewReader(mark+"port 7000\n"))
	if err != nil || conf.Assignments[0].Name != "port" {
		t.Errorf("standard input: %+v, %v", conf, err)
	}
}
