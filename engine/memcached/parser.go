// Parser: the grammar of the text and meta protocols without a store, for proxies.

package memcached

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/engine"
)

// maxRetrievalLine bounds a multi-get. A Parser returns a request only when it is complete, whereas the engine answers
// the keys as they arrive.
const maxRetrievalLine = 1 << 20

// Errors of Parser.Next, after which the input cannot be parsed any further.
var (
	ErrLineTooLong = errors.New("line too long")
	ErrHTTP        = errors.New("HTTP request")
)

// Expiry is an expiration time as clients send it: 0 for none, seconds from now up to 30 days, or a Unix time.
type Expiry int64

// Relative reports whether e counts from the time of the request.
func (e Expiry) Relative() bool { return e > 0 && e <= relativeMax }

// Deadline returns e in Unix milliseconds: 0 for none, and 1 if it has passed.
func (e Expiry) Deadline(nowMS int64) int64 { return deadline(int64(e), nowMS) }

// Request is a parsed request. Its byte slices alias the input.
type Request struct {
	Name     string // of the command, followed by its subcommand; empty if the command is unknown
	Error    string // the reply to an invalid request, without its line ending
	TooLarge bool   // the error is that the value exceeds the item size
	NoReply  bool

	Key   []byte   // decoded, if it was sent in base64
	Words [][]byte // the keys of a retrieval, the flags of a meta command, or the arguments of a command without a key
	Value []byte

	Flags  uint32
	Expiry Expiry // also the delay of flush_all, and the meta flag T
	CAS    uint64 // also the meta flag C
	Delta  uint64 // also the meta flag D

	// The other meta flags with arguments: M, N, R, J and E.
	Mode            byte
	Vivify, Recache Expiry
	Initial, NewCAS uint64

	letters uint64 // as meta.seen
}

// Has reports whether a meta command has the flag with a letter.
func (r *Request) Has(letter byte) bool { return r.letters>>(letter-'A')&1 != 0 }

// Grammar is the command table and the item size limit. It is immutable, and shared by Parsers.
type Grammar struct {
	commands *table
	limits   rules
}

// NewGrammar returns the grammar of a server with an item size limit in bytes.
func NewGrammar(itemSize int) *Grammar { return &Grammar{newTable(families), rules{itemMax: itemSize}} }

// MaxValue returns the length of the longest value that fits with a key and flags.
func (g *Grammar) MaxValue(key []byte, flags uint32) int {
	return g.limits.itemMax - g.limits.itemSize(len(key), 0, flags)
}

// Parser splits the input of one connection into requests. It applies the engine's command table and checks, so it
// accepts the same requests, and rejects the others with the same replies.
type Parser struct {
	grammar *Grammar
	s       session // holds only the state of discarding a rejected value
	w       engine.Worker
	x       call
}

// NewParser returns a parser for a new connection.
func (g *Grammar) NewParser() *Parser {
	p := &Parser{grammar: g}
	p.x.w = &p.w
	return p
}

// Next parses the start of in and returns the number of bytes consumed, which is 0 if it needs more input. ok is false
// if they contain no request, because they belong to a value that was rejected.
func (p *Parser) Next(in []byte, r *Request) (taken int, ok bool, err error) {
	switch p.s.state {
	case inBody:
		return p.s.throwBody(in), false, nil
	case inResync:
		return p.s.throwLine(in), false, nil
	default:
	}
	nl := bytes.IndexByte(in, '\n')
	if nl < 0 {
		return 0, false, p.checkLength(in)
	}
	if err := p.checkLength(in[:nl]); err != nil {
		return 0, false, err
	}
	*r = Request{}
	line := cutLine(in, nl)
	word, pos := nextWord(line, 0)
	cmd := p.grammar.commands.find(word)
	p.x.cmd, p.x.size, p.x.flags = cmd, -1, 0
	switch {
	case cmd == nil:
		err = p.unknown(line, r)
	case cmd.has(flagKeys):
		p.retrieval(line, pos, r)
	case cmd.meta != nil:
		p.meta(line, pos, r)
	default:
		p.classic(line, r)
	}
	if taken = nl + 1; p.x.size >= 0 {
		taken = p.value(in, taken, r)
	}
	clear(p.w.Args) // an idle connection must not keep its last input alive
	clear(p.x.meta.flags[:p.x.meta.n])
	p.x.meta.key = nil
	return taken, taken > 0 && err == nil, err
}

