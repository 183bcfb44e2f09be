// Tests of the handshake and the transfer, against a scripted primary.

package psync

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	idA = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	idB = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
)

func minute() time.Duration { return time.Minute }

// primary replies to each request with the next scripted reply, and reports the requests after the last one.
func primary(t *testing.T, answers ...string) (*Conn, <-chan []string) {
	t.Helper()
	here, there := net.Pipe()
	t.Cleanup(func() { here.Close() })
	heard := make(chan []string, 1)
	go func() {
		in := bufio.NewReader(there)
		var list []string
		out, said := make(chan string, len(answers)), make(chan bool)
		go func() {
			defer close(said)
			defer there.Close()
			for answer := range out {
				_, _ = io.WriteString(there, answer) // the replica may have disconnected
			}
		}()
		defer func() {
			close(out)
			<-said
			heard <- list
		}()
		for _, answer := range answers {
			var words []string
			n := 0
			for i := 0; i <= 2*n; i++ {
				line, err := in.ReadString('\n')
				if err != nil {
					return
				}
				if i == 0 {
					n, _ = strconv.Atoi(strings.TrimSpace(line[1:]))
				} else if i%2 == 0 {
					words = append(words, strings.TrimSpace(line))
				}
			}
			list = append(list, strings.Join(words, " "))
			out <- answer
		}
	}()
	return New(here, minute), heard
}

