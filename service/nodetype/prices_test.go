// Price tables as spreadsheets save them. The prices are made up.

package nodetype

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"
	"unicode/utf16"
)

func inUTF16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

const (
	plainTable = "item,price,engine,term,upfront\ncache.a,0.125\ncache.a,0.1,valkey\nbackup,1.5\ncache.a,0.05,redis,3,1234.5\n"
	tabTable   = "Item\tPrice\tEngine\tTerm\tUpfront\r\ncache.a\t0,125\t\t\t\r\ncache.a\t0,1\tValkey\t\t\r\nbackup\t1,5\t\t\t\r\ncache.a\t5,00E-02\tredis\t3 years\t1\u202f234,5\r\n"
	euroTable  = "Item;Price;Engine;Term;Upfront;Note\r\ncache.a;0,125 €;;;;\"a \"\"note\"\";\r\nin two lines\"\r\n;;;;;\r\ncache.a;0,10\u00a0€;valkey;;;\r\nBackup;1,500 €;;;;\r\ncache.a;0,05 €;redis;3;1.234,50 €;\r\n"
)

func TestSpreadsheetFormats(t *testing.T) {
	for name, c := range map[string]struct{ text, currency string }{
		"plain":              {plainTable, ""},
		"CR and comments":    {"# from finance\r" + strings.ReplaceAll(plainTable, "\n", "\r"), ""},
		"BOM and semicolons": {"\ufeff" + euroTable, "€"},
		"sep line":           {"sep=;\r\n" + euroTable, "€"},
		"Windows-1252":       {strings.NewReplacer("€", "\x80", "\u00a0", "\xa0").Replace(euroTable), "€"},
		"UTF-16LE":           {inUTF16(binary.LittleEndian, "\ufeff"+tabTable), ""},
		"UTF-16BE":           {inUTF16(binary.BigEndian, "\ufeff"+euroTable), "€"},
		"UTF-16 without BOM": {inUTF16(binary.LittleEndian, tabTable), ""},
		"quoted commas":      {`"item","price","engine","term","upfront"` + "\n" + `"cache.a","0,125"` + "\ncache.a,\"0,1\",valkey\nbackup,\"1,5\"\ncache.a,\"0,05\",redis,3,\"1.234,5\"", ""},
		"dollars":            {"term, upfront, item, price, engine, currency\n,,cache.a,$0.125,,USD\n,,cache.a,$.1,valkey,\n,,backup,$1.500,,usd\n3,\"$1,234.50\",cache.a,$0.05,redis,\n", "USD"},
	} {
		p, err := parsePrices([]byte(c.text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		redis, _ := p.Rate("cache.a", "redis")
		valkey, _ := p.Rate("cache.a", "valkey")
		backup, _ := p.Rate(BackupItem, "redis")
		_, known := p.Rate("cache.b", "redis")
		if got := fmt.Sprint(redis, valkey, backup, known, p.Offerings); got != "0.125 0.1 1.5 false [{cache.a redis 3 1234.5 0.05}]" || p.Currency != c.currency {
			t.Errorf("%s: %s in %q", name, got, p.Currency)
		}
	}
}

func TestOfferingsForEachEngine(t *testing.T) {
	p, err := parsePrices([]byte("item;price;engine;term;upfront\na;;;1;1.200\na;;valkey;1;600\na;0,5;memcached;1;\n"))
	if got := fmt.Sprint(p, err); !strings.Contains(got, "[{a redis 1 1200 0} {a memcached 1 1200 0} {a valkey 1 600 0} {a memcached 1 0 0.5}]") {
		t.Error(got)
	}
}

func TestBadPriceTables(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "must name the columns",
		"cache.a,1\n":                           "must name the columns",
		"PK\x03\x04":                            "workbook",
		"\xff\xfei":                             "middle of a character",
		"item,price\n":                          "no prices",
		"item,price,Price\n":                    "two columns",
		"item,price\na,0,125\n":                 `line 2: "125" is in a column without a name`,
		"item;price\n\na;1,250\n":               `line 3: price: "1,250" is ambiguous`,
		"item;price\na;0,5\nb;0.5\nc;1.250":     "line 4",
		"item,price\na,\n":                      "not an amount",
		"item,price\na,-1\n":                    "not an amount",
		"item,price\na,NaN\n":                   "not an amount",
		"item,price\na,1.2.3\n":                 "not an amount",
		"item,price\na,1 2\n":                   "not an amount",
		"item,price\na,5%\n":                    "not an amount",
		"item,price\na,\"1\n":                   "line 2",
		"item,price\na,1\nA,2\n":                "line 3: a already has a price",
		"item,price\na,$1\nb,2€\n":              "mixes the currencies",
		"item,price,currency\na,1,USD\nb,2,EUR": "mixes the currencies",
		"item,price,engine\na,1,mysql":          "the engine must be",
		"item,price,term\na,1,2":                "1 or 3 years",
		"item,price,upfront\na,1,2":             "needs a term",
	} {
		if p, err := parsePrices([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, %v", text, p, err)
		}
	}
}

func FuzzPrices(f *testing.F) {
	for _, text := range []string{plainTable, tabTable, euroTable, inUTF16(binary.BigEndian, plainTable)} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := parsePrices(text)
		if err != nil {
			return
		}
		for item, price := range p.rates {
			if !(price >= 0) || math.IsInf(price, 0) {
				t.Errorf("%v costs %v", item, price)
			}
		}
	})
}
