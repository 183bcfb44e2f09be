package api

import (
	"errors"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"
)

func decode(t *testing.T, form string, into any) error {
	t.Helper()
	values, err := url.ParseQuery(form)
	if err != nil {
		t.Fatal(err)
	}
	return decodeForm(values, into)
}

func TestFormsBecomeInputs(t *testing.T) {
	const required = "ReplicationGroupId=g&ReplicationGroupDescription=d&"
	group := func(change func(*CreateReplicationGroupInput)) *CreateReplicationGroupInput {
		in := &CreateReplicationGroupInput{ReplicationGroupId: "g", ReplicationGroupDescription: "d"}
		change(in)
		return in
	}
	for form, want := range map[string]any{
		required + "Port=6380&MultiAZEnabled=true&AutomaticFailoverEnabled=False": group(func(in *CreateReplicationGroupInput) {
			in.Port, in.MultiAZEnabled, in.AutomaticFailoverEnabled = new(6380), new(true), new(false)
		}),
		required + "Tags.Tag.1.Key=a&Tags.Tag.1.Value=b&Tags.Tag.2.Key=c": group(func(in *CreateReplicationGroupInput) { in.Tags = []Tag{{"a", "b"}, {"c", ""}} }),
		required + "UserGroupIds.member.1=a&UserGroupIds.member.2=b":      group(func(in *CreateReplicationGroupInput) { in.UserGroupIds = []string{"a", "b"} }),
		required + "PreferredCacheClusterAZs.AvailabilityZone.1=a&PreferredCacheClusterAZs.AvailabilityZone.10=c&PreferredCacheClusterAZs.AvailabilityZone.2=b": group(func(in *CreateReplicationGroupInput) {
			in.PreferredCacheClusterAZs = []string{"a", "b", "c"}
		}),
		required + "SnapshotArns.member.7=a": group(func(in *CreateReplicationGroupInput) { in.SnapshotArns = []string{"a"} }),
		required + "SecurityGroupIds=":       group(func(in *CreateReplicationGroupInput) { in.SecurityGroupIds = []string{} }),
		required + "NodeGroupConfiguration.NodeGroupConfiguration.1.Slots=0-1&NodeGroupConfiguration.NodeGroupConfiguration.1.ReplicaAvailabilityZones.AvailabilityZone.1=a": group(func(in *CreateReplicationGroupInput) {
			in.NodeGroupConfiguration = []NodeGroupConfiguration{{Slots: "0-1", ReplicaAvailabilityZones: []string{"a"}}}
		}),
		"StartTime=2026-01-02T03:04:05.5Z&EndTime=2026-01-02T05:04:05%2B01:00&SourceType=user": &DescribeEventsInput{
			StartTime: time.Date(2026, 1, 2, 3, 4, 5, 5e8, time.UTC), EndTime: time.Date(2026, 1, 2, 4, 4, 5, 0, time.UTC), SourceType: "user",
		},
		"UserId=u&UserName=u&Engine=redis&AccessString=on&AuthenticationMode.Type=password&AuthenticationMode.Passwords.member.1=p": &CreateUserInput{
			UserId: "u", UserName: "u", Engine: "redis", AccessString: "on", AuthenticationMode: &AuthenticationMode{Type: "password", Passwords: []string{"p"}},
		},
	} {
		got := reflect.New(reflect.TypeOf(want).Elem()).Interface()
		if err := decode(t, form, got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v\ngot  %+v\nwant %+v", form, err, got, want)
		}
	}
}

// TestMaps covers the encodings of maps: two spellings in forms, and the one that JSON is converted to.
func TestMaps(t *testing.T) {
	type part struct{ Type, Text string }
	type input struct {
		Words map[string]string
		Parts map[string]part
	}
	for form, want := range map[string]input{
		"Words.entry.1.key=a.b&Words.entry.1.value=c&Words.entry.2.key=d":            {Words: map[string]string{"a.b": "c", "d": ""}},
		"Parts.entry.1.Name=a&Parts.entry.1.Value.Type=b&Parts.entry.1.Value.Text=c": {Parts: map[string]part{"a": {"b", "c"}}},
		"Words.a.b=c&Parts.x.Type=y": {Words: map[string]string{"a.b": "c"}, Parts: map[string]part{"x": {"y", ""}}},
		"Words=":                     {Words: map[string]string{}},
	} {
		var got input
		if err := decode(t, form, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v %+v", form, err, got)
		}
	}
	for _, wrong := range []string{"Words.entry.1.colour=a", "Parts.entry.1.Name=a&Parts.entry.1.Value.Colour=b"} {
		if err := decode(t, wrong, &input{}); err == nil {
			t.Error(wrong, "is taken")
		}
	}
}

