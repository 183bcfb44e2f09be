// The patterns of filters.

package ec2

import "testing"

func TestWildcard(t *testing.T) {
	for c, want := range map[[2]string]bool{
		{"", ""}: true, {"*", ""}: true, {"?", ""}: false, {"a", "ab"}: false, {"a*b*c", "abxbbc"}: true, {"a*b", "abc"}: false,
		{"?é", "éé"}: true, {`a\*`, "a*"}: true, {`a\*`, "ab"}: false, {`a\*`, "a"}: false, {`\?`, `\a`}: false, {"*a", "*ba"}: true,
	} {
		if wildcard([]rune(c[0]), []rune(c[1])) != want {
			t.Errorf("%q matches %q: want %v", c[0], c[1], want)
		}
	}
}
