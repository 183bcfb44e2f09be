package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"
)

// groups is a table of handlers that records its inputs.
type groups struct {
	created *CreateReplicationGroupInput
	list    []ReplicationGroup
}

func (g *groups) table() Table {
	return Table{
		"CreateReplicationGroup": Handle(func(_ context.Context, in *CreateReplicationGroupInput) (*CreateReplicationGroupOutput, error) {
			g.created = in
			return &CreateReplicationGroupOutput{ReplicationGroup: &ReplicationGroup{
				ReplicationGroupId: in.ReplicationGroupId, Description: in.ReplicationGroupDescription, Status: "creating",
				MemberClusters: []string{}, ReplicationGroupCreateTime: time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC), SnapshotRetentionLimit: new(0),
			}}, nil
		}),
		"DescribeReplicationGroups": Handle(func(_ context.Context, in *DescribeReplicationGroupsInput) (*DescribeReplicationGroupsOutput, error) {
			if in.ReplicationGroupId != "" {
				return nil, ReplicationGroupNotFoundFault.New("ReplicationGroup %s not found.", in.ReplicationGroupId)
			}
			return &DescribeReplicationGroupsOutput{ReplicationGroups: g.list}, nil
		}),
		"DeleteCacheSubnetGroup": Handle(func(context.Context, *DeleteCacheSubnetGroupInput) (*DeleteCacheSubnetGroupOutput, error) {
			return nil, nil
		}),
		"DescribeUsers": Handle(func(context.Context, *DescribeUsersInput) (*DescribeUsersOutput, error) { panic("a mistake") }),
		"DeleteUser": Handle(func(context.Context, *DeleteUserInput) (*DeleteUserOutput, error) {
			return nil, errors.New("the disk is full")
		}),
	}
}

// post returns the response of a server with this table to a local client.
func post(t *testing.T, table Table, options Options, form string, change func(*http.Request)) (status int, body string) {
	t.Helper()
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:4566/", strings.NewReader(form))
	r.RemoteAddr = "127.0.0.1:50000"
	if change != nil {
		change(r)
	}
	w := httptest.NewRecorder()
	NewServer(table, options).ServeHTTP(w, r)
	text, err := io.ReadAll(w.Result().Body)
	if err != nil {
		t.Fatal(err)
	}
	return w.Code, string(text)
}

func TestAnswers(t *testing.T) {
	g := &groups{}
	for _, c := range []struct {
		form   string
		status int
		want   string
	}{
		{"Action=CreateReplicationGroup&Version=2015-02-02&ReplicationGroupId=shop&ReplicationGroupDescription=%3Ca%3E&Tags.Tag.1.Key=k&Tags.Tag.1.Value=v", 200,
			`<CreateReplicationGroupResponse xmlns="http://elasticache.amazonaws.com/doc/2015-02-02/"><CreateReplicationGroupResult><ReplicationGroup><ReplicationGroupId>shop</ReplicationGroupId><Description>&lt;a&gt;</Description><Status>creating</Status><MemberClusters></MemberClusters><SnapshotRetentionLimit>0</SnapshotRetentionLimit><ReplicationGroupCreateTime>2026-01-02T03:04:05.006Z</ReplicationGroupCreateTime><AutoMinorVersionUpgrade>false</AutoMinorVersionUpgrade></ReplicationGroup></CreateReplicationGroupResult><ResponseMetadata><RequestId>`},
		{"Action=DescribeReplicationGroups", 200, "<DescribeReplicationGroupsResult><ReplicationGroups></ReplicationGroups></DescribeReplicationGroupsResult>"},
		{"Action=DescribeReplicationGroups&ReplicationGroupId=x", 404, "<Error><Type>Sender</Type><Code>ReplicationGroupNotFoundFault</Code><Message>ReplicationGroup x not found.</Message></Error><RequestId>"},
		{"Action=DeleteCacheSubnetGroup&CacheSubnetGroupName=x", 200, "2015-02-02/\"><ResponseMetadata>"},
		{"Action=DescribeUsers", 500, "<Type>Receiver</Type><Code>InternalFailure</Code>"},
		{"Action=DeleteUser&UserId=x", 500, "<Message>the disk is full</Message>"},
		{"Action=DescribeServiceUpdates", 200, "<ServiceUpdates></ServiceUpdates>"},
		{"Action=DescribeReservedCacheNodes&ReservedCacheNodeId=x", 404, "ReservedCacheNodeNotFound"},
		{"Action=CreateServerlessCache&ServerlessCacheName=x&Engine=redis", 501, "<Code>NotImplemented</Code>"},
		{"Action=Nonsense", 400, "<Code>InvalidAction</Code>"},
		{"Action=DescribeUsers&Version=2010-08-01", 400, "<Code>InvalidAction</Code>"},
		{"Version=2015-02-02", 400, "<Code>MissingAction</Code>"},
		{"Action=%zz", 400, "<Code>MalformedQueryString</Code>"},
		{"Action=DescribeUsers&Engine=" + strings.Repeat("x", maxRequest), 413, "<Code>RequestEntityTooLarge</Code>"},
	} {
		status, body := post(t, g.table(), Options{}, c.form, nil)
		if status != c.status || !strings.Contains(body, c.want) {
			t.Errorf("%.100s: %d %s\nwant %d %s", c.form, status, body, c.status, c.want)
		}
	}
	if len(g.created.Tags) != 1 || g.created.Tags[0].Value != "v" {
		t.Errorf("the function was asked for %+v", g.created)
	}
}

