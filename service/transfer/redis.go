// From redis: what a memcached can hold, key by key.

package transfer

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// FromRedis are the primaries of a redis.
type FromRedis struct {
	Shards  []Dial
	ItemMax int // item-size-max of the memcached
}

const (
	keyMax     = 250         // of memcached's names
	itemHeader = 48 + 1 + 10 // what memcached counts for an item besides its name and value
	scanned    = 1000        // keys at a time
	together   = 64 << 10    // bytes of requests for values: a server may take no more while its answers wait
)

// redis is a connection on which requests go out together.
type redis struct {
	conn  net.Conn
	in    *bufio.Reader
	out   []byte
	asked int
}

func newRedis(conn net.Conn) *redis { return &redis{conn: conn, in: bufio.NewReader(conn)} }

func (r *redis) say(words ...string) {
	r.out = changelog.AppendText(r.out, words...)
	r.asked++
}

// hear sends what was said, and gives a reply for each.
func (r *redis) hear() ([]any, error) {
	replies := make([]any, r.asked)
	out := r.out
	r.out, r.asked = r.out[:0], 0
	if err := r.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	if _, err := r.conn.Write(out); err != nil {
		return nil, err
	}
	for i := range replies {
		var err error
		if replies[i], err = resp.ReadReply(r.in); err != nil {
			return nil, err
		}
	}
	return replies, nil
}

// ask does one request, whose reply must be no error.
func (r *redis) ask(words ...string) (any, error) {
	r.say(words...)
	replies, err := r.hear()
	if err != nil {
		return nil, err
	}
	if refused, is := replies[0].(resp.Refusal); is {
		return nil, fmt.Errorf("%s: %w", words[0], refused)
	}
	return replies[0], nil
}

// walk gives all names; one that is there from start to end for certain.
func (r *redis) walk(f func(names []string) error) error {
	for cursor := "0"; ; {
		reply, err := r.ask("SCAN", cursor, "COUNT", strconv.Itoa(scanned))
		if err != nil {
			return err
		}
		list, _ := reply.([]any)
		if len(list) != 2 {
			return resp.ErrStrange
		}
		next, is := list[0].(string)
		if !is {
			return resp.ErrStrange
		}
		if err := f(texts(list[1])); err != nil {
			return err
		}
		if cursor = next; cursor == "0" {
			return nil
		}
	}
}

func texts(reply any) (list []string) {
	all, _ := reply.([]any)
	for _, one := range all {
		if text, is := one.(string); is {
			list = append(list, text)
		}
	}
	return list
}

// candidate is a string that memcached can hold.
type candidate struct {
	name string
	size int
}

// sift gives those that can move; found gets the others, unless it is nil.
func (f *FromRedis) sift(r *redis, names []string, found *Findings) (fit []candidate, err error) {
	for _, name := range names {
		r.say("TYPE", name)
		r.say("STRLEN", name)
	}
	replies, err := r.hear()
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		kind, _ := replies[2*i].(string)
		size, _ := replies[2*i+1].(int64)
		if kind == "none" { // it has gone since
			continue
		}
		if reason := f.obstacle(name, kind, size); reason == "" {
			fit = append(fit, candidate{name, int(size)})
		} else if found != nil {
			found.leave(reason, name, 1)
		}
	}
	return fit, nil
}

// obstacle is why memcached cannot hold a key, "" if it can.
func (f *FromRedis) obstacle(name, kind string, size int64) string {
	switch {
	case kind != "string":
		return "type " + kind
	case len(name) > keyMax:
		return "name longer than " + strconv.Itoa(keyMax) + " bytes"
	case !plain(name):
		return "name empty, or with spaces or control characters"
	case size+int64(len(name)+itemHeader) > int64(f.ItemMax):
		return "value over the limit of " + strconv.Itoa(f.ItemMax) + " bytes"
	}
	return ""
}

// plain tells whether memcached takes a name.
func plain(name string) bool {
	return name != "" && len(name) <= keyMax && !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r == 0x7f })
}

