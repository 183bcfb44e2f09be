//go:build linux

// Desk: the server's side, which receives the sockets.

package sockets

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/engine"
)

// Server is the network server that a Desk controls.
type Server interface {
	Adopt(socket *os.File) error
	Withdraw(address net.Addr)
}

// Desk serves controllers until it is closed.
type Desk struct {
	server   Server
	log      hclog.Logger
	listener *net.UnixListener

	mu   sync.Mutex // guards held
	held []held     // in order of arrival
}

type held struct {
	name   string
	socket *os.File
	at     net.Addr
}

// Open listens at path. A file that an earlier process has left there is replaced.
func Open(path string, server Server, log hclog.Logger) (*Desk, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	l, err := net.ListenUnix(network, &net.UnixAddr{Net: network, Name: path})
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		l.Close()
		return nil, err
	}
	d := &Desk{server: server, log: log, listener: l}
	engine.Go("socket handover listener", log, d.accept)
	return d, nil
}

// Close stops accepting controllers. The server keeps its sockets.
func (d *Desk) Close() {
	if d != nil {
		d.listener.Close()
	}
}

func (d *Desk) accept() {
	for {
		conn, err := d.listener.AcceptUnix()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			d.log.Warn("the socket handover listener stopped", "error", err)
			return
		}
		engine.Go("socket handover connection", d.log, func() { d.serve(conn) })
	}
}

func (d *Desk) serve(conn *net.UnixConn) {
	defer conn.Close()
	for {
		words, sockets, err := receive(conn)
		if err != nil {
			return // the controller has disconnected
		}
		d.mu.Lock()
		answer, back := d.handle(strings.Fields(words), sockets)
		err = send(conn, answer, back)
		d.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// handle executes one request, and takes ownership of the sockets received with it. d.mu is held.
func (d *Desk) handle(words []string, received []*os.File) (answer string, back []*os.File) {
	kept := false
	defer func() {
		for _, s := range received {
			if !kept {
				s.Close()
			}
		}
	}()
	fail := func(err error) (string, []*os.File) { return "error " + err.Error(), nil }
	switch {
	case len(words) == 1 && words[0] == wordAll:
		answer = answerOK
		for _, h := range d.held {
			answer, back = answer+" "+h.name, append(back, h.socket)
		}
		return answer, back
	case len(words) == 2 && words[0] == wordLeave:
		d.drop(words[1])
		return answerOK, nil
	case len(words) == 2 && words[0] == wordListen && len(received) == 1:
		at, err := addressOf(received[0])
		if err != nil {
			return fail(err)
		}
		d.drop(words[1])
		if err := d.server.Adopt(received[0]); err != nil {
			return fail(err)
		}
		kept = true
		d.held = append(d.held, held{words[1], received[0], at})
		d.log.Info("listening on a socket that was handed over", "as", words[1], "address", at.String())
		return answerOK, nil
	}
	return fail(fmt.Errorf("invalid message %q with %d sockets", strings.Join(words, " "), len(received)))
}

// drop withdraws and closes the socket with a name, if there is one.
func (d *Desk) drop(name string) {
	i := slices.IndexFunc(d.held, func(h held) bool { return h.name == name })
	if i < 0 {
		return
	}
	h := d.held[i]
	d.held = slices.Delete(d.held, i, i+1)
	d.server.Withdraw(h.at)
	h.socket.Close()
	d.log.Info("address handed over to another server", "was", name, "address", h.at.String())
}

// addressOf returns a socket's local address.
func addressOf(socket *os.File) (net.Addr, error) {
	fd, err := descriptorOf(socket)
	if err != nil {
		return nil, err
	}
	at, err := unix.Getsockname(fd)
	switch at := at.(type) {
	case *unix.SockaddrInet4:
		return &net.TCPAddr{IP: at.Addr[:], Port: at.Port}, nil
	case *unix.SockaddrInet6:
		return &net.TCPAddr{IP: at.Addr[:], Port: at.Port}, nil
	}
	return nil, errors.Join(errors.New("not a TCP socket"), err)
}
