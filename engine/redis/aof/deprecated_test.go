// The names of earlier releases still work.

package aof

import "testing"

func TestDeprecatedAppend(t *testing.T) {
	got := AppendCommand(AppendWord(AppendCount(nil, '*', 1), []byte("PING")), [][]byte{[]byte("GET"), []byte("k")})
	if want := "*1\r\n$4\r\nPING\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
