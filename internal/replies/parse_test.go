// Tests of header.go and parse.go.

package replies

import (
	"bufio"
	"bytes"
	"errors"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	const in = "*3\r\n:-7\r\n$-1\r\n%1\r\n+k\r\n$2\r\n\r\n\r\n"
	r, err := Parse([]byte(in + "+next\r\n"))
	if err != nil || string(r.Raw) != in || len(r.Elements) != 3 {
		t.Fatalf("%+v, %v", r, err)
	}
	if e := r.Elements; e[0].Int != -7 || !e[1].Null || string(e[2].Elements[1].Text) != "\r\n" {
		t.Errorf("%+v", e)
	}
	for _, bad := range []string{in[:len(in)-1], "$\r\n", "$-2\r\n", "*1x\r\n", "|-1\r\n", "?1\r\n", "+\n", strings.Repeat("*1\r\n", 40) + "_\r\n"} {
		if _, err := Parse([]byte(bad)); !errors.Is(err, ErrProtocol) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

// FuzzScanner: the end of a reply does not depend on how it arrives, and agrees with Parse and Reader.
func FuzzScanner(f *testing.F) {
	for _, seed := range []string{"+OK\r\n:1\r\n", "$-1\r\n", "*2\r\n$2\r\n\r\n\r\n*-1\r\n", "%1\r\n_\r\n~1\r\n,1.5\r\n", "|1\r\n+a\r\n+b\r\n#t\r\n",
		"!6\r\nHALTED\r\n", "*1099511627776\r\n%1099511627776\r\n", "$9223372036854775807\r\n", "\n", "?1\r\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		var whole, pieces Scanner
		want, wantErr := whole.Next(in)
		var got int
		var err error
		for end := 0; end <= len(in) && got == 0 && err == nil; end++ {
			got, err = pieces.Next(in[:end])
		}
		if got != want || (err == nil) != (wantErr == nil) {
			t.Fatalf("%d (%v) in pieces, %d (%v) at once", got, err, want, wantErr)
		}
		if r, err := Parse(in); err == nil && len(r.Raw) != want {
			t.Fatalf("the parser takes %d bytes, the scanner %d", len(r.Raw), want)
		}
		source := bytes.NewReader(in)
		r := Reader{In: bufio.NewReader(source), Budget: 1 << 20, MaxDepth: maxDepth}
		if _, err := r.Next(); err == nil && wantErr == nil { // Reader also accepts lines that end without \r
			if read := len(in) - source.Len() - r.In.Buffered(); read != want {
				t.Fatalf("the reader takes %d bytes, the scanner %d", read, want)
			}
		}
	})
}

func BenchmarkScanner(b *testing.B) {
	in := []byte("*3\r\n$16\r\n0123456789abcdef\r\n+OK\r\n$100\r\n" + strings.Repeat("v", 100) + "\r\n")
	var s Scanner
	for b.Loop() {
		if n, err := s.Next(in); n != len(in) {
			b.Fatal(n, err)
		}
	}
}
