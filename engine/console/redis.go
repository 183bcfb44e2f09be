// The console's backend for Redis.

package console

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/internal/replies"
)

type redisServer struct {
	conn net.Conn
	stop func() bool
	in   *bufio.Reader
}

func newRedis(conn net.Conn, stop func() bool) *redisServer {
	return &redisServer{conn: conn, stop: stop, in: bufio.NewReader(conn)}
}

func (s *redisServer) close() {
	s.stop()
	s.conn.Close()
}

// do runs one command, and returns an error reply as an error.
func (s *redisServer) do(words ...string) (reply, error) {
	list, err := s.all([][]string{words})
	if err != nil {
		return reply{}, err
	}
	return list[0], errorOf(list[0])
}

// all pipelines several commands.
func (s *redisServer) all(commands [][]string) ([]reply, error) {
	var out []byte
	for _, words := range commands {
		out = fmt.Appendf(out, "*%d\r\n", len(words))
		for _, w := range words {
			out = fmt.Appendf(out, "$%d\r\n%s\r\n", len(w), w)
		}
	}
	return s.exchange(out, len(commands))
}

// exchange sends requests and reads their replies. On an error it also returns the replies read so far.
func (s *redisServer) exchange(out []byte, n int) (list []reply, err error) {
	if n == 0 {
		return nil, nil
	}
	if _, err := s.conn.Write(out); err != nil {
		return nil, plain(err)
	}
	in := newReplyReader(s.in)
	for range n {
		one, err := in.Next()
		if err != nil {
			return list, plain(err)
		}
		list = append(list, one)
	}
	return list, nil
}

// plain rewords a connection error for display.
func plain(err error) error {
	switch {
	case errors.Is(err, replies.ErrTooLong):
		return errTooLong
	case errors.Is(err, replies.ErrProtocol):
		return errors.New("cannot parse the server's reply")
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("the server did not reply within %.0f s", requestTimeout.Seconds())
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed):
		return errors.New("the server closed the connection")
	}
	return err
}

func (s *redisServer) login(by account) error {
	_, err := s.do("AUTH", by.name, by.password)
	return err
}

func (s *redisServer) choose(db int) error {
	if db == 0 {
		return nil
	}
	_, err := s.do("SELECT", strconv.Itoa(db))
	return err
}

const (
	keysShown = 100                    // on one page
	keysStep  = 1000                   // the COUNT of a SCAN with few matches: a few hundred µs
	findTime  = 300 * time.Millisecond // per page of keys; the user can then continue the scan
)

