// Tests of the option scanner.

package command

import (
	"errors"
	"testing"
)

func TestScanner(t *testing.T) {
	words := func(list ...string) (out [][]byte) {
		for _, w := range list {
			out = append(out, []byte(w))
		}
		return out
	}
	s := Scanner{Args: words("NX", "Count", "5", "count")}
	if s.Word("xx") || !s.Word("nx") {
		t.Error("word")
	}
	if v, ok := s.Option("count"); !ok || s.Integer(v, ErrNotInt) != 5 {
		t.Error("option")
	}
	if _, ok := s.Option("count"); ok || !s.More() {
		t.Error("an option without a value was taken")
	}
	s.Integer([]byte("x"), ErrNotInt)
	s.Fail(ErrSyntax)
	if !errors.Is(s.Err, ErrNotInt) || s.More() || s.Word("count") {
		t.Errorf("the first error latches: %v", s.Err)
	}
}
