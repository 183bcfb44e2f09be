// Names that earlier releases exported, kept for the programs that use them.

package aof

import "github.com/cachesrv/cachesrv/engine/changelog"

// AppendCommand appends a command as a RESP array.
//
// Deprecated: Use changelog.AppendCommand.
func AppendCommand(b []byte, words [][]byte) []byte { return changelog.AppendCommand(b, words) }

// AppendWord appends one argument as a bulk string.
//
// Deprecated: Use changelog.AppendWord.
func AppendWord(b, w []byte) []byte { return changelog.AppendWord(b, w) }

// AppendCount appends the header of an array ('*') or a bulk string ('$').
//
// Deprecated: Use changelog.AppendCount.
func AppendCount(b []byte, mark byte, n int) []byte { return changelog.AppendCount(b, mark, n) }