func TestGreet(t *testing.T) {
	info := "role:master\r\nmaster_replid:" + idB + "\r\nmaster_replid2:" + idA + "\r\nmaster_repl_offset:900\r\nsecond_repl_offset:101\r\n"
	for name, c := range map[string]struct {
		hello   Hello
		answers []string
		asked   []string
		want    Answer
		err     string
	}{
		"a new replica": {
			hello:   Hello{Port: 7},
			answers: []string{"+PONG\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "\n\n+FULLRESYNC " + idA + " 12\r\n"},
			asked:   []string{"PING", "REPLCONF listening-port 7", "REPLCONF capa eof capa psync2 capa rdb12 capa module-types capa suggestions", "REPLCONF version " + ValkeyVersion, "PSYNC ? -1"},
			want:    Answer{Full: true, ID: idA, Offset: 12},
		},
		"one that comes back, with a password": {
			hello:   Hello{Port: 7, User: "u", Password: "p w", Address: "::1", ID: idA, Offset: 41},
			answers: []string{"-NOAUTH Authentication required.\r\n", "+OK\r\n", "-ERR Unrecognized REPLCONF option\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "+CONTINUE " + idB + "\r\n"},
			asked:   []string{"PING", "AUTH u p w", "REPLCONF listening-port 7", "REPLCONF ip-address ::1", "REPLCONF capa eof capa psync2 capa rdb12 capa module-types capa suggestions", "REPLCONF version " + ValkeyVersion, "PSYNC " + idA + " 42"},
			want:    Answer{ID: idB, Offset: 41},
		},
		"an old primary goes on without a word of its id": {
			hello:   Hello{ID: idA, Offset: 41},
			answers: []string{"+PONG\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "+CONTINUE\r\n"},
			want:    Answer{Offset: 41},
		},
		"one whose data has gone another way": {
			hello:   Hello{ID: idA, Offset: 141, Ask: true, Failover: true},
			answers: []string{"+PONG\r\n", "$" + strconv.Itoa(len(info)) + "\r\n" + info + "\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "+FULLRESYNC " + idB + " 900\r\n"},
			asked:   []string{"PING", "INFO replication", "REPLCONF listening-port 0", "REPLCONF capa eof capa psync2 capa rdb12 capa module-types capa suggestions", "REPLCONF version " + ValkeyVersion, "PSYNC " + idA + " 142 FAILOVER"},
			want:    Answer{Full: true, ID: idB, Offset: 900, Forked: 100, Known: true, askedID: idB},
		},
		"INFO is forbidden": {
			hello:   Hello{ID: idA, Ask: true},
			answers: []string{"+PONG\r\n", "-NOPERM no\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "+CONTINUE\r\n"},
		},
		"a wrong password":         {hello: Hello{Password: "x"}, answers: []string{"+PONG\r\n", "-WRONGPASS no\r\n"}, err: "AUTH: WRONGPASS no"},
		"no server for replicas":   {answers: []string{"-MISCONF no\r\n"}, err: "PING: MISCONF no"},
		"a primary without a link": {answers: []string{"+PONG\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "-NOMASTERLINK later\r\n"}, err: ErrLater.Error() + ": NOMASTERLINK later"},
		"nonsense":                 {answers: []string{"+PONG\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "+FULLRESYNC short 1\r\n"}, err: "PSYNC: FULLRESYNC short 1"},
		"going on with nothing":    {answers: []string{"+PONG\r\n", "+OK\r\n", "+OK\r\n", "+OK\r\n", "+CONTINUE " + idA + "\r\n"}, err: "PSYNC: CONTINUE " + idA},
		"no end":                   {answers: []string{strings.Repeat("x", 3*longestLine)}, err: errLongLine.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			conn, heard := primary(t, c.answers...)
			got, err := conn.Greet(&c.hello)
			conn.Close()
			asked := <-heard
			if c.err != "" {
				if err == nil || err.Error() != c.err {
					t.Fatalf("error %v, want %s", err, c.err)
				}
				return
			}
			if err != nil || *got != c.want {
				t.Fatalf("got %+v, %v, want %+v", got, err, c.want)
			}
			if c.asked != nil && !slices.Equal(asked, c.asked) {
				t.Errorf("it said %q", asked)
			}
		})
	}
}

// pieces is a connection that returns a few bytes per read.
type pieces struct {
	net.Conn
	rest []byte
	r    *rand.Rand
}

func (p *pieces) SetReadDeadline(time.Time) error { return nil }
func (p *pieces) Read(b []byte) (int, error) {
	if len(p.rest) == 0 {
		return 0, io.EOF
	}
	n := copy(b, p.rest[:min(len(p.rest), 1+p.r.IntN(1+p.r.IntN(100)))])
	p.rest = p.rest[n:]
	return n, nil
}

// Both transfer formats return the whole file, however reads are split, and leave the stream unread.
func TestTransfer(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		mark := strings.Repeat("abc", 13) + "d" // the data contains prefixes of it
		data := make([]byte, r.IntN(500))
		for i := range data {
			data[i] = "abcd"[r.IntN(4)]
		}
		if i := r.IntN(len(data) + 1); r.IntN(2) == 0 {
			data = slices.Insert(data, i, []byte(mark[:39])...)
		}
		stream := "*1\r\n$4\r\nPING\r\n"
		head, tail := "\n\n$"+strconv.Itoa(len(data))+"\r\n", ""
		if r.IntN(2) == 0 {
			head, tail = "\n$EOF:"+mark+"\r\n", mark
		}
		all := head + string(data) + tail + stream
		if bytes.Contains(data, []byte(mark)) {
			continue
		}
		conn := New(&pieces{rest: []byte(all), r: r}, minute)
		tr, err := conn.Transfer()
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(tr)
		rest, _ := io.ReadAll(conn)
		if err != nil || !bytes.Equal(got, data) || string(rest) != stream {
			t.Fatalf("%q: got %q, %v, behind it %q", all, got, err, rest)
		}
		cut := New(&pieces{rest: []byte(all[:len(head)+r.IntN(max(1, len(data)+len(tail)))]), r: r}, minute)
		if tr, err = cut.Transfer(); err != nil {
			t.Fatal(err)
		}
		if _, err = io.ReadAll(tr); len(data)+len(tail) > 0 && !errors.Is(err, errTruncated) {
			t.Fatalf("%q: a connection that ended early: %v", all, err)
		}
	}
}
