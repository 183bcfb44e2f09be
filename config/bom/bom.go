// Package bom reads the text files that users write, as their editors save them: see Text and ReadFile.
package bom

import (
	"bytes"
	"errors"
)

// ErrUTF16 is returned for a file in UTF-16.
var ErrUTF16 = errors.New("this is text in UTF-16; save the file as UTF-8")

var mark = []byte("\xef\xbb\xbf")

// Strip removes a leading byte order mark. The result aliases the argument.
func Strip(text []byte) ([]byte, error) {
	if isUTF16(text) {
		return nil, ErrUTF16
	}
	return bytes.TrimPrefix(text, mark), nil
}

// isUTF16 detects UTF-16 by its byte order marks, or by the zero byte in each ASCII character.
func isUTF16(text []byte) bool {
	if len(text) < 2 {
		return false
	}
	switch [2]byte(text) {
	case [2]byte{0xff, 0xfe}, [2]byte{0xfe, 0xff}:
		return true
	}
	return len(text) >= 4 && (text[0] == 0) != (text[1] == 0) && (text[0] == 0) == (text[2] == 0) && (text[1] == 0) == (text[3] == 0)
}
