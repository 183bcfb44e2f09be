// The replication handshake: PING, AUTH, REPLCONF and PSYNC.

package psync

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/internal/replies"
)

// Hello describes a replica to its primary.
type Hello struct {
	User, Password string // no AUTH is sent without a password
	Alternate      string // a second password, tried if the primary refuses Password; "": none
	Port           int
	Address        string // "": the connection's source address

	ID        string // the replication ID of its data; "" without data
	Offset    uint64 // the replication offset of its data
	Former    string // the previous replication ID, valid up to FormerEnd; "" if none
	FormerEnd uint64

	Failover bool // sends PSYNC FAILOVER, which asks a replica to become the primary

	// Restore is set by a primary that has restarted without its data, and requests it from its replica.
	Restore bool

	// Ask queries the primary's replication history before PSYNC, to fill in Answer.Forked.
	Ask bool

	// Full requests a full sync even if a partial resync is possible.
	Full bool

	// Proof is what the primary must prove; nil: any server at the address is the primary.
	Proof *Proof

	// Proceed is called before PSYNC with the result of Ask; its error aborts the handshake. It may be nil.
	Proceed func(*Answer) error

	// Odd is called with a description of an unexpected but harmless reply. It may be nil.
	Odd func(what string)
}

// Answer is the result of the handshake.
type Answer struct {
	Full   bool   // a full sync as of Offset follows (Conn.Transfer); false: the stream resumes at Hello.Offset
	ID     string // the primary's replication ID; "" if a partial resync does not report it
	Offset uint64

	// Forked is the offset up to which the primary and the replica share a history. Known is false if they share none,
	// or the primary did not report its history.
	Forked uint64
	Known  bool
	// Behind means that the replica has all of the primary's current history, and more.
	Behind  bool
	askedID string // the primary's replication ID at the time of Ask
}

// Contains reports whether the primary's history provably includes everything that the replica has. It needs Hello.Ask.
func (a *Answer) Contains(h *Hello) bool {
	return a.Known && a.Forked >= h.Offset && (a.ID == "" || a.ID == a.askedID)
}

// ErrLater means that the primary cannot serve replicas yet.
var ErrLater = errors.New("the primary is not ready yet")

// Refused is a reply that aborts the handshake.
type Refused struct{ Step, Text string }

func (r *Refused) Error() string { return r.Step + ": " + r.Text }

func (c *Conn) send(words ...string) error {
	_, err := c.Write(changelog.AppendText(nil, words...))
	return err
}

// Greet performs the handshake, and requests a partial resync or a full sync.
func (c *Conn) Greet(h *Hello) (*Answer, error) {
	if err := c.login(h); err != nil {
		return nil, err
	}
	proven := h.Proof == nil
	if !proven {
		var err error
		if proven, err = c.identify(h.Proof); err != nil {
			return nil, err
		}
	}
	a := &Answer{}
	if h.Ask && h.ID != "" {
		if err := c.findFork(h, a); err != nil {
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
	if err := c.request(h, a); err != nil || proven {
		return a, err
	}
	return a, h.Proof.confirmHistory(a.ID)
}

// login checks the connection with PING and authenticates. A primary that requires a password may refuse the PING.
func (c *Conn) login(h *Hello) error {
	if err := c.send("PING"); err != nil {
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
	if err := c.send(words...); err != nil {
		return "", err
	}
	return c.line()
}

// ValkeyVersion is the newest Valkey whose snapshots can be read. A Valkey primary writes snapshots for the version
// that its replica reports, and omits expiring hash fields for older ones. Some versions of Redis do not know the
// option.
const ValkeyVersion = "9.1.0"

// introduce sends the replica's address and capabilities. Older primaries reject some of them.
func (c *Conn) introduce(h *Hello) error {
	sent := [][]string{{"REPLCONF", "listening-port", strconv.Itoa(h.Port)}}
	if h.Address != "" {
		sent = append(sent, []string{"REPLCONF", "ip-address", h.Address})
	}
	words := []string{"REPLCONF", "capa", "eof", "capa", "psync2", "capa", "rdb12", "capa", "module-types", "capa", "suggestions"}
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

// request sends PSYNC and parses the reply.
func (c *Conn) request(h *Hello, a *Answer) error {
	words := []string{"PSYNC", "?", "-1"}
	resume := h.ID != "" && !h.Full
	if resume {
		words[1], words[2] = h.ID, strconv.FormatUint(h.Offset+1, 10)
	}
	if h.Failover {
		words = append(words, "FAILOVER")
	}
	if err := c.send(words...); err != nil {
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
	case notReady(text):
		return fmt.Errorf("%w: %s", ErrLater, text[1:])
	}
	return refusal("PSYNC", text)
}

// notReady reports whether a reply asks the replica to retry later.
func notReady(text string) bool {
	return strings.HasPrefix(text, "-NOMASTERLINK") || strings.HasPrefix(text, "-LOADING")
}

const idBytes = 40

func refusal(step, text string) error { return &Refused{step, strings.TrimLeft(text, "-+")} }

// longestInfo bounds the reply to INFO replication, which has a line for each replica.
const longestInfo = 1 << 20

// historyEnd is a replication ID and its last offset.
type historyEnd struct {
	id  string
	end uint64
}

// info returns the fields of INFO replication, or nil if the peer refuses the command.
func (c *Conn) info() (fields map[string]string, err error) {
	if err := c.send("INFO", "replication"); err != nil {
		return nil, err
	}
	text, err := c.line()
	if err != nil || text[0] != '$' {
		return nil, err // an ACL may deny it
	}
	r := replies.Reader{In: c.in, Budget: longestInfo}
	body, err := r.Finish(text)
	if body.Null || errors.Is(err, replies.ErrProtocol) || errors.Is(err, replies.ErrTooLong) {
		return nil, refusal("INFO", text)
	}
	if err != nil {
		return nil, err
	}
	fields = map[string]string{}
	for _, line := range strings.Split(body.Text, "\r\n") {
		name, value, _ := strings.Cut(line, ":")
		fields[name] = value
	}
	return fields, nil
}

func number(text string) uint64 {
	n, _ := strconv.ParseUint(text, 10, 63)
	return n
}

// Offset returns a server's replication offset; 0 if it has no data or does not report one. With Hello.ID, it is
// also 0 if that is neither the server's current nor its previous replication ID.
func (c *Conn) Offset(h *Hello) (uint64, error) {
	if err := c.login(h); err != nil {
		return 0, err
	}
	fields, err := c.info()
	if h.ID != "" && h.ID != fields["master_replid"] && h.ID != fields["master_replid2"] {
		return 0, err
	}
	return number(fields["master_repl_offset"]), err
}

// findFork determines where the histories of the primary and the replica diverge, from the current and previous
// replication IDs of both.
func (c *Conn) findFork(h *Hello, a *Answer) error {
	fields, err := c.info()
	if err != nil {
		return err
	}
	a.askedID = fields["master_replid"]
	end, former := number(fields["master_repl_offset"]), number(fields["second_repl_offset"])
	a.Behind = a.askedID == h.ID && end < h.Offset || a.askedID == h.Former && h.Former != "" && end <= h.FormerEnd

	// second_repl_offset is the first byte of the new history
	for _, theirs := range []historyEnd{{fields["master_replid"], end}, {fields["master_replid2"], max(former, 1) - 1}} {
		for _, ours := range []historyEnd{{h.ID, h.Offset}, {h.Former, h.FormerEnd}} {
			if ours.id == theirs.id && ours.id != "" && !a.Known {
				a.Forked, a.Known = min(ours.end, theirs.end), true
			}
		}
	}
	return nil
}
