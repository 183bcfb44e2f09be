//go:build linux

// The scripts that a connection has sent with EVAL.
//
// Clients such as ioredis send a script's body once per connection, and only its digest afterwards. The node that ran
// the EVAL is not the one that runs every later EVALSHA, and NOSCRIPT within a transaction does not stop the other
// commands. So the session keeps the body, and sends EVAL in place of EVALSHA. That gives the client no permission that
// it lacks. A script that is used often is loaded into all nodes instead, like one of SCRIPT LOAD.

package gateway

import (
	"container/list"
	"crypto/sha1"
	"encoding/hex"
	"sync"
	"unsafe"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

const (
	// A connection keeps its most recently used scripts, and always the last one. While the scripts of all connections
	// exceed maxSentBytes, one that sends another keeps only assuredBytes, so that it cannot displace those of others.
	maxSentScripts = 1000
	maxSentBytes   = 16 << 20
	assuredBytes   = 1 << 20
	// shareAfter is how many bytes of a script are sent in place of its digest before it is loaded into all nodes.
	shareAfter = 256 << 10
)

const errScriptEvicted replyError = "NOSCRIPT No matching script. Please use EVAL."

type digest [sha1.Size]byte

// parseDigest decodes the argument of EVALSHA.
func parseDigest(text []byte) (d digest, ok bool) {
	if len(text) != hex.EncodedLen(len(d)) {
		return d, false
	}
	_, err := hex.Decode(d[:], text)
	return d, err == nil
}

// scriptBodies holds one copy of each script that any connection keeps.
type scriptBodies struct {
	mu     sync.Mutex // guards what follows; a leaf
	byText map[string]*scriptBody
	bytes  int
}

type scriptBody struct {
	text  string // immutable
	users int
}

// acquire returns the shared copy of a script, which the caller must release.
func (b *scriptBodies) acquire(text []byte) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	body := b.byText[string(text)]
	if body == nil {
		if b.byText == nil {
			b.byText = map[string]*scriptBody{}
		}
		body = &scriptBody{text: string(text)}
		b.byText[body.text], b.bytes = body, b.bytes+len(text)
	}
	body.users++
	return body.text
}

func (b *scriptBodies) release(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	body := b.byText[text]
	if body.users--; body.users == 0 {
		delete(b.byText, text)
		b.bytes -= len(text)
	}
}

func (b *scriptBodies) full() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bytes > maxSentBytes
}

// sentScripts belongs to one session.
type sentScripts struct {
	bodies     *scriptBodies // the gateway's; nil before the first script
	generation int           // of the gateway's scriptList; SCRIPT FLUSH on any connection starts another
	byDigest   map[digest]*list.Element
	byBody     map[string]*list.Element // saves computing the digest of each EVAL
	order      list.List                // of *sentScript, most recently used first
	bytes      int
	evicted    bool // the limits have removed a script
}

type sentScript struct {
	digest  digest
	body    string // acquired from bodies
	inlined int    // the bytes that have been sent in place of the digest
}

// expire removes the scripts from before the last SCRIPT FLUSH.
func (s *sentScripts) expire(generation int) {
	if s.generation != generation {
		s.clear()
		s.generation = generation
	}
}

// clear releases all scripts.
func (s *sentScripts) clear() {
	for body := range s.byBody {
		s.bodies.release(body)
	}
	*s = sentScripts{}
}

// add copies body if it is new.
func (s *sentScripts) add(bodies *scriptBodies, body []byte) {
	if e := s.byBody[string(body)]; e != nil {
		s.order.MoveToFront(e)
		return
	}
	script := &sentScript{digest: sha1.Sum(body)}
	if s.byDigest[script.digest] != nil { // a collision: the digest keeps its first meaning, as on a node
		return
	}
	if s.byDigest == nil {
		s.bodies, s.byDigest, s.byBody = bodies, map[digest]*list.Element{}, map[string]*list.Element{}
	}
	script.body = bodies.acquire(body)
	e := s.order.PushFront(script)
	s.byDigest[script.digest], s.byBody[script.body], s.bytes = e, e, s.bytes+len(body)
	for s.order.Len() > maxSentScripts || s.bytes > assuredBytes && s.order.Len() > 1 && bodies.full() {
		old := s.order.Remove(s.order.Back()).(*sentScript)
		bodies.release(old.body)
		delete(s.byDigest, old.digest)
		delete(s.byBody, old.body)
		s.bytes, s.evicted = s.bytes-len(old.body), true
	}
}

func (s *sentScripts) find(d digest) *sentScript {
	e := s.byDigest[d]
	if e == nil {
		return nil
	}
	s.order.MoveToFront(e)
	return e.Value.(*sentScript)
}

// keepScript records the script of an EVAL.
func keepScript(s *redisSession, args [][]byte) error {
	s.scripts.expire(s.c.g.scripts.progress().generation)
	s.scripts.add(&s.c.g.sentBodies, args[1])
	return nil
}

func resolveDigestAs(withBody string) handler {
	return func(s *redisSession, args [][]byte) error { return s.resolveDigest(args, withBody) }
}

// resolveDigest makes sure that an EVALSHA finds its script on any node. withBody is the command that may replace it in
// args. It sets s.needs.
func (s *redisSession) resolveDigest(args [][]byte, withBody string) error {
	d, ok := parseDigest(args[1])
	if !ok {
		return nil
	}
	s.needs = s.c.g.scripts.find(d)
	s.scripts.expire(s.needs.generation)
	script := s.scripts.find(d)
	switch {
	case s.needs.count > 0:
	case script != nil:
		body := script.body
		args[0], args[1] = []byte(withBody), unsafe.Slice(unsafe.StringData(body), len(body)) // only read
		before := script.inlined
		if script.inlined += len(body); before < shareAfter && script.inlined >= shareAfter {
			s.share(body)
		}
	case s.multi != nil && s.scripts.evicted: // the client may rely on the script, so no part of the transaction runs
		return errScriptEvicted
	}
	return nil
}

// share loads a script into all nodes, if there is room and the client's user may do so. Otherwise its body continues to
// be sent.
func (s *redisSession) share(body string) {
	if !s.c.g.scripts.hasRoom(len(body), fromEval) {
		return
	}
	reply, _ := s.roundTrip(call{slot: s.route.Slot, replies: 1, repeatable: true}, changelog.AppendText(nil, "SCRIPT", "LOAD", body))
	if errorOf(reply) == nil {
		_, _ = s.c.g.addScript(body, fromEval) // another client may have taken the room
	}
}
