// CLIENT LIST and INFO: what is told about a connection.

package redis

import (
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// CLIENT INFO
func cmdCLIENTINFO(c *client) error {
	c.Verbatim(string(c.describe(nil, c.conn)) + "\n")
	return nil
}

// describe appends the line of one connection. c is who asks; the line may be about any connection.
func (c *client) describe(b []byte, conn *engine.Conn) []byte {
	o, ok := conn.Session().(*client)
	if !ok {
		return b
	}
	st := conn.Stats()
	query, free, out := st.QueryLen, max(st.QueryCap-st.QueryLen, 0), st.OutPending
	last := o.public.last.Load()
	args := 0
	if asks := o == c || c.script != nil && c.script.c == o; asks {
		if last = o.Cmd; o.multi != nil && o.multi.Running {
			last = c.e.table.Exec
		}
		for _, a := range o.Args {
			args += len(a)
		}
		query += wireBytes(o.Args...) // the request that asks lies in a buffer of the loop
	}
	name := "NULL"
	if last != nil {
		name = last.Full
	}
	queued, multi := int(o.public.queued.Load())-1, 0
	if queued >= 0 {
		multi = int(o.public.held.Load())
	}
	subs := o.subscriptions()
	events := "r"
	if out > 0 {
		events = "rw"
	}
	resp := 2
	if o.public.bits.Load()&bitV3 != 0 {
		resp = 3
	}
	now := time.Now()
	idle := max(int64(now.Sub(st.LastActive)/time.Second), 0)
	if o == c {
		idle = 0
	}
	held := int(o.public.held.Load())
	total := query + free + out + held + args + clientBytes + o.subscriptionBytes()
	b = fmt.Appendf(b, "id=%d addr=%s laddr=%s fd=%d name=%s age=%d idle=%d flags=%s db=%d sub=%d psub=%d ssub=%d multi=%d watch=%d qbuf=%d qbuf-free=%d argv-mem=%d multi-mem=%d ",
		conn.ID, command.Addr(conn.Remote()), command.Addr(conn.Local()), conn.FD(), text(&o.public.name), int64(now.Sub(conn.Created)/time.Second), idle, c.flagsOf(&candidate{conn: conn, o: o}),
		o.public.db.Load(), subs[toChannels], subs[toPatterns], subs[toShards], queued, o.public.watched.Load(), query, free, args, multi)
	b = fmt.Appendf(b, "rbs=%d rbp=%d obl=%d oll=0 omem=%d tot-mem=%d events=%s cmd=%s user=%s redir=%d resp=%d lib-name=%s lib-ver=%s io-thread=%d tot-net-in=%d tot-net-out=%d tot-cmds=%d",
		out, out, out, out+held-multi, total, events, name, o.public.user.Load().Name, c.e.redirection(conn.ID), resp, text(&o.public.lib), text(&o.public.libVersion), st.Loop, st.BytesIn, st.BytesOut, conn.Commands())
	if capa := o.capa(); capa != "" {
		b = append(append(b, " capa="...), capa...)
	}
	if why := suspension.Of(conn); why != suspension.None {
		b = append(append(b, " suspended="...), why.String()...)
	}
	return b
}

// flagsOf is the field flags. c is who asks.
func (c *client) flagsOf(p *candidate) string {
	if p.link != nil {
		return "M"
	}
	if p.o == nil {
		return "N"
	}
	o, bits := p.o, p.o.public.bits.Load()
	if o.public.queued.Load() > 0 {
		bits |= bitMulti
	}
	if o.subscriptions() != [kinds]int32{} {
		bits |= bitSubscribed
	}
	if w := o.public.watch.Load(); w != nil && w.Broken() {
		bits |= bitDirty
	}
	if o.waiting() {
		bits |= bitPaused
	}
	return letters(bits, c.e.trackFlags(p.conn.ID), p.conn.Unix())
}

// clientBytes is about what a connection costs without its buffers.
const clientBytes = 640

// flagLetters are the words of the field flags, in its order.
var flagLetters = []struct {
	bit    uint32
	letter byte
}{
	{bitMonitor, 'O'}, {bitReplica, 'S'}, {bitPrimary, 'M'}, {bitSubscribed, 'P'}, {bitMulti, 'x'}, {bitPaused, 'b'}, {bitDirty, 'd'}, {bitClosing, 'c'}, {bitUnix, 'U'}, {bitNoEvict, 'e'}, {bitNoTouch, 'T'}, {bitImporting, 'I'},
}

func letters(bits uint32, tracking string, unix bool) string {
	if unix {
		bits |= bitUnix
	}
	var b []byte
	for _, f := range flagLetters {
		if f.bit == bitDirty {
			b = append(b, tracking...)
		}
		if bits&f.bit != 0 {
			b = append(b, f.letter)
		}
	}
	if len(b) == 0 {
		return "N"
	}
	return string(b)
}

// classNames are the words of TYPE; one of them is an older name.
var classNames = []struct {
	name  string
	class clientClass
}{
	{"normal", classNormal}, {"slave", classReplica}, {"replica", classReplica}, {"pubsub", classSubscriber}, {"master", classMaster}, {"primary", classMaster},
}

// clientClass is what TYPE tells apart.
type clientClass uint8

const (
	classNormal clientClass = iota
	classReplica
	classSubscriber
	classMaster
)

func classNamed(b []byte) (clientClass, error) {
	for _, c := range classNames {
		if command.EqualFold(b, c.name) {
			return c.class, nil
		}
	}
	return 0, command.Errorf("ERR Unknown client type '%s'", command.CString(b, len(b)))
}

// classOf tells a connection's class; a monitor is a normal client. Any goroutine may ask.
func classOf(conn *engine.Conn) clientClass {
	o, ok := conn.Session().(*client)
	if !ok {
		return classNormal
	}
	switch bits := o.public.bits.Load(); {
	case bits&bitPrimary != 0:
		return classMaster
	case bits&bitReplica != 0:
		return classReplica
	case o.listens():
		return classSubscriber
	}
	return classNormal
}

// CLIENT LIST [filter value …]
func cmdCLIENTLIST(c *client) error {
	f := clientFilter{lists: true}
	if err := f.read(c, c.Args[2:]); err != nil {
		return err
	}
	var out []byte
	c.e.filtered(c, &f, func(p *candidate) bool {
		if p.link != nil {
			out = c.e.describePrimary(out, p.link)
		} else {
			out = append(c.describe(out, p.conn), '\n')
		}
		return true
	})
	c.Verbatim(string(out))
	return nil
}
