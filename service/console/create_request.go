// The API request that the creation form stands for, and the equivalent command line.

package console

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// argument is a member of a request, and its option in the CLI. The request and the command are both made from these,
// so they cannot differ.
type argument struct {
	member, option string
	kind           argumentKind
	values         []string
}

type argumentKind int

const (
	scalarArgument argumentKind = iota
	booleanArgument
	listArgument
	secretArgument
)

func (c *creation) count(name string) int {
	n, _ := strconv.Atoi(c.value(name)) // the API validates it
	return n
}

// request returns the action and its arguments. token is the password, if the cache gets one.
func (c *creation) request(name, token string) (action, command string, arguments []argument) {
	add := func(kind argumentKind, member, option string, values ...string) {
		if len(values) > 0 && values[0] != "" {
			arguments = append(arguments, argument{member, option, kind, values})
		}
	}
	copyField := func(kind argumentKind, member, option string) { add(kind, member, option, c.value(member)) }
	if c.replicated() {
		action, command = "CreateReplicationGroup", "create-replication-group"
		add(scalarArgument, "ReplicationGroupId", "replication-group-id", name)
		add(scalarArgument, "ReplicationGroupDescription", "replication-group-description", cmp.Or(c.value("Description"), name))
	} else {
		action, command = "CreateCacheCluster", "create-cache-cluster"
		add(scalarArgument, "CacheClusterId", "cache-cluster-id", name)
	}
	copyField(scalarArgument, "Engine", "engine")
	copyField(scalarArgument, "EngineVersion", "engine-version")
	copyField(scalarArgument, "CacheNodeType", "cache-node-type")
	copyField(scalarArgument, "NumNodeGroups", "num-node-groups")
	copyField(scalarArgument, "ReplicasPerNodeGroup", "replicas-per-node-group")
	copyField(scalarArgument, "NumCacheNodes", "num-cache-nodes")
	if c.count("ReplicasPerNodeGroup") > 0 {
		add(booleanArgument, "AutomaticFailoverEnabled", "automatic-failover-enabled", "true")
		copyField(booleanArgument, "MultiAZEnabled", "multi-az-enabled")
	} else if c.value("MultiAZEnabled") != "" {
		add(scalarArgument, "AZMode", "az-mode", "cross-az")
	}
	copyField(scalarArgument, "CacheParameterGroupName", "cache-parameter-group-name")
	copyField(scalarArgument, "SnapshotRetentionLimit", "snapshot-retention-limit")
	copyField(scalarArgument, "SnapshotName", "snapshot-name")
	add(listArgument, "SecurityGroupIds", "security-group-ids", c.field("SecurityGroupIds").Checked...)
	copyField(scalarArgument, "CacheSubnetGroupName", "cache-subnet-group-name")
	copyField(booleanArgument, "TransitEncryptionEnabled", "transit-encryption-enabled")
	copyField(booleanArgument, "AtRestEncryptionEnabled", "at-rest-encryption-enabled")
	add(listArgument, "UserGroupIds", "user-group-ids", c.value("UserGroup"))
	if c.value("Access") == byPassword {
		add(secretArgument, "AuthToken", "auth-token", token)
	}
	return action, command, arguments
}

// submitCreation creates the cache and continues with its Connect tab, unless only the review was asked for.
func (v *visit) submitCreation() (next func(*visit) (*screen, error), err error) {
	c, err := v.creation()
	if err != nil || c.sent.Get("_do") == "preview" {
		return nil, err
	}
	if len(c.stale) > 0 {
		return nil, fmt.Errorf("The selected %s is not available. Check the form, and send it again.", c.stale[0]) //nolint:staticcheck // it is shown as it is
	}
	token := cmp.Or(c.sent.Get("AuthToken"), rand.Text())
	action, _, arguments := c.request(c.value("Name"), token)
	members := url.Values{}
	for _, a := range arguments {
		for i, value := range a.values {
			if a.kind == listArgument {
				members.Set(fmt.Sprintf("%s.member.%d", a.member, i+1), value)
			} else {
				members.Set(a.member, value)
			}
		}
	}
	if err := v.perform("", action, members); err != nil {
		return nil, err
	}
	if members.Has("AuthToken") && c.sent.Get("AuthToken") == "" {
		v.generated = token
	}
	kind := cluster
	if c.replicated() {
		kind = group
	}
	v.moveTo("cache", "id", strings.ToLower(c.value("Name")), "kind", kind, "tab", "connect")
	return (*visit).cache, nil
}

// review sums up the form.
func (c *creation) review(r *http.Request) {
	nodes := c.count("NumCacheNodes") + c.count("NumNodeGroups")*(1+c.count("ReplicasPerNodeGroup"))
	c.Facts = []fact{{"Nodes", text(strconv.Itoa(nodes))}, {"Total memory", text(page.Bytes(float64(nodes) * float64(c.sizes[c.value("CacheNodeType")])))}}
	switch access := c.value("Access"); {
	case access == "" || access == byNothing:
		c.Warning = "Without a password or users, every client that reaches this cache can read and change its data."
	case !c.replicated():
		c.Facts = append(c.Facts, fact{"Clients", prose("With a password, Memcached clients must use the binary protocol with SASL.")})
	}
	scheme := "http"
	if r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" {
		scheme = "https"
	}
	_, command, arguments := c.request(cmp.Or(c.value("Name"), "NAME"), passwordVariable)
	lines := []string{"cachesrv aws elasticache " + command, "--endpoint-url " + shellQuote(scheme+"://"+r.Host)}
	for _, a := range arguments {
		line := "--" + a.option
		for _, value := range a.values {
			switch a.kind {
			case secretArgument:
				line += ` "$` + value + `"`
			case scalarArgument, listArgument:
				line += " " + shellQuote(value)
			}
		}
		lines = append(lines, line)
	}
	c.Command = snippet{"Equivalent command", strings.Join(lines, " \\\n  ")}
}

var shellWord = regexp.MustCompile(`^[A-Za-z0-9_./:-]+$`)

// shellQuote makes s one word of a POSIX shell. It replaces control characters: a link can preset the form, and a
// terminal would act on a pasted Ctrl-C or Ctrl-U before the shell sees the quotes.
func shellQuote(s string) string {
	if shellWord.MatchString(s) {
		return s
	}
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
