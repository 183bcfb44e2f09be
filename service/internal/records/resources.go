//go:build linux

// The smaller records: parameter groups, users, topics and hosts.

package records

import (
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"time"

	"github.com/cachesrv/cachesrv/service/subscriber"
)

type SubnetGroup struct {
	Name, Description string
	Subnets           []string
	Tags              map[string]string `json:",omitempty"`
}

func (g *SubnetGroup) SetTags(tags map[string]string) { g.Tags = tags }

func (g *ParameterGroup) SetTags(tags map[string]string) { g.Tags = tags }

type User struct {
	ID, Name, Engine string
	Access           string            // rules of an ACL, without passwords
	Passwords        []string          // SHA-256; empty if no password is required
	Tags             map[string]string `json:",omitempty"`
}

// IAMPassword is the only element of an IAM user's Passwords. It is the hash of no known password, so to a service or
// a node of an earlier release this is a user who cannot log in, rather than one who needs no password.
const IAMPassword = "0000000000000000000000000000000000000000000000000000000000000000"

// IAM reports whether the user logs in with tokens that are signed with access keys.
func (u *User) IAM() bool { return len(u.Passwords) == 1 && u.Passwords[0] == IAMPassword }

// Revocation marks a grant of an access key that one host has removed from its file, while another may still have it.
type Revocation struct{ Time time.Time }

func (u *User) SetTags(tags map[string]string) { u.Tags = tags }

type UserGroup struct {
	ID, Engine string
	Users      []string          // user IDs
	Tags       map[string]string `json:",omitempty"`
}

func (g *UserGroup) SetTags(tags map[string]string) { g.Tags = tags }

// ReleasedAddresses lists the addresses that stay reserved for the name of a cache.
type ReleasedAddresses struct {
	Roles map[string]string // the former use of each address, or "" if it is only reserved
}

// Host describes a host of a multi-host service.
type Host struct {
	Address string
	Zone    string
	Memory  int64  // available for caches; 0 if unknown
	Dir     string // the service's directory there
	Grants  string `json:",omitempty"` // of its access keys; see access.Version.Summary

	// Its flags; see service.Options.
	Advertise        string `json:",omitempty"`
	Domain           string `json:",omitempty"`
	IssueCertificate bool   `json:",omitempty"`

	PeerAddress string `json:",omitempty"` // where paired regions reach it

	Serverless bool `json:",omitempty"` // its release knows serverless caches
	Identities bool `json:",omitempty"` // and the setting replication-identity

	// Drained means that it is to have no primaries and no new nodes. The operator sets it; heartbeats do not carry it.
	Drained bool `json:",omitempty"`
}

var zoneName = regexp.MustCompile(`^[a-z]{2,4}(-[a-z]+){1,3}-[0-9]{1,2}(-[a-z0-9]+){0,4}[a-z]$`)

// IsZoneName reports whether a name has the form of a zone of any region, such as eu-west-1a or us-west-2-lax-1a.
func IsZoneName(name string) bool { return zoneName.MatchString(name) }

// LogDelivery is the delivery configuration of one log.
type LogDelivery struct {
	Log   string // slow-log or engine-log
	Group string // the CloudWatch log group, which is a directory under logs
	JSON  bool
}

// LogGroup has the settings of a log group. A group that a cache delivers to exists without a record, too.
type LogGroup struct {
	Name      string
	Created   time.Time
	Retention int               `json:",omitempty"` // days; 0 keeps events forever
	Tags      map[string]string `json:",omitempty"`
}

// LogGroupID returns the ID of a log group's record. Names are too long for file names, and contain slashes. Those that
// share a directory, such as shop and /shop, have the same ID.
func LogGroupID(name string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(path.Join("/", name))))
}

// ParameterGroup is a custom parameter group. Default groups are immutable and not stored.
type ParameterGroup struct {
	Name, Family string
	Description  string            `json:",omitempty"`
	Values       map[string]string // those that have been set
	Created      time.Time
	Tags         map[string]string `json:",omitempty"`
}

type Topic struct {
	Name          string
	Title         string            `json:",omitempty"` // DisplayName
	Signature     string            // the version of its messages' signatures
	Tags          map[string]string `json:",omitempty"`
	Attributes    map[string]string `json:",omitempty"` // stored, but without effect
	Subscriptions []Subscription
}

type Subscription struct {
	ID string
	subscriber.Endpoint
	Raw bool `json:",omitempty"`
}
