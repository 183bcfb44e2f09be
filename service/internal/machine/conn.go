//go:build linux

// Conn: the service's connection to a server, over a Unix socket in the node's directory.

package machine

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// ServiceUser is the ACL user of the service and of replicas.
const ServiceUser = config.ServiceUser

// LinkUser is the ACL user of the other regions of a global datastore.
const LinkUser = "cachesrv-global"

// WithSocketPath calls dial with a path to a Unix socket in dir that fits the length limit, however long dir is.
func WithSocketPath(dir, socket string, dial func(path string) error) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return dial(fmt.Sprintf("/proc/self/fd/%d/%s", d.Fd(), socket))
}

type Conn struct {
	Socket net.Conn
	In     *bufio.Reader
}

func Dial(on Machine, node string) (*Conn, error) {
	conn, err := on.Dial(node)
	if err != nil {
		return nil, err
	}
	return &Conn{conn, bufio.NewReader(conn)}, nil
}

// ReplyError is an error reply of a server.
type ReplyError = resp.Refusal

// Do sends a command and returns its reply, which must be a scalar. After any error other than a ReplyError, the
// connection must be closed.
func (l *Conn) Do(timeout time.Duration, words ...string) (string, error) {
	reply, err := l.Reply(timeout, words...)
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

// Reply is like Do, for replies of any type.
func (l *Conn) Reply(timeout time.Duration, words ...string) (any, error) {
	if err := l.Socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if _, err := l.Socket.Write(changelog.AppendText(nil, words...)); err != nil {
		return nil, err
	}
	reply, err := resp.ReadReply(l.In)
	if refused, is := reply.(ReplyError); is {
		return nil, refused
	}
	return reply, err
}

func (l *Conn) line() (string, error) {
	line, err := l.In.ReadString('\n')
	if err != nil {
		return "", err
	}
	if line = strings.TrimRight(line, "\r\n"); line == "" {
		return "", errors.New("empty reply from the server")
	}
	return line, nil
}

// RequestTimeout is the timeout of requests that an API action depends on.
const RequestTimeout = 10 * time.Second

// Usage is the memory of one server, in bytes.
type Usage struct {
	Used    int64 // counts against maxmemory
	Dataset int64 // the part of it that moves with the keys
}

// Usage returns the memory usage of a Redis server, including values on its disk tier.
func (l *Conn) Usage() (Usage, error) {
	text, err := l.Do(RequestTimeout, "INFO", "memory")
	used := InfoNumber(text, "used_memory")
	if err == nil && used == 0 {
		err = errors.New("INFO has no used_memory")
	}
	cold := InfoNumber(text, "tier_used_bytes")
	return Usage{used + cold, cmp.Or(InfoNumber(text, "used_memory_dataset"), used) + cold}, err
}

// InfoNumber returns a field of INFO, 0 if it is missing.
func InfoNumber(info, name string) int64 {
	n, _ := strconv.ParseInt(strings.TrimSpace(strings.TrimPrefix(LineOf(info, name+":"), name+":")), 10, 64)
	return n
}

// PollTimeout is the timeout of requests that poll a node.
const PollTimeout = time.Second

// families returns the commands of each ACL category, or nil after an error.
func (l *Conn) families() metrics.Families {
	families := metrics.Families{}
	for _, category := range metrics.Categories {
		reply, err := l.Reply(PollTimeout, "ACL", "CAT", category)
		list, is := reply.([]any)
		if err != nil || !is {
			return nil // the next poll detects a broken connection
		}
		names := make([]string, len(list))
		for i := range list {
			names[i], _ = list[i].(string)
		}
		families[category] = names
	}
	return families
}

// stats returns the reply to Memcached's stats command.
func (l *Conn) stats(timeout time.Duration) (lines []string, err error) {
	if err := l.Socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if _, err := io.WriteString(l.Socket, "stats\r\n"); err != nil {
		return nil, err
	}
	for {
		line, err := l.line()
		switch {
		case err != nil:
			return nil, err
		case line == "END":
			return lines, nil
		case !strings.HasPrefix(line, "STAT "):
			return nil, ReplyError(line)
		}
		lines = append(lines, line)
	}
}

// LineOf returns the line of INFO that starts with name, or "".
func LineOf(text, name string) string {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, name) {
			return line
		}
	}
	return ""
}
