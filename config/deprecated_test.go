// The names of earlier releases still work.

package config

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/cachesrv/cachesrv/core/evict"
)

func TestDeprecatedAddFlags(t *testing.T) {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	AddFlags(set)
	if err := set.Parse([]string{"--port=7000", "--appendonly"}); err != nil {
		t.Fatal(err)
	}
	if got := FromFlags(set); len(got) != 2 {
		t.Errorf("two flags gave %v", got)
	}
	for _, r := range Rows() {
		if defined := set.Lookup(r.Name) != nil; defined == r.Directive {
			t.Errorf("%s: flag %v, directive %v", r.Name, defined, r.Directive)
		}
	}
}

func TestDeprecatedPolicyCount(t *testing.T) {
	if n := PolicyCount(); n < 8 || n != len(evict.Names()) {
		t.Errorf("%d policies, but the names are %v", n, evict.Names())
	}
}

func TestDeprecatedLines(t *testing.T) {
	for text, want := range map[string]int{"": 0, "port 1": 1, "port 1\n": 1, "# note\n\nport 1\n": 3} {
		conf, err := ParseRedisConf("test", strings.NewReader(text))
		if err != nil || conf.Lines != want {
			t.Errorf("%q: %+v, %v; want %d lines", text, conf, err, want)
		}
	}
}
