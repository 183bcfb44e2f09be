// The exchange of identities, by which a replica verifies that the server at an address is the primary of its group.

package psync

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// Identity is a process's membership of a group. A server without a group has only Group, its replication-identity,
// which may be empty.
type Identity struct {
	Group  string `json:",omitempty"` // the group's name; in a cluster also the unique names of the cluster and the shard
	Member string `json:",omitempty"` // random, so it also tells groups of the same name apart
	Boot   string `json:",omitempty"` // random for each process, so it tells copies of a member's directory apart
}

func (i Identity) String() string {
	switch {
	case i == Identity{}:
		return "a server that is not in a group"
	case i.Member == "":
		return fmt.Sprintf("a server with replication-identity %.200q", i.Group)
	}
	return fmt.Sprintf("member %.40q (process %.16q) of %.200q", i.Member, i.Boot, i.Group)
}

const identityReply = "+IDENTITY "

func (i Identity) encode() string {
	text, _ := json.Marshal(i) // strings always encode
	return string(text)
}

// Reply returns the response to REPLCONF identity, without its line ending.
func (i Identity) Reply() string { return identityReply + i.encode() }

// ParseIdentity decodes the argument of REPLCONF identity.
func ParseIdentity(text []byte) (i Identity, err error) {
	err = json.Unmarshal(text, &i)
	return i, err
}

// Proof is what a replica requires of its primary before it discards or applies anything.
type Proof struct {
	Self, Primary Identity

	// History returns the primary's replication ID, obtained over another, authenticated connection. It is the proof
	// for a primary whose release predates identities, and nil if the primary is known to report its identity.
	History func() (string, error)

	// Optional admits a server without an identity. A handshake with the right one clears it.
	Optional bool
}

// ConfiguredProof returns the proof for the next handshake of a link outside of a group; nil without a
// replication-identity. last is that of the link's previous handshake. Servers are upgraded and configured one at a
// time, so the identity is required only once the primary has reported it.
func ConfiguredProof(identity string, last *Proof) *Proof {
	id := Identity{Group: identity}
	switch {
	case identity == "":
		return nil
	case last != nil && last.Self == id:
		return last
	}
	return &Proof{Self: id, Primary: id, Optional: true}
}

// WrongPrimary is the error of a handshake with a server that has not proven to be the primary.
type WrongPrimary struct {
	Want  Identity
	Got   string // describes the server that responded
	Cause error  // why Proof.History failed; nil if it did not
}

func (e *WrongPrimary) Error() string {
	text := fmt.Sprintf("the primary is %v, but its address leads to %s", e.Want, e.Got)
	if e.Cause != nil {
		text += fmt.Sprintf(" (the primary's control port: %v)", e.Cause)
	}
	return text
}

const unidentified = "a server that reports no identity"

// identify exchanges identities. It returns false if the server has none to report and may still be the primary; its
// replication ID must then pass confirmHistory.
func (c *Conn) identify(p *Proof) (proven bool, err error) {
	if err := c.send("REPLCONF", "identity", p.Self.encode()); err != nil {
		return false, err
	}
	text, err := c.line()
	if err != nil {
		return false, err
	}
	if encoded, is := strings.CutPrefix(text, identityReply); is {
		got, err := ParseIdentity([]byte(encoded))
		if err != nil {
			return false, refusal("REPLCONF identity", text)
		}
		return true, p.check(got)
	}
	switch {
	case notReady(text):
		return false, fmt.Errorf("%w: %s", ErrLater, text[1:])
	case text != "+OK" && !strings.HasPrefix(text, "-ERR"): // the two replies to an unknown option
		return false, refusal("REPLCONF identity", text)
	case p.Optional:
		return true, nil
	case p.History == nil:
		return false, &WrongPrimary{Want: p.Primary, Got: unidentified}
	}
	_, err = p.History() // before PSYNC too, so that a foreign server takes no snapshot for this replica
	return false, p.wrapHistoryError(err)
}

// check compares the identity that a server has reported with the primary's.
func (p *Proof) check(got Identity) error {
	switch {
	case got == p.Primary:
		p.Optional = false
		return nil
	case got == Identity{} && p.Optional:
		return nil
	case got.Member == p.Primary.Member && got.Boot != p.Primary.Boot:
		return fmt.Errorf("%w: it has restarted, and the group has not elected it again", ErrLater)
	}
	return &WrongPrimary{Want: p.Primary, Got: got.String()}
}

// confirmHistory checks the replication ID in the reply to PSYNC of a server that has reported no identity.
func (p *Proof) confirmHistory(id string) error {
	want, err := p.History()
	if err == nil && (id != want || id == "") {
		return &WrongPrimary{Want: p.Primary, Got: unidentified + " and has another replication ID"}
	}
	return p.wrapHistoryError(err)
}

func (p *Proof) wrapHistoryError(err error) error {
	if err == nil || errors.Is(err, ErrLater) {
		return err
	}
	return &WrongPrimary{Want: p.Primary, Got: unidentified, Cause: err}
}
