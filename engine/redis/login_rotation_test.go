// Tests of requirepass-alternate.

package redis

import (
	"os"
	"strings"
	"testing"
)

func TestAlternatePassword(t *testing.T) {
	r, err := configured(t, "requirepass new\nrequirepass-alternate old\n")
	if err != nil {
		t.Fatal(err)
	}
	c := r.client()
	accepts := func(want string) {
		t.Helper()
		var got []string
		for _, password := range []string{"old", "new", "acl"} {
			if r.client().do("auth", password) == "+OK\r\n" {
				got = append(got, password)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("accepted: %q, want %q", got, want)
		}
	}
	accepts("old new")
	c.want("+OK\r\n", "auth", "old")
	c.want("+OK\r\n", "config", "rewrite")
	if text, err := os.ReadFile(r.set.File()); err != nil || strings.Contains(string(text), "user default") {
		t.Errorf("a user line would keep the old password valid: %s, %v", text, err)
	}
	c.want("+OK\r\n", "config", "set", "requirepass-alternate", "")
	accepts("new")

	c.want("+OK\r\n", "config", "set", "requirepass", "")
	c.want("+OK\r\n", "acl", "setuser", "default", ">acl")
	c.want("+OK\r\n", "config", "set", "requirepass-alternate", "old")
	accepts("acl")
}
