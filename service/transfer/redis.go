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
	scanned    = 1000        // keys per SCAN
	together   = 64 << 10    // bytes of pipelined requests: a server may stop reading while its replies are unread
)

// redis is a pipelined connection.
type redis struct {
	conn  net.Conn
	in    *bufio.Reader
	out   []byte
	asked int
}

func newRedis(conn net.Conn) *redis { return &redis{conn: conn, in: bufio.NewReader(conn)} }

func (r *redis) queue(words ...string) {
	r.out = changelog.AppendText(r.out, words...)
	r.asked++
}

// exchange flushes the queued commands and returns their replies.
func (r *redis) exchange() ([]any, error) {
	replies := make([]any, r.asked)
	out := r.out
	r.out, r.asked = r.out[:0], 0
	if err := r.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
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

// ask sends one command, and fails on an error reply.
func (r *redis) ask(words ...string) (any, error) {
	r.queue(words...)
	replies, err := r.exchange()
	if err != nil {
		return nil, err
	}
	if refused, is := replies[0].(resp.Refusal); is {
		return nil, fmt.Errorf("%s: %w", words[0], refused)
	}
	return replies[0], nil
}

// scanKeys scans all keys. A key that exists throughout is always returned.
func (r *redis) scanKeys(f func(names []string) error) error {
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
	tags []string
}

// sift returns the keys that can be copied, and counts the others in found unless that is nil.
func (f *FromRedis) sift(r *redis, names []string, found *Findings) (fit []candidate, err error) {
	for _, name := range names {
		r.queue("TYPE", name)
		r.queue("STRLEN", name)
		r.queue("CACHESRV", "TAGS", name)
	}
	replies, err := r.exchange()
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		kind, _ := replies[3*i].(string)
		size, _ := replies[3*i+1].(int64)
		if kind == "none" { // deleted meanwhile
			continue
		}
		if reason := f.obstacle(name, kind, size); reason == "" {
			all := texts(replies[3*i+2])
			tags := slices.DeleteFunc(slices.Clone(all), func(tag string) bool { return !oneWord(tag) || tag == "noreply" })
			if len(tags) < len(all) && found != nil {
				found.leave("a tag that Memcached cannot name, whose key moves", name, 1)
			}
			fit = append(fit, candidate{name, int(size), tags})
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

// plain reports whether a key is valid in Memcached.
func plain(name string) bool { return len(name) <= keyMax && oneWord(name) }

// oneWord reports whether a text can be an argument in the Memcached protocol.
func oneWord(text string) bool {
	return text != "" && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r == 0x7f })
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
	err := r.scanKeys(func(names []string) error {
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
	out.queue("flush_all\r\n")
	if err := out.exchange(); err != nil {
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
		if err := w.scanKeys(func(names []string) error {
			if err := f.move(w.redis, names, out); err != nil {
				return err
			}
			_, err := f.follow(w, out)
			return err
		}); err != nil {
			return err
		}
	}
	for range maxCatchUpRounds {
		select {
		case <-time.After(quiet): // an invalidation is sent only after the writing client's batch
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

// follow copies the keys that have changed since the last call, and returns their number.
func (f *FromRedis) follow(w *watched, out *memcached) (int, error) {
	names, err := w.changes()
	if err != nil || len(names) == 0 {
		return 0, err
	}
	for part := range slices.Chunk(names, scanned) {
		for _, name := range part {
			if plain(name) {
				out.queue("delete " + name + "\r\n")
			}
		}
		if err := out.exchange(); err != nil {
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
		for n < len(fit) && (n == 0 || size+fit[n].size <= maxBytes && len(r.out) < together) {
			r.queue("GET", fit[n].name)
			r.queue("PEXPIRETIME", fit[n].name)
			size += fit[n].size
			n++
		}
		replies, err := r.exchange()
		if err != nil {
			return err
		}
		for i, c := range fit[:n] {
			value, is := replies[2*i].(string)
			at, _ := replies[2*i+1].(int64)
			if is && f.obstacle(c.name, "string", int64(len(value))) == "" { // otherwise it has changed, and is copied again
				out.set(c.name, value, at)
				for _, tag := range c.tags { // one at a time, since a line is limited
					out.queue("tag " + c.name + " " + tag + "\r\n")
				}
			}
		}
		if err := out.exchange(); err != nil {
			return err
		}
		fit = fit[n:]
	}
	return nil
}

// watched is a Redis source that reports changed keys on a second connection, through client tracking.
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

// changes returns the keys that were invalidated since the last call.
func (w *watched) changes() ([]string, error) {
	t := w.told
	t.queue("PING")
	out := t.out
	t.out, t.asked = t.out[:0], 0
	if err := t.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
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
