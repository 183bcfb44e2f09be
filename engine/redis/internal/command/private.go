// Private records: changes of metadata that only cachesrv has, in a form that other servers ignore.

package command

import "bytes"

const (
	privateCarrier = "EXISTS"
	privatePrefix  = "cachesrv|"
)

// Private returns the journal record of a subcommand of CACHESRV, with the arguments at their usual positions.
//
// All replicas share one stream. Redis and Valkey abort a transaction that has an unknown command, and refuse such an
// AOF, so the record has the form of an EXISTS, which changes nothing there and is never recorded otherwise.
func Private(sub string, args ...[]byte) [][]byte {
	return append(append(make([][]byte, 0, 2+len(args)), []byte(privateCarrier), []byte(privatePrefix+sub)), args...)
}

// IsPrivate reports whether Private has made a record.
func IsPrivate(words [][]byte) bool {
	return string(words[0]) == privateCarrier && len(words) >= 2 && bytes.HasPrefix(words[1], []byte(privatePrefix))
}

// private returns the row of a record that Private has made, or nil.
func (t *Table) private(words [][]byte) *Row {
	if !IsPrivate(words) {
		return nil
	}
	if parent := t.Original("cachesrv"); parent != nil {
		return parent.Sub(words[1][len(privatePrefix):])
	}
	return nil
}
