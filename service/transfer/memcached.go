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

// memcached is a connection to a Memcached target.
type memcached struct {
	conn  net.Conn
	in    *bufio.Reader
	out   []byte
	asked int
}

func newMemcached(conn net.Conn) *memcached {
	return &memcached{conn: conn, in: bufio.NewReader(conn)}
}

func (m *memcached) queue(request string) {
	m.out = append(m.out, request...)
	m.asked++
}

// set stores a string that expires at a time in Unix ms, or never if that is not positive. Memcached has whole seconds,
// so it may live up to one second longer.
func (m *memcached) set(name, value string, at int64) {
	m.out = fmt.Appendf(m.out, "set %s 0 %d %d\r\n", name, (max(at, 0)+999)/1000, len(value))
	m.out = append(m.out, value...)
	m.queue("\r\n")
}

// exchange flushes the queued commands and checks that each has succeeded.
func (m *memcached) exchange() error {
	out, asked := m.out, m.asked
	m.out, m.asked = m.out[:0], 0
	if asked == 0 {
		return nil
	}
	if err := m.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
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

// complete checks that no stored key has been evicted.
func (m *memcached) complete() error {
	if err := m.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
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

// followed is a source node whose full sync is complete, and whose changes are being streamed.
type followed struct {
	dial Dial
	conn *psync.Conn
	at   uint64    // the replication offset
	said time.Time // when the last acknowledgement was sent
	in   []byte
}

// follow performs a full sync from a node, and passes the records of engine/memcached's journal to do.
func follow(ctx context.Context, dial Dial, do func(words [][]byte) error) (*followed, func(), error) {
	conn, end, err := open(ctx, dial)
	if err != nil {
		return nil, nil, err
	}
	f := &followed{dial: dial, conn: psync.New(conn, func() time.Duration { return timeout }), said: time.Now()}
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

// catchUp passes all changes up to the current offset to do.
func (f *followed) catchUp(ctx context.Context, do func(words [][]byte) error) error {
	conn, end, err := open(ctx, f.dial)
	if err != nil {
		return err
	}
	defer end()
	reply, err := newRedis(conn).ask("INFO") // Memcached nodes support this for the service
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

// read passes incoming records to do until it has enough or the stream is idle.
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

// listen sends an acknowledgement, so that the node does not time out the replica.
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

// Copy implements Source. Flags are dropped, because Redis has none.
func (f *FromMemcached) Copy(ctx context.Context, to Dial) error {
	conn, end, err := open(ctx, to)
	if err != nil {
		return err
	}
	defer end()
	t := &toRedis{out: newRedis(conn), prefixes: map[string]bool{}}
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

// toRedis applies item changes to a Redis target.
type toRedis struct {
	out    *redis
	nodes  []*followed
	moment int64 // Unix ms at which all items of the node expire; 0 for never
	last   bool  // the full sync is complete
	bytes  int

	tagged   bool            // a tag has been copied
	prefixes map[string]bool // whose invalidation has not ended
}

// joined appends or prepends to an existing value.
const joined = `local v = redis.call('GET', KEYS[1])
if v then ` + saveTags + ` redis.call('SET', KEYS[1], ARGV[1] .. v .. ARGV[2], 'KEEPTTL') ` + restoreTags + ` end`

// SET drops tags, but the record of an item may be an update that keeps them: an overwrite has an untag record too.
const (
	saveTags    = `local tags = redis.call('CACHESRV', 'TAGS', KEYS[1])`
	restoreTags = `if #tags > 0 and redis.call('EXISTS', KEYS[1]) == 1 then redis.call('CACHESRV', 'TAG', KEYS[1], unpack(tags)) end`
	updated     = saveTags + ` redis.call('SET', KEYS[1], unpack(ARGV)) ` + restoreTags
	untagged    = `local v = redis.call('GET', KEYS[1]) if v then redis.call('SET', KEYS[1], v, 'KEEPTTL') end`
)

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
			t.out.queue("PEXPIREAT", list[1], list[2])
		} else {
			t.out.queue("PERSIST", list[1])
		}
	case (word == "delete" || word == "DEL") && len(list) == 2:
		t.out.queue("DEL", list[1])
	case word == "append" && len(list) == 3:
		t.out.queue("EVAL", joined, "1", list[1], "", list[2])
	case word == "prepend" && len(list) == 3:
		t.out.queue("EVAL", joined, "1", list[1], list[2], "")
	case word == "tag" && len(list) > 2:
		t.tagged = true
		t.out.queue(append([]string{"CACHESRV", "TAG"}, list[1:]...)...)
	case word == "untag" && len(list) == 2:
		t.out.queue("EVAL", untagged, "1", list[1])
	case word == "prefix" && len(list) == 2:
		t.prefixes[list[1]] = true
	case word == "prefix_done" && len(list) == 2:
		delete(t.prefixes, list[1])
	case word == "flush_all" && len(list) == 2 && !t.last:
		t.moment = number(list[1])
	case word == "flush_all":
		return ErrFlushed
	}
	if t.bytes += len(words[len(words)-1]); t.out.asked < scanned && t.bytes < maxBytes {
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
	words := []string{"SET", name, value}
	if t.last && t.tagged {
		words = []string{"EVAL", updated, "1", name, value}
	}
	if at > 0 {
		words = append(words, "PXAT", strconv.FormatInt(at, 10))
	}
	t.out.queue(words...)
}

// errNoKey is the reply to the tags of an item that has expired.
const errNoKey = resp.Refusal("ERR no such key")

// send flushes the queued commands to Redis, and keeps the source connections alive.
func (t *toRedis) send() error {
	t.bytes = 0
	replies, err := t.out.exchange()
	if err != nil {
		return err
	}
	for _, reply := range replies {
		if refused, is := reply.(resp.Refusal); is && refused != errNoKey {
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

// complete checks that no stored key has been evicted.
func (t *toRedis) complete() error {
	for prefix := range t.prefixes {
		t.out.queue("CACHESRV", "INVALIDATE-PREFIX", prefix)
	}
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
