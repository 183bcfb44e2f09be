// Logins: the identities that passwords, tokens and credentials prove.

package iam

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// warningInterval limits the warnings about refused tokens, which any client can cause.
const warningInterval = 10 * time.Second

// The credentials of logins without a token. That of a token is "key:ACCESS-KEY/CREDENTIAL".
const (
	noPassword     = "nopass"
	passwordPrefix = "password:"
	keyPrefix      = "key:"
)

var errInMulti error = command.ReplyError("ERR IAM authentication is not allowed inside MULTI")

// Logins is safe for concurrent use.
type Logins struct {
	Expirations atomic.Int64 // connections that were closed after sessionLifetime
	Throttled   atomic.Int64 // logins with a token that were delayed

	users *acl.Book
	log   hclog.Logger

	mu       sync.Mutex // guards the fields below
	grants   map[grantID]*grant
	sessions map[*Session]struct{}
	warnedAt time.Time
}

// New returns logins without grants.
func New(users *acl.Book, log hclog.Logger) *Logins {
	return &Logins{users: users, log: log, sessions: map[*Session]struct{}{}}
}

// Load reads the grants that belong to an ACL file, and closes the sessions of revoked ones. A grant that cannot be read
// is revoked.
func (l *Logins) Load(aclFile string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var err error
	if l.grants, err = readGrants(aclFile); err != nil {
		l.log.Warn("ignoring IAM grants that cannot be read", "error", err)
	}
	for s := range l.sessions {
		if !l.inEffect(s.grant) {
			l.close(s, "the access key was revoked")
		}
	}
}

// inEffect reports whether a grant still exists with the same secret. l.mu is held.
func (l *Logins) inEffect(g *grant) bool {
	now := l.grants[g.grantID]
	return now != nil && now.credential == g.credential
}

func (l *Logins) find(id grantID) *grant {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.grants[id]
}

// Identity is the outcome of a login. Its Account is nil if the login has failed.
type Identity struct {
	Account  *acl.Account
	grant    *grant        // nil without IAM
	lifetime time.Duration // of the connection; 0 if it is unlimited
}

// Verify checks a password or a token. It returns an error only for a token inside MULTI.
func (l *Logins) Verify(user, password []byte, inMulti bool) (Identity, error) {
	if a := l.users.Login(user, password); a != nil || !isToken(password) {
		return Identity{Account: a}, nil
	}
	if inMulti {
		return Identity{}, errInMulti
	}
	id, err := l.verifyToken(user, password)
	if err != nil {
		l.warn(user, err)
	}
	return id, nil
}

func (l *Logins) verifyToken(user, text []byte) (Identity, error) {
	t, err := parseToken(text)
	if err != nil {
		return Identity{}, err
	}
	g := l.find(grantID{string(user), t.accessKey})
	if g == nil {
		return Identity{}, errNoGrant
	}
	if err := t.verify(g, time.Now()); err != nil {
		return Identity{}, err
	}
	a := l.users.Find(user)
	if a == nil || !admitsTokens(a.User()) {
		return Identity{}, errDisabled
	}
	return Identity{a, g, sessionLifetime}, nil
}

// warn logs why a token was refused, because the client gets the same error for every reason.
func (l *Logins) warn(user []byte, reason error) {
	l.mu.Lock()
	due := l.warnedAt.IsZero() || time.Since(l.warnedAt) >= warningInterval
	if due {
		l.warnedAt = time.Now()
	}
	l.mu.Unlock()
	if !due {
		return
	}
	name := "(unknown)" // the text may be a misplaced secret
	if a := l.users.Find(user); a != nil {
		name = a.Name
	}
	l.log.Warn("refused an IAM token", "user", name, "reason", reason)
}

// Delayed counts a login that has to wait because of earlier failures.
func (l *Logins) Delayed(password []byte) {
	if isToken(password) {
		l.Throttled.Add(1)
	}
}

// credential returns the secret with which Assume restores an identity that password has proved.
func (id Identity) credential(password []byte) string {
	switch {
	case id.grant != nil:
		return keyPrefix + id.grant.accessKey + "/" + id.grant.credential
	case id.Account.User().NoPass:
		return noPassword
	}
	sum := sha256.Sum256(password)
	return passwordPrefix + hex.EncodeToString(sum[:])
}

// Assume returns the identity of a credential, while its password or grant exists. The identity does not expire: the
// gateway applies the lifetime to its own clients.
func (l *Logins) Assume(user, credential []byte) Identity {
	a := l.users.Find(user)
	if a == nil {
		return Identity{}
	}
	u, id := a.User(), Identity{Account: a}
	var valid bool
	if rest, isKey := strings.CutPrefix(string(credential), keyPrefix); isKey {
		accessKey, secret, _ := strings.Cut(rest, "/")
		id.grant = l.find(grantID{a.Name, accessKey})
		valid = id.grant != nil && admitsTokens(u) && equal(id.grant.credential, secret)
	} else {
		valid = u.NoPass
		for _, sum := range u.Passwords() {
			valid = sum != marker && equal(passwordPrefix+sum, string(credential)) || valid
		}
	}
	if !valid || !u.On {
		return Identity{}
	}
	return id
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }
