// State: an interpreter with Redis's globals. It runs one script at a time.

package script

import (
	"math/bits"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/lua"
)

// Host is what a script can do to the server. All slices belong to the caller again when the call returns.
type Host interface {
	// Call runs a command and returns its whole reply, an error reply included, valid until the next call, and the time.
	Call(args [][]byte) (reply []byte, now time.Duration)
	// Clock tells the time since any moment.
	Clock() time.Duration
	// Kept is how many bytes of the heap hold what the script has changed, until it ends. They are not its own.
	Kept() int64
	// Proto chooses the protocol of the replies of Call.
	Proto(v3 bool)
	// Log writes a line to the server's log; level is 0 (debug) to 3 (warning).
	Log(level int, text string)
	// Allowed tells whether the user of the script may run a command; known: there is such a command.
	Allowed(args [][]byte) (allowed, known bool)
	// Propagate chooses who gets the script's changes, see redis.set_repl.
	Propagate(mask int)
}

// State is not safe for concurrent use, but for Kill.
type State struct {
	thread *lua.Thread
	quota  quota
	host   Host
	kind   Kind

	globals *lua.Table // _G, read-only as everything in it
	keys    *lua.Table // KEYS and ARGV. Nothing of a script outlives it, so the next one gets the same tables; see keyList for functions
	argv    *lua.Table
	main    lua.Value // the function of the script that ran last, and what it was made of
	proto   *lua.Proto
	library *lua.Table // redis
	missing *lua.Table // metatable that raises for what is not there
	next    lua.Value  // the function that pairs gives
	inext   lua.Value  // the same of ipairs

	broken    bool // not to be used again
	v3        bool // redis.setresp
	rand      rand48
	json      jsonConfig
	null      lua.Value  // cjson.null
	arrayMeta *lua.Table // of decoded arrays, see cjson.decode_array_with_array_mt
	args      [][]byte   // scratch of redis.call
	words     []byte     // the bytes of args
	buffer    []byte     // scratch of who encodes
	texts     [256]lua.Value
	stock     lua.Stock
	matcher   *matcher // of the last search, to be used again
	libs      map[*Library]*loaded
	last      *Function // the function that ran last, and its value
	lastRun   lua.Value
	loading   *loading // set while FUNCTION LOAD runs a library's text
}

// Kind is what a State is for: scripts and functions see different globals.
type Kind uint8

// The kinds.
const (
	ForScripts Kind = iota
	ForFunctions
)

// NewState makes an interpreter.
func NewState(k Kind, version Version) *State {
	s := &State{kind: k, libs: map[*Library]*loaded{}}
	s.thread = lua.NewThread(&s.quota)
	s.openGlobals(version)
	s.fresh()
	return s
}

// fresh forgets what a script can have left behind.
func (s *State) fresh() {
	s.rand = rand48(rand.Uint64() & (1<<48 - 1))
	s.json = usualJSON
	s.v3 = false
	s.quota.why = 0
}

// Kill ends the running script soon. It may be called from any goroutine.
func (s *State) Kill() { s.quota.killed.Store(true) }

// Reusable reports that the last script left the interpreter as it was.
func (s *State) Reusable() bool {
	return !s.broken && cap(s.words) <= 1<<20 && len(s.args) <= 4096
}

// Call is one run of a script or function.
type Call struct {
	Keys, Args [][]byte
	V3         bool // the protocol of the client that gets the reply
	Limits     Limits
	Host       Host
	Began      time.Duration // on the host's clock
}

const (
	keysText = "KEYS"
	argvText = "ARGV"
)

// keepWords is how many elements KEYS and ARGV have room for between two scripts.
const keepWords = 64

// Run runs a script and appends its reply, which may be an error, to out.
func (s *State) Run(sc *Script, c *Call, out []byte) []byte {
	s.begin(c)
	s.fill(s.keys.Renew(arrayFor(c.Keys), keepWords), c.Keys)
	s.fill(s.argv.Renew(arrayFor(c.Args), keepWords), c.Args)
	if s.proto != sc.proto {
		s.main, s.proto = lua.NewFunction(sc.proto, s.globals), sc.proto
	}
	out = s.run(s.main, sc.SHA, c, out)
	if len(c.Keys)+len(c.Args) > keepWords { // the next script replaces them; until then small ones may stay
		s.keys.Renew(0, 0)
		s.argv.Renew(0, 0)
	}
	s.end()
	return out
}

func (s *State) begin(c *Call) {
	s.host = c.Host
	s.quota.start(c)
}

func (s *State) end() {
	s.thread.Reset()
	s.host = nil
	s.fresh()
}

// run calls fn and converts its result.
func (s *State) run(fn lua.Value, name string, c *Call, out []byte, args ...lua.Value) []byte {
	mark := len(out)
	results, err := s.thread.PCall(fn, args...)
	if err != nil {
		return appendFailure(out[:mark], s.failureOf(err), name)
	}
	result := lua.Nil
	if len(results) > 0 {
		result = results[0]
	}
	r := replier{s: s, v3: c.V3}
	out = r.append(out, result, 0)
	if r.err != nil {
		return appendFailure(out[:mark], r.err, name)
	}
	if s.quota.why != 0 {
		return appendFailure(out[:mark], &failure{text: "ERR " + s.quota.reason()}, name)
	}
	return out
}

// text makes a string. Short ones, such as the names in JSON, come again and again, so the last of them are kept.
func (s *State) text(b string) lua.Value {
	if len(b) == 0 || len(b) > 24 {
		return str(b)
	}
	h := len(b)
	for i := range len(b) {
		h = h*31 + int(b[i])
	}
	at := &s.texts[h&(len(s.texts)-1)]
	if kept, _ := at.Text(); kept != b {
		*at = str(strings.Clone(b))
	}
	return *at
}

// list makes a table of texts. Its array is as long as if they had come one after the other.
func (s *State) list(words [][]byte) lua.Value {
	t, to := s.stock.Table(arrayFor(words))
	s.fill(to, words)
	return t.Value()
}

func arrayFor(words [][]byte) int {
	if len(words) == 0 {
		return 0
	}
	return 1 << bits.Len(uint(len(words)-1))
}

func (s *State) fill(to []lua.Value, words [][]byte) {
	for i, w := range words {
		to[i] = s.stock.Text(w)
	}
}
