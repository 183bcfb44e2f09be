// Large values over a socket, where they are sent from the store.

//go:build linux

package memcached

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestLargeValuesOverASocket(t *testing.T) {
	conn, err := net.Dial("tcp", "127.0.0.1:"+newRig(t).serveLoopback())
	must(t, err)
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(2*time.Minute)))
	var b strings.Builder
	for i := 0; b.Len() < 40_000; i++ {
		b.WriteString(strconv.Itoa(i))
	}
	v := b.String()
	value := fmt.Sprintf("VALUE k 0 %d\r\n%s\r\n", len(v), v)
	for _, step := range [][2]string{
		{fmt.Sprintf("set k 0 0 %d\r\n%s\r\n", len(v), v), "STORED\r\n"},
		{"get k\r\n", value + "END\r\n"},
		{"get k none\r\nget none k\r\nget k \r\n", strings.Repeat(value+"END\r\n", 3)},
		{"get k k k k\r\ngat 0 k\r\n", strings.Repeat(value, 4) + "END\r\n" + value + "END\r\n"},
		{"get k " + strings.Repeat("x", maxKey+1) + "\r\n", replyBadFormat + "\r\n"},
		{"mg k v\r\nmn\r\n", fmt.Sprintf("VA %d\r\n%s\r\nMN\r\n", len(v), v)},
		{"get k\r\ndelete k\r\nget k\r\n", value + "END\r\nDELETED\r\nEND\r\n"},
	} {
		_, err := io.WriteString(conn, step[0])
		must(t, err)
		got := make([]byte, len(step[1]))
		if _, err := io.ReadFull(conn, got); err != nil || string(got) != step[1] {
			t.Fatalf("%.40q: got %.80q, want %.80q (%v)", step[0], got, step[1], err)
		}
	}
}
