package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestUnknownVerbsAreChanges(t *testing.T) {
	for action, want := range map[string]bool{
		"DescribeUsers": false, "ListTopics": false, "GetMetricData": false, "FilterLogEvents": false,
		"TestFailover": true, "Publish": true, "FrobnicateCache": true, "ListenAndModify": true, "Get": true, "": true,
	} {
		if isChange(action) != want {
			t.Errorf("%q: change is %v", action, !want)
		}
	}
}

// audited is a server whose CreateUser fails for the user "taken".
type audited struct {
	*Server
	entries []AuditEntry
	calls   int
}

func newAudited() *audited {
	a := &audited{}
	a.Server = NewServer(Table{
		"CreateUser": Handle(func(_ context.Context, in *CreateUserInput) (*CreateUserOutput, error) {
			if a.calls++; in.UserId == "taken" {
				return nil, UserAlreadyExistsFault.New("quoting %s", in.Passwords)
			}
			return nil, nil
		}),
		"DescribeCacheClusters": Handle(func(context.Context, *DescribeCacheClustersInput) (*DescribeCacheClustersOutput, error) {
			return &DescribeCacheClustersOutput{CacheClusters: []CacheCluster{{CacheNodes: []CacheNode{{Endpoint: &Endpoint{Address: "127.10.0.1", Port: 6379}}}}}}, nil
		}),
	}, Options{
		Keys: map[string]string{"ADMIN": "s1"}, ReadOnlyKeys: map[string]string{"VIEWER": "s2"},
		Audit:       func(e AuditEntry) { a.entries = append(a.entries, e) },
		Unreachable: func(list []Endpoint) string { return "cannot reach " + list[0].Address },
	})
	return a
}

func (a *audited) send(from string, key Key, body string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body)), httptest.NewRecorder()
	r.RemoteAddr = from
	Sign(r, []byte(body), key, "us-east-1", "elasticache", time.Now())
	a.ServeHTTP(w, r)
	return w
}

func TestAuditAndReadOnlyKeys(t *testing.T) {
	a, admin, viewer := newAudited(), Key{ID: "ADMIN", Secret: "s1"}, Key{ID: "VIEWER", Secret: "s2"}
	const create = "Action=CreateUser&UserName=app&Engine=redis&AccessString=on+>sesame&Passwords.member.1=sesame&Tags.Tag.1.Key=k&Tags.Tag.1.Value=sesame&UserId="
	for _, c := range []struct {
		key    Key
		body   string
		status int
	}{{admin, create + "app", 200}, {admin, create + "taken", 400}, {viewer, create + "app", 403}, {viewer, "Action=DescribeCacheClusters", 200}} {
		if w := a.send("10.0.0.9:1", c.key, c.body); w.Code != c.status {
			t.Errorf("%s, %s: %d %s", c.key.ID, c.body, w.Code, w.Body)
		}
	}
	var got []string
	for _, e := range a.entries {
		got = append(got, strings.TrimSpace(strings.Join([]string{e.Key, e.From, e.Via, e.Action, e.Parameters["UserId"], e.Result, e.Error}, " ")))
	}
	want := `ADMIN 10.0.0.9:1 api CreateUser app started
ADMIN 10.0.0.9:1 api CreateUser app succeeded
ADMIN 10.0.0.9:1 api CreateUser taken started
ADMIN 10.0.0.9:1 api CreateUser taken failed UserAlreadyExists
VIEWER 10.0.0.9:1 api CreateUser app denied`
	if strings.Join(got, "\n") != want || a.calls != 2 {
		t.Fatalf("%d calls:\n%s", a.calls, strings.Join(got, "\n"))
	}
	if all := fmt.Sprint(a.entries); strings.Contains(all, "sesame") || a.entries[0].Parameters["Passwords.1"] != redacted {
		t.Errorf("secrets are not redacted: %s", all)
	}
}

func TestInProcessChangesAreGuarded(t *testing.T) {
	a, r := newAudited(), httptest.NewRequest(http.MethodPost, "/", nil)
	for name, ctx := range map[string]context.Context{"read-only": a.WithCaller(t.Context(), r, "VIEWER"), "unidentified": t.Context()} {
		_, err := a.Call(ctx, "", "CreateUser", &CreateUserInput{})
		for _, err := range []error{err, a.Guard(ctx, "DeleteKey", nil, func() error { return nil })} {
			if refusal := (*Error)(nil); !errors.As(err, &refusal) || refusal.Code != "AccessDenied" {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	err := a.Guard(a.WithCaller(t.Context(), r, "ADMIN"), "RunCommand", url.Values{"CacheClusterId": {"shop"}, "Line": {"AUTH sesame"}}, func() error { return nil })
	last := a.entries[len(a.entries)-1]
	if got := fmt.Sprintln(last.Key, last.Via, last.Parameters, last.Result); err != nil || a.calls != 0 || got != "ADMIN console map[CacheClusterId:shop Line:(redacted)] succeeded\n" {
		t.Errorf("%v, %d calls, %s", err, a.calls, got)
	}
}

func TestOnlyRemoteCallersAreWarned(t *testing.T) {
	for from, want := range map[string]string{"10.0.0.9:1": "cannot reach 127.10.0.1", "127.0.0.1:1": ""} {
		w := newAudited().send(from, Key{ID: "ADMIN", Secret: "s1"}, "Action=DescribeCacheClusters")
		if got := w.Header().Get(WarningHeader); got != want || w.Code != http.StatusOK {
			t.Errorf("from %s: %d %q", from, w.Code, got)
		}
	}
}
