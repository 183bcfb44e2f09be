// Tests of reader.go.

package replies

import (
	"bufio"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
)

// readerOf has the smallest buffer, so that lines and strings span several reads.
func readerOf(in string) *Reader {
	return &Reader{In: bufio.NewReaderSize(strings.NewReader(in), 16), Budget: 4096, MaxDepth: 32}
}

func TestValidReplies(t *testing.T) {
	long := strings.Repeat("x", 50)
	for in, want := range map[string]Value{
		"+" + long + "\r\n":          {Kind: '+', Text: long},
		"$50\r\n" + long + "\r\n":    {Kind: '$', Text: long},
		"$0\r\n\r\n":                 {Kind: '$'},
		"$-1\r\n":                    {Kind: '$', Null: true},
		"_\r\n":                      {Kind: '_', Null: true},
		":-9000000000\r\n":           {Kind: ':', Text: "-9000000000"},
		"=6\r\ntxt:\r\n\r\n":         {Kind: '=', Text: "\r\n"},
		"%1\r\n+k\r\n#t\r\n":         {Kind: '%', List: []Value{{Kind: '+', Text: "k"}, {Kind: '#', Text: "t"}}},
		"|1\r\n+k\r\n:1\r\n,1.5\r\n": {Kind: ',', Text: "1.5"},
		"*1\r\n~1\r\n!3\r\nERR\r\n":  {Kind: '*', List: []Value{{Kind: '~', List: []Value{{Kind: '!', Text: "ERR"}}}}},
	} {
		r := readerOf(in)
		if got, err := r.Next(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v", in, got, err)
		}
		if _, err := r.Next(); !errors.Is(err, io.EOF) {
			t.Errorf("after %q: %v", in, err)
		}
	}
}

func TestInvalidReplies(t *testing.T) {
	for in, want := range map[string]error{
		"\r\n":                                  ErrProtocol,
		"STORED\r\n":                            ErrProtocol,
		"?1\r\n":                                ErrProtocol,
		":x\r\n":                                ErrProtocol,
		"$1\r\nabc\r\n":                         ErrProtocol,
		"%9000000000000000000\r\n":              ErrProtocol,
		strings.Repeat("*1\r\n", 40):            ErrProtocol,
		strings.Repeat("|0\r\n", 40):            ErrProtocol,
		"$5000\r\n":                             ErrTooLong,
		strings.Repeat("+", 5000):               ErrTooLong,
		"*99\r\n" + strings.Repeat("_\r\n", 99): ErrTooLong,
		"$5\r\nabc":                             io.ErrUnexpectedEOF,
	} {
		if got, err := readerOf(in).Next(); !errors.Is(err, want) {
			t.Errorf("%.20q: %+v, %v; want %v", in, got, err, want)
		}
	}
	r := readerOf("%1\r\n")
	r.RESP2 = true
	if _, err := r.Next(); !errors.Is(err, ErrProtocol) {
		t.Errorf("a map in RESP2: %v", err)
	}
}

// FuzzReader checks that the result does not depend on how the input is split into reads.
func FuzzReader(f *testing.F) {
	f.Add("*2\r\n$20\r\n01234567890123456789\r\n%1\r\n+k\r\n:1\r\n")
	f.Add("|1\r\n+k\r\n_\r\n=5\r\ntxt:a\r\n")
	f.Fuzz(func(t *testing.T, in string) {
		whole := Reader{In: bufio.NewReaderSize(strings.NewReader(in), len(in)+16), Budget: 4096, MaxDepth: 32}
		want, wantErr := whole.Next()
		if got, err := readerOf(in).Next(); !errors.Is(err, wantErr) || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v, %v in pieces; %+v, %v at once", got, err, want, wantErr)
		}
	})
}
