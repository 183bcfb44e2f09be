//go:build linux

// Memcached with an AUTH token: clients log in with SASL PLAIN as the user default, over the binary protocol.

package service

import (
	"encoding/binary"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// setSASLToken is setToken for memcached. The server reads at its start whether it needs a login, and has one password
// for a user, so a token can only be given at creation and replaced later.
func (c *cache) setSASLToken(token, strategy string) error {
	switch created := !c.Created.IsZero(); {
	case created && c.SASLPassword == "":
		return api.InvalidParameterCombinationException.New("A Memcached cluster can get an AUTH token only at creation")
	case strategy != tokenSet:
		return api.InvalidParameterCombinationException.New("The AUTH token of a Memcached cluster can only be replaced, with the AuthTokenUpdateStrategy SET")
	case strings.Contains(token, ":"):
		return api.InvalidParameterValueException.New("The AUTH token of a Memcached cluster must not contain a colon")
	}
	if err := c.checkToken(token); err != nil {
		return err
	}
	c.SASLPassword, c.Tokens, c.TokenSet = token, []string{hash(token)}, time.Now().UTC()
	return nil
}

// saslSettings has the server require a login. A standby and the service log in with the cache's secret.
func (c *cache) saslSettings(all map[string]string) {
	if c.SASLPassword != "" {
		all["enable-sasl"], all["sasl-password-file"], all["protocol"] = "yes", usersFile, "binary"
		all["masteruser"], all["masterauth"] = serviceUser, c.Secret
	}
}

// saslUsers is the password file; "" without a token.
func (c *cache) saslUsers() string {
	if c.SASLPassword == "" {
		return ""
	}
	return fmt.Sprintf("%s:%s\n%s:%s\n", serviceUser, c.Secret, defaultUser, c.SASLPassword)
}

// Of memcached's binary protocol.
const (
	binaryHeader   = 24
	binaryRequest  = 0x80
	opcodeStat     = 0x10
	opcodeSASLAuth = 0x21
	maxBinaryBody  = 64 << 10 // far above any statistic
)

// statsWithSASL is stats for a server that speaks only the binary protocol.
func (l *link) statsWithSASL(patience time.Duration, secret string) (lines []string, err error) {
	if err := l.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	if err := l.sendFrame(opcodeSASLAuth, "PLAIN", "\x00"+serviceUser+"\x00"+secret); err != nil {
		return nil, err
	}
	if _, _, err := l.readFrame(); err != nil {
		return nil, err
	}
	if err := l.sendFrame(opcodeStat, "", ""); err != nil {
		return nil, err
	}
	for {
		name, value, err := l.readFrame()
		if err != nil || name == "" {
			return lines, err
		}
		lines = append(lines, "STAT "+name+" "+value)
	}
}

func (l *link) sendFrame(opcode byte, key, value string) error {
	var frame [binaryHeader]byte
	frame[0], frame[1] = binaryRequest, opcode
	binary.BigEndian.PutUint16(frame[2:], uint16(len(key)))
	binary.BigEndian.PutUint32(frame[8:], uint32(len(key)+len(value)))
	_, err := l.conn.Write(append(frame[:], key+value...))
	return err
}

// readFrame reads a response without extras. A status other than success is an error.
func (l *link) readFrame() (key, value string, err error) {
	var header [binaryHeader]byte
	if _, err := io.ReadFull(l.in, header[:]); err != nil {
		return "", "", err
	}
	keyLength, status, length := binary.BigEndian.Uint16(header[2:]), binary.BigEndian.Uint16(header[6:]), binary.BigEndian.Uint32(header[8:])
	if length > maxBinaryBody || uint32(keyLength) > length {
		return "", "", fmt.Errorf("malformed response: a key of %d bytes in a body of %d", keyLength, length)
	}
	body := make([]byte, length)
	if _, err := io.ReadFull(l.in, body); err != nil {
		return "", "", err
	}
	if status != 0 {
		return "", "", fmt.Errorf("status %#x: %s", status, body)
	}
	return string(body[:keyLength]), string(body[keyLength:]), nil
}
