// Clients: one for each server, which appends unique tokens to a few keys and reads them back.

package simulation

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
)

// tokenSize is the length of every token, which looks like "w00042,". The letter is one of the kinds below.
const tokenSize = 7

const (
	plainToken    = 'w'
	functionToken = 'f' // appended by a function, which also adds it to values of other types
	witnessToken  = 'd' // appended after the definitions, so a shard that has it must have those too
	coldToken     = 'c' // stands for a cold value, in the samples only
	scriptToken   = 's' // appended by a script that then gets stuck
	foreignToken  = 'x' // appended on a stranger
)

func (w *world) newToken(kind byte) string { return fmt.Sprintf("%c%05d,", kind, w.tokens.Add(1)) }

// operation is one request that may have had an effect, or has returned a value.
type operation struct {
	process      *process
	key          int
	token        string // appended; "": the operation is a read
	value        string // that was read
	call, ret    time.Time
	acknowledged time.Time // when the server sent its reply; zero: the outcome is unknown
}

// session is a connection to one process.
type session struct {
	conn      *conn
	in        *bufio.Reader
	process   *process
	memcached bool
}

// errRefused is a reply which says that the request has had no effect.
type errRefused string

func (e errRefused) Error() string { return string(e) }

func (w *world) connect(n *node) (*session, error) {
	p := n.live()
	if p == nil {
		return nil, errors.New(n.name + " is down")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	c, err := w.net.dial(ctx, nil, p.address)
	if err != nil {
		return nil, err
	}
	s := &session{conn: c.(*conn), in: bufio.NewReaderSize(c, 512), memcached: w.engine == config.Memcached && !n.arbiter}
	if s.process = s.conn.peer.process; s.process.node != n {
		s.conn.Close()
		return nil, errors.New(s.process.node.name + " has got the address of " + n.name)
	}
	if w.cluster {
		if _, err := s.do(time.Second, "AUTH", s.process.settings.Get("requirepass")); err != nil {
			s.conn.Close()
			return nil, err
		}
	}
	return s, nil
}

// do sends an inline command, which both protocols take, and returns the text of the reply. That is "" for no value.
func (s *session) do(patience time.Duration, words ...string) (string, error) {
	s.conn.SetDeadline(time.Now().Add(patience))
	if _, err := s.conn.Write([]byte(strings.Join(words, " ") + "\r\n")); err != nil {
		return "", err
	}
	return s.reply()
}

// reply reads one reply. The elements of an array are joined with spaces.
func (s *session) reply() (string, error) {
	line, err := s.in.ReadString('\n')
	if err != nil {
		return "", err
	}
	line = strings.TrimSuffix(line, "\r\n")
	size, isValue := strings.CutPrefix(line, "$")
	if s.memcached {
		size, isValue = strings.CutPrefix(line, "VA ")
	}
	switch {
	case line[0] == '-' || strings.Contains(line, "ERROR") || line == "NS":
		return "", errRefused(line)
	case line == "$-1" || line == "EN":
		return "", nil
	case line[0] == '*':
		n, err := strconv.Atoi(line[1:])
		elements := make([]string, max(n, 0))
		for i := 0; i < n && err == nil; i++ {
			elements[i], err = s.reply()
		}
		return strings.Join(elements, " "), err
	case !isValue:
		return strings.TrimLeft(line, "+:"), nil
	}
	n, err := strconv.Atoi(size)
	if err != nil {
		return "", err
	}
	value := make([]byte, n+2)
	_, err = io.ReadFull(s.in, value)
	return string(value[:n]), err
}

// command runs one command on a connection of its own.
func (w *world) command(n *node, words ...string) (string, error) {
	s, err := w.connect(n)
	if err != nil {
		return "", err
	}
	defer s.conn.Close()
	return s.do(40*time.Second, words...)
}

// request runs an operation.
func (s *session) request(key, token string) (string, error) {
	const patience = 3 * time.Second
	switch {
	case s.memcached && token == "":
		return s.do(patience, "mg", key, "v")
	case s.memcached:
		return s.do(patience, "ms", key, strconv.Itoa(tokenSize), "MA", "N0\r\n"+token)
	case token == "":
		return s.do(patience, "GET", key)
	case token[0] == functionToken:
		return s.do(patience, "FCALL", "record", featureKeys(key), token)
	}
	return s.do(patience, "APPEND", key, token)
}

// client talks to one node only, whatever its role, so that a second primary would be found out. Filters do not affect
// it. It reads only after a write has succeeded, as a client that follows the primary does.
func (w *world) client(n *node, r *rand.Rand) {
	var s *session
	eager := 0 // attempts left that follow each other quickly
	for wrote := false; ; {
		pause := 30*time.Millisecond + time.Duration(r.Int64N(int64(100*time.Millisecond)))
		if !wrote && w.settledReplica(n) {
			pause *= 4
		} else if eager > 0 && !wrote {
			pause, eager = 10*time.Millisecond, eager-1
		}
		select {
		case <-n.promoted:
			eager = 20
		case <-time.After(pause):
		case <-w.done:
			if s != nil {
				s.conn.Close()
			}
			return
		}
		if w.idle.Load() {
			continue
		}
		if s == nil {
			if s, _ = w.connect(n); s == nil {
				continue
			}
		}
		op := &operation{process: s.process, key: n.shard, call: time.Now()}
		if wrote && r.IntN(4) == 0 {
			op.key = len(w.keys) - 1 // the one that moves in a cluster
		}
		if !wrote || !w.sync || r.IntN(3) > 0 {
			op.token = w.newToken(plainToken)
		}
		if wrote && w.features && op.token != "" && r.IntN(3) == 0 {
			op.token = w.newToken(functionToken)
		}
		value, err := s.request(w.keys[op.key], op.token)
		var refused errRefused
		if op.ret = time.Now(); err == nil {
			op.value, op.acknowledged = value, s.conn.lastSent
		}
		// A write whose log entry the disk refuses gets MISCONF, but stays in memory.
		if !errors.As(err, &refused) || strings.HasPrefix(string(refused), "-MISCONF") {
			w.record(op)
		}
		wrote = err == nil || wrote && op.key != n.shard && strings.HasPrefix(string(refused), "-MOVED")
		if err != nil && (refused == "" || s.memcached) {
			s.conn.Close()
			s = nil
		}
	}
}
