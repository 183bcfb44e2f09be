//go:build linux

// A controller passes a socket to a server, recovers it, and revokes it.

package sockets

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"
)

// fake is a server that only records its addresses.
type fake struct {
	mu sync.Mutex
	at []string
}

func (f *fake) listens() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.at)
}

func (f *fake) Adopt(socket *os.File) error {
	at, err := addressOf(socket)
	if err == nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.at = append(f.at, at.String())
	}
	return err
}

func (f *fake) Withdraw(at net.Addr) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at = slices.DeleteFunc(f.at, func(have string) bool { return have == at.String() })
}

func TestHandOver(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	socket, err := l.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	server := &fake{}
	path := filepath.Join(t.TempDir(), "desk")
	desk, err := Open(path, server, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer desk.Close()
	controller := func() *Client {
		c, err := Dial(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	k := controller()
	for range 2 { // repeating it is not an error
		if err := k.Listen("front", socket); err != nil || !slices.Equal(server.listens(), []string{l.Addr().String()}) {
			t.Fatalf("%v, %q", err, server.listens())
		}
	}
	if err := k.Listen("file", os.Stdin); err == nil {
		t.Error("what is no socket was taken")
	}

	all, err := controller().All() // a restarted controller
	if err != nil || len(all) != 1 {
		t.Fatalf("%v, %v", all, err)
	}
	if at, err := addressOf(all["front"]); err != nil || at.String() != l.Addr().String() {
		t.Errorf("%v, %v", at, err)
	}
	all["front"].Close()

	if err := k.Leave("front"); err != nil || len(server.listens()) != 0 {
		t.Errorf("%v, %q", err, server.listens())
	}
	if all, err := k.All(); err != nil || len(all) != 0 {
		t.Errorf("%v, %v", all, err)
	}
}
