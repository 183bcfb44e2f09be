//go:build linux

// Client: the controller's side, and the message format.

package sockets

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	network = "unixpacket"

	wordListen = "listen" // name, with the socket
	wordLeave  = "leave"  // name
	wordAll    = "all"    // the response lists the names and carries the sockets
	answerOK   = "ok"

	maxMessage = 4 << 10
	maxSockets = 16
	timeout    = 10 * time.Second
)

// Client is a connection to one server's Desk. It is safe for concurrent use.
type Client struct {
	mu   sync.Mutex // serializes requests
	conn *net.UnixConn
}

// Dial connects to a server's Desk.
func Dial(path string) (*Client, error) {
	conn, err := net.DialUnix(network, nil, &net.UnixAddr{Net: network, Name: path})
	if err != nil {
		return nil, err
	}
	return &Client{conn: conn}, nil
}

func (c *Client) Close() { c.conn.Close() }

// Listen makes the server accept connections on a socket, replacing any with the same name. The caller keeps its own
// descriptor.
func (c *Client) Listen(name string, socket *os.File) error {
	_, _, err := c.request(wordListen+" "+name, socket)
	return err
}

// Leave makes the server stop accepting on a socket, and close the connections that it accepted there.
func (c *Client) Leave(name string) error {
	_, _, err := c.request(wordLeave + " " + name)
	return err
}

// All returns the server's sockets by name. The caller must close them.
func (c *Client) All() (map[string]*os.File, error) {
	names, sockets, err := c.request(wordAll)
	if err != nil {
		return nil, err
	}
	if len(names) != len(sockets) {
		closeAll(sockets)
		return nil, fmt.Errorf("received %d sockets for %d names", len(sockets), len(names))
	}
	all := make(map[string]*os.File)
	for i, name := range names {
		all[name] = sockets[i]
	}
	return all, nil
}

func (c *Client) request(message string, sockets ...*os.File) (words []string, back []*os.File, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, nil, err
	}
	if err := send(c.conn, message, sockets); err != nil {
		return nil, nil, err
	}
	answer, back, err := receive(c.conn)
	if err != nil {
		return nil, nil, err
	}
	if words = strings.Fields(answer); len(words) == 0 || words[0] != answerOK {
		closeAll(back)
		return nil, nil, errors.New(strings.TrimPrefix(answer, "error "))
	}
	return words[1:], back, nil
}

func send(conn *net.UnixConn, message string, sockets []*os.File) error {
	var rights []byte
	if len(sockets) > 0 {
		var fds []int
		for _, s := range sockets {
			fd, err := descriptorOf(s)
			if err != nil {
				return err
			}
			fds = append(fds, fd)
		}
		rights = unix.UnixRights(fds...)
	}
	_, _, err := conn.WriteMsgUnix([]byte(message), rights, nil)
	return err
}

// descriptorOf returns a socket's file descriptor. File.Fd would switch the socket to blocking mode in every process
// that shares it.
func descriptorOf(socket *os.File) (fd int, err error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	return fd, raw.Control(func(n uintptr) { fd = int(n) })
}

func receive(conn *net.UnixConn) (message string, sockets []*os.File, err error) {
	text, ancillary := make([]byte, maxMessage), make([]byte, unix.CmsgSpace(4*maxSockets))
	n, m, _, _, err := conn.ReadMsgUnix(text, ancillary)
	if err != nil {
		return "", nil, err
	}
	if n == 0 && m == 0 {
		return "", nil, net.ErrClosed
	}
	list, err := unix.ParseSocketControlMessage(ancillary[:m])
	if err != nil {
		return "", nil, err
	}
	for _, c := range list {
		fds, err := unix.ParseUnixRights(&c)
		if err != nil {
			continue // another kind of control message
		}
		for _, fd := range fds {
			unix.CloseOnExec(fd)
			sockets = append(sockets, os.NewFile(uintptr(fd), "socket"))
		}
	}
	return string(text[:n]), sockets, nil
}

func closeAll(files []*os.File) {
	for _, f := range files {
		f.Close()
	}
}
