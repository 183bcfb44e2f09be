// Tests of the parser and the printer.

package jsondoc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

func mustParse(t testing.TB, text string) Value {
	t.Helper()
	v, err := new(Parser).Parse([]byte(text))
	if err != nil {
		t.Fatalf("%.100s: %v", text, err)
	}
	return v
}

func textOf(v Value) string { return string(AppendText(nil, v)) }

// normalized maps texts to how they are printed; an empty result means unchanged.
var normalized = map[string]string{
	`null`: "", `true`: "", `false`: "", `[]`: "", `{}`: "", `""`: "", `[[],{},[{}]]`: "", `{"":",","b":[","]}`: "",
	" [ 1 ,\t{ \"a\" :\r\n2 } ] ": `[1,{"a":2}]`,

	`[0,63,64,127,128,-1,-128,-129,9007199254740993]`:                    "",
	`[9223372036854775807,-9223372036854775808,18446744073709551615]`:    "",
	`[18446744073709551616,-9223372036854775809]`:                        `[1.8446744073709552e19,-9.223372036854776e18]`,
	`[0.0,-0.0,1.0,19.99,-0.5,0.00001,0.30000000000000004,5e-324,1e308]`: "",
	`[-0,0.10,100.000,1e2,1E+16,1e15,0.000001,1.5e-7,1e-999]`:            `[-0.0,0.1,100.0,100.0,1e16,1000000000000000.0,1e-6,1.5e-7,0.0]`,

	`"é€😀"`: "", `"\"\\\b\f\n\r\t\u0000\u001f"`: "", `"\/\u00e9\u0041\uD83D\ude00\u0022"`: `"/éA😀\""`,
	`{"a":1,"b":2,"\u0061":{"c":3,"c":4}}`: `{"a":{"c":4},"b":2}`,
}

func TestParseAndPrint(t *testing.T) {
	for text, want := range normalized {
		if want == "" {
			want = text
		}
		if got := textOf(mustParse(t, text)); got != want {
			t.Errorf("%s is printed as %s, want %s", text, got, want)
		}
	}
}

func TestSyntaxErrors(t *testing.T) {
	for text, want := range map[string]string{
		``:               "unexpected end of input at line 1 column 1",
		`"abc`:           "unexpected end of input at line 1 column 5",
		"[1,\n 2,]":      "expected value at line 2 column 4",
		`[1 2]`:          "expected `,` or `]` at line 1 column 4",
		`{"a" 1}`:        "expected `:` at line 1 column 6",
		`{"a":1,}`:       "key must be a string at line 1 column 8",
		`{"a":1]`:        "expected `,` or `}` at line 1 column 7",
		`nul`:            "expected value at line 1 column 1",
		`1 2`:            "trailing characters at line 1 column 3",
		`[01]`:           "invalid number at line 1 column 2",
		`[1.]`:           "invalid number at line 1 column 4",
		`1e999`:          "number out of range at line 1 column 1",
		`"\x"`:           "invalid escape at line 1 column 3",
		`"\ud800\u0041"`: "unpaired surrogate in hex escape at line 1 column 3",
		"\"a\tb\"":       "control character in a string at line 1 column 3",
		"\"a\xffb\"":     "invalid UTF-8 at line 1 column 3",
	} {
		if _, err := new(Parser).Parse([]byte(text)); err == nil || err.Error() != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestLenientKeepsInvalidUTF8(t *testing.T) {
	p := Parser{Lenient: true}
	v, err := p.Parse([]byte("\"\xff\\udc00\""))
	if err != nil || string(v.Str()) != "\xff\xed\xb0\x80" {
		t.Fatalf("got %v, %v", v, err)
	}
}

func nested(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }

func TestDepthLimit(t *testing.T) {
	if got := mustParse(t, nested(MaxDepth)).Depth(); got != MaxDepth {
		t.Errorf("depth %d", got)
	}
	for _, text := range []string{nested(MaxDepth + 1), strings.Repeat(`{"a":`, 1<<16)} {
		if _, err := new(Parser).Parse([]byte(text)); !errors.Is(err, ErrTooDeep) {
			t.Errorf("got %v", err)
		}
	}
}

func TestDuplicatesInLargeObject(t *testing.T) {
	var members []string
	for i := range 100 {
		members = append(members, fmt.Sprintf(`"k%d":%d`, i, i))
	}
	got := textOf(mustParse(t, "{"+strings.Join(members, ",")+`,"k7":null}`))
	if members[7] = `"k7":null`; got != "{"+strings.Join(members, ",")+"}" {
		t.Error(got)
	}
}

// Decimals have their own encoding, which must agree with the double that the text denotes.
func TestNumbersSurvive(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		n := int64(rng.Uint64()) >> rng.IntN(64)
		if got, ok := mustParse(t, strconv.FormatInt(n, 10)).Int(); !ok || got != n {
			t.Fatalf("%d became %d", n, got)
		}
		double := math.Float64frombits(rng.Uint64() &^ (1 << 52)) // finite
		decimal := strconv.FormatFloat(float64(n)/math.Pow10(rng.IntN(22)), 'f', 1+rng.IntN(17), 64)
		for _, text := range []string{strconv.FormatFloat(double, 'e', -1, 64), decimal} {
			want, err := strconv.ParseFloat(text, 64)
			v := mustParse(t, text)
			if err != nil || math.Float64bits(v.Float()) != math.Float64bits(want) || textOf(v) != string(AppendFloat(nil, want)) {
				t.Fatalf("%s became %v, printed as %s", text, v.Float(), textOf(v))
			}
			if again := mustParse(t, textOf(v)); again.Kind() != Float || again.Float() != want {
				t.Fatalf("%s is printed as %s", text, textOf(v))
			}
		}
	}
}

func TestPrinter(t *testing.T) {
	v := mustParse(t, `{"a":[1,[]],"b":{}}`)
	p := Printer{Indent: []byte("--"), Newline: []byte("|"), Space: []byte("_"), Limit: 100}
	if p.Value(v); string(p.Out) != `{|--"a":_[|----1,|----[]|--],|--"b":_{}|}` || p.Truncated {
		t.Errorf("got %s", p.Out)
	}
	p = Printer{Indent: make([]byte, 60), Limit: 100}
	if p.Value(v); !p.Truncated || len(p.Out) > 100 {
		t.Errorf("printed %d bytes", len(p.Out))
	}
}

// FuzzParse compares the parser with encoding/json, and checks that printing loses nothing.
func FuzzParse(f *testing.F) {
	for text := range normalized {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		p := Parser{Lenient: true}
		v, err := p.Parse(text)
		var want, got any
		wantErr := json.Unmarshal(text, &want)
		if err != nil {
			if wantErr == nil && !errors.Is(err, ErrTooDeep) {
				t.Fatalf("refused valid text: %v", err)
			}
			return
		}
		if wantErr != nil {
			t.Fatalf("accepted invalid text: %v", wantErr)
		}
		printed := AppendText(nil, v)
		again, err := (&Parser{Lenient: true}).Parse(printed)
		if err != nil || !Equal(v, again, true) || !bytes.Equal(AppendText(nil, again), printed) {
			t.Fatalf("%s does not parse to the same value: %v", printed, err)
		}
		if _, err := new(Parser).Parse(text); err != nil {
			return // encoding/json replaces what is not Unicode
		}
		if err := json.Unmarshal(printed, &got); err != nil || !utf8.Valid(printed) || !reflect.DeepEqual(got, want) {
			t.Fatalf("printed as %s: %v", printed, err)
		}
	})
}
