// Tests of the exchange of identities, against a scripted primary.

package psync

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// greetWith runs a handshake with a server that gives one reply to REPLCONF identity and offers a full sync of idA. It
// returns "ok", "wrong", "later" or "refused", and whether PSYNC was sent.
func greetWith(t *testing.T, p *Proof, reply string) (outcome string, psync bool) {
	conn, heard := primary(t, "+PONG\r\n", reply+"\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "+FULLRESYNC "+idA+" 0\r\n")
	_, err := conn.Greet(&Hello{Proof: p})
	conn.Close()
	psync = slices.ContainsFunc(<-heard, func(request string) bool { return strings.HasPrefix(request, "PSYNC") })
	var wrong *WrongPrimary
	var refused *Refused
	switch {
	case err == nil:
		return "ok", psync
	case errors.As(err, &wrong):
		return "wrong", psync
	case errors.Is(err, ErrLater):
		return "later", psync
	case errors.As(err, &refused):
		return "refused", psync
	}
	return err.Error(), psync
}

const unknownOption = "-ERR Unrecognized REPLCONF option: identity"

func TestThePrimaryMustProveItsIdentity(t *testing.T) {
	want := Identity{"cluster c shard s", "member", "boot"}
	history := func(id string, err error) func() (string, error) { return func() (string, error) { return id, err } }
	for _, c := range []struct {
		name, reply string
		history     func() (string, error)
		want        string
		psync       bool
	}{
		{"the primary", want.Reply(), nil, "ok", true},
		{"another member", Identity{want.Group, "other", "b"}.Reply(), nil, "wrong", false},
		{"the member, in another shard", Identity{"cluster c shard t", want.Member, want.Boot}.Reply(), nil, "wrong", false},
		{"another process of the member", Identity{want.Group, want.Member, "b"}.Reply(), nil, "later", false},
		{"a standalone server", Identity{}.Reply(), history(idA, nil), "wrong", false},
		{"Redis, for a primary that identifies itself", unknownOption, nil, "wrong", false},
		{"an earlier Memcached engine, for the same", "+OK", nil, "wrong", false},
		{"an earlier release with the primary's history", unknownOption, history(idA, nil), "ok", true},
		{"an earlier Memcached engine with it", "+OK", history(idA, nil), "ok", true},
		{"an earlier release with another history", unknownOption, history(idB, nil), "wrong", true},
		{"an earlier release, and the primary is down", unknownOption, history("", errors.New("refused")), "wrong", false},
		{"an earlier release that is still a replica", unknownOption, history("", fmt.Errorf("%w", ErrLater)), "later", false},
		{"a member that has not joined", "-NOMASTERLINK not yet", nil, "later", false},
		{"a missing password", "-NOAUTH Authentication required.", history(idA, nil), "refused", false},
		{"a damaged identity", identityReply + "{", nil, "refused", false},
	} {
		if got, psync := greetWith(t, &Proof{Primary: want, History: c.history}, c.reply); got != c.want || psync != c.psync {
			t.Errorf("%s: %s, PSYNC sent: %v; want %s, %v", c.name, got, psync, c.want, c.psync)
		}
	}
}

func TestAConfiguredIdentityIsRequiredOnceReported(t *testing.T) {
	var p *Proof
	for i, c := range []struct{ setting, reply, want string }{
		{"a", unknownOption, "ok"},
		{"a", Identity{}.Reply(), "ok"},
		{"a", Identity{Group: "b"}.Reply(), "wrong"},
		{"a", Identity{"a", "member", "boot"}.Reply(), "wrong"},
		{"a", Identity{Group: "a"}.Reply(), "ok"},
		{"a", unknownOption, "wrong"},
		{"a", Identity{}.Reply(), "wrong"},
		{"b", Identity{Group: "b"}.Reply(), "ok"},
	} {
		p = ConfiguredProof(c.setting, p)
		if got, _ := greetWith(t, p, c.reply); got != c.want {
			t.Errorf("step %d, %s: %s, want %s", i, c.reply, got, c.want)
		}
	}
	if p = ConfiguredProof("", p); p != nil {
		t.Errorf("without the setting: %+v", p)
	}
}
