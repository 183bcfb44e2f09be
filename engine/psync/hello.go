// Hello: what a replica says of itself, and what the primary answers.

package psync

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/replies"
)

// Hello is a replica that comes to its primary.
type Hello struct {
	User, Password string // Password "": it does not log in
	Alternate      string // a second password, tried if the primary refuses Password; "": none
	Port           int
	Address        string // "": the one that the primary sees

	ID        string // of the history that its data belongs to; "": it has none
	Offset    uint64 // of its data
	Former    string // the id of the history before that, which went as far as FormerEnd; "": there was none
	FormerEnd uint64

	Failover bool // the primary is a replica itself, and asked to take over

	// Restore asks a replica that has lost its primary: this one, which is back without its data.
	Restore bool

	// Ask has the primary tell about its history before: Answer.Forked is then known.
	Ask bool

	// Full asks for a full sync even if the primary could resume from Offset.
	Full bool

	// Proceed is called before PSYNC with what Ask has found out; its error ends the handshake. It may be nil.
	Proceed func(*Answer) error

	// Odd is told of an answer that does no harm. It may be nil.
	Odd func(what string)
}

// Answer is what becomes of it.
type Answer struct {
	Full   bool   // all data comes (Conn.Transfer), as of Offset; else the stream goes on behind Hello.Offset
	ID     string // of the primary's history; "" if it goes on and the primary does not tell
	Offset uint64

	// Forked is up to where the primary's data is that of the replica's history; not Known: they have nothing in common, or it has not said.
	Forked uint64
	Known  bool

	askedID string // the primary's history when it answered Ask
}

// Contains reports whether the primary's history provably includes everything that the replica has. It needs Hello.Ask.
func (a *Answer) Contains(h *Hello) bool {
	return a.Known && a.Forked >= h.Offset && (a.ID == "" || a.ID == a.askedID)
}

// ErrLater says that the primary cannot serve replicas at the moment.
var ErrLater = errors.New("the primary is not ready yet")

// Refused is an answer that ends the talk.
type Refused struct{ Step, Text string }

func (r *Refused) Error() string { return r.Step + ": " + r.Text }

func (c *Conn) say(words ...string) error {
	_, err := c.Write(changelog.AppendText(nil, words...))
	return err
}

// Greet introduces the replica and asks for the data, or for what has changed.
func (c *Conn) Greet(h *Hello) (*Answer, error) {
	if err := c.enter(h); err != nil {
		return nil, err
	}
	a := &Answer{}
	if h.Ask && h.ID != "" {
		if err := c.ask(h, a); err != nil {
			return nil, err
		}
	}
	if h.Proceed != nil {
		if err := h.Proceed(a); err != nil {
			return nil, err
		}
	}
	if err := c.introduce(h); err != nil {
		return nil, err
	}
	return a, c.request(h, a)
}

// enter looks whether somebody is there and logs in. Who wants a password first says so at PING.
func (c *Conn) enter(h *Hello) error {
	if err := c.say("PING"); err != nil {
		return err
	}
	text, err := c.line()
	if err != nil {
		return err
	}
	if text[0] != '+' && !strings.HasPrefix(text, "-NOAUTH") && !strings.HasPrefix(text, "-NOPERM") && !strings.HasPrefix(text, "-ERR operation not permitted") {
		return refusal("PING", text)
	}
	if h.Password == "" {
		return nil
	}
	text, err = c.auth(h.User, h.Password)
	if err == nil && text[0] == '-' && h.Alternate != "" {
		text, err = c.auth(h.User, h.Alternate)
	}
	if err != nil {
		return err
	}
	if text[0] == '-' {
		return refusal("AUTH", text)
	}
	return nil
}

// auth sends AUTH and returns the reply.
func (c *Conn) auth(user, password string) (string, error) {
	words := []string{"AUTH", password}
	if user != "" {
		words = []string{"AUTH", user, password}
	}
	if err := c.say(words...); err != nil {
		return "", err
	}
	return c.line()
}

// ValkeyVersion is the newest Valkey whose snapshots can be read. A primary of that make writes for the version that its replica tells, and to an older one no fields that
// expire. Some versions of Redis do not know the option.
const ValkeyVersion = "9.1.0"

