// Tests of the functions of filters.

package jsonpath

import (
	"errors"
	"sync"
	"testing"
)

var functionSelections = map[string]string{
	"$.parts[?length(@.id)==4].id": `"bolt" "Gear"`, "$.parts[?length(@.tags)>0].id": `"bolt"`, "$.parts[?length(@.size)==2].id": `"nut" "Gear"`,
	"$.n[?@==length('é😀')]": "2", "$.n[?length(@)>=0]": "", "$.n[?@==length(value($..tags[1]))]": "", "$.n[?@==length(value($..tags[0]))]": "2",

	"$.parts[?count(@.*)==5].id": `"nut"`, "$.parts[?count(@.tags[*])==0].id": `"nut" "Gear"`, "$.n[?@==count($.n[0,0,1])]": "3",
	"$.n[?@==count($.n[?@>count($.parts.*)])]": "1", "$.n[?count( @ )\n==\t1 && @<1]": "0",

	"$.parts[?value(@..w)==1].id": `"nut" "Gear"`, "$.parts[?value(@.tags[*])=='m4'].id": "",

	// A function without a result equals only another operand without one, and only numbers and strings are ordered.
	"$.parts[?length(@.price)==@.note].id": `"bolt" "nut"`, "$.parts[?length(@.price)!=@.note].id": `"Gear"`,
	"$.parts[?value(@.x)<=value(@.note)].id": `"bolt" "nut"`, "$.parts[?value(@.x)<value(@.y)].id": "",
	"$.parts[?value(@.stock)<true].id": "", "$.parts[?value(@.size)>=$.parts[1].size].id": `"nut" "Gear"`,

	"$.parts[?match(@.id,'.ut')].id": `"nut"`, "$.parts[?match(@.id,'ol')].id": "", "$.parts[?search(@.id,'ol')].id": `"bolt"`,
	"$.parts[?!search(@.id,'t$')].id": `"Gear"`, `$.parts[?match(@.id,'\\p{Lu}.*')].id`: `"Gear"`, "$.parts[?match(@.price,'5')].id": "",
	"$.parts[?match('nut',@.id)].id": `"nut"`, "$.parts[?search(@.id,@.missing)].id": "", "$.parts[?!match(@.id,1)].price": "5 20.0 32.5",
}

func TestPatterns(t *testing.T) {
	top := parseDocument(t, `["ab","a.","a\r","a\n","a\u2028","a]","abc"]`)
	for filter, want := range map[string]string{
		`match(@,'a.')`:               "\"ab\" \"a.\" \"a\u2028\" \"a]\"",
		`search(@,'^a.$')`:            "\"ab\" \"a.\" \"a\u2028\" \"a]\"",
		`@=~'^a.$' && @<'a!'`:         `"a\r"`,
		`match(@,'a\\.')`:             `"a."`,
		`match(@,'a[.b]')`:            `"ab" "a."`,
		`match(@,'a[\\].]')`:          `"a." "a]"`,
		`match(@,'[a]b.')`:            `"abc"`,
		`match(@,'a|ab|abc')`:         `"ab" "abc"`,
		`match(@,'ab.*?')`:            `"ab" "abc"`,
		`match(@,'a[].]')`:            `"a." "a]"`,
		`match(@,'a[[:digit:].]')`:    `"a."`,
		`match(@,'\\Qa.')`:            `"a."`,
		`match(@,'(?s)a.') && @<'a!'`: `"a\r" "a\n"`,
		`match(@,'a)|(b')`:            "",
		`search(@,'a\\')`:             "",
	} {
		if got, err := evaluate(t, top, "$[?"+filter+"]"); err != nil || got != want {
			t.Errorf("%s selects %s (%v), want %s", filter, got, err, want)
		}
	}
}

func TestIllTypedFunctionsAreRefused(t *testing.T) {
	for filter, offset := range map[string]int{"length(@)": 9, "!count(@)": 9, "length(@.*)==1": 7, "length()==1": 7, "length(@,@)==1": 8,
		"count(1)==1": 6, "value(count(@))==1": 6, "match(@)": 7, "match(@..a,'a')": 6, "search(@,@[0,1])": 9, "match(@,'a')==true": 12,
		"true==match(@,'a')": 6, "size(@)==1": 0} {
		var syntax *SyntaxError
		if err := new(Path).Parse([]byte("$[?" + filter + "]")); !errors.As(err, &syntax) || syntax.Offset-len("$[?") != offset {
			t.Errorf("%s: got %v, want an error at %d of the filter", filter, err, offset)
		}
	}
}

// An index evaluates the paths of its schema on every goroutine that writes a document.
func TestQueriesShareAPath(t *testing.T) {
	var p Path
	if err := p.Parse([]byte("$[?match('a',@)]")); err != nil {
		t.Fatal(err)
	}
	top := parseDocument(t, `["a","b",".","c"]`)
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			for range 200 {
				if values, err := new(Query).Select(&p, top); err != nil || len(values) != 2 {
					t.Errorf("got %d values (%v), want 2", len(values), err)
					return
				}
			}
		})
	}
	group.Wait()
}
