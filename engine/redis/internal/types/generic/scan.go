// SCAN: walking over the keys of a server, a few at each call.

package generic

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// KeyScan is what of the keys is asked for, and what was found.
type KeyScan struct {
	command.ScanOptions
	Typ  []byte // nil: every type
	Seen int
	n    int
	c    *command.Context
	mark int   // where the reply begins
	err  error // of reserving it
}

func NewKeyScan(c *command.Context) KeyScan {
	return KeyScan{ScanOptions: command.ScanOptions{Count: 10}, c: c, mark: len(c.W.Out)}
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
	if k.err == nil && k.Matches(it.Name()) && (k.Typ == nil || command.SameName(k.Typ, k.c.Server.Types.Name(it))) {
		k.n++
		k.err = k.c.Value(it.Name())
	}
}

// Reply gives the names, and where to go on.
func (k *KeyScan) Reply(cursor string) error {
	k.c.ScanAt(k.mark, k.n, cursor)
	return k.err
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
	return k.Reply(strconv.FormatUint(cursor, 10))
}
