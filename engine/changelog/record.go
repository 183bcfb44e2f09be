// Commands as bytes.

package changelog

import (
	"bytes"
	"errors"
	"strconv"
)

// AppendCommand appends a command: its words as an array of strings.
func AppendCommand(b []byte, words [][]byte) []byte {
	b = AppendCount(b, '*', len(words))
	for _, w := range words {
		b = AppendWord(b, w)
	}
	return b
}

// AppendText is AppendCommand for words that are texts.
func AppendText(b []byte, words ...string) []byte {
	b = AppendCount(b, '*', len(words))
	for _, w := range words {
		b = AppendWord(b, []byte(w))
	}
	return b
}

// AppendWord appends one of a command's words.
func AppendWord(b, w []byte) []byte {
	b = append(AppendCount(b, '$', len(w)), w...)
	return append(b, '\r', '\n')
}

// AppendCount appends a mark, '*' or '$', and the number that belongs to it, the most frequent ones without a loop.
func AppendCount(b []byte, mark byte, n int) []byte {
	if n < 10 {
		return append(b, mark, byte('0'+n), '\r', '\n')
	}
	if n < 100 {
		return append(b, mark, byte('0'+n/10), byte('0'+n%10), '\r', '\n')
	}
	b = strconv.AppendInt(append(b, mark), int64(n), 10)
	return append(b, '\r', '\n')
}

// SelectHead is what a SELECT in the stream begins with; the number of the database follows as a word.
const SelectHead = "*2\r\n$6\r\nSELECT\r\n"

// AppendSelect appends the command that chooses a database.
func AppendSelect(b []byte, db int) []byte {
	var digits [20]byte
	return AppendWord(append(b, SelectHead...), strconv.AppendInt(digits[:0], int64(db), 10))
}

// Room for what stands around words: a count is at most 22 bytes long, and a word has two more behind it.
const (
	countRoom  = 22
	wordRoom   = countRoom + 2
	selectRoom = len(SelectHead) + wordRoom + 20
)

// roomFor is how long a command is at most, with a SELECT before it.
func roomFor(words [][]byte) int {
	n := selectRoom + countRoom
	for _, w := range words {
		n += len(w) + wordRoom
	}
	return n
}

// Oversized reports whether a replica should replace its empty read buffer of so many bytes with a small one. last is
// the length of the commands that it applied last: while they are long, the buffer is worth keeping, up to a limit.
func Oversized(size, last int) bool { return size > 16<<20 || size > 1<<20 && last < size/8 }

var errNoCommand = errors.New("invalid change log record")

// CutCommand takes the command at the start of in, whose words alias that; they are appended to words. used is 0 if more has to come.
func CutCommand(in []byte, words [][]byte) (list [][]byte, used int, err error) {
	count, at, err := cutCount(in, '*')
	if at == 0 || err != nil {
		return words, 0, err
	}
	for range count {
		size, n, err := cutCount(in[at:], '$')
		if n == 0 || err != nil {
			return words, 0, err
		}
		from := at + n
		if len(in)-from < size+2 {
			return words, 0, nil
		}
		words = append(words, in[from:from+size])
		at = from + size + 2
	}
	return words, at, nil
}

// cutCount reads what AppendCount writes.
func cutCount(in []byte, mark byte) (count, used int, err error) {
	if len(in) > 0 && in[0] != mark {
		return 0, 0, errNoCommand
	}
	end := bytes.IndexByte(in[:min(len(in), countRoom)], '\n')
	switch {
	case end < 0 && len(in) >= countRoom:
		return 0, 0, errNoCommand
	case end < 0:
		return 0, 0, nil
	case end < 3:
		return 0, 0, errNoCommand
	}
	if count, err = strconv.Atoi(string(in[1 : end-1])); err != nil || count < 0 || count > 1<<30 {
		return 0, 0, errNoCommand
	}
	return count, end + 1, nil
}
