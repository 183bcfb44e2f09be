// Tests of the Parser. The gateway's Memcached front end compares its replies with the engine's.

package memcached

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// parseAll describes the requests in input, which arrives in pieces of a length.
func parseAll(g *Grammar, input string, piece int) (requests []string, err error) {
	p := g.NewParser()
	var in []byte
	for len(input) > 0 {
		n := min(piece, len(input))
		in, input = append(in, input[:n]...), input[n:]
		for len(in) > 0 {
			var r Request
			taken, ok, err := p.Next(in, &r)
			if err != nil {
				return requests, err
			}
			if taken == 0 {
				break
			}
			if in = in[taken:]; ok {
				requests = append(requests, fmt.Sprintf("%s|%s|%s|%s|%s|%d %d %d %d %t", r.Name, r.Error, r.Key, r.Words, r.Value,
					r.Flags, r.Expiry, r.CAS, r.Delta, r.NoReply))
			}
		}
	}
	return requests, nil
}

func TestParser(t *testing.T) {
	g := NewGrammar(100)
	for input, want := range map[string][]string{
		"cas k 1 2 3 4 noreply\r\na\nb\r\nincr k 5\n":  {"cas||k|[]|a\nb|1 2 4 0 true", "incr||k|[]||0 0 0 5 false"},
		"gat 4294967295 a  b\r\n":                      {"gat|||[a b]||0 -1 0 0 false"},
		"ms aw== 1 b T5 F6\r\nx\r\nmg k\r\n":           {"ms||k|[b T5 F6]|x|6 5 0 1 false", "mg||k|[]||0 0 0 1 false"},
		"flush_all 9\r\nconfig get cluster\r\nx\r\n":   {"flush_all|||[]||0 9 0 0 false", "config get|||[cluster]||0 0 0 0 false", "|ERROR||[]||0 0 0 0 false"},
		"config set cluster 0 2\r\nmn\r\n":             {"config set|||[]|mn|0 0 0 0 false"},
		"set k 0 0 1\r\nlong\r\nquit\r\n":              {"set|" + replyBadChunk + "|k|[]|l|0 0 0 0 false", "quit|||[]||0 0 0 0 false"},
		"get a " + strings.Repeat("k", 251) + " b\r\n": {"get|" + replyBadFormat + "||[]||0 0 0 0 false"},

		"set k 0 0 99\r\n" + strings.Repeat("mn\n", 33) + "\r\nquit\r\n": {"set|" + replyTooLarge + "|k|[]||0 0 0 0 false", "quit|||[]||0 0 0 0 false"},
	} {
		if got, err := parseAll(g, input, 1); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q:\n got %q, %v\nwant %q", input, got, err, want)
		}
	}
	for input, want := range map[string]error{
		"GET / HTTP/1.1\r\n":                               ErrHTTP,
		"set " + strings.Repeat("k", maxLine):              ErrLineTooLong,
		"gats 0" + strings.Repeat(" k", maxLine) + "\r\n":  nil,
		"get" + strings.Repeat(" k", maxRetrievalLine/2+1): ErrLineTooLong,
	} {
		if _, err := parseAll(g, input, 1<<16); !errors.Is(err, want) {
			t.Errorf("%.20q: got %v, want %v", input, err, want)
		}
	}
}

// The requests do not depend on how the input is split.
func FuzzParser(f *testing.F) {
	for _, c := range Usage() {
		f.Add(c.Name+" k 1 2 3\r\nabc\r\n"+c.Name+" aw== 2 b T1 q\r\nab\r\n"+c.Name+" noreply\n", uint8(0))
	}
	g := NewGrammar(100)
	f.Fuzz(func(t *testing.T, input string, piece uint8) {
		whole, wholeErr := parseAll(g, input, len(input))
		split, splitErr := parseAll(g, input, int(piece)+1)
		if !slices.Equal(whole, split) || !errors.Is(splitErr, wholeErr) {
			t.Errorf("at once: %q, %v\nin pieces: %q, %v", whole, wholeErr, split, splitErr)
		}
	})
}
