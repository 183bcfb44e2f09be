// slowlog: the latest commands that took long, or whose request or reply was large, and the SLOWLOG command.

package redis

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/delivery"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// What an entry keeps of a command.
const (
	slowArgs  = 32
	slowBytes = 128
)

// slowlog is a bounded list, the newest entry last.
type slowlog struct {
	after, max *config.Value   // microseconds or bytes from which a command is kept; how many are
	out        *delivery.Queue // gets each entry too; nil without
	json       bool            // as objects

	mu      sync.Mutex // guards what is below
	entries []slowEntry
	next    int64
}

type slowEntry struct {
	id         int64
	at         time.Time
	took       int64 // microseconds; bytes where sizes are kept
	args       []string
	addr, name string
}

// add keeps what is shown of a command, or of n equal ones of a pipeline that were timed together: of those only the name
// and the first key are known any more, unless intact says that the client's args are still the command's.
func (s *slowlog) add(c *client, cmd *command.Row, took time.Duration, n int, intact bool) {
	var args []string
	if !intact {
		args = []string{cmd.Name}
		if key := c.run.first; key != nil && len(cmd.Keys) > 0 && cmd.Keys[0].First == 1 && !cmd.Keys[0].Counted {
			args = append(args, shownArg(key))
		}
		args = append(args, fmt.Sprintf("... (%d in one pipeline)", n))
	}
	s.keep(c, took.Microseconds(), args)
}

// keep adds an entry. Without args those of the client's request are shown.
func (s *slowlog) keep(c *client, took int64, args []string) {
	limit := int(min(s.max.Int(), 1<<20))
	if limit <= 0 {
		return
	}
	if args == nil {
		args = c.shownArgs()
	}
	e := slowEntry{at: time.Now(), took: took, args: args, addr: command.Addr(c.conn.Remote()), name: text(&c.public.name)}
	s.mu.Lock()
	defer s.mu.Unlock()
	e.id = s.next
	s.next++
	s.entries = append(s.entries, e)
	s.cut(limit)
	if s.out != nil {
		s.out.Add(hclog.Warn, e.line(s.json))
	}
}

// line is an entry as it is delivered. The object's members are those of ElastiCache's slow log.
func (e *slowEntry) line(asJSON bool) []byte {
	var command []byte
	for i, a := range e.args {
		if i > 0 {
			command = append(command, ' ')
		}
		if strings.HasPrefix(a, "... (") || a != "" && !strings.ContainsFunc(a, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\\' }) {
			command = append(command, a...)
		} else {
			command = appendQuoted(command, []byte(a))
		}
	}
	if !asJSON {
		return fmt.Appendf(nil, "%s slowlog: id=%d duration_us=%d client=%s name=%q command=%s", e.at.UTC().Format("2006-01-02T15:04:05.000Z"), e.id, e.took, e.addr, e.name, command)
	}
	text, _ := json.Marshal(struct { // of texts and numbers: it cannot fail
		ID       int64  `json:"Id"`
		At       int64  `json:"Timestamp"`
		Duration int64  `json:"Duration (us)"`
		Command  string `json:"Command"`
		Address  string `json:"ClientAddress"`
		Name     string `json:"ClientName"`
	}{e.id, e.at.Unix(), e.took, string(command), e.addr, e.name})
	return text
}

// length is how many entries there are.
func (s *slowlog) length() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.entries)
}

// latest is the newest entry, an empty one without any.
func (s *slowlog) latest() (e slowEntry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.entries); n > 0 {
		e = s.entries[n-1]
	}
	return e
}

// shownArgs copies the current request without its secrets and without what is too long.
func (c *client) shownArgs() []string {
	args := make([]string, 0, min(len(c.Args), slowArgs))
	for i, a := range c.Args {
		switch {
		case i == slowArgs-1 && len(c.Args) > slowArgs:
			return append(args, fmt.Sprintf("... (%d more arguments)", len(c.Args)-slowArgs+1))
		case c.secret(i):
			args = append(args, "(redacted)")
		default:
			args = append(args, shownArg(a))
		}
	}
	return args
}

