// clientFilter: selects the connections for CLIENT LIST and CLIENT KILL.

package redis

import (
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// clientFilter matches the connections that pass all its tests.
type clientFilter struct {
	tests  []func(*candidate) bool
	ids    []uint64 // only these, if not nil
	skipMe bool
	lists  bool // set for CLIENT LIST, which accepts any number as an id
}

// candidate is a connection as filters see it: a client's, or the link to the primary.
type candidate struct {
	conn *engine.Conn
	o    *client // its session; nil for the link
	link *replication.PrimaryConn
}

func (p *candidate) addr() string {
	if p.link != nil {
		return command.Addr(p.link.RemoteAddr())
	}
	return command.Addr(p.conn.Remote())
}

func (p *candidate) laddr() string {
	if p.link != nil {
		return command.Addr(p.link.LocalAddr())
	}
	return command.Addr(p.conn.Local())
}

func (p *candidate) ip() string {
	host, _, err := net.SplitHostPort(p.addr())
	if err != nil {
		return p.addr()
	}
	return host
}

func (p *candidate) id() uint64 {
	if p.link != nil {
		return p.link.ID
	}
	return p.conn.ID
}

func (p *candidate) class() clientClass {
	if p.link != nil {
		return classMaster
	}
	return classOf(p.conn)
}

func (p *candidate) age() time.Duration {
	if p.link != nil {
		return time.Since(p.link.Began)
	}
	return time.Since(p.conn.Created)
}

func (p *candidate) idle() time.Duration {
	if p.link != nil {
		return time.Since(p.link.Heard())
	}
	return time.Since(p.conn.Stats().LastActive)
}

// filtered calls f for each matching connection until f returns false.
func (e *Engine) filtered(c *client, of *clientFilter, f func(*candidate) bool) {
	server := e.server.Load()
	visit := func(conn *engine.Conn) bool {
		o, _ := conn.Session().(*client)
		p := candidate{conn: conn, o: o}
		return !of.matches(c, &p) || f(&p)
	}
	l := e.repl.Replica.Conn()
	if of.ids == nil {
		more := true
		server.Conns(func(conn *engine.Conn) bool {
			more = visit(conn)
			return more
		})
		if p := (candidate{link: l}); more && l != nil && of.matches(c, &p) {
			f(&p)
		}
		return
	}
	for _, id := range of.ids {
		p := candidate{link: l}
		if conn := server.Conn(id); conn != nil && !visit(conn) || conn == nil && l != nil && p.id() == id && of.matches(c, &p) && !f(&p) {
			return
		}
	}
}

func (f *clientFilter) matches(c *client, p *candidate) bool {
	if f.skipMe && p.conn == c.conn {
		return false
	}
	for _, test := range f.tests {
		if !test(p) {
			return false
		}
	}
	return true
}

func (f *clientFilter) addTest(not bool, test func(*candidate) bool) {
	if not {
		f.tests = append(f.tests, func(p *candidate) bool { return !test(p) })
		return
	}
	f.tests = append(f.tests, test)
}

// read parses filters: each is a name and one value, or several values for ID and NOT-ID.
func (f *clientFilter) read(c *client, args [][]byte) error {
	for len(args) > 1 {
		name := strings.ToUpper(string(args[0]))
		kind, not := strings.CutPrefix(name, "NOT-")
		if kind == "ID" {
			n, err := f.readIDs(not, args[1:])
			if err != nil {
				return err
			}
			args = args[1+n:]
			continue
		}
		if err := f.readOne(c, name, kind, not, args[1]); err != nil {
			return err
		}
		args = args[2:]
	}
	if len(args) > 0 {
		return command.ErrSyntax
	}
	return nil
}

// readIDs parses ids up to the next filter.
func (f *clientFilter) readIDs(not bool, words [][]byte) (n int, err error) {
	ids := []uint64{}
	for ; n < len(words); n++ {
		id, ok := resp.ParseInt(words[n])
		if !ok && n > 0 && slices.Contains(clientFilters, strings.TrimPrefix(strings.ToUpper(string(words[n])), "NOT-")) {
			break
		}
		switch {
		case !ok && f.lists:
			return 0, command.ReplyError("ERR Invalid client ID")
		case !ok && n > 0:
			return 0, command.ErrSyntax
		case !ok || id < 1 && !f.lists:
			return 0, command.ReplyError("ERR client-id should be greater than 0")
		}
		if f.lists || !slices.Contains(ids, uint64(id)) {
			ids = append(ids, uint64(id))
		}
	}
	if not {
		f.addTest(true, func(p *candidate) bool { return slices.Contains(ids, p.id()) })
	} else {
		f.ids = ids
	}
	return n, nil
}

// clientFilters are the names of all filters. Those up to IP accept the prefix NOT-.
var clientFilters = []string{"ID", "TYPE", "USER", "ADDR", "LADDR", "NAME", "FLAGS", "LIB-NAME", "LIB-VER", "DB", "CAPA", "IP", "SKIPME", "MAXAGE", "IDLE"}

// readOne parses a filter with one value. kind is its name without NOT-.
func (f *clientFilter) readOne(c *client, name, kind string, not bool, v []byte) error {
	value := string(v)
	named := func(of func(*client) *atomic.Pointer[string]) {
		f.addTest(not, func(p *candidate) bool { return p.o != nil && text(of(p.o)) == value || p.o == nil && value == "" })
	}
	switch {
	case kind == "TYPE":
		class, err := classNamed(v)
		if err != nil {
			return err
		}
		f.addTest(not, func(p *candidate) bool { return p.class() == class })
	case kind == "USER":
		user := c.e.users.Find(v)
		if user == nil {
			return command.Errorf("ERR No such user '%s'", command.CString(v, len(v)))
		}
		f.addTest(not, func(p *candidate) bool { return p.o != nil && p.o.public.user.Load() == user })
	case kind == "ADDR":
		f.addTest(not, func(p *candidate) bool { return p.addr() == value })
	case kind == "LADDR":
		f.addTest(not, func(p *candidate) bool { return p.laddr() == value })
	case kind == "IP":
		f.addTest(not, func(p *candidate) bool { return p.ip() == value })
	case kind == "NAME":
		named(func(o *client) *atomic.Pointer[string] { return &o.public.name })
	case kind == "LIB-NAME":
		named(func(o *client) *atomic.Pointer[string] { return &o.public.lib })
	case kind == "LIB-VER":
		named(func(o *client) *atomic.Pointer[string] { return &o.public.libVersion })
	case kind == "DB":
		db, ok := resp.ParseInt(v)
		if last := int64(c.e.store.Databases() - 1); !ok {
			return command.Errorf("ERR %s is not an integer or out of range", name)
		} else if db < 0 || db > last {
			return command.Errorf("ERR %s number should be between 0 and %d", name, last)
		}
		f.addTest(not, func(p *candidate) bool { return p.o != nil && int64(p.o.public.db.Load()) == db })
	case kind == "FLAGS":
		if err := onlyOf(v, "AbBcdeEiIMNOPrRStTuUx", "flags", name, not); err != nil {
			return err
		}
		f.addTest(not, func(p *candidate) bool { return hasAll(c.flagsOf(p), value) })
	case kind == "CAPA":
		if err := onlyOf(v, capaLetters, "capa", name, not); err != nil {
			return err
		}
		f.addTest(not, func(p *candidate) bool { return p.o != nil && hasAll(p.o.capa(), value) })
	case name == "SKIPME" && command.EqualFold(v, "yes"):
		f.skipMe = true
	case name == "SKIPME" && command.EqualFold(v, "no"):
		f.skipMe = false
	case name == "MAXAGE" || name == "IDLE":
		return f.readSeconds(strings.ToLower(name), v)
	default:
		return command.ErrSyntax
	}
	return nil
}

func (f *clientFilter) readSeconds(name string, v []byte) error {
	n, ok := resp.ParseInt(v)
	switch {
	case !ok:
		return command.Errorf("ERR %s is not an integer or out of range", name)
	case n <= 0:
		return command.Errorf("ERR %s should be greater than 0", name)
	}
	least, of := time.Duration(min(n, 1<<33))*time.Second, (*candidate).age
	if name == "idle" {
		of = (*candidate).idle
	}
	f.addTest(false, func(p *candidate) bool { return of(p) >= least })
	return nil
}

// onlyOf rejects a value that contains a letter outside letters.
func onlyOf(v []byte, letters, what, name string, not bool) error {
	unknown := strings.Map(func(r rune) rune {
		if strings.ContainsRune(letters, r) {
			return -1
		}
		return r
	}, string(v))
	switch {
	case unknown == "":
		return nil
	case not:
		return command.Errorf("ERR Unknown %s found in the %s filter: %s", what, name, command.CString([]byte(unknown), len(unknown)))
	}
	return command.Errorf("ERR Unknown %s found in the provided filter: %s", what, command.CString([]byte(unknown), len(unknown)))
}

// hasAll reports whether text contains every one of letters.
func hasAll(text, letters string) bool {
	return !strings.ContainsFunc(letters, func(r rune) bool { return !strings.ContainsRune(text, r) })
}
