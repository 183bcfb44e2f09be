// The retention of log events.

package logs

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestExpiryKeepsIDsAndTokens(t *testing.T) {
	r := &Reader{Dir: t.TempDir(), Groups: func() []string { return nil }}
	const stream = "elasticache/redis/shop-001/0001/engine-log"
	dir, begin := GroupDir(r.Dir, "shop"), time.Date(2026, 11, 12, 1, 0, 0, 0, time.UTC)
	var text []byte
	for day := range 5 {
		at := begin.AddDate(0, 0, day)
		text = append(text, Line(fmt.Sprintf("%s [INFO]  redis: day %d", at.Format(ourTime), day), Source{}, false, at)...)
	}
	if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, stream)), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, stream), text, 0o600); err != nil {
		t.Fatal(err)
	}
	read := func(token string, limit int) *GetLogEventsOutput {
		out, err := r.get(t.Context(), &GetLogEventsInput{Group: "shop", Stream: stream, FromHead: new(true), NextToken: token, Limit: &limit})
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	all, token := read("", 5).Events, read("", 3).Forward
	for _, days := range []int{0, 1, 1, 3, 5} {
		if err := Expire(dir, begin.AddDate(0, 0, days)); err != nil {
			t.Fatal(err)
		}
		if left := read("", 5).Events; fmt.Sprint(left) != fmt.Sprint(all[days:]) {
			t.Errorf("after %d days: %v", days, left)
		}
		if rest := read(token, 5).Events; fmt.Sprint(rest) != fmt.Sprint(all[max(3, days):]) {
			t.Errorf("after %d days, a reader continues with %v", days, rest)
		}
	}
}
