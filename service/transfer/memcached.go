// From memcached: all items, as a replica gets them.

package transfer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// memcached is a connection to which strings go.
type memcached struct {
	conn  net.Conn
	in    *bufio.Reader
	out   []byte
	asked int
}

func newMemcached(conn net.Conn) *memcached {
	return &memcached{conn: conn, in: bufio.NewReader(conn)}
}

func (m *memcached) say(request string) {
	m.out = append(m.out, request...)
	m.asked++
}

// set stores a string that is to go at a moment in Unix ms; none: it is not above 0. Memcached knows whole seconds, so it may stay for one more.
func (m *memcached) set(name, value string, at int64) {
	m.out = fmt.Appendf(m.out, "set %s 0 %d %d\r\n", name, (max(at, 0)+999)/1000, len(value))
	m.out = append(m.out, value...)
	m.say("\r\n")
}

// hear sends what was said, and wants a good answer to each.
func (m *memcached) hear() error {
	out, asked := m.out, m.asked
	m.out, m.asked = m.out[:0], 0
	if asked == 0 {
		return nil
	}
	if err := m.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	if _, err := m.conn.Write(out); err != nil {
		return err
	}
	for range asked {
		line, err := m.in.ReadString('\n')
		if err != nil {
			return err
		}
		if strings.Contains(line, "ERROR") {
			return fmt.Errorf("unexpected reply from the new cache: %.100q", strings.TrimSpace(line))
		}
	}
	return nil
}

// complete tells whether everything that was stored is still there.
func (m *memcached) complete() error {
	if err := m.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	if _, err := io.WriteString(m.conn, "stats\r\n"); err != nil {
		return err
	}
	full := false
	for {
		line, err := m.in.ReadString('\n')
		if err != nil {
			return err
		}
		if n, is := strings.CutPrefix(strings.TrimSpace(line), "STAT evictions "); is && n != "0" {
			full = true
		}
		if strings.HasPrefix(line, "END") {
			break
		}
	}
	if full {
		return ErrFull
	}
	return nil
}

// FromMemcached are the nodes of a memcached.
type FromMemcached struct{ Nodes []Dial }

// followed is a node whose items have come, and whose changes come from then on.
type followed struct {
	dial Dial
	conn *psync.Conn
	at   uint64    // how much of its stream of changes has come
	said time.Time // when it was last told that somebody listens
	in   []byte
}

// follow takes all items of a node. do gets them as the words of engine/memcached's journal.
func follow(ctx context.Context, dial Dial, do func(words [][]byte) error) (*followed, func(), error) {
	conn, end, err := open(ctx, dial)
	if err != nil {
		return nil, nil, err
	}
	f := &followed{dial: dial, conn: psync.New(conn, func() time.Duration { return patience }), said: time.Now()}
	answer, err := f.conn.Greet(&psync.Hello{})
	if err == nil && !answer.Full {
		err = resp.ErrStrange
	}
	if err == nil {
		var all *psync.Transfer
		if all, err = f.conn.Transfer(); err == nil {
			if err = f.read(all, do, func() bool { return false }); errors.Is(err, io.EOF) {
				f.at = answer.Offset
				return f, end, nil
			}
		}
	}
	end()
	return nil, nil, err
}

// catchUp gives do all changes that there are by now.
func (f *followed) catchUp(ctx context.Context, do func(words [][]byte) error) error {
	conn, end, err := open(ctx, f.dial)
	if err != nil {
		return err
	}
	defer end()
	reply, err := newRedis(conn).ask("INFO") // which a memcached answers to those who look after it
	if err != nil {
		return err
	}
	text, _ := reply.(string)
	_, rest, _ := strings.Cut(text, "master_repl_offset:")
	digits, _, _ := strings.Cut(rest, "\r\n")
	newest, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return resp.ErrStrange
	}
	return f.read(f.conn, do, func() bool { return f.at >= newest })
}

// read gives do what comes until it is enough, or there is no more.
func (f *followed) read(from io.Reader, do func(words [][]byte) error, enough func() bool) error {
	var list [8][]byte
	buf := make([]byte, 64<<10)
	for !enough() {
		n, err := from.Read(buf)
		f.in = append(f.in, buf[:n]...)
		done := 0
		for {
			words, used, wrong := changelog.CutCommand(f.in[done:], list[:0])
			if wrong == nil && used > 0 && len(words) > 0 {
				wrong = do(words)
			}
			if wrong != nil {
				return wrong
			}
			if used == 0 {
				break
			}
			done += used
		}
		f.in = f.in[:copy(f.in, f.in[done:])]
		f.at += uint64(done)
		if err != nil {
			return err
		}
	}
	return nil
}

