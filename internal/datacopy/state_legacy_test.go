package datacopy

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/internal/client"
)

func TestProbeTellsMissingFromHiddenState(t *testing.T) {
	for reply, want := range map[string]bool{
		"-ERR unknown subcommand 'QUOTA'":                                       false,
		"-ERR 'cachesrv|quota' is not supported by a serverless cache":          false,
		"-NOPERM User u has no permissions to run the 'cachesrv|quota' command": true,
	} {
		l := client.NewConn(t.Context(), "", discardingConn{in: strings.NewReader(reply + "\r\n$0\r\n\r\n")}, 0)
		hidden := map[string]error{}
		if _, err := (&stateNode{Conn: l}).probe([]redis.StateKind{{Name: "quotas"}}, hidden); err != nil {
			t.Fatal(err)
		}
		if got := hidden["quotas"] != nil; got != want {
			t.Errorf("after %q, quotas are hidden: %v, want %v", reply, got, want)
		}
	}
}

// discardingConn accepts all requests.
type discardingConn struct {
	net.Conn
	in io.Reader
}

func (c discardingConn) Read(b []byte) (int, error)     { return c.in.Read(b) }
func (discardingConn) Close() error                     { return nil }
func (discardingConn) Write(b []byte) (int, error)      { return io.Discard.Write(b) }
func (discardingConn) SetWriteDeadline(time.Time) error { return nil }
func (discardingConn) SetDeadline(time.Time) error      { return nil }
