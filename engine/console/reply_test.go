package console

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
)

func readAll(t testing.TB, in string) (list []reply, err error) {
	t.Helper()
	r := newReplyReader(bufio.NewReaderSize(strings.NewReader(in), 16))
	for {
		v, err := r.Next()
		if err != nil {
			return list, err
		}
		list = append(list, v)
	}
}

func TestReplies(t *testing.T) {
	for in, want := range map[string]string{
		"+OK\r\n": "OK", "-ERR no\r\n": "(error) ERR no", ":12\r\n": "(integer) 12", "$-1\r\n": "(nil)", "_\r\n": "(nil)", "*-1\r\n": "(nil)", "*0\r\n": "(empty)", "#t\r\n": "(true)", ",1.5\r\n": "(double) 1.5",
		"$3\r\na\x00\"\r\n": `"a\x00\""`, "=8\r\ntxt:a\nb\n\r\n": "a\nb\n",
		"*2\r\n$1\r\na\r\n*2\r\n:1\r\n:2\r\n": "1) \"a\"\n2) 1) (integer) 1\n   2) (integer) 2",
		"%1\r\n+k\r\n*1\r\n:1\r\n":            "1) k => 1) (integer) 1",
		"|1\r\n+ttl\r\n:1\r\n+OK\r\n":         "OK",
	} {
		list, _ := readAll(t, in)
		if len(list) != 1 || formatReply(list[0]) != want {
			t.Errorf("%q: %v, want %q", in, list, want)
		}
	}
	for _, in := range []string{"\r\n", "$x\r\n", "$5000000\r\n", "$9999999999\r\n", "*9999999999\r\n:1\r\n", strings.Repeat("*1\r\n", 100) + ":1\r\n"} {
		if list, err := readAll(t, in); err == nil || len(list) > 0 {
			t.Errorf("%.20q is read as %v", in, list)
		}
	}
}

// TestManyLongReplies: many commands on one page take no more memory than one does.
func TestManyLongReplies(t *testing.T) {
	ours, theirs := net.Pipe()
	defer theirs.Close()
	go func() {
		in := bufio.NewReader(theirs)
		for range 9 {
			_, _ = in.ReadString('\n')
		}
		_, _ = fmt.Fprint(theirs, strings.Repeat(fmt.Sprintf("$%d\r\n%s\r\n", 1<<20, strings.Repeat("x", 1<<20)), 9))
	}()
	s := newRedis(ours, func() bool { return true })
	defer s.close()
	if text := s.run(strings.Repeat("GET long\n", 9)); len(text) > 2*maxReply || !strings.HasSuffix(text, errTooLong.Error()) {
		t.Errorf("%d bytes are shown, at the end %q", len(text), text[max(0, len(text)-100):])
	}
}

func FuzzReplies(f *testing.F) {
	for _, seed := range []string{"*2\r\n$1\r\na\r\n%1\r\n+k\r\n:1\r\n", "$-1\r\n", "=8\r\ntxt:a\nb\n\r\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, in string) {
		list, _ := readAll(t, in)
		for _, v := range list {
			_, _ = formatReply(v), pairsOf(v)
		}
	})
}

func TestTopReport(t *testing.T) {
	got := sectionsOf([]string{
		"before any section", "# prefixes: all 3 keys", "bytes=2048 keys=12345 share=81.2% error=0.0% db=0 prefix=a b=<c>:*", "",
		"# types: all", "bytes=10 keys=1 share=1% type=string", "# other: new", "nonsense",
	})
	if len(got) != 3 || got[0].Title != "Memory by prefix" || got[0].About != "all 3 keys" || len(got[2].Rows) != 0 {
		t.Fatalf("%+v", got)
	}
	if cells := strings.Join(got[0].Rows[0].Cells, "|"); cells != "a b=<c>:*|2 KB|12,345|81.2%|0.0%|0" {
		t.Errorf("cells %q", cells)
	}
	if heads := strings.Join(got[1].Columns, " "); heads != "@Type #Bytes #Keys #Share" {
		t.Errorf("columns %q", heads)
	}
}

func TestQuote(t *testing.T) {
	for in, want := range map[string]string{"plain": "plain", "grüße 字": "grüße 字", "two\nlines": "two\nlines", "\x00\"'": `\x00"'`, "\xff": `\xff`} {
		if got := quote(in); got != want {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
	if got := short(strings.Repeat("ü", 300)); !strings.HasPrefix(got, strings.Repeat("ü", 250)+"…") || !strings.HasSuffix(got, "(600 bytes)") {
		t.Errorf("cut to %q", got)
	}
}
