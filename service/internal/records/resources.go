//go:build linux

// The smaller records: parameter groups, users, topics and hosts.

package records

import (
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
	Passwords        []string          // SHA-256; none: the user needs none
	Tags             map[string]string `json:",omitempty"`
}

func (u *User) SetTags(tags map[string]string) { u.Tags = tags }

type UserGroup struct {
	ID, Engine string
	Users      []string          // by their ids
	Tags       map[string]string `json:",omitempty"`
}

func (g *UserGroup) SetTags(tags map[string]string) { g.Tags = tags }

// ReleasedAddresses is the record of one name, under the ID that releasedID returns.
type ReleasedAddresses struct {
	Roles map[string]string // by address: what it was used for, as in endpointsOf; "": it is only reserved
}

// Host is what is on record of one.
type Host struct {
	Address string
	Zone    string
	Memory  int64  // that caches may have
	Dir     string // the service's directory there
}

// LogDelivery is a log that a cache wants to have somewhere else.
type LogDelivery struct {
	Log   string // slow-log or engine-log
	Group string // of CloudWatch's logs: a directory under logs
	JSON  bool
}

// ParameterGroup is a record. Default groups, which nobody can change, are none.
type ParameterGroup struct {
	Name, Family string
	Description  string            `json:",omitempty"`
	Values       map[string]string // that differ from a new group's
	Created      time.Time
	Tags         map[string]string `json:",omitempty"`
}

type Topic struct {
	Name          string
	Title         string            `json:",omitempty"` // DisplayName
	Signature     string            // the version of its messages' signatures
	Tags          map[string]string `json:",omitempty"`
	Attributes    map[string]string `json:",omitempty"` // that callers have set and that change nothing: see setAttribute
	Subscriptions []Subscription
}

type Subscription struct {
	ID string
	subscriber.Endpoint
	Raw bool `json:",omitempty"`
}