// escapeGlob quotes the special characters of a glob pattern.
var escapeGlob = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`, `]`, `\]`)

func (s *redisServer) find(q search) (found, error) {
	if err := s.choose(q.db); err != nil {
		return found{}, err
	}
	f, names := found{next: q.from}, []string(nil)
	if f.next == "" {
		f.next = "0"
	}
	step := keysShown
	for began := time.Now(); len(names) < keysShown && time.Since(began) < findTime; {
		part, err := s.do("SCAN", f.next, "MATCH", escapeGlob.Replace(q.prefix)+"*", "COUNT", strconv.Itoa(step))
		if err != nil {
			return f, err
		}
		if len(part.List) != 2 {
			return f, errors.New("cannot parse the server's reply")
		}
		f.looked += step
		if len(part.List[1].List) < step/10 {
			step = keysStep
		}
		for _, key := range part.List[1].List {
			names = append(names, key.Text)
		}
		if f.next = part.List[0].Text; f.next == "0" {
			f.next = ""
			break
		}
	}
	slices.Sort(names)
	names = slices.Compact(names) // SCAN may return duplicates
	commands := make([][]string, 0, 3*len(names))
	for _, name := range names {
		commands = append(commands, []string{"TYPE", name}, []string{"PTTL", name}, []string{"MEMORY", "USAGE", name, "SAMPLES", "5"})
	}
	about, err := s.all(commands)
	if err != nil {
		return f, err
	}
	for i, name := range names {
		f.keys = append(f.keys, keyRowOf(name, about[3*i:]))
	}
	return f, nil
}

// keyRowOf parses the replies to TYPE, PTTL and MEMORY USAGE. A field stays empty if the user's ACL denies its command.
func keyRowOf(name string, about []reply) keyRow {
	row := keyRow{Name: name}
	if errorOf(about[0]) == nil {
		row.Type = about[0].Text
	}
	if n, err := strconv.ParseInt(about[1].Text, 10, 64); err == nil && n >= 0 {
		row.Expires = page.Span(time.Duration(n) * time.Millisecond)
	}
	if n, err := strconv.ParseFloat(about[2].Text, 64); err == nil && !about[2].Null {
		row.Size = page.Bytes(n)
	}
	return row
}

// partsShown limits the elements of a collection on a page, and bytesShown the bytes of a string.
const (
	partsShown = 100
	bytesShown = 20 << 10
)

// contents describes how to read each type: the commands for its size and its first elements, and the columns.
var contents = map[string]struct {
	size, read string
	rest       []string
	cursor     bool // the reply starts with a cursor
	columns    []string
}{
	"string": {"STRLEN", "GETRANGE", []string{"0", strconv.Itoa(bytesShown - 1)}, false, []string{"@Value"}},
	"list":   {"LLEN", "LRANGE", []string{"0", strconv.Itoa(partsShown - 1)}, false, []string{"@Value"}},
	"set":    {"SCARD", "SSCAN", []string{"0", "COUNT", strconv.Itoa(partsShown)}, true, []string{"@Member"}},
	"hash":   {"HLEN", "HSCAN", []string{"0", "COUNT", strconv.Itoa(partsShown)}, true, []string{"@Field", "@Value"}},
	"zset":   {"ZCARD", "ZRANGE", []string{"0", strconv.Itoa(partsShown - 1), "WITHSCORES"}, false, []string{"@Member", "#Score"}},
	"array":  {"ARCOUNT", "ARSCAN", []string{"0", "18446744073709551614", "LIMIT", strconv.Itoa(partsShown)}, false, []string{"Index", "@Value"}},
	"stream": {"XLEN", "XREVRANGE", []string{"+", "-", "COUNT", strconv.Itoa(partsShown)}, false, []string{"Entry", "@Fields"}},
}

func (s *redisServer) read(db int, key string) (item, error) {
	if err := s.choose(db); err != nil {
		return item{}, err
	}
	about, err := s.all([][]string{{"TYPE", key}, {"PTTL", key}, {"MEMORY", "USAGE", key}, {"OBJECT", "ENCODING", key}})
	if err != nil {
		return item{}, err
	}
	if err := errorOf(about[0]); err != nil {
		return item{}, err
	}
	it := item{keyRow: keyRowOf(key, about), Exists: about[0].Text != "none"}
	if it.Type == jsonType {
		return s.readJSON(it)
	}
	if it.Type == vectorSetType {
		return s.readVectorSet(key, it)
	}
	if it.Type == timeSeriesType {
		return s.readTimeSeries(key, it)
	}
	if view, ok := sketchViews[it.Type]; ok {
		return s.readSketch(key, it, view)
	}
	how, known := contents[it.Type]
	if !known {
		return it, nil
	}
	parts, err := s.all([][]string{{how.size, key}, append([]string{how.read, key}, how.rest...)})
	if err != nil {
		return it, err
	}
	if err := errorOf(parts[1]); err != nil {
		return it, err
	}
	size, _ := strconv.Atoi(parts[0].Text)
	length := [2]string{"Elements", page.Count(float64(size))}
	if it.Type == "string" {
		length = [2]string{"Length", page.Count(float64(size)) + " bytes"}
	}
	it.Facts = [][2]string{{"Type", it.Type}, length, {"Memory", it.Size}, {"Expires in", it.Expires}, {"Encoding", about[3].Text}}
	it.Parts.Columns = how.columns
	list := parts[1].List
	if how.cursor && len(list) == 2 {
		list = list[1].List
	}
	switch it.Type {
	case "string":
		it.Parts.add(quote(parts[1].Text))
		it.More = size > bytesShown
		return it, nil
	case "array":
		for _, element := range list {
			if len(element.List) == 2 {
				it.Parts.add(element.List[0].Text, quote(short(element.List[1].Text)))
			}
		}
	case "stream":
		for _, entry := range list {
			if len(entry.List) == 2 {
				it.Parts.add(entry.List[0].Text, fields(entry.List[1]))
			}
		}
	default:
		for cells := range slices.Chunk(list, len(how.columns)) {
			var texts []string
			for _, cell := range cells {
				texts = append(texts, quote(short(cell.Text)))
			}
			it.Parts.add(texts...)
		}
	}
	it.More = size > len(it.Parts.Rows)
	return it, nil
}

// fields formats a stream entry's fields as one cell.
func fields(v reply) string {
	var parts []string
	for _, pair := range pairsOf(v) {
		parts = append(parts, quote(short(pair[0]))+": "+quote(short(pair[1])))
	}
	return strings.Join(parts, "\n")
}

func (s *redisServer) remove(db int, key string) error {
	if err := s.choose(db); err != nil {
		return err
	}
	_, err := s.do("UNLINK", key)
	return err
}

func (s *redisServer) expire(db int, key string, after time.Duration) error {
	if err := s.choose(db); err != nil {
		return err
	}
	if after == 0 {
		_, err := s.do("PERSIST", key)
		return err
	}
	_, err := s.do("PEXPIRE", key, strconv.FormatInt(after.Milliseconds(), 10))
	return err
}

func (s *redisServer) clients() (table, error) {
	t := table{Columns: []string{"Address", "Command", "#Idle", "#Connected", "#Memory", "#Database", "@User", "@Name"}}
	both, err := s.all([][]string{{"CLIENT", "ID"}, {"CLIENT", "LIST"}})
	if err != nil {
		return t, err
	}
	own, list := both[0].Text, both[1]
	if err := errorOf(list); err != nil {
		return t, err
	}
	for line := range strings.Lines(list.Text) {
		is := map[string]string{}
		for _, word := range strings.Fields(line) {
			name, value, _ := strings.Cut(word, "=")
			is[name] = value
		}
		if is["id"] == own {
			continue
		}
		seconds := func(name string) string {
			n, _ := strconv.ParseInt(is[name], 10, 64)
			return page.Span(time.Duration(n) * time.Second)
		}
		memory, _ := strconv.ParseFloat(is["tot-mem"], 64)
		t.Rows = append(t.Rows, row{is["id"], []string{is["addr"], strings.ReplaceAll(is["cmd"], "|", " "), seconds("idle"), seconds("age"), page.Bytes(memory), is["db"], is["user"], is["name"]}})
	}
	return t, nil
}

func (s *redisServer) endClient(id string) error {
	_, err := s.do("CLIENT", "KILL", "ID", id)
	return err
}

func (s *redisServer) top() (lines []string, err error) {
	list, err := s.do("CACHESRV", "TOP")
	for _, line := range list.List {
		lines = append(lines, line.Text)
	}
	return lines, err
}

func (s *redisServer) settings() ([][2]string, error) {
	list, err := s.do("CONFIG", "GET", "*")
	return pairsOf(list), err
}

func (s *redisServer) set(name, value string) error {
	_, err := s.do("CONFIG", "SET", name, value)
	return err
}

// run sends each line as an inline command, so the server splits it into arguments.
func (s *redisServer) run(text string) string {
	var out []byte
	n := 0
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			// the leading space keeps a line from being parsed as RESP
			out, n = append(append(append(out, ' '), line...), "\r\n"...), n+1
		}
	}
	list, err := s.exchange(out, n)
	var shown []string
	for _, one := range list {
		text := formatReply(one)
		if one.Kind == '$' && strings.Contains(one.Text, "\n") && isPrintable(one.Text) { // multi-line text, such as INFO
			text = strings.TrimRight(one.Text, "\r\n")
		}
		shown = append(shown, text)
	}
	if err != nil {
		shown = append(shown, err.Error())
	}
	return strings.Join(shown, "\n")
}
