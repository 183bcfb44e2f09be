// Logins: how a connection becomes a user, and what happens to it when the user changes.

package redis

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/iam"
)

var wordDefault = []byte(acl.DefaultName)

// openUsers renames commands and makes the users, as the settings declare them. Any mistake in them ends the start: half the users would be too many.
func (e *Engine) openUsers() error {
	s := e.settings
	e.loginDelay, e.aclMax = s.Value("auth-delay-max"), s.Value("acllog-max-len")
	s.OnChange("acllog-max-len", func(string) { e.denials.Trim(e.aclMax.Int()) })
	channels := func(word string) { e.users.SetOpenChannels(word == "allchannels") }
	channels(s.Get("acl-pubsub-default"))
	s.OnChange("acl-pubsub-default", channels)
	e.setPasswords(e.users)
	s.OnChange("requirepass", func(string) {
		e.setPasswords(e.users)
		e.limitClients()
	})
	s.OnChange("requirepass-alternate", func(string) {
		if s.Get("requirepass") != "" { // otherwise it would remove the passwords that ACL rules have set
			e.setPasswords(e.users)
			e.limitClients()
		}
	})
	for _, line := range s.Directive("rename-command") {
		if err := e.table.Rename(line.Words[0], line.Words[1]); err != nil {
			return &config.Error{Where: line.Where, Setting: line.Name, Err: err}
		}
	}
	if err := e.table.RenameAll(s.Get("rename-commands")); err != nil {
		return &config.Error{Where: s.Source("rename-commands"), Setting: "rename-commands", Err: err}
	}
	lines, file := s.Directive("user"), s.Get("aclfile")
	if file != "" && len(lines) > 0 {
		return &config.Error{Where: lines[0].Where, Setting: "user", Err: errors.New("users are declared both here and in aclfile; use only one of the two")}
	}
	declared := map[string]bool{}
	for _, line := range lines {
		err := e.users.Define(line.Words)
		if err == nil && declared[line.Words[0]] {
			err = acl.ErrDuplicate
		}
		if err != nil {
			return &config.Error{Where: line.Where, Setting: "user", Err: errors.New("Error in user declaration " + hidePassword(err))}
		}
		declared[line.Words[0]] = true
		if u := e.users.Find([]byte(line.Words[0])).User(); !u.On {
			e.log.Warn("user is disabled because its rules do not include `on`", "user", u.Name)
		}
	}
	s.OnRewrite("user", e.userLines)
	if file == "" {
		return nil
	}
	if s.Get("requirepass") != "" {
		e.log.Warn("requirepass is ignored when aclfile is set: the ACL file defines the default user")
	}
	_, _, _, err := e.users.Load(file)
	e.logins.Load(file)
	return err
}

// setPasswords gives the default user requirepass and requirepass-alternate in one step, so that a password which moves
// from one setting to the other is never refused.
func (e *Engine) setPasswords(users *acl.Book) {
	password, alternate := e.settings.Get("requirepass"), e.settings.Get("requirepass-alternate")
	if password == "" || alternate == "" {
		users.SetPassword(password)
		return
	}
	if _, _, _, err := users.Set(acl.DefaultName, [][]byte{[]byte("resetpass"), []byte(">" + password), []byte(">" + alternate)}); err != nil {
		panic("the default user's passwords: " + hidePassword(err))
	}
}

// CheckUser checks the rules of a user as a start would.
func CheckUser(name string, rules ...string) error {
	err := acl.NewBook(forRules(command.NewTable(families()))).Define(append([]string{name}, rules...))
	if err != nil {
		return errors.New(hidePassword(err))
	}
	return nil
}

// hidePassword gives an error's words without what a rule about a password says.
func hidePassword(err error) string {
	var rule *acl.RuleError
	if errors.As(err, &rule) && rule.Rule != "" && strings.ContainsRune("><#!", rune(rule.Rule[0])) {
		return (&acl.RuleError{Rule: rule.Rule[:1] + "***", Why: rule.Why}).Error()
	}
	return err.Error()
}

// userLines is what CONFIG REWRITE writes of users: nothing when they have a file of their own, and nothing of a default user
// that is as requirepass alone makes it.
func (e *Engine) userLines() (lines []string) {
	if e.settings.Get("aclfile") != "" {
		return nil
	}
	plain := acl.NewBook(e.users.Commands())
	e.setPasswords(plain)
	usual := plain.Default.User().Describe()
	for _, u := range e.users.Users() {
		rules := u.Describe()
		if u.Name == acl.DefaultName && rules == usual {
			continue
		}
		words := strings.Split(rules, " ")
		for i, w := range words {
			words[i] = config.QuoteWord(w)
		}
		lines = append(lines, config.QuoteWord(u.Name)+" "+strings.Join(words, " "))
	}
	return lines
}

// HasPassword is for the server's protected mode.
func (e *Engine) HasPassword() bool { return !e.users.Default.User().NoPass }

// MustAuthenticate tells whether clients have to log in first.
func (e *Engine) MustAuthenticate() bool { return e.users.Default.User().Locked() }

// become gives the connection a user's rights.
func (c *client) become(a *acl.Account, authed bool) {
	c.limit.Release()
	c.iam.End()
	c.public.user.Store(a)
	c.authed = authed
	c.setBit(bitAuthed, authed)
}

// logOut makes the connection what a new one is: the default user, if that needs no password.
func (c *client) logOut() {
	a := c.e.users.Default
	c.become(a, !a.User().Locked())
}