// checkLength rejects a line, complete or not, that is longer than its command allows.
func (p *Parser) checkLength(line []byte) error {
	if len(line) <= maxLine {
		return nil
	}
	word, _ := nextWord(line[:maxLine], 0)
	if cmd := p.grammar.commands.find(word); cmd == nil || !cmd.has(flagKeys) || len(line) > maxRetrievalLine {
		return ErrLineTooLong
	}
	return nil
}

func (p *Parser) unknown(line []byte, r *Request) error {
	r.Error = replyError
	if p.w.Args = split(p.w.Args[:0], line, 0); isHTTP(p.w.Args) {
		return ErrHTTP
	}
	return nil
}

func (p *Parser) retrieval(line []byte, pos int, r *Request) {
	keys := retrieval{cmd: p.x.cmd}
	r.Name = keys.cmd.name
	if r.Error, pos = p.x.openKeys(&keys, line, pos); r.Error != "" {
		return
	}
	r.Expiry = Expiry(keys.seconds)
	for key, next := nextKey(line, pos); len(key) > 0; key, next = nextKey(line, next) {
		if len(key) > maxKey {
			r.Error, r.Words = replyBadFormat, nil
			return
		}
		r.Words = append(r.Words, key)
	}
}

func (p *Parser) meta(line []byte, pos int, r *Request) {
	x, m := &p.x, &p.x.meta
	r.Name = x.cmd.name
	m.ttl, m.vivify, m.recache = 0, 0, 0 // metaLine does not reset them
	if r.Error = x.metaLine(line, pos); r.Error != "" {
		return
	}
	r.Key, r.Words, r.letters = m.key, slices.Clone(m.flags[:m.n]), m.seen
	if m.has('b') {
		r.Key = bytes.Clone(m.key) // the next request overwrites the decoded key
	}
	r.Flags, r.CAS, r.Delta, r.Mode, r.Initial, r.NewCAS = x.flags, m.cas, m.delta, m.mode, m.initial, m.newCAS
	r.Expiry, r.Vivify, r.Recache = Expiry(m.ttl), Expiry(m.vivify), Expiry(m.recache)
}

func (p *Parser) classic(line []byte, r *Request) {
	x := &p.x
	x.args = split(p.w.Args[:0], line, 0)
	p.w.Args = x.args
	r.Name = x.cmd.name
	n, first := len(x.args), 1
	if family := x.cmd; n > 1 && family.subs != nil {
		if x.cmd = family.sub(x.args[1]); x.cmd == nil || n < x.cmd.min {
			r.Error, r.NoReply = replyError, family.noreply > 0 && string(x.last()) == "noreply"
			return
		}
		r.Name, first = family.name+" "+x.cmd.name, 2
	}
	cmd := x.cmd
	if n < cmd.min || cmd.max > 0 && n > cmd.max {
		r.Error = replyError
		return
	}
	x.quiet = cmd.noreply > 0 && n > cmd.noreply && string(x.last()) == "noreply"
	x.seconds, x.cas, x.delta = 0, 0, 0
	r.NoReply = x.quiet
	switch {
	case cmd.key > 0:
		r.Key, r.Error = x.args[cmd.key], x.prepare()
	case cmd.has(flagBody): // its checks need an engine
		x.size = announced(x.args[4])
	case cmd.parse != nil:
		r.Error = cmd.parse(x)
	default:
		r.Words = slices.Clone(x.args[first:])
	}
	r.Flags, r.Expiry, r.CAS, r.Delta = x.flags, Expiry(x.seconds), x.cas, x.delta
}

// value is takeBody for a Parser. The value starts at in[at].
func (p *Parser) value(in []byte, at int, r *Request) (taken int) {
	size := p.x.size
	if r.Error == "" && !p.grammar.limits.fits(len(r.Key), size, r.Flags) {
		r.Error, r.TooLarge = replyTooLarge, true
	}
	if r.Error != "" {
		p.s.throw(size)
		return at
	}
	end := at + size + 2
	if len(in) < end {
		return 0
	}
	r.Value, r.Error = in[at:end-2], p.s.checkBodyEnd(in[:end])
	return end
}