// introduce says what the replica can. Older primaries do not know all of it.
func (c *Conn) introduce(h *Hello) error {
	sent := [][]string{{"REPLCONF", "listening-port", strconv.Itoa(h.Port)}}
	if h.Address != "" {
		sent = append(sent, []string{"REPLCONF", "ip-address", h.Address})
	}
	words := []string{"REPLCONF", "capa", "eof", "capa", "psync2", "capa", "rdb12"}
	if h.Restore {
		words = append(words, "capa", "restore")
	}
	sent = append(sent, words, []string{"REPLCONF", "version", ValkeyVersion})
	var all []byte
	for _, words := range sent {
		all = changelog.AppendText(all, words...)
	}
	if _, err := c.Write(all); err != nil {
		return err
	}
	for _, words := range sent {
		text, err := c.line()
		if err != nil {
			return err
		}
		if text[0] == '-' && h.Odd != nil && words[1] != "version" {
			h.Odd("the primary does not understand REPLCONF " + words[1] + ": " + text[1:])
		}
	}
	return nil
}

// request is PSYNC.
func (c *Conn) request(h *Hello, a *Answer) error {
	words := []string{"PSYNC", "?", "-1"}
	resume := h.ID != "" && !h.Full
	if resume {
		words[1], words[2] = h.ID, strconv.FormatUint(h.Offset+1, 10)
	}
	if h.Failover {
		words = append(words, "FAILOVER")
	}
	if err := c.say(words...); err != nil {
		return err
	}
	text, err := c.line()
	if err != nil {
		return err
	}
	f := strings.Fields(text)
	switch {
	case len(f) == 3 && f[0] == "+FULLRESYNC":
		a.Full, a.ID = true, f[1]
		if a.Offset, err = strconv.ParseUint(f[2], 10, 63); err != nil || len(a.ID) != idBytes {
			return refusal("PSYNC", text)
		}
		return nil
	case len(f) > 0 && f[0] == "+CONTINUE" && resume:
		if a.Offset = h.Offset; len(f) > 1 {
			if a.ID = f[1]; len(a.ID) != idBytes {
				return refusal("PSYNC", text)
			}
		}
		return nil
	case strings.HasPrefix(text, "-NOMASTERLINK"), strings.HasPrefix(text, "-LOADING"):
		return fmt.Errorf("%w: %s", ErrLater, text[1:])
	}
	return refusal("PSYNC", text)
}

const idBytes = 40

func refusal(step, text string) error { return &Refused{step, strings.TrimLeft(text, "-+")} }

// longestInfo bounds the answer to INFO replication, which has a line for each replica.
const longestInfo = 1 << 20

// stretch is a history, and how far it goes.
type stretch struct {
	id  string
	end uint64
}

// info is INFO replication, nil if the other side does not tell.
func (c *Conn) info() (said map[string]string, err error) {
	if err := c.say("INFO", "replication"); err != nil {
		return nil, err
	}
	text, err := c.line()
	if err != nil || text[0] != '$' {
		return nil, err // it may be forbidden
	}
	r := replies.Reader{In: c.in, Budget: longestInfo}
	body, err := r.Finish(text)
	if body.Null || errors.Is(err, replies.ErrProtocol) || errors.Is(err, replies.ErrTooLong) {
		return nil, refusal("INFO", text)
	}
	if err != nil {
		return nil, err
	}
	said = map[string]string{}
	for _, line := range strings.Split(body.Text, "\r\n") {
		name, value, _ := strings.Cut(line, ":")
		said[name] = value
	}
	return said, nil
}

func number(text string) uint64 {
	n, _ := strconv.ParseUint(text, 10, 63)
	return n
}

// Offset is how far the data of a server is; 0: it has none, or does not tell.
func (c *Conn) Offset(h *Hello) (uint64, error) {
	if err := c.enter(h); err != nil {
		return 0, err
	}
	said, err := c.info()
	return number(said["master_repl_offset"]), err
}

// ask finds out up to where the primary's history is that of the replica: its own says so, or the one that it went on from.
func (c *Conn) ask(h *Hello, a *Answer) error {
	said, err := c.info()
	if err != nil {
		return err
	}
	a.askedID = said["master_replid"]
	end, former := number(said["master_repl_offset"]), number(said["second_repl_offset"])
	for _, theirs := range []stretch{{said["master_replid"], end}, {said["master_replid2"], max(former, 1) - 1}} { // it names the first byte that is another
		for _, ours := range []stretch{{h.ID, h.Offset}, {h.Former, h.FormerEnd}} {
			if ours.id == theirs.id && ours.id != "" && !a.Known {
				a.Forked, a.Known = min(ours.end, theirs.end), true
			}
		}
	}
	return nil
}