// TestNamesThatMultiply: every element of a list gets the name of the list, which must not take far more memory than
// was sent.
func TestNamesThatMultiply(t *testing.T) {
	body := `{"` + strings.Repeat("x", 100<<10) + `": [` + strings.Repeat("1,", 1000) + "1]}"
	status, answer := post(t, Table{}, Options{}, body, func(r *http.Request) { r.Header.Set("X-Amz-Target", "X.DescribeUsers") })
	if status != 400 || !strings.Contains(answer, "SerializationException") {
		t.Errorf("%d %.200s", status, answer)
	}
}

func TestTablesThatCannotWork(t *testing.T) {
	for name, h := range map[string]Handler{
		"Nonsense":   Handle(func(context.Context, *CreateUserInput) (*CreateUserOutput, error) { return nil, nil }),
		"DeleteUser": Handle(func(context.Context, *CreateUserInput) (*CreateUserOutput, error) { return nil, nil }),
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s was accepted", name)
				}
			}()
			NewServer(Table{name: h}, Options{})
		}()
	}
}

func TestPages(t *testing.T) {
	g := &groups{}
	for _, name := range strings.Split("a b c d e f g", " ") {
		g.list = append(g.list, ReplicationGroup{ReplicationGroupId: name})
	}
	ask := func(marker string) (names, next string) {
		_, body := post(t, g.table(), Options{}, "Action=DescribeReplicationGroups&MaxRecords=3&Marker="+url.QueryEscape(marker), nil)
		for _, part := range strings.Split(body, "<ReplicationGroupId>")[1:] {
			names += part[:1]
		}
		if _, rest, ok := strings.Cut(body, "<Marker>"); ok {
			next, _, _ = strings.Cut(rest, "<")
		}
		return names, next
	}
	first, marker := ask("")
	if first != "abc" || marker == "" {
		t.Fatalf("first page %q, marker %q", first, marker)
	}
	if second, next := ask(marker); second != "def" || next == "" {
		t.Errorf("second page %q, marker %q", second, next)
	}
	all := g.list
	g.list = append([]ReplicationGroup{{ReplicationGroupId: "0"}}, all...)
	if second, _ := ask(marker); second != "def" {
		t.Errorf("with a new group before the page it is %q", second)
	}
	g.list = all[1:]
	if second, _ := ask(marker); second != "def" {
		t.Errorf("with a group gone before the page it is %q", second)
	}
	g.list = append(append([]ReplicationGroup{}, all[:2]...), all[3:]...)
	if second, _ := ask(marker); second != "def" {
		t.Errorf("with the page's last group gone the next is %q", second)
	}
	g.list = all[3:]
	if second, _ := ask(marker); second != "def" {
		t.Errorf("with the whole first page deleted the next is %q", second)
	}
	for _, form := range []string{"MaxRecords=0", "MaxRecords=101", "Marker=nonsense", "Marker=-1/a"} {
		if status, body := post(t, g.table(), Options{}, "Action=DescribeReplicationGroups&"+form, nil); status != 400 {
			t.Errorf("%s: %d %s", form, status, body)
		}
	}
}
