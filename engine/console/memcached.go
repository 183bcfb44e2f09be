// The console's backend for Memcached, using the text protocol.

package console

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

type memcachedServer struct {
	conn net.Conn
	stop func() bool
	in   *bufio.Reader
}

func newMemcached(conn net.Conn, stop func() bool) *memcachedServer {
	return &memcachedServer{conn, stop, bufio.NewReader(conn)}
}

func (s *memcachedServer) close() {
	s.stop()
	s.conn.Close()
}

// send writes a request. The caller reads the reply line by line.
func (s *memcachedServer) send(request string) error {
	_, err := io.WriteString(s.conn, request+"\r\n")
	return plain(err)
}

// line returns the next line of a reply, and an error reply as an error.
func (s *memcachedServer) line() (string, error) {
	line, err := s.in.ReadSlice('\n')
	if err != nil {
		return "", plain(err)
	}
	text := strings.TrimSuffix(string(line[:len(line)-1]), "\r")
	switch {
	case text == "CLIENT_ERROR unauthenticated", text == "CLIENT_ERROR authentication failure":
		return "", errLogin
	case text == "ERROR", strings.HasPrefix(text, "CLIENT_ERROR "), strings.HasPrefix(text, "SERVER_ERROR "):
		return "", errors.New(text)
	}
	return text, nil
}

// ask sends a request that has a single-line reply.
func (s *memcachedServer) ask(request string) (string, error) {
	if err := s.send(request); err != nil {
		return "", err
	}
	return s.line()
}

// login authenticates with the text protocol's token.
func (s *memcachedServer) login(by account) error {
	if strings.ContainsAny(by.name+by.password, " \r\n\x00") {
		return errors.New("user names and passwords that contain spaces cannot be used in the console")
	}
	token := by.name + " " + by.password
	_, err := s.ask(fmt.Sprintf("set login 0 0 %d\r\n%s", len(token), token))
	return err
}

// stats returns the fields of a stats report.
func (s *memcachedServer) stats(report string) (list [][2]string, err error) {
	if err := s.send("stats " + report); err != nil {
		return nil, err
	}
	for {
		line, err := s.line()
		if err != nil || line == "END" {
			return list, err
		}
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "STAT "), " ")
		list = append(list, [2]string{name, value})
	}
}

// find reads the server's dump of all keys, and disconnects when it has enough. The protocol has no cursor to resume
// from.
func (s *memcachedServer) find(q search) (found, error) {
	var f found
	if err := s.send("lru_crawler metadump all"); err != nil {
		return f, err
	}
	now := time.Now()
	for len(f.keys) < keysShown && time.Since(now) < 5*findTime {
		line, err := s.line()
		if err != nil || line == "END" {
			return f, err
		}
		f.looked++
		is := map[string]string{}
		for _, word := range strings.Fields(line) {
			name, value, _ := strings.Cut(word, "=")
			is[name] = value
		}
		key, err := url.PathUnescape(is["key"])
		if err != nil || !strings.HasPrefix(key, q.prefix) {
			continue
		}
		row := keyRow{Name: key}
		if size, err := strconv.ParseFloat(is["size"], 64); err == nil {
			row.Size = page.Bytes(size)
		}
		if at, err := strconv.ParseInt(is["exp"], 10, 64); err == nil && at > 0 {
			row.Expires = page.Span(max(time.Unix(at, 0).Sub(now), 0))
		}
		f.keys = append(f.keys, row)
	}
	f.next = "more"
	return f, nil
}

// keyWords formats a key for a meta command, in base64 if necessary.
func keyWords(key string) string {
	if key != "" && !strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
		return key
	}
	return base64.StdEncoding.EncodeToString([]byte(key)) + " b"
}

