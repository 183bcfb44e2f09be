//go:build linux

// The Redis commands that manage a connection, and logins.

package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	loginTimeout  = 10 * time.Second // for a client that has to authenticate
	maxLoginDelay = 2 * time.Second
	defaultUser   = "default"
)

const (
	errWrongPass  replyError = "WRONGPASS invalid username-password pair or user is disabled."
	errNoAuth     replyError = "NOAUTH Authentication required."
	errRevoked    replyError = "NOAUTH the credentials of this connection are no longer valid"
	errClientName replyError = "ERR Client names cannot contain spaces, newlines or special characters."
)

// login is a client's identity. The gateway has no list of users: a node verifies the password, and returns a
// credential with which links to any node assume the identity.
type login struct {
	user, credential string    // "" until the client has authenticated, or is known not to need to
	required         bool      // the default user needs a password
	due              time.Time // when it must have authenticated; zero once it has
	timer            *time.Timer
}

// expireLoginAfter sets the time limit of the client's login, or for logging in if it has not; 0 means none.
func (s *redisSession) expireLoginAfter(d time.Duration) {
	if s.login.timer != nil {
		s.login.timer.Stop()
	}
	s.login.due, s.login.timer = time.Time{}, nil
	switch c := s.c; {
	case d <= 0:
	case s.login.user == "":
		s.login.due, s.login.timer = time.Now().Add(d), c.g.after(d, c.wake)
	default:
		s.login.timer = c.g.after(d, func() {
			c.g.meter.iamExpirations.Add(1)
			c.interrupt() // a wake alone does not reach a client that always has a blocking command pending
			c.wake()
		})
	}
}

// checkLogin returns an error if the client had to log in by now.
func (s *redisSession) checkLogin() error {
	if s.login.due.IsZero() || time.Now().Before(s.login.due) {
		return nil
	}
	return s.authenticated()
}

// authenticated returns nil if the client has logged in, or can be the default user without a password.
func (s *redisSession) authenticated() error {
	if s.login.user != "" {
		return nil
	}
	if !s.login.required {
		if err := s.verify(defaultUser, ""); !errors.Is(err, errWrongPass) {
			return err
		}
		s.login.required = true
	}
	return errNoAuth
}

// verify has a node check a password, and makes the client that user.
func (s *redisSession) verify(user, password string) error {
	s.run()
	for wait := (backoff{}); ; {
		for _, n := range s.c.g.topology.Load().primaries {
			reply, err := n.do("CACHESRV", "VERIFY", user, password)
			if hasCode(err, "WRONGPASS") {
				return errWrongPass
			}
			if err != nil || len(reply.Elements) != 2 {
				continue
			}
			if credential := string(reply.Elements[0].Text); user != s.login.user || credential != s.login.credential {
				s.login.user, s.login.credential = user, credential
				s.reconnect()
			}
			s.expireLoginAfter(time.Duration(reply.Elements[1].Int) * time.Millisecond)
			return nil
		}
		if !s.c.hold(&wait) {
			return errUnavailable
		}
	}
}

// authenticate is verify for a password that the client has sent. Failures delay the next login from its address.
func (s *redisSession) authenticate(user, password []byte) error {
	g, from := s.c.g, s.c.peer.Addr()
	if delay := g.penalties.Wait(from, time.Since(g.started)); delay > 0 {
		if bytes.Contains(password, []byte("X-Amz-Signature=")) {
			g.meter.iamThrottled.Add(1)
		}
		time.Sleep(delay)
	}
	err := s.verify(string(user), string(password))
	if errors.Is(err, errWrongPass) {
		g.meter.authFailures.Add(1)
		g.penalties.Failed(from, time.Since(g.started), maxLoginDelay)
	}
	return err
}

// AUTH [username] password
func cmdAUTH(s *redisSession, args [][]byte) error {
	user := []byte(defaultUser)
	if len(args) > 3 {
		return errSyntax
	} else if len(args) == 3 {
		user = args[1]
	}
	if err := s.authenticate(user, args[len(args)-1]); err != nil {
		return err
	}
	return s.answer(replyOK)
}

// HELLO [protover [AUTH username password] [SETNAME clientname]]
func cmdHELLO(s *redisSession, args [][]byte) error {
	v3, name := s.v3, s.name
	if len(args) > 1 {
		version, ok := resp.ParseInt(args[1])
		if !ok {
			return replyError("ERR Protocol version is not an integer or out of range")
		}
		if v3 = version == 3; version != 2 && !v3 {
			return replyError("NOPROTO unsupported protocol version")
		}
	}
	var credentials [][]byte
	for rest := args[min(2, len(args)):]; len(rest) > 0; {
		switch option := strings.ToLower(string(rest[0])); {
		case option == "auth" && len(rest) > 2:
			credentials, rest = rest[1:3], rest[3:]
		case option == "setname" && len(rest) > 1:
			if !printable(rest[1]) {
				return errClientName
			}
			name, rest = string(rest[1]), rest[2:]
		default:
			return replyError(fmt.Sprintf("ERR Syntax error in HELLO option '%.128s'", rest[0]))
		}
	}
	if !v3 && s.tracking.on() {
		return errTrackingRESP2
	}
	if credentials != nil {
		if err := s.authenticate(credentials[0], credentials[1]); err != nil {
			return err
		}
	}
	if err := s.authenticated(); errors.Is(err, errNoAuth) {
		return replyError("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> " +
			"option can be used to authenticate the client and select the RESP protocol version at the same time")
	} else if err != nil {
		return err
	}
	if s.run(); v3 != s.v3 {
		s.v3 = v3
		s.reconnect()
	}
	s.name = name
	return s.hello()
}

