package config

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestSASLDatabaseIsFoundAsByTheLibrary(t *testing.T) {
	conf := write(t, "memcached.conf", "# sasldb_path: /old\nmech_list: plain\nsasldb_path: /x/users.db\n")
	for _, places := range []string{conf, filepath.Dir(conf), "/x/none:" + filepath.Dir(conf)} {
		call, err := MemcachedArgs("memcached", []string{"-S"}, []string{"SASL_CONF_PATH=" + places})
		if err != nil {
			t.Fatal(err)
		}
		s, err := call.Plan.Load()
		if err != nil || s.Get("sasl-database") != "/x/users.db" || len(call.Notes) != 1 || !strings.Contains(call.Notes[0], "no client can log in") {
			t.Errorf("%s: %v, notes %q", places, err, call.Notes)
		}
	}
	conf = write(t, "memcached.conf", "pwcheck_method: saslauthd\n")
	if _, err := MemcachedArgs("memcached", []string{"-S"}, []string{"SASL_CONF_PATH=" + conf}); err == nil || !strings.Contains(err.Error(), "saslauthd is not supported") {
		t.Errorf("saslauthd: %v", err)
	}
}
