package console

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestFailedLoginsAreSlowedAndLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		c, start := New(nil, nil, map[string]string{"KEY": "right"}, hclog.New(&hclog.LoggerOptions{Output: &log})), time.Now()
		for range 20 {
			r, w := httptest.NewRequest(http.MethodPost, Base+"/login", strings.NewReader("key=KEY&secret=guess")), httptest.NewRecorder()
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			if c.ServeHTTP(w, r); w.Code != http.StatusUnauthorized {
				t.Fatalf("status %d", w.Code)
			}
		}
		if took := time.Since(start); took < 10*time.Second || strings.Count(log.String(), "Login failed") != 20 || strings.Contains(log.String(), "guess") {
			t.Errorf("20 attempts took %v:\n%s", took, &log)
		}
	})
}
