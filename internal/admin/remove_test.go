// Removing a node from a cluster.

package admin

import (
	"io"
	"net"
	"testing"
)

// replyInTurn answers CLUSTER RESET on one connection after the other.
func replyInTurn(t *testing.T, replies ...string) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	t.Cleanup(func() {
		_ = l.Close()
		<-done
	})
	go func() {
		defer close(done)
		for _, reply := range replies {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			if _, err := io.ReadFull(conn, make([]byte, len("*2\r\n$7\r\nCLUSTER\r\n$5\r\nRESET\r\n"))); err == nil {
				_, _ = io.WriteString(conn, reply)
			}
			_ = conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestResetWaitsOnlyForMigratedKeys(t *testing.T) {
	const hasKeys = "-ERR CLUSTER RESET can't be called with master nodes containing keys\r\n"
	s := &view{Admin: &Admin{}, ctx: t.Context()}
	if err := s.reset(replyInTurn(t, hasKeys, "+OK\r\n"), true); err != nil {
		t.Errorf("a node that has yet to learn of its migration: %v", err)
	}
	if s.reset(replyInTurn(t, hasKeys, "+OK\r\n"), false) == nil {
		t.Error("a node with keys that were not migrated has been asked again")
	}
}
