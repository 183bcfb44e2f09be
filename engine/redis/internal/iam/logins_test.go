// Sessions and credentials, in virtual time.

package iam

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
)

type fakeConn struct{ killed atomic.Bool }

func (c *fakeConn) Kill(string) { c.killed.Store(true) }

type rig struct {
	*testing.T
	*Logins
	logged strings.Builder
}

// newRig has the user app, and a grant for the secret "secret".
func newRig(t *testing.T) *rig {
	r := &rig{T: t}
	r.Logins = New(acl.NewBook(acl.NewCommands(nil, nil)), hclog.New(&hclog.LoggerOptions{Output: &r.logged}))
	r.load("user app on", "secret")
	return r
}

// load replaces the ACL file. There is no grant if secret is empty.
func (r *rig) load(users, secret string) {
	r.Helper()
	path, grants := filepath.Join(r.TempDir(), "users.acl"), grantWord+" invalid\n"
	if secret != "" {
		grants += grantLine(secret, noResourceType, time.Now())
	}
	users = strings.NewReplacer("app on", "app on #"+marker, "app off", "app off #"+marker).Replace(users)
	if err := errors.Join(os.WriteFile(path, []byte(users), 0o600), os.WriteFile(path+fileSuffix, []byte(grants), 0o600)); err != nil {
		r.Fatal(err)
	}
	if _, _, _, err := r.users.Load(path); err != nil {
		r.Fatal(err)
	}
	r.Load(path)
	r.logged.Reset()
}

func (r *rig) token() string { return presign(r, usualRequest, "secret", "us-east-1", time.Now()) }

func (r *rig) verify(user, password string) Identity {
	r.Helper()
	id, err := r.Verify([]byte(user), []byte(password), false)
	if err != nil {
		r.Fatal(err)
	}
	return id
}

func (r *rig) connect(id Identity) (*Session, *fakeConn) {
	r.Helper()
	conn := &fakeConn{}
	s, ok := r.Begin(id, conn)
	if !ok || s == nil {
		r.Fatal("no session")
	}
	return s, conn
}

func TestConnectionsLast12Hours(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		id := r.verify("app", r.token())
		_, idle := r.connect(id)
		first, renewed := r.connect(id)
		_, gateway := r.connect(r.Assume([]byte("app"), []byte(id.credential(nil))))
		after := func(d time.Duration, wantIdle, wantRenewed bool, expirations int64) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			if idle.killed.Load() != wantIdle || renewed.killed.Load() != wantRenewed || gateway.killed.Load() || r.Expirations.Load() != expirations {
				t.Errorf("closed: idle %t, renewed %t, gateway %t; %d expirations", idle.killed.Load(), renewed.killed.Load(), gateway.killed.Load(), r.Expirations.Load())
			}
		}
		after(12*time.Hour-time.Second, false, false, 0)
		first.End()
		r.Begin(r.verify("app", r.token()), renewed)
		after(time.Second, true, false, 1)
		after(12*time.Hour-time.Second, true, true, 2)
	})
}

func TestRevocation(t *testing.T) {
	for name, secret := range map[string]string{"removed": "", "new secret": "other"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				time.Sleep(23 * time.Hour)
				id := r.verify("app", r.token())
				credential := []byte(id.credential(nil))
				_, client := r.connect(id)
				_, gateway := r.connect(r.Assume([]byte("app"), credential))
				time.Sleep(2 * time.Hour)
				if r.load("user app on", "secret"); client.killed.Load() || gateway.killed.Load() || r.Assume([]byte("app"), credential).Account == nil {
					t.Error("the next day's signing keys ended a login")
				}
				r.load("user app on", secret)
				if !client.killed.Load() || !gateway.killed.Load() {
					t.Error("a connection stays open")
				}
				if _, ok := r.Begin(id, client); ok || r.Assume([]byte("app"), credential).Account != nil || r.verify("app", r.token()).Account != nil {
					t.Error("the key still logs in")
				}
			})
		})
	}
}

func TestCredentials(t *testing.T) {
	r := newRig(t)
	const users = "user app on\nuser ann on >one >two\nuser bob on >three"
	r.load(users, "secret")
	token := r.token()
	one, two, key := r.verify("ann", "one").credential([]byte("one")), r.verify("ann", "two").credential([]byte("two")), r.verify("app", token).credential(nil)
	assumes := func(want bool, user, credential string) {
		t.Helper()
		if got := r.Assume([]byte(user), []byte(credential)).Account != nil; got != want {
			t.Errorf("%s with %q: %t", user, credential, got)
		}
	}
	assumes(true, "ann", one)
	assumes(true, "app", key)
	assumes(true, "default", noPassword)
	for _, wrong := range [][2]string{{"bob", one}, {"ann", key}, {"ann", noPassword}, {"app", noPassword}, {"app", "key:AKID/"}, {"app", passwordPrefix + marker}, {"eve", one}, {"ann", ""}} {
		assumes(false, wrong[0], wrong[1])
	}
	r.load("user app off\nuser ann on >two\nuser default off", "secret")
	assumes(true, "ann", two)
	assumes(false, "ann", one)
	assumes(false, "app", key)
	assumes(false, "default", noPassword)
	if r.verify("app", token).Account != nil {
		t.Error("a disabled user logs in")
	}
	r.load("user app >one on", "secret")
	if assumes(false, "app", key); r.verify("app", token).Account != nil {
		t.Error("a grant applies to a user with a password")
	}
}

func TestRefusalsAreLoggedWithoutTheToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		token := r.token()
		time.Sleep(time.Hour)
		r.verify("app", token)
		r.verify("app", token)
		time.Sleep(warningInterval)
		r.verify(token, token)
		if text := r.logged.String(); strings.Count(text, "\n") != 2 || !strings.Contains(text, errExpired.Error()) || strings.Contains(text, "X-Amz") {
			t.Error(text)
		}
	})
}
