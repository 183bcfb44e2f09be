//go:build linux

// The admin socket, on which the service polls the gateway as it polls a node.

package gateway

import (
	"crypto/subtle"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// listenAdmin serves the admin socket until the returned listener is closed.
func (g *Gateway) listenAdmin(path string) (net.Listener, error) {
	_ = os.Remove(path) // left by a crash; Listen reports a file that remains
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o700); err != nil {
		l.Close()
		return nil, err
	}
	engine.Go("gateway admin listener", g.log, func() {
		g.acceptLoop(l, func(conn net.Conn) { engine.Go("gateway admin", g.log, func() { g.serveAdmin(conn) }) })
	})
	return l, nil
}

func (g *Gateway) serveAdmin(conn net.Conn) {
	defer conn.Close()
	var in readBuffer
	var parser resp.Parser
	for {
		args, n, err := parser.Next(in.bytes(), nil, &resp.Limits{MaxBulk: batchBuffer, Unauthent: true})
		switch {
		case err != nil:
		case n == 0:
			err = in.fill(conn)
		case len(args) > 0:
			_, err = conn.Write(g.adminReply(args))
		}
		if err != nil {
			return
		}
		in.consume(n)
	}
}

// adminReply needs no login: the socket's permissions protect it, and it only reports counters.
func (g *Gateway) adminReply(args [][]byte) []byte {
	switch strings.ToLower(string(args[0])) {
	case "auth":
		if subtle.ConstantTimeCompare(args[len(args)-1], []byte(g.settings.Load().Secret)) != 1 {
			return errWrongPass.reply()
		}
		return replyOK
	case "ping":
		return replyPong
	case "client":
		return resp.AppendBulkString(nil, "") // the service has no connections among the clients
	case "info":
		s := g.Stats()
		return resp.AppendBulkString(nil, fmt.Sprintf("role:gateway\r\nloading:0\r\nconfig_loads:%d\r\ndraining:%d\r\nprocess_id:%d\r\nuptime_in_seconds:%d\r\n%s%s",
			g.loads.Load(), min(g.drain.Load(), 1), os.Getpid(), int64(s.Uptime.Seconds()), s.clientFields(), s.statsFields()))
	}
	return resp.AppendError(nil, "ERR unknown command: the admin socket of a gateway has AUTH, PING and INFO")
}

func (s Stats) clientFields() string {
	return fmt.Sprintf("connected_clients:%d\r\nmaxclients:%d\r\n", s.Clients, s.MaxClients)
}

func (s Stats) statsFields() string {
	text := fmt.Appendf(nil, "ecpus:%.3f\r\n", s.ECPUs)
	for _, field := range []struct {
		name  string
		value int64
	}{
		{"total_connections_received", s.TotalClients}, {"rejected_connections", s.RejectedClients},
		{"total_net_input_bytes", s.BytesIn}, {"total_net_output_bytes", s.BytesOut},
		{"total_commands_processed", s.Commands}, {"error_replies", s.Errors}, {"throttled_commands", s.Throttled}, {"retried_requests", s.Retried},
		{"successful_reads", s.Reads}, {"successful_read_usec", s.ReadMicros}, {"successful_writes", s.Writes}, {"successful_write_usec", s.WriteMicros},
		{"authentication_failures", s.AuthFailures}, {"iam_authentication_expirations", s.IAMExpirations}, {"iam_authentication_throttled", s.IAMThrottlings},
	} {
		text = fmt.Appendf(text, "%s:%d\r\n", field.name, field.value)
	}
	return string(text)
}
