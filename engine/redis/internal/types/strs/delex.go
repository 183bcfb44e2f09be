// DELEX and DIGEST, and the conditions on a value that SET has too.

package strs

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"

	"github.com/zeebo/xxh3"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// valueCondition is IFEQ or IFNE with a value to compare, or IFDEQ or IFDNE with a digest. A missing key has no value,
// so it always differs.
type valueCondition struct {
	given, differs, digest bool
	operand                []byte
}

var valueConditions = [...]struct {
	word            string
	differs, digest bool
}{{word: "ifeq"}, {word: "ifne", differs: true}, {word: "ifdeq", digest: true}, {word: "ifdne", differs: true, digest: true}}

// option parses one condition with its operand.
func (v *valueCondition) option(s *command.Scanner) bool {
	for _, k := range &valueConditions {
		if operand, ok := s.Option(k.word); ok {
			*v = valueCondition{true, k.differs, k.digest, operand}
			if v.digest && len(operand) != digestLetters {
				s.Fail(command.ReplyError("ERR must be exactly 16 hexadecimal characters"))
			}
			return true
		}
	}
	return false
}

// met evaluates the condition. The item is a string or missing.
func (v *valueCondition) met(it core.Item) bool {
	switch {
	case !it.Ok():
		return v.differs
	case v.digest:
		sum := digestOf(it.Value())
		return bytes.EqualFold(sum[:], v.operand) != v.differs
	}
	return bytes.Equal(it.Value(), v.operand) != v.differs
}

const digestLetters = 16

// digestOf is a value's XXH3 in hexadecimal digits.
func digestOf(value []byte) (b [digestLetters]byte) {
	var sum [digestLetters / 2]byte
	binary.BigEndian.PutUint64(sum[:], xxh3.Hash(value))
	hex.Encode(b[:], sum[:])
	return b
}

// DIGEST key
func cmdDIGEST(c *command.Context) error {
	it, err := ReadString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() {
		c.Null()
		return nil
	}
	sum := digestOf(it.Value())
	c.Bulk(sum[:])
	return nil
}

// DELEX key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest]
func cmdDELEX(c *command.Context) error {
	if len(c.Args) != 2 && len(c.Args) != 4 {
		return command.ErrArity(c.Cmd)
	}
	it := c.Tx.Read(c.DB, c.Keys[0])
	var v valueCondition
	if s := (command.Scanner{Args: c.Args[2:]}); it.Ok() && s.More() {
		switch {
		case it.Type() != core.String:
			return command.ReplyError("ERR Key should be of string type if conditions are specified")
		case !v.option(&s):
			return command.ReplyError("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
		case s.Err != nil:
			return s.Err
		}
	}
	if !it.Ok() || v.given && !v.met(it) {
		c.Flag(false)
		return nil
	}
	c.DeleteFirst()
	c.Flag(true)
	return nil
}
