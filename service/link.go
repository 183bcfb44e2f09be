//go:build linux

// link: the service's own connection to a server, over a unix socket in the node's directory.

package service

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	serverSocket = "server.sock"
	deskSocket   = "desk.sock"
	serviceUser  = "cachesrv-service"
)

// reach calls dial with a path to a unix socket in dir that is short enough for the system, however long dir is.
func reach(dir, socket string, dial func(path string) error) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return dial(fmt.Sprintf("/proc/self/fd/%d/%s", d.Fd(), socket))
}

type link struct {
	conn net.Conn
	in   *bufio.Reader
}

func dialServer(on machine, node string) (*link, error) {
	conn, err := on.dial(node)
	if err != nil {
		return nil, err
	}
	return &link{conn, bufio.NewReader(conn)}, nil
}

// replyError is what a server answers instead of doing something.
type replyError = resp.Refusal

// do sends a command and gives its reply, which must be a single value. After an error that is no replyError the link is of no more use.
func (l *link) do(patience time.Duration, words ...string) (string, error) {
	reply, err := l.reply(patience, words...)
	switch reply := reply.(type) {
	case string:
		return reply, err
	case int64:
		return strconv.FormatInt(reply, 10), err
	case nil:
		return "", err
	}
	return "", resp.ErrStrange
}

// reply is do for replies of any kind.
func (l *link) reply(patience time.Duration, words ...string) (any, error) {
	if err := l.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	if _, err := l.conn.Write(changelog.AppendText(nil, words...)); err != nil {
		return nil, err
	}
	reply, err := resp.ReadReply(l.in)
	if refused, is := reply.(replyError); is {
		return nil, refused
	}
	return reply, err
}

func (l *link) line() (string, error) {
	line, err := l.in.ReadString('\n')
	if err != nil {
		return "", err
	}
	if line = strings.TrimRight(line, "\r\n"); line == "" {
		return "", errors.New("empty reply from the server")
	}
	return line, nil
}

// dialNode is a connection to a redis besides its keeper's.
func (s *Service) dialNode(c *cache, id string, patience time.Duration) (*link, error) {
	_, n := c.find(id)
	if n == nil {
		return nil, fmt.Errorf("%s no longer has a node %s", c.ID, id)
	}
	l, err := dialServer(s.machineOf(n.Host), id)
	if err != nil {
		return nil, err
	}
	if _, err := l.do(patience, "AUTH", serviceUser, c.Secret); err != nil {
		l.conn.Close()
		return nil, err
	}
	return l, nil
}

// callPatience is for an answer on which it depends what a caller may do.
const callPatience = 10 * time.Second

// askPrimaries gives a section of INFO of each shard whose primary answers. It is called without s.mu.
func (s *Service) askPrimaries(group bool, id, section string) (texts []string) {
	s.mu.Lock()
	c := s.tableOf(group).rows[strings.ToLower(id)]
	s.mu.Unlock()
	if c == nil || c.memcached() {
		return nil
	}
	for _, sh := range c.Shards {
		l, err := s.dialNode(c, sh.Primary, callPatience)
		if err != nil {
			continue
		}
		if text, err := l.do(callPatience, "INFO", section); err == nil {
			texts = append(texts, text)
		}
		l.conn.Close()
	}
	return texts
}