func shownArg(a []byte) string {
	if len(a) > slowBytes {
		return fmt.Sprintf("%s... (%d more bytes)", a[:slowBytes], len(a)-slowBytes)
	}
	return string(a)
}

// cut drops the oldest entries; the caller holds mu.
func (s *slowlog) cut(limit int) {
	if drop := len(s.entries) - limit; drop > 0 {
		s.entries = append(s.entries[:0], s.entries[drop:]...)
	}
}

// trim follows a new slowlog-max-len.
func (s *slowlog) trim() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cut(int(min(s.max.Int(), 1<<20)))
}

func slowlogCommands() []*command.Row {
	const all = "request_policy:all_nodes"
	return []*command.Row{{Name: "slowlog", Arity: -2, Group: "server", Since: "2.2.12", Cost: "Depends on the subcommand.", Sum: "Commands for the log of slow commands.", Subs: []*command.Row{
		{Name: "get", Arity: -2, Flags: command.Admin | command.Managed | command.Loading | command.Stale | command.Free, Tips: []string{all, "nondeterministic_output"}, Run: server(cmdSLOWLOGGET),
			Since: "2.2.12", Syntax: "[count:int]", Cost: "O(N), N being the number of entries returned", Past: []command.Change{{Version: "4.0.0", What: "Address and name of the client."}},
			Sum: "Shows the latest slow commands."},
		{Name: "len", Arity: 2, Flags: command.Admin | command.Managed | command.Loading | command.Stale | command.Free, Tips: []string{all, "response_policy:agg_sum", "nondeterministic_output"}, Run: server(cmdSLOWLOGLEN),
			Since: "2.2.12", Cost: "O(1)", Sum: "Returns the number of entries in the slow log."},
		{Name: "reset", Arity: 2, Flags: command.Admin | command.Managed | command.Loading | command.Stale | command.Free, Tips: []string{all, "response_policy:all_succeeded"}, Run: server(cmdSLOWLOGRESET),
			Since: "2.2.12", Cost: "O(N), N being the number of entries", Sum: "Clears the slow log."},
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Run: server(cmdSLOWLOGHELP), Since: "6.2.0", Cost: "O(1)", Sum: "Lists the subcommands."},
	}}}
}

// SLOWLOG GET [count]
func cmdSLOWLOGGET(c *client) error {
	if len(c.Args) > 3 {
		return errSubSyntax(c)
	}
	count := int64(10)
	if len(c.Args) == 3 {
		var err error
		if count, err = entryCount(c.Args[2]); err != nil {
			return err
		}
	}
	c.e.slow.reply(c, count)
	return nil
}

// entryCount reads how many entries a client wants; -1: all.
func entryCount(word []byte) (int64, error) {
	n, ok := resp.ParseInt(word)
	if !ok || n < -1 {
		return 0, command.ReplyError("ERR count should be greater than or equal to -1")
	}
	return n, nil
}

// reply shows the newest entries.
func (s *slowlog) reply(c *client, count int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if count < 0 || count > int64(len(s.entries)) {
		count = int64(len(s.entries))
	}
	c.Array(int(count))
	for i := len(s.entries) - 1; i >= len(s.entries)-int(count); i-- {
		e := &s.entries[i]
		c.Array(6)
		c.Integer(e.id)
		c.Integer(e.at.Unix())
		c.Integer(e.took)
		c.Array(len(e.args))
		for _, a := range e.args {
			c.BulkString(a)
		}
		c.BulkString(e.addr)
		c.BulkString(e.name)
	}
}

// reset forgets all entries.
func (s *slowlog) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = nil
}

// SLOWLOG LEN
func cmdSLOWLOGLEN(c *client) error {
	c.Integer(int64(c.e.slow.length()))
	return nil
}

// SLOWLOG RESET
func cmdSLOWLOGRESET(c *client) error {
	c.e.slow.reset()
	c.OK()
	return nil
}

// SLOWLOG HELP
func cmdSLOWLOGHELP(c *client) error {
	c.Help(
		"GET [<count>]", "    Return the latest <count> entries (default: 10, -1 for all): ID, Unix time,",
		"    microseconds, arguments, address and name of the client.",
		"LEN", "    Number of entries.",
		"RESET", "    Clear the log.")
	return nil
}
