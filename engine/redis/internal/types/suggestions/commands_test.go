// Tests of the commands, against recorded replies of Redis and against a plain model.

package suggestions_test

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
)

// array is the reply of some strings, of which "nil" is a null.
func array(words ...string) string {
	reply := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		if word == "nil" {
			reply += "$-1\r\n"
		} else {
			reply += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
		}
	}
	return reply
}

func TestCommands(t *testing.T) {
	c := typetest.New(t)
	c.Want(array(), "FT.SUGGET", "s", "h")
	c.Want(":1\r\n", "FT.SUGADD", "s", "Hello", "2", "PAYLOAD", "p")
	c.Want(":2\r\n", "FT.SUGADD", "s", "he", "1")
	c.Want(":2\r\n", "FT.SUGADD", "s", "Hello", "6", "INCR")
	c.Want(":2\r\n", "FT.SUGADD", "s", "ignored", "0")
	c.Want("+trietype0\r\n", "TYPE", "s")
	c.Want(array("he", "2147483648", "nil", "Hello", "4", "p"), "FT.SUGGET", "s", "HE", "WITHSCORES", "WITHPAYLOADS")
	c.Want(array("he"), "FT.SUGGET", "s", "he", "TRIM")
	c.Want(array("Hello"), "FT.SUGGET", "s", "hal", "FUZZY")
	c.Want(":2\r\n", "FT.SUGADD", "s", "he", "inf")
	c.Want("-ERR invalid score\r\n", "FT.SUGADD", "s", "he", "-inf", "INCR")
	c.Want("-ERR invalid score\r\n", "FT.SUGADD", "s", "he", "x")
	c.Want("-ERR a suggestion is limited to 255 characters and 512 bytes\r\n", "FT.SUGADD", "s", strings.Repeat("x", 256), "1")
	c.Want("-ERR MAX needs a positive integer\r\n", "FT.SUGGET", "s", "h", "MAX", "0")
	c.Want(":0\r\n", "FT.SUGDEL", "s", "hello")
	c.Want(":1\r\n", "FT.SUGDEL", "s", "Hello")
	c.Want(":1\r\n", "FT.SUGDEL", "s", "he")
	c.Want(":0\r\n", "EXISTS", "s")
}

// The byte after a payload of Redis is not always zero.
func TestPayloadOfRedis(t *testing.T) {
	c := typetest.New(t)
	c.Want(":1\r\n", "FT.SUGADD", "s", "word", "1", "PAYLOAD", "data")
	_, dump, _ := strings.Cut(strings.TrimSuffix(c.Do("DUMP", "s"), "\r\n"), "\r\n")
	body := []byte(strings.Replace(dump[:len(dump)-8], "data\x00", "data4", 1))
	c.Want("+OK\r\n", "RESTORE", "copy", "0", string(binary.LittleEndian.AppendUint64(body, pack.CRC64(0, body))))
	c.Want(array("word", "data"), "FT.SUGGET", "copy", "w", "WITHPAYLOADS")
}

func distance(a, b string) int {
	if a == "" || b == "" {
		return len(a) + len(b)
	}
	if a[0] == b[0] {
		return distance(a[1:], b[1:])
	}
	return 1 + min(distance(a[1:], b), distance(a, b[1:]), distance(a[1:], b[1:]))
}

// complete scores every entry.
func complete(model map[string]float32, prefix string, allowed int) []string {
	scores := map[string]float32{}
	for text, score := range model {
		edits := len(prefix)
		for end := range len(text) {
			edits = min(edits, distance(prefix, text[:end+1]))
		}
		if len(text) == len(prefix) && strings.HasPrefix(text, prefix[:(len(prefix)+1)/2]) {
			score = math.MaxInt32
		}
		if edits <= allowed {
			score = float32(float64(score) * math.Exp(-2*float64(edits)))
			scores[text] = float32(float64(score) / math.Sqrt(1+math.Abs(float64(len(text)-len(prefix)))))
		}
	}
	list := slices.SortedFunc(maps.Keys(scores), func(a, b string) int { return cmp.Or(cmp.Compare(scores[b], scores[a]), strings.Compare(a, b)) })
	return list[:min(len(list), 5)]
}

func TestAgainstModel(t *testing.T) {
	c, model, random := typetest.New(t), map[string]float32{}, rand.New(rand.NewPCG(1, 2))
	word := func(most int) (s string) {
		for range 1 + random.IntN(most) {
			s += string(rune('a' + random.IntN(4)))
		}
		return s
	}
	for step := range 4000 {
		text, score := word(5), 1+random.IntN(1<<random.IntN(12))
		switch random.IntN(4) {
		case 0:
			delete(model, text)
			c.Do("FT.SUGDEL", "s", text)
		case 1:
			model[text] += float32(score)
			c.Do("FT.SUGADD", "s", text, strconv.Itoa(score), "INCR")
		default:
			model[text] = float32(score)
			c.Do("FT.SUGADD", "s", text, strconv.Itoa(score), "PAYLOAD", word(3))
		}
		if c.Want(fmt.Sprintf(":%d\r\n", len(model)), "FT.SUGLEN", "s"); step%40 == 0 {
			prefix := word(4)
			c.Want(array(complete(model, prefix, 0)...), "FT.SUGGET", "s", prefix)
			c.Want(array(complete(model, prefix, 1)...), "FT.SUGGET", "s", prefix, "FUZZY")
		}
	}
}
