//go:build linux

package gateway

import (
	"bytes"
	"crypto/sha1"
	"fmt"
	"testing"
)

func TestSentScriptsAreBoundedAcrossConnections(t *testing.T) {
	const size = 64 << 10
	script := func(client, i int) []byte {
		return append(fmt.Appendf(nil, "%08d%08d", client, i), bytes.Repeat([]byte{' '}, size-16)...)
	}
	var bodies scriptBodies
	modest, floods := new(sentScripts), make([]sentScripts, 16)
	for i := range 8 {
		modest.add(&bodies, script(99, i))
	}
	for c := range floods {
		for i := range maxSentBytes / size {
			floods[c].add(&bodies, script(c, i))
		}
	}
	if most := maxSentBytes + len(floods)*assuredBytes; bodies.bytes > most {
		t.Errorf("the gateway keeps %d bytes, more than %d", bodies.bytes, most)
	}
	modest.add(&bodies, script(99, 8))
	if modest.evicted || modest.find(sha1.Sum(script(99, 0))) == nil {
		t.Error("the scripts of other connections have displaced one of a modest client")
	}

	floods[0].clear()
	before := bodies.bytes
	if floods[0].add(&bodies, script(99, 0)); bodies.bytes != before {
		t.Error("a script that two connections have sent is kept twice")
	}
	modest.expire(1)
	for c := range floods {
		floods[c].clear()
	}
	if bodies.bytes != 0 || len(bodies.byText) != 0 {
		t.Errorf("%d bytes are left without any connection", bodies.bytes)
	}
}