// Survey implements Source.
func (f *FromRedis) Survey(ctx context.Context) (*Findings, error) {
	found := &Findings{}
	for _, dial := range f.Shards {
		conn, end, err := open(ctx, dial)
		if err != nil {
			return nil, err
		}
		err = f.count(newRedis(conn), found)
		end()
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

func (f *FromRedis) count(r *redis, found *Findings) error {
	err := r.walk(func(names []string) error {
		fit, err := f.sift(r, names, found)
		for _, c := range fit {
			found.Keys++
			found.Bytes += int64(len(c.name) + c.size)
		}
		return err
	})
	if err != nil {
		return err
	}
	reply, err := r.ask("INFO", "keyspace")
	text, _ := reply.(string)
	for line := range strings.SplitSeq(text, "\r\n") {
		db, rest, _ := strings.Cut(line, ":keys=")
		digits, _, _ := strings.Cut(rest, ",")
		if n, none := strconv.ParseInt(digits, 10, 64); none == nil && db != "db0" && n > 0 {
			found.leave("in a database other than 0", db, n)
		}
	}
	return err
}

// Copy implements Source.
func (f *FromRedis) Copy(ctx context.Context, to Dial) error {
	conn, end, err := open(ctx, to)
	if err != nil {
		return err
	}
	defer end()
	out := newMemcached(conn)
	out.say("flush_all\r\n")
	if err := out.hear(); err != nil {
		return err
	}
	var shards []*watched
	for _, dial := range f.Shards {
		w, end, err := watch(ctx, dial)
		if err != nil {
			return err
		}
		defer end()
		shards = append(shards, w)
	}
	for _, w := range shards {
		if err := w.walk(func(names []string) error {
			if err := f.move(w.redis, names, out); err != nil {
				return err
			}
			_, err := f.follow(w, out)
			return err
		}); err != nil {
			return err
		}
	}
	for range mostAgain {
		select {
		case <-time.After(quiet): // a change is told when the client that made it has had its turn
		case <-ctx.Done():
			return ctx.Err()
		}
		all := 0
		for _, w := range shards {
			n, err := f.follow(w, out)
			if err != nil {
				return err
			}
			all += n
		}
		if all == 0 {
			break
		}
	}
	return out.complete()
}

// follow copies again what has changed since it was last called, and gives the number of keys.
func (f *FromRedis) follow(w *watched, out *memcached) (int, error) {
	names, err := w.changes()
	if err != nil || len(names) == 0 {
		return 0, err
	}
	for part := range slices.Chunk(names, scanned) {
		for _, name := range part {
			if plain(name) {
				out.say("delete " + name + "\r\n")
			}
		}
		if err := out.hear(); err != nil {
			return 0, err
		}
		if err := f.move(w.redis, part, out); err != nil {
			return 0, err
		}
	}
	return len(names), nil
}

// move copies strings as they are now.
func (f *FromRedis) move(r *redis, names []string, out *memcached) error {
	fit, err := f.sift(r, names, nil)
	if err != nil {
		return err
	}
	for len(fit) > 0 {
		n, size := 0, 0
		for n < len(fit) && (n == 0 || size+fit[n].size <= mostBytes && len(r.out) < together) {
			r.say("GET", fit[n].name)
			r.say("PEXPIRETIME", fit[n].name)
			size += fit[n].size
			n++
		}
		replies, err := r.hear()
		if err != nil {
			return err
		}
		for i, c := range fit[:n] {
			value, is := replies[2*i].(string)
			at, _ := replies[2*i+1].(int64)
			if is && f.obstacle(c.name, "string", int64(len(value))) == "" { // else it has changed since, and comes again
				out.set(c.name, value, at)
			}
		}
		if err := out.hear(); err != nil {
			return err
		}
		fit = fit[n:]
	}
	return nil
}

// watched is a redis that tells on another connection which keys have changed, as it does for clients that keep copies.
type watched struct {
	*redis
	told *redis
}

const invalidations = "__redis__:invalidate"

func watch(ctx context.Context, dial Dial) (*watched, func(), error) {
	conn, end, err := open(ctx, dial)
	if err != nil {
		return nil, nil, err
	}
	second, endSecond, err := open(ctx, dial)
	if err != nil {
		end()
		return nil, nil, err
	}
	both := func() { end(); endSecond() }
	w := &watched{newRedis(conn), newRedis(second)}
	id, err := w.told.ask("CLIENT", "ID")
	if err == nil {
		_, err = w.told.ask("SUBSCRIBE", invalidations)
	}
	if err == nil {
		_, err = w.ask("CLIENT", "TRACKING", "ON", "REDIRECT", fmt.Sprint(id), "BCAST")
	}
	if err != nil {
		both()
		return nil, nil, err
	}
	return w, both, nil
}

// changes gives the names of keys that were told since the last call.
func (w *watched) changes() ([]string, error) {
	t := w.told
	t.say("PING")
	out := t.out
	t.out, t.asked = t.out[:0], 0
	if err := t.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	if _, err := t.conn.Write(out); err != nil {
		return nil, err
	}
	names := map[string]bool{}
	for {
		reply, err := resp.ReadReply(t.in)
		if err != nil {
			return nil, err
		}
		switch list, _ := reply.([]any); {
		case len(list) == 2: // the answer to PING
			return slices.Sorted(maps.Keys(names)), nil
		case len(list) != 3:
			return nil, resp.ErrStrange
		case list[2] == nil:
			return nil, ErrFlushed
		default:
			for _, name := range texts(list[2]) {
				names[name] = true
			}
		}
	}
}
