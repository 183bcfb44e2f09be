package admin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// fakeGroup answers the SENTINEL commands of leave. A member's ID is its index.
type fakeGroup struct {
	addresses []string

	mu    sync.Mutex
	flags []string // "": it has left
	left  []int
}

func newFakeGroup(t *testing.T, flags ...string) *fakeGroup {
	g := &fakeGroup{flags: flags}
	g.mu.Lock()
	defer g.mu.Unlock()
	for self := range flags {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		g.addresses = append(g.addresses, l.Addr().String())
		harness.Go(func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				harness.Go(func() { g.serve(self, conn) })
			}
		})
	}
	return g
}

func (g *fakeGroup) serve(self int, conn net.Conn) {
	defer conn.Close()
	for in := bufio.NewReader(conn); ; {
		request, err := harness.ReadReply(in)
		if err != nil {
			return
		}
		words := request.Strings()
		reply := g.reply(self, words[min(1, len(words)-1)])
		if _, err := io.WriteString(conn, reply); err != nil || reply == "" {
			return
		}
	}
}

func (g *fakeGroup) reply(self int, command string) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch command {
	case "MYID":
		return fmt.Sprintf("+%d\r\n", self)
	case "LEAVE":
		was := g.flags[self]
		if was == "slave,refuses" {
			return "-ERR refused\r\n"
		}
		g.flags[self], g.left = "", append(g.left, self)
		if was == "master" {
			g.flags[slices.Index(g.flags, "slave")] = "master"
			return "" // the handover closes the connection
		}
		return "+OK\r\n"
	case "PING":
		return "+PONG\r\n"
	}
	var list []string
	for i, flags := range g.flags {
		if command == "SENTINELS" && flags != "" && i != self {
			flags = "sentinel"
		} else if command == "SENTINELS" || !strings.HasPrefix(flags, map[string]string{"MASTERS": "master", "REPLICAS": "slave"}[command]) {
			continue
		}
		host, port, _ := net.SplitHostPort(g.addresses[i])
		list = append(list, harness.Command("name", "g", "ip", host, "port", port, "runid", fmt.Sprint(i), "flags", flags))
	}
	return fmt.Sprintf("*%d\r\n%s", len(list), strings.Join(list, ""))
}

func TestLeave(t *testing.T) {
	for _, c := range []struct {
		name        string
		flags       []string
		leave, want []int // member 0 is the seed
		refusal     string
	}{
		{"the primary goes last", []string{"slave", "slave", "slave", "slave,disconnected", "master"}, []int{4, 3}, []int{3, 4}, ""},
		{"a repeated run", []string{"master", "slave", "sentinel", ""}, []int{2, 3}, []int{2}, ""},
		{"a replica that stays is behind", []string{"slave", "slave,disconnected", "master"}, []int{2}, nil, "is not in sync"},
		{"a refusal", []string{"master", "slave", "slave,refuses"}, []int{2}, nil, "refused"},
		{"no primary", []string{"slave", "slave", "master,s_down,o_down"}, []int{1}, nil, "no primary"},
		{"only arbiters stay", []string{"sentinel", "slave", "master"}, []int{1, 2}, nil, "no member with data"},
		{"the member at --addr", []string{"slave", "slave", "master"}, []int{1, 0}, nil, "a member that stays"},
	} {
		g := newFakeGroup(t, c.flags...)
		o := LeaveOptions{Seed: g.addresses[0]}
		for _, i := range c.leave {
			o.Addresses = append(o.Addresses, g.addresses[i])
		}
		err := new(Admin).Leave(t.Context(), o)
		g.mu.Lock()
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) || !slices.Equal(g.left, c.want) {
			t.Errorf("%s: %v have left, want %v; error %v, want %q", c.name, g.left, c.want, err, c.refusal)
		}
		g.mu.Unlock()
	}
}

func TestLeaveResumes(t *testing.T) {
	g := newFakeGroup(t, "slave", "slave", "slave", "sentinel", "master")
	o := LeaveOptions{Seed: g.addresses[0], Addresses: g.addresses[2:]}
	for want := 1; want <= 3; want++ {
		ctx, cancel := context.WithCancel(t.Context())
		a := Admin{Progress: func(e Event) {
			if e.Step == NodeRemoved {
				cancel()
			}
		}}
		err := a.Leave(ctx, o)
		cancel()
		g.mu.Lock()
		if len(g.left) != want || errors.Is(err, context.Canceled) != (want < 3) {
			t.Errorf("run %d: %v have left; error %v", want, g.left, err)
		}
		g.mu.Unlock()
	}
	if err := new(Admin).Leave(t.Context(), o); err != nil {
		t.Errorf("repeated: %v", err)
	}
}
