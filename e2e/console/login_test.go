//go:build linux

package console

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func pageText(t *testing.T, at string, form url.Values) string {
	t.Helper()
	client := http.Client{Timeout: harness.Patience}
	request := client.Get
	if form != nil {
		request = func(at string) (*http.Response, error) { return client.PostForm(at, form) }
	}
	answer, err := request(at)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestFailedLoginsAreSlowedAndLogged(t *testing.T) {
	s, at := open(t, harness.Redis, "--requirepass=right")
	start := time.Now()
	for range 8 {
		if text := pageText(t, at+"login", url.Values{"password": {"guess"}}); !strings.Contains(text, "Wrong user name or password") {
			t.Fatal(text)
		}
	}
	if took := time.Since(start); took < (50+100+200)*time.Millisecond {
		t.Errorf("8 attempts took %v", took)
	}
	s.AwaitOutput(t, "Login failed", harness.Patience)
}

func TestSettingsHidePasswordsInURLs(t *testing.T) {
	_, at := open(t, harness.Redis, "--backup-s3-endpoint=http://user:hunter2@127.0.0.1:1")
	for _, page := range []string{"settings", "setting?name=backup-s3-endpoint"} {
		if text := pageText(t, at+page, nil); strings.Contains(text, "hunter2") || !strings.Contains(text, "backup-s3-endpoint") {
			t.Errorf("the page %s shows the password, or not the setting", page)
		}
	}
}