// recognize makes a new connection the user that its verified certificate names (tls-auth-clients-user), if there is such a user and it is on. Who
// calls itself otherwise than by its certificate does so by AUTH.
func (c *client) recognize() {
	if c.e.certUser.Text() != "CN" {
		return
	}
	name := c.conn.PeerName()
	if name == "" {
		return
	}
	a := c.e.users.Find([]byte(name))
	if a == nil || !a.User().On {
		return
	}
	if c.become(a, true); a.Gone() { // deleted meanwhile, before it could be seen here
		c.logOut()
	}
}

// login checks a user and password, and makes the connection that user. It returns errSuspended if the address has to wait.
func (c *client) login(name, password []byte) error {
	if delay := c.loginDelay(); delay > 0 {
		c.e.logins.Delayed(password)
		return c.suspendFor(suspension.LoginDelay, delay)
	}
	id, err := c.e.logins.Verify(name, password, c.multi != nil)
	if err != nil || c.assume(id) {
		return err
	}
	if from := c.address(); from.IsValid() {
		c.e.penalties.Failed(from, c.e.clock(), c.maxDelay())
	}
	return c.refuseLogin(name)
}

// assume gives the connection an identity, and reports whether that is valid.
func (c *client) assume(id iam.Identity) (ok bool) {
	if id.Account == nil {
		return false
	}
	limited := c.needsAuth()
	c.become(id.Account, true)
	// Checked after become, because a deletion or a revocation looks for connections after it has taken effect.
	if c.iam, ok = c.e.logins.Begin(id, c.conn); !ok || id.Account.Gone() {
		c.logOut()
		return false
	}
	if limited {
		c.conn.SetLimits(nil)
	}
	c.settle()
	return true
}

// refuseLogin records a failed login in the ACL log.
func (c *client) refuseLogin(name []byte) error {
	c.e.denials.Add(acl.Event{Reason: acl.DeniedAuth, Context: c.context(), Object: string(c.Args[0]), Username: string(name), Client: string(c.describe(nil, c.conn))},
		time.Now(), c.e.aclMax.Int())
	return errWrongPass
}

// CACHESRV VERIFY username password
func cmdCACHESRVVERIFY(c *client) error {
	c.redactFrom(2)
	if err := iam.MayActForOthers(c.public.user.Load()); err != nil {
		return err
	}
	id, err := c.e.logins.Verify(c.Args[2], c.Args[3], false)
	if err != nil || id.Account == nil {
		return c.refuseLogin(c.Args[2])
	}
	id.Reply(&c.Context, c.Args[3])
	return nil
}

// CACHESRV ASSUME username credential
func cmdCACHESRVASSUME(c *client) error {
	c.redactFrom(2)
	if err := iam.MayActForOthers(c.public.user.Load()); err != nil {
		return err
	}
	if !c.assume(c.e.logins.Assume(c.Args[2], c.Args[3])) {
		c.close("invalid credential") // pipelined requests must not run with the gateway's permissions
		return errWrongPass
	}
	c.gateway.Assumed = true
	c.OK()
	return nil
}

// maxDelay is the longest wait before a login.
func (c *client) maxDelay() time.Duration {
	return time.Duration(c.e.loginDelay.Int()) * time.Millisecond
}

// address is where a login comes from, not valid where logins are never delayed: on this machine.
func (c *client) address() (none netip.Addr) {
	if c.maxDelay() == 0 || c.conn.Server() == nil || c.local() && !c.e.delayLocal {
		return none
	}
	if tcp, ok := c.conn.Remote().(*net.TCPAddr); ok {
		return tcp.AddrPort().Addr()
	}
	return none
}

// loginDelay returns how long the address has to wait before it may try again. It waits once a try, however many others
// fail meanwhile.
func (c *client) loginDelay() time.Duration {
	if c.waited || c.multi != nil {
		c.waited = false
		return 0
	}
	from := c.address()
	if !from.IsValid() {
		return 0
	}
	delay := min(c.e.penalties.Wait(from, c.e.clock()), c.maxDelay())
	c.waited = delay > 0
	return delay
}

// endSessions closes the connections of deleted accounts. c is who deleted them; its own reply still goes out.
func (c *client) endSessions(accounts ...*acl.Account) {
	if len(accounts) == 0 {
		return
	}
	ended := make(map[*acl.Account]bool, len(accounts))
	for _, a := range accounts {
		ended[a] = true
	}
	const why = "the user was deleted"
	if ended[c.public.user.Load()] {
		c.close(why)
	}
	server := c.e.server.Load()
	if server == nil {
		return
	}
	server.Conns(func(conn *engine.Conn) bool {
		if o, ok := conn.Session().(*client); ok && conn != c.conn && ended[o.public.user.Load()] {
			conn.Kill(why)
		}
		return true
	})
}

// userChanged follows a change of an account's user: subscribers who lost a channel go, and the server may have to
// protect itself anew.
func (c *client) userChanged(a *acl.Account, old, now *acl.User) {
	if a == c.e.users.Default {
		c.e.limitClients()
	}
	if old == nil {
		return
	}
	allowed := now.Channels()
	if allowed.Cover(old.Channels()) {
		return
	}
	server := c.e.server.Load()
	if server == nil {
		return
	}
	// Who is subscribing at this moment under the old rights is looked at after that, on its own loop.
	server.Conns(func(conn *engine.Conn) bool {
		if o, ok := conn.Session().(*client); ok && o.public.user.Load() == a {
			conn.Post(func(*engine.Worker) {
				if o.public.user.Load() == a && o.outOfBounds(&allowed) {
					conn.Kill("access to a channel was revoked")
				}
			})
		}
		return true
	})
}

// outOfBounds tells whether the connection is subscribed to anything that is not allowed.
func (c *client) outOfBounds(allowed *acl.Channels) bool {
	return !c.everySubscription(func(k kind, name string) bool { return allowed.Allow([]byte(name), k == toPatterns) })
}
