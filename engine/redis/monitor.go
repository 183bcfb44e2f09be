// Monitors: connections that are shown every command, and what a command looks like to them.

package redis

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// monitors is who watches.
type monitors struct {
	mu   sync.RWMutex // guards list; held for reading while a line is handed to them, so that who has left gets no more
	list []monitor
}

// monitor is a connection that is shown the commands which pass its filter.
type monitor struct {
	*client
	filter *monitorFilter
}

// addMonitor makes c a monitor.
func (e *Engine) addMonitor(c *client, filter *monitorFilter) {
	c.monitor = true
	c.setBit(bitMonitor, true)
	ms := &e.monitors
	ms.mu.Lock()
	defer ms.mu.Unlock()
	ms.list = append(ms.list, monitor{c, filter})
	e.alert.Or(command.AlertMonitor)
}

// endMonitor makes c an ordinary client again.
func (c *client) endMonitor() {
	if !c.monitor {
		return
	}
	c.monitor = false
	c.setBit(bitMonitor, false)
	ms := &c.e.monitors
	ms.mu.Lock()
	defer ms.mu.Unlock()
	ms.list = slices.DeleteFunc(ms.list, func(m monitor) bool { return m.client == c })
	if len(ms.list) == 0 {
		c.e.alert.And(^command.AlertMonitor)
	}
}

// show tells the monitors about the command that c has just run. from is what stands for the client's address, "" for the address
// itself; a command of a script comes from "lua". failed: the handler gave an error; a script or function that did so has not begun, and was not shown yet.
// Transactions and scripts call it for each of their commands. Call it only while alertMonitor is set.
func (c *client) show(cmd *command.Row, from string, failed bool) {
	if cmd.Flags&command.Admin == 0 {
		began := cmd.Flags&command.SkipMonitor != 0 && !failed // then all but those who want to know the time have been shown it
		c.showTo(cmd, from, c.e.clock()-c.run.start, func(f *monitorFilter) bool { return !began || f.timed() })
	}
}

// showBefore is show for a command that has itself shown before it runs, as one does that runs others.
func (c *client) showBefore() {
	c.showTo(c.Cmd, "", 0, func(f *monitorFilter) bool { return !f.timed() })
}

// showTo shows the command to those monitors whose filter lets it pass. The line is written once, and nobody waits
// for a monitor: one that does not take what it is sent is closed at the limit of normal clients.
func (c *client) showTo(cmd *command.Row, from string, took time.Duration, those func(f *monitorFilter) bool) {
	ms := &c.e.monitors
	ms.mu.RLock()
	defer ms.mu.RUnlock()
	var shared *engine.Message
	whole := false
	for _, m := range ms.list {
		if !those(m.filter) || !m.filter.passes(c, cmd, took) {
			continue
		}
		if shared == nil {
			if from == "" {
				from = c.origin()
			}
			var line []byte
			line, whole = appendShown(nil, c, from, c.e.server.Load().OutHard(engine.Normal))
			shared = engine.NewMessage(line)
		}
		if whole {
			m.conn.Send(shared)
		} else {
			m.conn.KillFull()
		}
	}
}

// origin is a client's address as monitors see it.
func (c *client) origin() string {
	if c.conn.Unix() {
		return "unix:" + c.conn.Local().String()
	}
	return command.Addr(c.conn.Remote())
}

// appendShown writes the line of c's current request; false: it would be longer than most, if that is not 0.
func appendShown(b []byte, c *client, from string, most int64) ([]byte, bool) {
	now := time.Now()
	b = append(b, '+')
	b = strconv.AppendInt(b, now.Unix(), 10)
	micro := strconv.Itoa(1_000_000 + now.Nanosecond()/1000)
	b = append(append(b, '.'), micro[1:]...)
	b = append(b, " ["...)
	b = strconv.AppendInt(b, int64(c.DB), 10)
	b = append(append(append(b, ' '), from...), ']')
	for i, a := range c.Args {
		if most > 0 && int64(len(b)+len(a)) > most {
			return b, false
		}
		b = append(b, ' ')
		if c.secret(i) {
			b = append(b, `"(redacted)"`...)
		} else {
			b = appendQuoted(b, a)
		}
	}
	return append(b, "\r\n"...), true
}

// appendQuoted writes bytes between quotes so that they stay on one line and can be read back.
func appendQuoted(b, s []byte) []byte {
	const hex = "0123456789abcdef"
	b = append(b, '"')
	for _, ch := range s {
		switch {
		case ch == '\\' || ch == '"':
			b = append(b, '\\', ch)
		case ch >= ' ' && ch <= '~':
			b = append(b, ch)
		case ch == '\n':
			b = append(b, `\n`...)
		case ch == '\r':
			b = append(b, `\r`...)
		case ch == '\t':
			b = append(b, `\t`...)
		case ch == '\a':
			b = append(b, `\a`...)
		case ch == '\b':
			b = append(b, `\b`...)
		default:
			b = append(b, '\\', 'x', hex[ch>>4], hex[ch&15])
		}
	}
	return append(b, '"')
}
