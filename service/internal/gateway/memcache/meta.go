//go:build linux

// The meta commands. Their flags take effect, and are answered, in the order of the request.

package memcache

import (
	"bytes"
	"encoding/base64"
	"strconv"
	"strings"
)

// letters returns those of the given flags that the request has.
func (r *request) letters(flags string) string {
	return strings.Map(func(letter rune) rune {
		if r.Has(byte(letter)) {
			return letter
		}
		return -1
	}, flags)
}

// metaTTLs returns what T and N make the TTL of an existing item, and of a missing one. Without N, none is created.
func (r *request) metaTTLs() (existing, create ttl) {
	existing = keepTTL
	for _, flag := range r.Words {
		switch flag[0] {
		case 'T':
			if existing = ttlOf(r.Expiry, r.time); r.Has('N') {
				create = existing
			}
		case 'N':
			create = ttlOf(r.Vivify, r.time)
		}
	}
	return existing, create
}

// writeCode starts a reply that has a value or not.
func (s *session) writeCode(withValue bool, r result) {
	if withValue {
		s.writeNumber("VA ", uint64(len(r.value)))
	} else {
		s.out = append(s.out, "HD"...)
	}
}

// writeFlags adds the flags that were requested. All replies have k and O; shown lists the others that this one has.
func (s *session) writeFlags(o operation, r result, shown string, binaryKey bool) {
	for _, flag := range o.Words {
		letter := flag[0]
		switch {
		case letter == 'T':
			r.ttl = secondsLeft(o.Expiry, o.time)
		case letter == 'N' && r.status == created:
			r.ttl = secondsLeft(o.Vivify, o.time)
		case letter == 'O':
			s.out = append(append(s.out, ' '), flag...)
		case letter == 'k' && binaryKey:
			s.out = append(base64.StdEncoding.AppendEncode(append(s.out, " k"...), o.key), " b"...)
		case letter == 'k':
			s.out = append(append(s.out, " k"...), o.key...)
		case strings.IndexByte(shown, letter) < 0:
		case letter == 'c':
			s.writeNumber(" c", r.cas)
		case letter == 'f':
			s.writeNumber(" f", uint64(r.flags))
		case letter == 'l':
			s.writeNumber(" l", uint64(r.idle))
		case letter == 's':
			s.writeNumber(" s", uint64(r.size))
		case letter == 't':
			s.out = strconv.AppendInt(append(s.out, " t"...), r.ttl, 10)
		}
	}
}

// writeStatus writes a reply that shows nothing of the item.
func (s *session) writeStatus(o operation, code string) {
	s.out = append(s.out, code...)
	s.writeFlags(o, result{}, "", o.Has('b'))
	s.writeLine("")
}

func (s *session) endReply(withValue bool, r result) {
	if withValue {
		s.writeValue(r.value)
	} else {
		s.writeLine("")
	}
}

// isPlain reports whether a key can be sent without base64.
func isPlain(key []byte) bool {
	return !bytes.ContainsFunc(key, func(c rune) bool { return c <= ' ' || c == 0x7f })
}

// mg <key> <flag>*
func startMetaGet(s *session, r *request) {
	if flags := r.letters("hu"); flags != "" { // a node records no more of a read than its time, and records every read
		s.reply(r, "CLIENT_ERROR the flag "+flags[:1]+" is not supported by a serverless cache")
		return
	}
	c := scriptCall{op: "get", options: r.letters("lv")}
	if c.ttl, c.create = r.metaTTLs(); r.Has('N') {
		c.header = s.newHeader(r)
		c.header.marks |= markWon
	}
	threshold := secondsLeft(r.Recache, r.time)
	switch {
	case threshold <= 0:
	case !r.touchesBeforeRecache():
		c.options, c.number = c.options+"r", uint64(threshold-1)*1000
	case r.Expiry != 0 && secondsLeft(r.Expiry, r.time) < threshold:
		c.options += "w"
	}
	s.queueScript(operation{request: r, key: r.Key}, c)
}

// touchesBeforeRecache reports whether R compares the TTL that T sets, and not the item's.
func (r *request) touchesBeforeRecache() bool {
	for _, flag := range r.Words {
		if flag[0] == 'T' || flag[0] == 'R' {
			return flag[0] == 'T'
		}
	}
	return false
}

func finishMetaGet(s *session, o operation, r result) {
	if r.status == missing {
		if s.stats.countRead(false, false); !o.Has('q') {
			s.writeStatus(o, "EN")
		}
		return
	}
	s.stats.countRead(o.Has('T'), true)
	if r.status == created {
		r.marks &^= markWon
	}
	unchanged := r.status != created && o.Has('C') && o.CAS == r.cas
	withValue := o.Has('v') && !unchanged
	s.writeCode(withValue, r)
	s.writeFlags(o, r, "cflst", r.marks&markBinary != 0 || !isPlain(o.key) && o.Has('b'))
	if r.marks&markWon != 0 {
		s.out = append(s.out, " Z"...)
	}
	if r.marks&markStale != 0 {
		s.out = append(s.out, " X"...)
	}
	if r.status != done {
		s.out = append(s.out, " W"...)
	}
	s.endReply(withValue, r)
}

// me <key> [b]
func startMetaDebug(s *session, r *request) {
	s.queueScript(operation{request: r, key: r.Key}, scriptCall{op: "get", options: "lp", ttl: keepTTL})
}

func finishMetaDebug(s *session, o operation, r result) {
	if r.status == missing {
		s.writeLine("EN")
		return
	}
	if s.out = append(s.out, "ME "...); r.marks&markBinary != 0 || !isPlain(o.key) {
		s.out = base64.StdEncoding.AppendEncode(s.out, o.key)
	} else {
		s.out = append(s.out, o.key...)
	}
	s.out = strconv.AppendInt(append(s.out, " exp="...), r.ttl, 10)
	s.writeNumber(" la=", uint64(r.idle))
	s.writeNumber(" cas=", r.cas)
	s.writeNumber(" size=", uint64(len(o.key)+headerSize)+uint64(r.size))
	s.writeLine("")
}

// ms <key> <bytes> <flag>*
func startMetaSet(s *session, r *request) { s.store(r) }

func finishMetaSet(s *session, o operation, r result) {
	_, code := s.stored(o, r)
	if code == "HD" && o.Has('q') {
		return
	}
	if r.cas = 0; code == "HD" {
		r.cas = o.cas
	}
	if code != "HD" || !o.extends() {
		r.size = int64(len(o.Value))
	}
	s.out = append(s.out, code...)
	s.writeFlags(o, r, "cs", o.Has('b'))
	s.writeLine("")
}

func finishMetaDelete(s *session, o operation, r result) {
	if r.status != done || !o.Has('I') {
		s.stats.countOutcome(r.status == done, deleteHits, deleteMisses)
	}
	switch {
	case r.status == missing:
		s.writeStatus(o, "NF")
	case r.status == differs:
		s.writeStatus(o, "EX")
	case !o.Has('q'):
		s.writeStatus(o, "HD")
	}
}

func finishMetaCount(s *session, o operation, r result) {
	switch s.countArithmetic(o, r); {
	case r.status == missing:
		s.writeStatus(o, "NF")
	case r.status == differs:
		s.writeStatus(o, "EX")
	case r.status == notANumber:
		s.writeLine(replyNotANumber)
	case r.status == created || !o.Has('q'):
		s.writeCode(o.Has('v'), r)
		s.writeFlags(o, r, "ct", o.Has('b'))
		s.endReply(o.Has('v'), r)
	}
}
