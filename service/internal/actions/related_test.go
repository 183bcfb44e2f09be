//go:build linux

// The related APIs, through their wire formats and the built-in client.

package actions

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/awscli"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
	"github.com/cachesrv/cachesrv/service/internal/sts"
	"github.com/cachesrv/cachesrv/service/internal/tagging"
	"github.com/cachesrv/cachesrv/service/logs"
)

// served is a service behind its APIs.
type served struct {
	t   *testing.T
	url string
}

func serve(t *testing.T, s *state.State) served {
	server := httptest.NewServer(api.NewServer(ElastiCache(s), api.Options{}).Add(ec2.Model, EC2(s)).Add(sts.Model, STS()).Add(tagging.Model, Tagging(s)).Add(logs.Model, Logs(s)))
	t.Cleanup(server.Close)
	return served{t, server.URL}
}

// aws runs a command line, and returns its output or its error message with single spaces.
func (s served) aws(line string) string {
	var out bytes.Buffer
	awscli.Run(s.t.Context(), strings.Fields("--no-wait --output text --endpoint-url "+s.url+" "+line), awscli.Surroundings{Out: &out, Err: &out, Getenv: func(string) string { return "" }})
	return strings.Join(strings.Fields(out.String()), " ")
}

// want runs a command line, which must print a text, or fail with the error whose code is given in parentheses.
func (s served) want(line, want string) {
	s.t.Helper()
	if got := s.aws(line); got != want && (!strings.HasPrefix(want, "(") || !strings.Contains(got, want)) {
		s.t.Errorf("%s:\n got %s\nwant %s", line, got, want)
	}
}

// post sends a form, or JSON if there is a target.
func (s served) post(target, body string) string {
	r := statetest.Must[*http.Request](s.t)(http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url, strings.NewReader(body)))
	if target != "" {
		r.Header.Set("X-Amz-Target", target)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	return string(statetest.Must[[]byte](s.t)(io.ReadAll(response.Body)))
}

