// Sockets that pass from one server to another.

package engine

import (
	"net"
	"os"
	"strings"
	"testing"
)

func TestAddressPassesOn(t *testing.T) {
	bothPaths(t, func(t *testing.T, o Options) {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		socket, err := ln.(*net.TCPListener).File()
		if err != nil {
			t.Fatal(err)
		}
		defer socket.Close()
		ln.Close() // the socket listens on
		here := func(a Address) bool { return a.String() == ln.Addr().String() }

		old, next := start(t, o), start(t, o)
		for _, r := range []*rig{old, next} {
			r.engine.on("who", func(_ *lineSession, w *Worker, _ string) {
				w.Out = append(append(w.Out, r.srv.Addrs()[0].String()...), '\n')
			})
		}
		if err := old.srv.Adopt(socket); err != nil {
			t.Fatal(err)
		}
		first, other := old.dialAt(ln.Addr()), old.dial()
		first.expect("who", old.srv.Addrs()[0].String())

		old.srv.Withdraw(here)
		first.expectEnd()
		other.expect("echo x", "x")    // it came by another address
		waits := old.dialAt(ln.Addr()) // nobody accepts, and nobody refuses
		if err := next.srv.Adopt(socket); err != nil {
			t.Fatal(err)
		}
		waits.expect("who", next.srv.Addrs()[0].String())
		if n := len(old.srv.Addrs()); n != 1 {
			t.Errorf("the first server listens on %d addresses", n)
		}
	})
}

func TestAdoptWantsASocketThatListens(t *testing.T) {
	bothPaths(t, func(t *testing.T, o Options) {
		r := start(t, o)
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if err := r.srv.Adopt(f); err == nil || !strings.Contains(err.Error(), "cannot listen on a passed socket") {
			t.Error(err)
		}
	})
}
