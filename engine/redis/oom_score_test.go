// Tests of the OOM score adjustment.

package redis

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestOOMScore(t *testing.T) {
	r := newRig(t, core.Options{})
	file := filepath.Join(t.TempDir(), "score")
	r.e.oomScore.file = file
	score := func(want string) {
		t.Helper()
		if got, err := os.ReadFile(file); err != nil || string(got) != want {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
	if err := os.WriteFile(file, []byte("7\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := r.client()
	c.want("+OK\r\n", "config", "set", "oom-score-adj-values", "10 20 5")
	score("7\n")
	c.want("+OK\r\n", "config", "set", "oom-score-adj", "yes")
	score("17")
	c.want("+OK\r\n", "config", "set", "oom-score-adj", "absolute", "oom-score-adj-values", "11 21 30")
	score("11")
	r.set.Vet([]string{"port"}, func(func(string) string) (func(), error) { return nil, errors.New("taken") })
	c.want("-ERR CONFIG SET failed (possibly related to argument 'port') - taken\r\n", "config", "set", "oom-score-adj-values", "12 21 30", "port", "1")
	score("11")
	c.want("+OK\r\n", "config", "set", "oom-score-adj-values", "2000 21 30", "oom-score-adj", "relative")
	score("1000")
	r.e.repl.Replica.Following.Store(true)
	r.e.oomScore.follow()
	score("28")
	r.e.repl.Replica.Following.Store(false)
	c.want("+OK\r\n", "config", "set", "oom-score-adj", "no")
	score("7")
	r.e.oomScore.file = filepath.Join(file, "none")
	c.want("-ERR CONFIG SET failed (possibly related to argument 'oom-score-adj') - Failed to set current oom_score_adj. Check server logs.\r\n", "config", "set", "oom-score-adj", "yes")
	c.want("*2\r\n"+bulk("oom-score-adj")+bulk("no"), "config", "get", "oom-score-adj")
}
