package audit

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/api"
)

func TestAppend(t *testing.T) {
	var fallback bytes.Buffer
	l := &Log{Dir: t.TempDir(), Fallback: hclog.New(&hclog.LoggerOptions{Output: &fallback})}
	path := filepath.Join(l.Dir, "2026-03.log")
	if err := os.WriteFile(path, []byte(`{"torn`), 0o600); err != nil {
		t.Fatal(err)
	}
	e := api.AuditEntry{Time: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC), ID: "1", Key: "AKID", Action: "DeleteUser", Result: "started"}
	l.Append(e)
	l.Append(e)
	line := `{"time":"2026-03-01T00:00:00Z","id":"1","key":"AKID","action":"DeleteUser","result":"started"}` + "\n"
	if text, err := os.ReadFile(path); err != nil || string(text) != "{\"torn\n"+line+line || fallback.Len() > 0 {
		t.Errorf("%v\n%s\n%s", err, text, &fallback)
	}
	l.Dir = path // not a directory
	if l.Append(e); !strings.Contains(fallback.String(), "DeleteUser") {
		t.Errorf("an entry that cannot be written is lost: %s", &fallback)
	}
}

func TestDenialsAreLimited(t *testing.T) {
	l := &Log{Dir: t.TempDir(), Fallback: hclog.NewNullLogger()}
	at := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for range deniedPerHour + 7 {
		l.Append(api.AuditEntry{Time: at, Key: "READER", Result: "denied"})
	}
	l.Append(api.AuditEntry{Time: at, Key: "OTHER", Result: "denied"})
	l.Append(api.AuditEntry{Time: at, Key: "READER", Result: "started"})
	l.Append(api.AuditEntry{Time: at.Add(time.Hour), Key: "READER", Result: "denied"})
	text, err := os.ReadFile(filepath.Join(l.Dir, "2026-03.log"))
	if err != nil || bytes.Count(text, []byte("\n")) != deniedPerHour+3 || !bytes.HasSuffix(text, []byte(`"omitted":7}`+"\n")) {
		t.Errorf("%v\n%s", err, text)
	}
}