// hello answers with a node's version and modules, and the gateway's view of the rest.
func (s *redisSession) hello() error {
	raw, _ := s.roundTrip(call{replies: 1, repeatable: true}, changelog.AppendText(nil, "HELLO"))
	if err := errorOf(raw); err != nil {
		return err
	}
	node, err := ParseReply(raw)
	if err != nil {
		return replyError("ERR " + err.Error())
	}
	var fields []byte
	count := 0
	for i := 0; i+1 < len(node.Elements); i += 2 {
		name, value := node.Elements[i], node.Elements[i+1].Raw
		switch string(name.Text) {
		case "id":
			value = resp.AppendInt(nil, int64(s.c.id))
		case "mode":
			value = resp.AppendBulkString(nil, "cluster")
		case "role":
			if s.c.reader {
				value = resp.AppendBulkString(nil, "replica")
			}
		case "availability_zone":
			continue
		}
		fields, count = append(append(fields, name.Raw...), value...), count+1
	}
	return s.answer(append(resp.AppendMap(nil, s.v3, count), fields...))
}

func printable(name []byte) bool {
	return !bytes.ContainsFunc(name, func(r rune) bool { return r < '!' || r > '~' })
}

// PING [message]
func cmdPING(s *redisSession, args [][]byte) error {
	switch {
	case len(args) > 2:
		return replyError("ERR wrong number of arguments for 'ping' command")
	case !s.v3 && s.subscriptions.any():
		return s.answer(changelog.AppendText(nil, "pong", string(bytes.Join(args[1:], nil))))
	case len(args) == 2:
		return s.answer(resp.AppendBulk(nil, args[1]))
	}
	return s.answer(replyPong)
}

// RESET
func cmdRESET(s *redisSession, _ [][]byte) error {
	s.run()
	s.multi, s.watch, s.tracking = nil, watch{}, tracking{}
	s.subscriptions.clear()
	s.reconnect()
	s.c.writeDeferred()
	s.v3, s.name, s.readOnly = false, "", s.c.reader
	if s.login.user != "" { // otherwise RESET would extend the time for logging in
		s.login.user, s.login.credential, s.login.required = "", "", false
		s.expireLoginAfter(loginTimeout)
	}
	s.chooseReadSource()
	return s.answer(resp.AppendStatus(nil, "RESET"))
}

// READONLY
func cmdREADONLY(s *redisSession, _ [][]byte) error { return s.setReadOnly(true) }

// READWRITE
func cmdREADWRITE(s *redisSession, _ [][]byte) error { return s.setReadOnly(false) }

func (s *redisSession) setReadOnly(on bool) error {
	s.run()
	s.readOnly = on
	s.chooseReadSource()
	return s.answer(replyOK)
}

// CLIENT ID
func cmdCLIENTID(s *redisSession, _ [][]byte) error {
	return s.answer(resp.AppendInt(nil, int64(s.c.id)))
}

// CLIENT GETNAME
func cmdCLIENTGETNAME(s *redisSession, _ [][]byte) error {
	if s.name == "" {
		return s.answer(resp.AppendNull(nil, s.v3))
	}
	return s.answer(resp.AppendBulkString(nil, s.name))
}

// CLIENT SETNAME name
func cmdCLIENTSETNAME(s *redisSession, args [][]byte) error {
	if !printable(args[2]) {
		return errClientName
	}
	s.name = string(args[2])
	return s.answer(replyOK)
}

// CLIENT SETINFO attribute value
func cmdCLIENTSETINFO(s *redisSession, args [][]byte) error {
	field := map[string]*string{"lib-name": &s.lib, "lib-ver": &s.libVersion}[strings.ToLower(string(args[2]))]
	if field == nil {
		return replyError(fmt.Sprintf("ERR Unrecognized option '%.128s'", args[2]))
	}
	if !printable(args[3]) {
		return replyError(fmt.Sprintf("ERR %s cannot contain spaces, newlines or special characters.", args[2]))
	}
	*field = string(args[3])
	return s.answer(replyOK)
}

// CLIENT INFO
func cmdCLIENTINFO(s *redisSession, _ [][]byte) error {
	protocol := 2
	if s.v3 {
		protocol = 3
	}
	return s.answer(resp.AppendVerbatim(nil, s.v3, "txt", fmt.Sprintf(
		"id=%d addr=%s laddr=%s name=%s age=%d idle=0 flags=N db=0 sub=%d psub=%d ssub=%d multi=-1 cmd=client|info user=%s resp=%d lib-name=%s lib-ver=%s\n",
		s.c.id, s.c.peer, s.endpoint(), s.name, int64(time.Since(s.created).Seconds()), len(s.subscriptions.links[toChannel]),
		len(s.subscriptions.links[toPattern]), len(s.subscriptions.links[toShardChannel]), s.login.user, protocol, s.lib, s.libVersion)))
}
