//go:build linux

// A seeded comparison of the front end's replies with those of the Memcached engine.

package memcache

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/memcached"
)

var (
	seed      = flag.Uint64("seed", 1, "seed of the differential test")
	pipelines = flag.Int("pipelines", 150, "length of the differential test")
)

// newOracle returns a function that answers requests with the Memcached engine.
func newOracle(t *testing.T) func(requests string) string {
	store, err := core.Open(core.Options{Databases: 1, Reserve: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)
	e, err := memcached.New(store, config.Defaults(config.Memcached), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	session, w := e.Open(&engine.Conn{ID: 1}), &engine.Worker{Tx: store.NewTx()}
	return func(requests string) (replies string) {
		for in := []byte(requests); len(in) > 0; w.Out = w.Out[:0] {
			n := session.Feed(w, in)
			if n == 0 {
				t.Fatalf("the engine waits for more than %q", in)
			}
			in, replies = in[n:], replies+string(w.Out)
		}
		return replies
	}
}

// generator makes requests. TTLs are multiples of 1000 s, and are compared with that precision.
type generator struct {
	*rand.Rand
	absolute string
}

var testKeys = []string{"a", "b", "c", "d"}

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) expiry() string {
	return g.pick("0", "0", "1000", "1000", "2000", "3000", g.absolute, "-1", "2592001")
}

func (g generator) number() string {
	return g.pick("0", "1", "7", "95", "9999999999", "10000000000", "9007199254740993", "9223372036854775808",
		"18446744073709551615", strconv.FormatUint(g.Uint64(), 10))
}

func (g generator) value() string {
	if g.IntN(2) == 0 {
		return g.number()
	}
	return g.pick("", "x", "x\r\ny", "\x00\xff", " 12", "+3 x", "4\x00x", "5x", "-0", "-1", "-18446744073709551615",
		"-9223372036854775808", "18446744073709551616", "000000000000000000000000042", "\t8\t", strings.Repeat("v", 1500))
}

// metaFlags picks some of the flags with the letters, in random order. <a> stands for the last CAS value read of a.
func (g generator) metaFlags(letters, modes, key string) (flags []string) {
	for _, i := range g.Perm(len(letters)) {
		flag := letters[i : i+1]
		switch {
		case g.IntN(3) > 0:
			continue
		case flag == "T" || flag == "N":
			flag += g.expiry()
		case flag == "R":
			flag += g.pick("0", "1500", "2500", "9000")
		case flag == "C":
			flag += g.pick("0", "<"+key+">", "<"+key+">", "<"+key+">", "18446744073709551615")
		case flag == "D" || flag == "J":
			flag += g.number()
		case flag == "F":
			flag += g.pick("0", "9", "4294967295")
		case flag == "M":
			flag += g.pick(strings.Split(modes, "")...)
		case flag == "O":
			flag += "token"
		}
		flags = append(flags, flag)
	}
	return flags
}

func (g generator) request() string {
	key, value, body := g.pick(testKeys...), g.value(), ""
	size := strconv.Itoa(len(value))
	meta := func(name, letters, modes string, more ...string) []string {
		words, flags := []string{name, key}, g.metaFlags(letters, modes, key)
		if g.IntN(6) == 0 {
			words[1], flags = map[string]string{"a": "YQ==", "b": "Yg==", "c": "Yw==", "d": "ZA=="}[key], append(flags, "b")
		}
		return append(append(words, more...), flags...)
	}
	var words []string
	switch name := g.pick("get", "gets", "gat", "gats", "set", "set", "add", "replace", "append", "prepend", "cas", "incr",
		"decr", "delete", "touch", "mg", "mg", "mg", "ms", "ms", "ms", "md", "md", "ma", "ma", "me", "other"); name {
	case "get", "gets":
		words = []string{name, key, g.pick(testKeys...), g.pick(testKeys...)}[:2+g.IntN(3)]
	case "gat", "gats":
		words = []string{name, g.expiry(), key, g.pick(testKeys...)}[:3+g.IntN(2)]
	case "set", "add", "replace", "append", "prepend", "cas":
		if words, body = []string{name, key, g.pick("0", "5", "4294967295"), g.expiry(), size}, value+"\r\n"; name == "cas" {
			words = append(words, g.pick("<"+key+">", "<"+key+">", "0"))
		}
	case "incr", "decr":
		words = []string{name, key, g.number()}
	case "delete", "me":
		words = []string{name, key}
	case "touch":
		words = []string{name, key, g.expiry()}
	case "mg":
		words = meta(name, "cfklqstvCNORT", "")
	case "ms":
		words, body = meta(name, "ckqsCFIMNOT", "SEARP", size), value+"\r\n"
	case "md":
		words = meta(name, "kqxCIOT", "")
	case "ma":
		words = meta(name, "cktqvCDJMNOT", "I+D-")
	default:
		words = strings.Fields(g.pick("version", "verbosity 0", "flush_all", "flush_all 1", "nonsense", "config"))
	}
	switch g.IntN(30) {
	case 0, 1, 2:
		words = append(words, "noreply")
	case 3:
		words[g.IntN(len(words))] = g.pick("?", "T?", "MXY", strings.Repeat("y", 251))
	case 4:
		words = words[:1+g.IntN(min(len(words), 2))]
	}
	if strings.HasPrefix(words[0], "gat") && len(words[len(words)-1]) > 250 {
		return "" // the engine touches the keys before the invalid one, and the front end touches none
	}
	return strings.Join(words, " ") + "\r\n" + body
}

var (
	casPattern   = regexp.MustCompile(`(VALUE \S+ \d+ \d+ | c| cas=)([1-9]\d*)`)
	ttlPattern   = regexp.MustCompile(`( t| exp=)([1-9]\d*)`)
	otherPattern = regexp.MustCompile(` l\d+| la=\d+| fetch=\w+| cls=\d+| size=\d+`)
)

// normalize removes from replies what may differ, and returns their CAS values separately.
func normalize(replies string) (text string, casValues []string) {
	for _, match := range casPattern.FindAllStringSubmatch(replies, -1) {
		casValues = append(casValues, match[2])
	}
	text = otherPattern.ReplaceAllString(casPattern.ReplaceAllString(replies, "${1}CAS"), "")
	return ttlPattern.ReplaceAllStringFunc(text, func(flag string) string {
		seconds, _ := strconv.Atoi(ttlPattern.FindStringSubmatch(flag)[2])
		return fmt.Sprint(" ttl:", (seconds+999)/1000)
	}), casValues
}

func TestRepliesEqualThoseOfTheEngine(t *testing.T) {
	c := startCache(t, time.Now).dial()
	sides := [2]func(string) string{newOracle(t), c.do}
	g := generator{rand.New(rand.NewPCG(*seed, 0)), strconv.FormatInt(time.Now().Unix()+5000, 10)}
	known := [2]map[string]string{{}, {}}       // each side's last CAS value by key
	counterpart := [2]map[string]string{{}, {}} // the other side's CAS value for each of one side

	compare := func(requests string) (casValues [2][]string) {
		var texts [2]string
		for i, side := range sides {
			filled := requests
			for _, key := range testKeys {
				filled = strings.ReplaceAll(filled, "<"+key+">", "0"+known[i][key])
			}
			texts[i], casValues[i] = normalize(side(filled))
		}
		if texts[0] != texts[1] {
			t.Fatalf("requests: %q\n  engine: %q\n gateway: %q", requests, texts[0], texts[1])
		}
		for i, values := range casValues {
			for j, value := range values {
				other := casValues[1-i][j]
				if before, seen := counterpart[i][value]; seen && before != other {
					t.Fatalf("requests: %q\nthe CAS value has changed on one side only: %q", requests, casValues)
				}
				counterpart[i][value] = other
			}
		}
		return casValues
	}
	for range *pipelines {
		requests := ""
		for range 1 + g.IntN(8) {
			requests += g.request()
		}
		compare(requests)
		key := g.pick(testKeys...)
		if values := compare("gets " + key + "\r\n"); len(values[0]) > 0 {
			known[0][key], known[1][key] = values[0][0], values[1][0]
		}
	}
}