func (s *memcachedServer) read(_ int, key string) (item, error) {
	it := item{keyRow: keyRow{Name: key, Type: "item"}}
	head, err := s.ask("mg " + keyWords(key) + " s t l h f u v") // u: does not count as an access
	if err != nil || head == "EN" {
		return it, err
	}
	it.Exists = true
	words := strings.Fields(head)
	if len(words) < 2 || words[0] != "VA" {
		return it, errors.New("cannot parse the server's reply")
	}
	size, err := strconv.Atoi(words[1])
	if err != nil {
		return it, err
	}
	is := map[byte]string{}
	for _, w := range words[2:] {
		is[w[0]] = w[1:]
	}
	expires := "never"
	if n, err := strconv.ParseInt(is['t'], 10, 64); err == nil && n >= 0 {
		expires = page.Span(time.Duration(n) * time.Second)
	}
	last, _ := strconv.ParseInt(is['l'], 10, 64)
	read := "no"
	if is['h'] == "1" {
		read = "yes"
	}
	it.Facts = [][2]string{{"Length", page.Count(float64(size)) + " bytes"}, {"Expires in", expires}, {"Flags", is['f']}, {"Fetched", read}, {"Last read", page.Span(time.Duration(last)*time.Second) + " ago"}}
	value := make([]byte, min(size, bytesShown))
	if _, err := io.ReadFull(s.in, value); err != nil {
		return it, plain(err)
	}
	if _, err := io.CopyN(io.Discard, s.in, int64(size-len(value)+2)); err != nil {
		return it, plain(err)
	}
	it.Parts.Columns, it.More = []string{"@Value"}, size > len(value)
	it.Parts.add(quote(string(value)))
	return it, nil
}

func (s *memcachedServer) remove(_ int, key string) error {
	_, err := s.ask("md " + keyWords(key))
	return err
}

// expire takes a relative TTL, although the protocol reads more than 30 days as a Unix time.
func (s *memcachedServer) expire(_ int, key string, after time.Duration) error {
	at := int64(0)
	if after > 0 {
		at = time.Now().Add(after).Unix()
	}
	_, err := s.ask(fmt.Sprintf("mg %s T%d", keyWords(key), at))
	return err
}

func (s *memcachedServer) clients() (table, error) {
	t := table{Columns: []string{"Address", "Listener", "State", "#Last command"}}
	list, err := s.stats("conns")
	for _, pair := range list {
		id, name, _ := strings.Cut(pair[0], ":")
		if n := len(t.Rows); n == 0 || t.Rows[n-1].ID != id {
			t.Rows = append(t.Rows, row{id, make([]string, len(t.Columns))})
		}
		cells := t.Rows[len(t.Rows)-1].Cells
		switch name {
		case "addr":
			cells[0] = pair[1]
		case "listen_addr":
			cells[1] = pair[1]
		case "state":
			cells[2] = pair[1]
		case "secs_since_last_cmd":
			n, _ := strconv.ParseInt(pair[1], 10, 64)
			cells[3] = page.Span(time.Duration(n)*time.Second) + " ago"
		}
	}
	// Neither listeners nor the connection that executes this request are clients.
	t.Rows = slices.DeleteFunc(t.Rows, func(r row) bool { return r.Cells[2] == "conn_listening" || r.Cells[2] == "conn_parse_cmd" })
	for i := range t.Rows {
		t.Rows[i].ID = "" // they cannot be killed
	}
	return t, err
}

func (s *memcachedServer) top() (lines []string, err error) {
	list, err := s.stats("top")
	for _, pair := range list {
		if strings.Contains(pair[0], ":") {
			lines = append(lines, pair[1])
		} else {
			lines = append(lines, "# "+pair[0]+": "+pair[1])
		}
	}
	return lines, err
}

func (s *memcachedServer) endClient(string) error           { return errMissing }
func (s *memcachedServer) noted(string) ([]logEntry, error) { return nil, errMissing }
func (s *memcachedServer) forget(string) error              { return errMissing }
func (s *memcachedServer) settings() ([][2]string, error)   { return s.stats("settings") }
func (s *memcachedServer) set(name, value string) error     { return errMissing }

// run sends the lines verbatim and half-closes, so the server answers every complete request and disconnects.
func (s *memcachedServer) run(text string) string {
	if _, err := io.WriteString(s.conn, strings.TrimRight(text, "\r\n")+"\r\n"); err != nil {
		return plain(err).Error()
	}
	if half, is := s.conn.(interface{ CloseWrite() error }); is {
		_ = half.CloseWrite() // reading the reply reports any error
	} else {
		_, _ = io.WriteString(s.conn, "quit\r\n")
	}
	all, err := io.ReadAll(io.LimitReader(s.in, maxReply))
	shown := strings.TrimRight(strings.ReplaceAll(quote(string(all)), "\r\n", "\n"), "\n")
	switch {
	case err != nil:
		return strings.TrimLeft(shown+"\n"+plain(err).Error(), "\n")
	case len(all) == maxReply:
		return errTooLong.Error()
	case shown == "":
		return "(no reply: the command is incomplete. A storage command needs its value on the next line, with the declared length)"
	}
	return shown
}
