//go:build linux

// Client: the keeper's side, and the form of messages.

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
	wordAll    = "all"    // the answer names the sockets and has them beside it
	answerOK   = "ok"

	maxMessage = 4 << 10
	maxSockets = 16
	patience   = 10 * time.Second
)

// Client talks to one server's desk. Its methods may be called from several goroutines.
type Client struct {
	mu   sync.Mutex // one question at a time
	conn *net.UnixConn
}

// Dial finds a server's desk.
func Dial(path string) (*Client, error) {
	conn, err := net.DialUnix(network, nil, &net.UnixAddr{Net: network, Name: path})
	if err != nil {
		return nil, err
	}
	return &Client{conn: conn}, nil
}

func (c *Client) Close() { c.conn.Close() }

// Listen has the server listen on a socket, which stays the caller's too. One that the server has by that name goes.
func (c *Client) Listen(name string, socket *os.File) error {
	_, _, err := c.ask(wordListen+" "+name, socket)
	return err
}

// Leave has the server accept no more from a socket, and end the connections that it has accepted there.
func (c *Client) Leave(name string) error {
	_, _, err := c.ask(wordLeave + " " + name)
	return err
}

// All gives the sockets that the server has, by their names. They are the caller's to close.
func (c *Client) All() (map[string]*os.File, error) {
	names, sockets, err := c.ask(wordAll)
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

func (c *Client) ask(message string, sockets ...*os.File) (words []string, back []*os.File, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.conn.SetDeadline(time.Now().Add(patience)); err != nil {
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
			fd, err := number(s)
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

// number is the descriptor of a socket. File.Fd would have the socket block, for everybody who shares it.
func number(socket *os.File) (fd int, err error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	return fd, raw.Control(func(n uintptr) { fd = int(n) })
}

func receive(conn *net.UnixConn) (message string, sockets []*os.File, err error) {
	text, beside := make([]byte, maxMessage), make([]byte, unix.CmsgSpace(4*maxSockets))
	n, m, _, _, err := conn.ReadMsgUnix(text, beside)
	if err != nil {
		return "", nil, err
	}
	if n == 0 && m == 0 {
		return "", nil, net.ErrClosed
	}
	list, err := unix.ParseSocketControlMessage(beside[:m])
	if err != nil {
		return "", nil, err
	}
	for _, c := range list {
		fds, err := unix.ParseUnixRights(&c)
		if err != nil {
			continue // what else the system tells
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