func TestFormsThatAreRefused(t *testing.T) {
	for form, want := range map[string]string{
		"":                                                 "InvalidParameterValue: The parameter CacheClusterId must be provided and must not be blank.",
		"CacheClusterId=":                                  "InvalidParameterValue: The parameter CacheClusterId must be provided and must not be blank.",
		"CacheClusterId=a&CacheClusterId=b":                "InvalidParameterValue: The parameter CacheClusterId is specified 2 times.",
		"CacheClusterId=a&Port=x":                          `InvalidParameterValue: The parameter Port must be an integer, not "x".`,
		"CacheClusterId=a&Port=3000000000":                 `InvalidParameterValue: The parameter Port must be an integer, not "3000000000".`,
		"CacheClusterId=a&AZMode=both":                     `InvalidParameterValue: The parameter AZMode must be one of single-az, cross-az, not "both".`,
		"CacheClusterId=a&Colour=red":                      `UnknownParameter: "Colour" is not a parameter of this action.`,
		"CacheClusterId=a&Tags.Tag.1.Colour=red":           `UnknownParameter: "Tags.Tag.1.Colour" is not a parameter of this action.`,
		"CacheClusterId.x=a":                               `UnknownParameter: "CacheClusterId.x" is not a parameter of this action.`,
		"CacheClusterId=a&Tags=red":                        `InvalidParameterValue: The parameter "Tags" is a list: name its elements Tags.Tag.1 and so on.`,
		"CacheClusterId=a&Tags.Label.1.Key=red":            `InvalidParameterValue: The parameter "Tags.Label.1.Key" is a list: name its elements Tags.Tag.1 and so on.`,
		"CacheClusterId=a&AutoMinorVersionUpgrade=perhaps": `InvalidParameterValue: The parameter AutoMinorVersionUpgrade must be true or false, not "perhaps".`,
		"CacheClusterId=a&LogDeliveryConfigurations.LogDeliveryConfigurationRequest.1.LogType=x": `InvalidParameterValue: The parameter LogDeliveryConfigurations.LogDeliveryConfigurationRequest.1.LogType must be one of slow-log, engine-log, not "x".`,
	} {
		if err := decode(t, form, new(CreateCacheClusterInput)); err == nil || err.Error() != want {
			t.Errorf("%s: %v\nwant %s", form, err, want)
		}
	}
	if err := decode(t, "CacheParameterGroupName=a&ParameterNameValues.ParameterNameValue.1.ParameterName=x&ResourceName=", new(ModifyCacheParameterGroupInput)); err == nil {
		t.Error("a parameter of another action was accepted")
	}
}

// FuzzForm sends arbitrary forms to all actions. Each is decoded, or rejected with an API error.
func FuzzForm(f *testing.F) {
	f.Add("CreateReplicationGroup", "ReplicationGroupId=g&ReplicationGroupDescription=d&Tags.Tag.1.Key=a")
	f.Add("CreateCacheCluster", "CacheClusterId=a&Tags.member.99999999999.Key=a&Port=1")
	f.Add("ModifyReplicationGroupShardConfiguration", "ReshardingConfiguration.ReshardingConfiguration.1.PreferredAvailabilityZones.AvailabilityZone.-1=")
	f.Add("DescribeEvents", "StartTime=1&EndTime=2026-01-01&Marker=.&MaxRecords=..")
	f.Fuzz(func(t *testing.T, name, form string) {
		a := ElastiCache.Find(name)
		values, err := url.ParseQuery(form)
		if a == nil || err != nil {
			return
		}
		in := reflect.New(a.In).Interface()
		if err := decodeForm(values, in); err != nil {
			var told *Error
			if !errors.As(err, &told) || told.Code == "" || told.blame() != "Sender" {
				t.Fatalf("%q: %v", form, err)
			}
			return
		}
		// A decoded input can be encoded again.
		if out := encodeAnswer(ElastiCache, &Action{Name: a.Name, Out: a.In}, in, "id"); strings.Count(string(out), "<RequestId>") != 1 {
			t.Fatalf("%q: %s", form, out)
		}
	})
}
