// Records and annotations as bytes.

package aof

import (
	"bytes"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

// A bare mark before the SELECT that begins a group says that the group is ours: Redis writes one, without it, where it goes on in a file.
const mark = "#\r\n"

var selectHead = []byte(changelog.SelectHead)

// AppendTime appends the annotation of a time, in Unix seconds.
func AppendTime(b []byte, seconds int64) []byte {
	b = strconv.AppendInt(append(b, timeMark...), seconds, 10)
	return append(b, '\r', '\n')
}

// The beginnings of annotations.
const (
	timeMark = "#TS:"
	sumMark  = "#CRC:"
)

// An annotation stands for bytes of the stream that change no data, and says how many those are.
const gapMark = "#GAP:"

func appendGap(b []byte, n uint64) []byte {
	return append(strconv.AppendUint(append(b, gapMark...), n, 10), "\r\n"...)
}

// parseGap reads such a line with its end; 0: it is another one.
func parseGap(line []byte) uint64 {
	if text, ok := bytes.CutPrefix(line, []byte(gapMark)); ok {
		n, _ := digitsOf(text)
		return uint64(n)
	}
	if len(line) > 0 && line[0] == '\n' {
		return uint64(len(line))
	}
	return 0
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sum is a checksum of what has been written since the last one.
type sum struct {
	crc uint32
	n   int64
}

func (s *sum) add(b []byte) {
	s.crc = crc32.Update(s.crc, castagnoli, b)
	s.n += int64(len(b))
}

const hexDigits = "0123456789abcdef"

// appendSum appends the annotation that ends a group; synced below 0 is left out.
func appendSum(b []byte, s sum, synced int64) []byte {
	b = append(b, sumMark...)
	for shift := 28; shift >= 0; shift -= 4 {
		b = append(b, hexDigits[s.crc>>shift&15])
	}
	b = strconv.AppendInt(append(b, ' '), s.n, 10)
	if synced >= 0 {
		b = strconv.AppendInt(append(b, ' '), synced, 10)
	}
	return append(b, '\r', '\n')
}

// parseSum reads such a line, without its end.
func parseSum(line []byte) (s sum, synced int64, ok bool) {
	const digits = len(sumMark) + 8
	if len(line) < digits+2 || string(line[:len(sumMark)]) != sumMark || line[digits] != ' ' {
		return s, 0, false
	}
	for _, c := range line[len(sumMark):digits] {
		d := strings.IndexByte(hexDigits, c)
		if d < 0 {
			return s, 0, false
		}
		s.crc = s.crc<<4 | uint32(d)
	}
	rest := line[digits+1:]
	n, used := digitsOf(rest)
	if s.n = n; used == 0 || used == len(rest) {
		return s, -1, used > 0
	}
	if rest[used] != ' ' {
		return s, 0, false
	}
	rest = rest[used+1:]
	synced, used = digitsOf(rest)
	return s, synced, used > 0 && used == len(rest)
}

// digitsOf reads a number of at most 18 digits.
func digitsOf(b []byte) (n int64, used int) {
	for used < len(b) && used < 18 && b[used] >= '0' && b[used] <= '9' {
		n = n*10 + int64(b[used]-'0')
		used++
	}
	return n, used
}
