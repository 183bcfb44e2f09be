package awscli

import (
	"bytes"
	"context"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// fake is a service with one group, which is creating or deleting until it was described twice. Guarded by mu.
type fake struct {
	mu       sync.Mutex
	group    *api.ReplicationGroup
	looks    int
	created  *api.CreateReplicationGroupInput
	modified *api.ModifyReplicationGroupInput
}

func (f *fake) begin(status string) *api.ReplicationGroup {
	f.looks, f.group.Status = 0, status
	g := *f.group
	return &g
}

func (f *fake) table() api.Table {
	return api.Table{
		"CreateReplicationGroup": api.Handle(func(_ context.Context, in *api.CreateReplicationGroupInput) (*api.CreateReplicationGroupOutput, error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.created, f.group = in, &api.ReplicationGroup{ReplicationGroupId: in.ReplicationGroupId}
			return &api.CreateReplicationGroupOutput{ReplicationGroup: f.begin("creating")}, nil
		}),
		"ModifyReplicationGroup": api.Handle(func(_ context.Context, in *api.ModifyReplicationGroupInput) (*api.ModifyReplicationGroupOutput, error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.modified = in
			return &api.ModifyReplicationGroupOutput{ReplicationGroup: f.begin("modifying")}, nil
		}),
		"DeleteReplicationGroup": api.Handle(func(context.Context, *api.DeleteReplicationGroupInput) (*api.DeleteReplicationGroupOutput, error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			return &api.DeleteReplicationGroupOutput{ReplicationGroup: f.begin("deleting")}, nil
		}),
		"DescribeReplicationGroups": api.Handle(func(_ context.Context, in *api.DescribeReplicationGroupsInput) (*api.DescribeReplicationGroupsOutput, error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			if f.looks++; f.looks > 1 && f.group != nil {
				if f.group.Status == "deleting" {
					f.group = nil
				} else if f.group.ReplicationGroupId == "doomed" {
					f.group.Status = "create-failed"
				} else {
					f.group.Status = "available"
				}
			}
			if f.group == nil {
				return nil, api.ReplicationGroupNotFoundFault.New("ReplicationGroup %s not found.", in.ReplicationGroupId)
			}
			return &api.DescribeReplicationGroupsOutput{ReplicationGroups: []api.ReplicationGroup{*f.group}}, nil
		}),
		"DescribeEvents": api.Handle(func(context.Context, *api.DescribeEventsInput) (*api.DescribeEventsOutput, error) {
			return &api.DescribeEventsOutput{Events: []api.Event{{SourceIdentifier: "mygroup-001", Message: "a node is there"}, {SourceIdentifier: "other", Message: "not told"}}}, nil
		}),
		"ModifyCacheParameterGroup": api.Handle(func(_ context.Context, in *api.ModifyCacheParameterGroupInput) (*api.ModifyCacheParameterGroupOutput, error) {
			text := ""
			for _, p := range in.ParameterNameValues {
				text += p.ParameterName + ":" + p.ParameterValue + ";"
			}
			return &api.ModifyCacheParameterGroupOutput{CacheParameterGroupName: text}, nil
		}),
	}
}

// try runs a command line, and returns its exit status and output.
func try(t *testing.T, f *fake, words ...string) (status int, out, complaints string) {
	t.Helper()
	s := httptest.NewServer(api.NewServer(f.table(), api.Options{}))
	defer s.Close()
	var o, e bytes.Buffer
	status = Run(t.Context(), append([]string{"--endpoint-url", s.URL, "elasticache"}, words...), Surroundings{&o, &e, func(string) string { return "" }})
	return status, o.String(), e.String()
}

// TestTheGuidesCommands runs commands that the ElastiCache guide shows and the AWS CLI rejects.
func TestTheGuidesCommands(t *testing.T) {
	f := &fake{}
	status, out, told := try(t, f, strings.Fields("create-replication-group --replication-group-id mygroup --primary-cluster-id mycluster --automatic-failover-enabled --num-node-groups 1 --replicas-per-node-group 2")...)
	if status != 0 || !strings.Contains(out, `"Status": "available"`) || told != "mygroup: creating\nmygroup-001: a node is there\nmygroup: available\n" {
		t.Errorf("create: %d\n%s%s", status, out, told)
	}
	if in := f.created; in.PrimaryClusterId != "mycluster" || !*in.AutomaticFailoverEnabled || *in.NumNodeGroups != 1 || *in.ReplicasPerNodeGroup != 2 {
		t.Errorf("the service was asked for %+v", in)
	}
	status, out, _ = try(t, f, strings.Fields("modify-replication-group --replication-group-id mygroup --num-cache-clusters 5 --no-wait --query ReplicationGroup.Status")...)
	if status != 0 || out != "\"modifying\"\n" || *f.modified.NumCacheClusters != 5 {
		t.Errorf("modify: %d %s", status, out)
	}
	status, out, told = try(t, f, strings.Fields("delete-replication-group --replication-group-id mygroup --output text --query ReplicationGroup.Status")...)
	if status != 0 || out != "deleting\n" || !strings.HasSuffix(told, "mygroup: deleted\n") {
		t.Errorf("delete: %d %s%s", status, out, told)
	}
	if status, _, told = try(t, f, "create-replication-group", "--replication-group-id=doomed"); status != statusFailed || !strings.Contains(told, "doomed: the status is create-failed") {
		t.Errorf("a group that cannot be made: %d %s", status, told)
	}
}

func TestValuesAsPeopleWriteThem(t *testing.T) {
	name := filepath.Join(t.TempDir(), "values.json")
	if err := os.WriteFile(name, []byte(`[{"ParameterName": "a", "ParameterValue": "1"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, words := range [][]string{
		{"--parameter-name-values", "ParameterName=a,ParameterValue=1"},
		{"--parameter-name-values", " ParameterName = a , ParameterValue = '1' "},
		{"--parameter-name-values=ParameterName=a,ParameterValue=\"1\""},
		{"--parameter-name-values", `{"ParameterName": "a", "ParameterValue": "1"}`},
		{"--parameter-name-values", `[{"ParameterName": "a", "ParameterValue": 1}]`},
		{"--parameter-name-values", "file://" + name},
		{"--cli-input-json", `{"CacheParameterGroupName": "other", "ParameterNameValues": [{"ParameterName": "a", "ParameterValue": "1"}]}`},
	} {
		status, out, told := try(t, &fake{}, append([]string{"modify-cache-parameter-group", "--cache-parameter-group-name", "g", "--output", "text"}, words...)...)
		if status != 0 || out != "a:1;\n" {
			t.Errorf("%q: %d %s%s", words, status, out, told)
		}
	}
}

func TestLinesThatAreRefused(t *testing.T) {
	for line, want := range map[string]string{
		"":                                                   "the following arguments are required: operation",
		"describe-replication-group":                         "did you mean describe-replication-groups?",
		"describe-users --colour red":                        "Unknown options: --colour",
		"describe-users --user-idd x":                        "did you mean user-id?",
		"describe-users --user-id":                           "argument --user-id: expected",
		"describe-users more":                                "Unknown options: more",
		"describe-users --output yaml":                       "valid choices are: json | text | table",
		"describe-users --query [":                           "Bad value for --query",
		"create-user --user-id x --user-name x":              "the following arguments are required: --engine",
		"create-cache-cluster --cache-cluster-id x --port y": "Invalid type for parameter Port, value: y",
		"create-cache-cluster --cache-cluster-id x --tags Color=a":  `Unknown parameter in Tags[0]: "Color", must be one of: Key, Value`,
		"create-cache-cluster --cache-cluster-id x --tags Key=a,b=": `Unknown parameter in Tags[0]: "b"`,
		"create-cache-cluster --cache-cluster-id x --tags a":        "Expected: '=', received: 'EOF'",
		"create-cache-cluster --cache-cluster-id x --tags [":        "Invalid JSON",
		"create-cache-cluster --cache-cluster-id file:///no/such":   "no such file",
		"wait cluster": "unknown waiter",
	} {
		status, out, told := try(t, &fake{}, strings.Fields(line)...)
		if status != statusUsage || out != "" || !strings.Contains(told, want) {
			t.Errorf("%s: %d %s%s", line, status, out, told)
		}
	}
}

// TestActionsThatTheServiceLacks: the service's error is reported, regardless of the options.
func TestActionsThatTheServiceLacks(t *testing.T) {
	status, _, told := try(t, &fake{}, "create-serverless-cache", "--serverless-cache-name", "x", "--engine", "redis", "--tags", "Key=a", "Key=b")
	if status != statusRefused || !strings.Contains(told, "(NotImplemented)") {
		t.Error(status, told)
	}
}

func TestEndpointIsThisMachinesUnlessNamed(t *testing.T) {
	for _, c := range []struct{ option, variable, want string }{
		{"", "", DefaultEndpoint},
		{"", "http://caches.example:1", "http://caches.example:1"},
		{"https://other.example", "http://caches.example:1", "https://other.example"},
	} {
		client, err := newClient(&command{service: elasticache, endpoint: c.option, timeout: time.Second}, func(name string) string {
			return map[string]string{"AWS_ENDPOINT_URL": c.variable}[name]
		})
		if err != nil || client.endpoint != c.want {
			t.Errorf("%+v: %v %v", c, client, err)
		}
	}
	if _, err := newClient(&command{service: elasticache, endpoint: "ftp://x"}, func(string) string { return "" }); err == nil {
		t.Error("an endpoint that is no web address was accepted")
	}
}

// TestKeysAreFoundWhereTheOriginalHasThem signs requests for a service that requires it.
func TestKeysAreFoundWhereTheOriginalHasThem(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, ".aws", "credentials")
	text := "# mine\n[default]\naws_access_key_id = A\naws_secret_access_key=one two\n\n[other]\naws_access_key_id=B\naws_secret_access_key = wrong\n[role]\nrole_arn = x\n"
	if err := errors.Join(os.Mkdir(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(api.NewServer(api.Table{}, api.Options{Keys: map[string]string{"A": "one two", "B": "two"}}))
	defer s.Close()
	for _, c := range []struct {
		line      string
		variables map[string]string
		want      string
	}{
		{"", map[string]string{"HOME": home}, ""},
		{"", map[string]string{"AWS_SHARED_CREDENTIALS_FILE": file}, ""},
		{"", map[string]string{"AWS_ACCESS_KEY_ID": "B", "AWS_SECRET_ACCESS_KEY": "two", "AWS_SESSION_TOKEN": "t"}, ""},
		{"", map[string]string{"HOME": home, "AWS_PROFILE": "other"}, "(SignatureDoesNotMatch)"},
		{"--profile other", map[string]string{"HOME": home, "AWS_ACCESS_KEY_ID": "B", "AWS_SECRET_ACCESS_KEY": "two"}, "(SignatureDoesNotMatch)"},
		{"--profile role", map[string]string{"HOME": home}, "The config profile (role) could not be found"},
		{"--no-sign-request", map[string]string{"HOME": home}, "(MissingAuthenticationToken)"},
		{"", nil, "(MissingAuthenticationToken)"},
	} {
		var told bytes.Buffer
		words := strings.Fields("--endpoint-url " + s.URL + " elasticache describe-service-updates " + c.line)
		status := Run(t.Context(), words, Surroundings{&told, &told, func(name string) string { return c.variables[name] }})
		if (status == 0) != (c.want == "") || !strings.Contains(told.String(), c.want) {
			t.Errorf("%+v: %d %s", c, status, &told)
		}
	}
	for _, wrong := range []string{"[a", "a=b", "[a]\nnonsense"} {
		if err := os.WriteFile(file, []byte(wrong), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readKeys(file); err == nil || !strings.Contains(err.Error(), file+":") {
			t.Errorf("%q: %v", wrong, err)
		}
	}
}

func TestHelpAndSkeletons(t *testing.T) {
	for line, want := range map[string]string{
		"help":                                          "  wait replication-group-deleted\n",
		"create-cache-cluster help":                     "--az-mode single-az|cross-az\n",
		"create-replication-group help":                 "--preferred-cache-cluster-azs <value> ...\n",
		"describe-users --generate-cli-skeleton":        `"Marker": ""`,
		"describe-users --generate-cli-skeleton output": `"MinimumEngineVersion": ""`,
	} {
		if status, out, told := try(t, &fake{}, strings.Fields(line)...); status != 0 || !strings.Contains(out, want) {
			t.Errorf("%s: %d %s%s", line, status, out, told)
		}
	}
}

func FuzzShorthand(f *testing.F) {
	for _, text := range []string{"Key=a,Value=b", "a=b,c,d=[e,{f=g}],h='i\\'j'", "a=[[[[", `a="\`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if value, err := parseShorthand(text); (value == nil) == (err == nil) {
			t.Fatalf("%q: %v %v", text, value, err)
		}
	})
}
