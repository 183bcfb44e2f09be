// SCAN: walking over the keys of a server, a few at each call.

package generic

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// KeyScan is what of the keys is asked for, and what was found.
type KeyScan struct {
	command.ScanOptions
	Typ   []byte // nil: every type
	Seen  int
	n     int
	types *command.Types
	names []byte // as replied
}

func NewKeyScan(c *command.Context) KeyScan {
	return KeyScan{ScanOptions: command.ScanOptions{Count: 10}, types: c.Server.Types, names: c.W.Scratch[:0]}
}

// Option takes one of the options that both commands have.
func (k *KeyScan) Option(s *command.Scanner) bool {
	if k.ScanOptions.Option(s) {
		return true
	}
	v, ok := s.Option("type")
	if ok {
		k.Typ = v
	}
	return ok
}

// Visit takes a key that the walk has come to.
func (k *KeyScan) Visit(it core.Item) {
	k.Seen++
	if k.Matches(it.Name()) && (k.Typ == nil || command.SameName(k.Typ, k.types.Name(it))) {
		k.n++
		k.names = resp.AppendBulk(k.names, it.Name())
	}
}

// Reply gives the names, and where to go on.
func (k *KeyScan) Reply(c *command.Context, cursor string) {
	c.Array(2)
	c.BulkString(cursor)
	c.Array(k.n)
	c.W.Out = append(c.W.Out, k.names...)
	c.KeepScratch(k.names)
}

// SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
func cmdSCAN(c *command.Context) error {
	cursor, ok := command.ScanCursor(c.Args[1])
	if !ok {
		return command.ErrCursor
	}
	k, s := NewKeyScan(c), command.Scanner{Args: c.Args[2:]}
	for s.More() {
		if !k.Option(&s) {
			s.Fail(command.ErrSyntax)
		}
	}
	if s.Err != nil {
		return s.Err
	}
	cursor = c.Tx.Scan(c.DB, cursor, k.Count, k.Visit)
	k.Reply(c, strconv.FormatUint(cursor, 10))
	return nil
}
