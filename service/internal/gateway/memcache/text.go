//go:build linux

// The commands of the text protocol, and the operations that they share with the meta commands.

package memcache

import (
	"strconv"
)

const replyNotANumber = "CLIENT_ERROR cannot increment or decrement non-numeric value"

// get|gets <key>*, gat|gats <expiry> <key>*
func startGet(s *session, r *request) {
	t := ttlOf(r.Expiry, r.time)
	r.pending = len(r.Words)
	for _, key := range r.Words {
		if string(key) == discoveryKey {
			r.pending--
		}
	}
	for _, key := range r.Words {
		switch o := (operation{request: r, key: key}); {
		case string(key) == discoveryKey:
			s.reply(r, s.nodeList("VALUE "+discoveryKey, r.wantsCAS()))
		case !r.touches():
			s.queue(o, []byte("GET"), key)
		case t == noTTL:
			s.queue(o, []byte("GETEX"), key, []byte(t.option))
		default:
			s.queue(o, []byte("GETEX"), key, []byte(t.option), t.argument())
		}
	}
	s.reply(r, "END")
}

func (r *request) touches() bool  { return r.command.touches }
func (r *request) wantsCAS() bool { return r.command.cas }

func finishGet(s *session, o operation, r result) {
	if s.stats.countRead(o.touches(), r.status != missing); r.status == missing {
		return
	}
	s.out = append(append(s.out, "VALUE "...), o.key...)
	s.writeNumber(" ", uint64(r.flags))
	s.writeNumber(" ", uint64(len(r.value)))
	if o.wantsCAS() {
		s.writeNumber(" ", r.cas)
	}
	s.writeValue(r.value)
}

func (s *session) writeNumber(prefix string, n uint64) {
	s.out = strconv.AppendUint(append(s.out, prefix...), n, 10)
}

// writeValue ends the current line and adds a value.
func (s *session) writeValue(value []byte) {
	s.out = append(append(append(s.out, "\r\n"...), value...), "\r\n"...)
}

// The modes of storing, by their letters in the M flag of ms.
const (
	modeSet     = 'S'
	modeAdd     = 'E'
	modeReplace = 'R'
	modeAppend  = 'A'
	modePrepend = 'P'
)

// set|add|replace|append|prepend <key> <flags> <expiry> <bytes>, cas <key> <flags> <expiry> <bytes> <cas>
func startStore(mode byte) func(*session, *request) {
	return func(s *session, r *request) {
		r.Mode = mode
		s.store(r)
	}
}

// newHeader returns the header of the item that r stores, with a new CAS value.
func (s *session) newHeader(r *request) header {
	if r.cas = r.NewCAS; r.cas == 0 {
		r.cas = s.cas.next(r.time)
	}
	h := header{cas: r.cas}
	if r.Has('b') {
		h.marks = markBinary
	}
	return h
}

func (r *request) extends() bool { return r.Mode == modeAppend || r.Mode == modePrepend }

// swaps reports whether the request replaces an item if that has a CAS value.
func (r *request) swaps() bool {
	return r.command.cas || r.Has('C') && r.Mode != modeAdd && !r.extends()
}

func (s *session) store(r *request) {
	o, h, t := operation{request: r, key: r.Key}, s.newHeader(r), ttlOf(r.Expiry, r.time)
	h.flags = r.Flags
	switch {
	case r.extends():
		c := scriptCall{op: "extend", header: h, value: r.Value, compare: r.CAS != 0, expected: r.CAS,
			options: string(r.Mode), number: uint64(s.grammar.MaxValue(r.Key, 0))}
		if r.Has('N') {
			c.create = ttlOf(r.Vivify, r.time)
		}
		s.queueScript(o, c)
	case r.swaps():
		c := scriptCall{op: "swap", header: h, value: r.Value, compare: true, expected: r.CAS, ttl: t}
		if r.Has('I') && r.CAS != 0 {
			c.options = "I"
		}
		s.queueScript(o, c)
	default:
		command := append(make([][]byte, 0, 6), []byte("SET"), r.Key, s.encode(h, r.Value))
		if t != noTTL {
			command = append(command, []byte(t.option), t.argument())
		}
		switch r.Mode {
		case modeAdd:
			command = append(command, []byte("NX"))
		case modeReplace:
			command = append(command, []byte("XX"))
		}
		s.queue(o, command...)
	}
}

// stored counts a storage command, and returns its reply in the text and in the meta protocol.
func (s *session) stored(o operation, r result) (text, meta string) {
	s.stats.add(cmdSet)
	switch {
	case r.status == done || r.status == created:
		if o.swaps() {
			s.stats.add(casHits)
		}
		return "STORED", "HD"
	case r.status == differs:
		if o.swaps() {
			s.stats.add(casBadval)
		}
		return "EXISTS", "EX"
	case o.swaps():
		s.stats.add(casMisses)
		return "NOT_FOUND", "NF"
	}
	return "NOT_STORED", "NS"
}

func finishStore(s *session, o operation, r result) {
	text, _ := s.stored(o, r)
	s.writeLine(text)
}

// delete <key>, md <key> <flag>*
func startDelete(s *session, r *request) {
	o := operation{request: r, key: r.Key}
	if !r.Has('C') && !r.Has('I') && !r.Has('x') {
		s.queue(o, []byte("DEL"), r.Key)
		return
	}
	c := scriptCall{op: "delete", header: s.newHeader(r), compare: r.Has('C'), expected: r.CAS, options: r.letters("Ix"), ttl: keepTTL}
	if r.Has('I') && r.Has('T') {
		c.ttl = ttlOf(r.Expiry, r.time)
	}
	s.queueScript(o, c)
}

func finishDelete(s *session, _ operation, r result) {
	s.stats.countOutcome(r.status == done, deleteHits, deleteMisses)
	s.writeFound(r, "DELETED")
}

func (s *session) writeFound(r result, line string) {
	if r.status == missing {
		line = "NOT_FOUND"
	}
	s.writeLine(line)
}

// touch <key> <expiry>
func startTouch(s *session, r *request) {
	s.queueScript(operation{request: r, key: r.Key}, scriptCall{op: "touch", ttl: ttlOf(r.Expiry, r.time)})
}

func finishTouch(s *session, _ operation, r result) {
	s.stats.countRead(true, r.status == done)
	s.writeFound(r, "TOUCHED")
}

func (r *request) decrements() bool { return r.command.decrements || r.Mode == 'D' || r.Mode == '-' }

// incr|decr <key> <delta>, ma <key> <flag>*
func startCount(s *session, r *request) {
	c := scriptCall{op: "count", header: s.newHeader(r), compare: r.CAS != 0, expected: r.CAS, number: r.Delta}
	if r.decrements() {
		c.options = "D"
	}
	if c.ttl, c.create = r.metaTTLs(); r.Has('N') {
		c.value = strconv.AppendUint(nil, r.Initial, 10)
	}
	s.queueScript(operation{request: r, key: r.Key}, c)
}

func (s *session) countArithmetic(o operation, r result) {
	switch {
	case r.status != done && r.status != missing:
	case o.decrements():
		s.stats.countOutcome(r.status == done, decrHits, decrMisses)
	default:
		s.stats.countOutcome(r.status == done, incrHits, incrMisses)
	}
}

func finishCount(s *session, o operation, r result) {
	if s.countArithmetic(o, r); r.status == notANumber {
		s.writeLine(replyNotANumber)
		return
	}
	s.writeFound(r, string(r.value))
}