// listen keeps a node from giving up a replica that is silent.
func (f *followed) listen() error {
	if time.Since(f.said) < time.Second {
		return nil
	}
	f.said = time.Now()
	_, err := f.conn.Write(changelog.AppendText(nil, "REPLCONF", "ACK", "0"))
	return err
}

// Survey implements Source.
func (f *FromMemcached) Survey(ctx context.Context) (*Findings, error) {
	found := &Findings{}
	for _, dial := range f.Nodes {
		_, end, err := follow(ctx, dial, func(words [][]byte) error {
			if string(words[0]) != "item" || len(words) != 7 {
				return nil
			}
			found.Keys++
			found.Bytes += int64(len(words[1]) + len(words[6]))
			if string(words[2]) != "0" {
				found.leave("the flags of an item, whose value moves", string(words[1]), 1)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		end()
	}
	return found, nil
}

// Copy implements Source. Redis has no flags: they stay behind.
func (f *FromMemcached) Copy(ctx context.Context, to Dial) error {
	conn, end, err := open(ctx, to)
	if err != nil {
		return err
	}
	defer end()
	t := &toRedis{out: newRedis(conn)}
	if _, err := t.out.ask("FLUSHALL"); err != nil {
		return err
	}
	for _, dial := range f.Nodes {
		t.moment = 0
		node, end, err := follow(ctx, dial, t.do)
		if err != nil {
			return err
		}
		defer end()
		t.nodes = append(t.nodes, node)
	}
	t.last, t.moment = true, 0
	for _, node := range t.nodes {
		if err := node.catchUp(ctx, t.do); err != nil {
			return err
		}
	}
	return t.complete()
}

// toRedis does in a redis what has become of items.
type toRedis struct {
	out    *redis
	nodes  []*followed
	moment int64 // Unix ms at which all items of the node go; 0: none
	last   bool  // all items are there
	bytes  int
}

// joined puts text before or behind a value that is there.
const joined = `local v = redis.call('GET', KEYS[1])
if v then redis.call('SET', KEYS[1], ARGV[1] .. v .. ARGV[2], 'KEEPTTL') end`

func (t *toRedis) do(words [][]byte) error {
	word, list := string(words[0]), make([]string, len(words))
	for i, w := range words {
		list[i] = string(w)
	}
	switch {
	case word == "item" && len(list) == 7:
		t.set(list[1], list[6], number(list[3]))
	case word == "touch" && len(list) == 3:
		if at := number(list[2]); at > 0 {
			t.out.say("PEXPIREAT", list[1], list[2])
		} else {
			t.out.say("PERSIST", list[1])
		}
	case (word == "delete" || word == "DEL") && len(list) == 2:
		t.out.say("DEL", list[1])
	case word == "append" && len(list) == 3:
		t.out.say("EVAL", joined, "1", list[1], "", list[2])
	case word == "prepend" && len(list) == 3:
		t.out.say("EVAL", joined, "1", list[1], list[2], "")
	case word == "flush_all" && len(list) == 2 && !t.last:
		t.moment = number(list[1])
	case word == "flush_all":
		return ErrFlushed
	}
	if t.bytes += len(words[len(words)-1]); t.out.asked < scanned && t.bytes < mostBytes {
		return nil
	}
	return t.send()
}

func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

func (t *toRedis) set(name, value string, at int64) {
	if t.moment > 0 && (at == 0 || at > t.moment) {
		at = t.moment
	}
	if at > 0 {
		t.out.say("SET", name, value, "PXAT", strconv.FormatInt(at, 10))
	} else {
		t.out.say("SET", name, value)
	}
}

// send has the redis do what was said, and the nodes know that somebody still listens.
func (t *toRedis) send() error {
	t.bytes = 0
	replies, err := t.out.hear()
	if err != nil {
		return err
	}
	for _, reply := range replies {
		if refused, is := reply.(resp.Refusal); is {
			if strings.HasPrefix(string(refused), "OOM") {
				return ErrFull
			}
			return fmt.Errorf("the new cache returned an error: %w", refused)
		}
	}
	for _, node := range t.nodes {
		if err := node.listen(); err != nil {
			return err
		}
	}
	return nil
}

// complete tells whether everything that was stored is still there.
func (t *toRedis) complete() error {
	if err := t.send(); err != nil {
		return err
	}
	reply, err := t.out.ask("INFO", "stats")
	if err != nil {
		return err
	}
	if text, _ := reply.(string); !strings.Contains(text, "\r\nevicted_keys:0\r\n") {
		return ErrFull
	}
	return nil
}