func TestSecurityGroupRulesGovernAccess(t *testing.T) {
	shop := statetest.Group(0)
	shop.Shards[0].Nodes[0].Address = "127.99.0.1"
	s := statetest.New(t, shop)
	c := serve(t, s)
	id := c.aws("ec2 create-security-group --group-name cache --description x --query GroupId")
	other := c.aws("ec2 create-security-group --group-name web --description x --query GroupId")
	c.want("elasticache modify-replication-group --replication-group-id shop --query ReplicationGroup.Status --security-group-ids "+id, "modifying")
	admitted := func(want string) {
		t.Helper()
		var got []string
		for _, peer := range []string{"10.1.0.1", "10.2.0.1", "10.3.0.1", "10.4.0.1", "fd00::1"} {
			if s.NetworkRules().Admitter(s.Groups().Rows["shop"])(netip.MustParseAddr(peer)) {
				got = append(got, peer)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("admitted are %q, not %q", got, want)
		}
	}
	admitted("") // the outbound rule of a new group opens nothing
	authorize := "ec2 authorize-security-group-ingress --query Return --group-id " + id
	rule := c.aws(authorize + " --ip-protocol tcp --from-port 6379 --to-port 6380 --cidr-ip 10.1.2.3/16 --query SecurityGroupRules[0].SecurityGroupRuleId")
	c.want(authorize+" --ip-protocol tcp --from-port 22 --to-port 22 --cidr-ip 10.2.0.0/16", "True")
	c.want(authorize+" --ip-protocol udp --from-port 6379 --to-port 6379 --cidr-ip 10.2.0.0/16", "True")
	c.want(authorize+" --ip-permissions IpProtocol=-1,Ipv6Ranges=[{CidrIpv6=fd00::/8}]", "True")
	admitted("10.1.0.1 fd00::1")

	// A reference stands for a group's assigned networks, and not for whom that group admits.
	c.want("ec2 authorize-security-group-ingress --query Return --group-name web --ip-protocol -1 --cidr-ip 0.0.0.0/0", "True")
	c.want(authorize+" --ip-permissions IpProtocol=6,FromPort=6379,ToPort=6379,UserIdGroupPairs=[{GroupId="+other+"}]", "True")
	admitted("10.1.0.1 fd00::1")
	c.want("elasticache allow-networks --query AllowedNetworks[0].Networks --networks 10.3.0.0/16 --name "+other, "10.3.0.0/16")
	admitted("10.1.0.1 10.3.0.1 fd00::1")

	c.want("ec2 modify-security-group-rules --group-id "+id+" --security-group-rules SecurityGroupRuleId="+rule+",SecurityGroupRule={IpProtocol=-1,CidrIpv4=10.4.0.0/16}", "True")
	admitted("10.3.0.1 10.4.0.1 fd00::1")
	c.want("ec2 revoke-security-group-egress --group-id "+id+" --security-group-rule-ids "+rule, "(InvalidSecurityGroupRuleId.NotFound)")
	c.want("ec2 revoke-security-group-ingress --group-id "+id+" --security-group-rule-ids "+rule, "True")
	c.want("ec2 revoke-security-group-ingress --group-name web --ip-protocol -1 --cidr-ip 10.3.0.0/16", "True")
	admitted("fd00::1")

	for line, want := range map[string]string{
		authorize + " --ip-protocol 6 --from-port 22 --to-port 22 --cidr-ip 10.2.0.0/16":                      "(InvalidPermission.Duplicate)",
		authorize + " --ip-protocol tcp --cidr-ip 10.2.0.0/16":                                                "(InvalidParameterValue)",
		authorize + " --ip-protocol -1 --cidr-ip 10.2.0.0":                                                    "(InvalidParameterValue)",
		authorize + " --ip-permissions IpProtocol=-1,PrefixListIds=[{PrefixListId=pl-1}]":                     "(InvalidParameterValue)",
		authorize + " --ip-permissions IpProtocol=-1,IpRanges=[{CidrIp=10.1.0.0/16},{CidrIp=10.1.0.0/16}]":    "(InvalidPermission.Duplicate)",
		"ec2 revoke-security-group-egress --group-name cache --ip-protocol -1 --cidr-ip ::/0":                 "(InvalidPermission.NotFound)",
		"ec2 create-security-group --group-name Cache --description x":                                        "(InvalidGroup.Duplicate)",
		"ec2 delete-security-group --group-id " + id:                                                          "(DependencyViolation)",
		"ec2 delete-security-group --group-id " + other:                                                       "(DependencyViolation)",
		"ec2 describe-security-groups --group-ids sg-none":                                                    "(InvalidGroup.NotFound)",
		"ec2 describe-security-groups --filters Name=colour,Values=red":                                       "(InvalidParameterValue)",
		"ec2 describe-security-groups --query SecurityGroups[].GroupName --filters Name=group-name,Values=w*": "web",
	} {
		c.want(line, want)
	}
	admitted("fd00::1")
}

func TestEC2WireFormat(t *testing.T) {
	c := serve(t, statetest.New(t))
	c.aws("elasticache allow-networks --name sg-office --networks 10.1.0.0/16 10.2.0.1")
	for form, parts := range map[string][]string{
		"CreateTags&ResourceId.1=sg-office&Tag.1.Key=team&Tag.1.Value=": {"<return>true</return></CreateTagsResponse>"},
		"DescribeSecurityGroups&Filter.1.Name=ip-permission.cidr&Filter.1.Value.1=10.2.0.1/32&MaxResults=1000": {"</requestId><securityGroupInfo><item><groupId>sg-office</groupId>",
			"<ipPermissions><item><ipProtocol>-1</ipProtocol><ipRanges><item><cidrIp>10.1.0.0/16</cidrIp></item><item>"},
		"DeleteSecurityGroup&GroupId=sg-1": {"<Response><Errors><Error><Code>InvalidGroup.NotFound</Code>"},
		"DescribeVpcs&VpcId.x=1":           {"name its elements VpcId.1 and so on"},
	} {
		got := c.post("", "Version=2016-11-15&Action="+form)
		for _, part := range parts {
			if !strings.Contains(got, part) {
				t.Errorf("%s: no %s in %s", form, part, got)
			}
		}
	}
}

func TestVPCsSubnetsAndZones(t *testing.T) {
	c := serve(t, statetest.New(t))
	c.want("sts get-caller-identity --query Account", state.Account)
	c.want("ec2 describe-vpcs --query Vpcs[].[VpcId,CidrBlock]", "vpc-local 127.0.0.0/8")
	c.aws("elasticache allow-networks --name vpc-local --networks 10.0.0.0/8")
	c.aws("elasticache allow-networks --name subnet-apps --networks 10.1.0.0/16")
	c.aws("elasticache create-cache-subnet-group --cache-subnet-group-name g --cache-subnet-group-description x --subnet-ids subnet-local-c subnet-apps")
	c.want("ec2 create-tags --resources subnet-apps --tags Key=tier,Value=private", "True")
	c.want("ec2 describe-vpcs --filters Name=isDefault,Values=true --query Vpcs[].CidrBlock", "10.0.0.0/8")
	c.want("ec2 describe-subnets --filters Name=tag:tier,Values=priv?te --query Subnets[].[SubnetId,AvailabilityZone,CidrBlock]", "subnet-apps us-east-1b 10.1.0.0/16")
	c.want("ec2 describe-subnets --page-size 1 --filters Name=default-for-az,Values=true --query Subnets[].AvailabilityZone", "us-east-1a us-east-1b us-east-1c")
	c.want("elasticache describe-cache-subnet-groups --query CacheSubnetGroups[].Subnets[].SubnetAvailabilityZone.Name", "us-east-1c us-east-1b")
	c.want("ec2 describe-subnets --subnet-ids subnet-none", "(InvalidSubnetID.NotFound)")
	c.want("ec2 describe-security-groups --query length(SecurityGroups)", "0")
	c.want("ec2 describe-availability-zones --query AvailabilityZones[].ZoneName", "us-east-1a us-east-1b us-east-1c")
	c.want("ec2 describe-availability-zones --zone-names ap-southeast-2b --query AvailabilityZones[].RegionName", "ap-southeast-2")
	c.want("ec2 describe-availability-zones --zone-names moon", "(InvalidParameterValue)")
}

func TestGetResources(t *testing.T) {
	shop := statetest.Group(1)
	shop.Tags = map[string]string{"team": "a"}
	c := serve(t, statetest.New(t, shop))
	c.aws("logs create-log-group --log-group-name /aws/shop --tags team=b")
	c.aws("elasticache create-cache-subnet-group --cache-subnet-group-name g --cache-subnet-group-description x --subnet-ids s")
	const prefix = "arn:aws:elasticache:us-east-1:000000000000:"
	for options, want := range map[string]string{
		"--resource-type-filters elasticache:cluster --page-size 1": prefix + "cluster:shop-001 " + prefix + "cluster:shop-002",
		"--tag-filters Key=team,Values=b,c":                         "arn:aws:logs:us-east-1:000000000000:log-group:/aws/shop",
		"--resource-type-filters elasticache:subnetgroup ec2":       prefix + "subnetgroup:g",
		"--tag-filters Key=team Key=other":                          "",
	} {
		c.want("resourcegroupstaggingapi get-resources --query ResourceTagMappingList[].ResourceARN "+options, want)
	}
	got := c.post("ResourceGroupsTaggingAPI_20170126.GetResources", `{"ResourceARNList": ["`+prefix+`replicationgroup:shop"]}`)
	if want := `{"PaginationToken":"","ResourceTagMappingList":[{"ResourceARN":"` + prefix + `replicationgroup:shop","Tags":[{"Key":"team","Value":"a"}]}]}`; got != want {
		t.Errorf("%s", got)
	}
}

func TestLogGroups(t *testing.T) {
	shop := statetest.Group(0)
	shop.Logs = []records.LogDelivery{{Log: "slow-log", Group: "/aws/elasticache/shop"}}
	s := statetest.New(t, shop)
	c := serve(t, s)
	stream := filepath.Join(s.LogDir("/aws/elasticache/shop"), "elasticache/redis/shop-001/0001/slow-log")
	if err := os.MkdirAll(filepath.Dir(stream), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(stream, []byte("event\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const arn = " --resource-arn arn:aws:logs:us-east-1:000000000000:log-group:/aws"
	for _, step := range [][2]string{
		{"create-log-group --log-group-name /aws --tags a=1,b=2", ""},
		{"create-log-group --log-group-name aws", "(ResourceAlreadyExistsException)"}, // it would share the directory
		{"create-log-group --log-group-name /aws/../x", "(InvalidParameterException)"},
		{"delete-log-group --log-group-name aws/elasticache/shop", "(ResourceNotFoundException)"},
		{"put-retention-policy --log-group-name /aws --retention-in-days 2", "(InvalidParameterException)"},
		{"put-retention-policy --log-group-name /aws/elasticache/shop --retention-in-days 14", ""},
		{"describe-log-groups --query logGroups[].[logGroupName,retentionInDays]", "/aws None /aws/elasticache/shop 14"},
		{"tag-resource --tags c=3" + arn, ""},
		{"untag-resource --tag-keys a" + arn, ""},
		{"list-tags-for-resource --query [tags.a,tags.b,tags.c]" + arn, "None 2 3"},
		{"filter-log-events --log-group-name /aws --query length(events)", "0"},
		{"delete-log-group --log-group-name /aws", ""},
		{"delete-log-group --log-group-name /aws", "(ResourceNotFoundException)"},
		{"filter-log-events --log-group-name /aws/elasticache/shop --query events[].message", "event"},
		{"delete-log-group --log-group-name /aws/elasticache/shop", ""},
		{"filter-log-events --log-group-name /aws/elasticache/shop --query length(events)", "0"},
	} {
		c.want("logs "+step[0], step[1])
	}
}
