// Tests of the commands of all five types: replies, limits, memory and permissions.

package sketch_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
)

// words splits a request. The word item{3} stands for item0 item1 item2, and #{n} for n numbers with repetitions.
func words(request string) (list []string) {
	for _, word := range strings.Fields(request) {
		prefix, count, many := strings.Cut(strings.TrimSuffix(word, "}"), "{")
		if !many {
			list = append(list, word)
		}
		n, _ := strconv.Atoi(count)
		for i := range n {
			if prefix == "#" {
				list = append(list, strconv.Itoa(i*i%101))
			} else {
				list = append(list, prefix+strconv.Itoa(i))
			}
		}
	}
	return list
}

// must runs requests that must not fail.
func must(t testing.TB, c *typetest.Client, requests ...string) {
	t.Helper()
	for _, request := range requests {
		if reply := c.Do(words(request)...); reply[0] == '-' {
			t.Fatalf("%s: %s", request, reply)
		}
	}
}

// unframed strips the bulk string header, and the RDB version and checksum, from the reply of DUMP.
func unframed(reply string) string {
	_, payload, _ := strings.Cut(reply, "\n")
	return payload[:len(payload)-len("\r\n")-10]
}

// Each line of the transcript is a request and its quoted reply, or the start of the reply's hash if that is long.
func TestRepliesMatchRedis(t *testing.T) {
	transcript, err := os.ReadFile("testdata/replies.txt")
	if err != nil {
		t.Fatal(err)
	}
	c := typetest.New(t)
	must(t, c, "CONFIG SET rdbcompression no")
	for line := range strings.Lines(string(transcript)) {
		if line[0] == '#' {
			continue
		}
		request, want, compare := strings.Cut(strings.TrimSpace(line), " => ")
		reply := c.Do(words(request)...)
		if strings.HasPrefix(request, "DUMP") {
			reply = unframed(reply)
		}
		got := strconv.Quote(reply)
		if strings.HasPrefix(want, "sha256:") {
			got = fmt.Sprintf("sha256:%.8x", sha256.Sum256([]byte(reply)))
		}
		if compare && got != want {
			t.Errorf("%s: got %.400q, want %s", request, reply, want)
		}
	}
}

func wantPrefix(t *testing.T, c *typetest.Client, prefix, request string) {
	t.Helper()
	if got := c.Do(words(request)...); !strings.HasPrefix(got, prefix) {
		t.Errorf("%s: got %.200q, want %q", request, got, prefix)
	}
}

func TestOversizedValuesAreRefused(t *testing.T) {
	c := typetest.New(t)
	for request, want := range map[string]string{
		"BF.RESERVE k 1e-300 1000000000":                      "-ERR Insufficient memory",
		"BF.INSERT k CAPACITY 1000000000 TIGHTENING 0.5":      "-ERR Insufficient memory",
		"BF.INSERT k VALIDATESCALETO 10000000000":             "-ERR provided VALIDATESCALETO causes bloom",
		"BF.INSERT k EXPANSION 1 VALIDATESCALETO 10000000000": "-ERR provided VALIDATESCALETO causes false",
		"CF.RESERVE k 1073741824":                             "-ERR Insufficient memory",
		"CMS.INITBYDIM k 4294967296 1073741824":               "-CMS: Insufficient memory",
		"CMS.INITBYPROB k 1e-300 0.1":                         "-CMS: invalid init",
		"TOPK.RESERVE k 4294967295":                           "-ERR Insufficient memory",
		"TOPK.RESERVE k 1 4294967295 4294967295 0.9":          "-ERR Insufficient memory",
		"TDIGEST.CREATE k COMPRESSION 9223372036854775807":    "-ERR T-Digest: allocation failed",
	} {
		wantPrefix(t, c, want, request)
	}
	c.Want(":0\r\n", "DBSIZE")
}

func TestMemoryLimit(t *testing.T) {
	c := typetest.New(t)
	must(t, c, "TDIGEST.CREATE t", "BF.RESERVE b 0.01 2000 EXPANSION 32768")
	if err := c.Store.SetPolicy("allkeys-lru"); err != nil {
		t.Fatal(err)
	}
	c.Store.SetMaxMemory(c.Store.Memory().Used + 4<<20)
	for _, request := range []string{
		"BF.RESERVE k 0.01 100000000", "CF.RESERVE k 100000000", "CMS.INITBYDIM k 10000000 5", "TOPK.RESERVE k 10000000",
		"TDIGEST.CREATE k COMPRESSION 1000000", "TDIGEST.MERGE k 1 t COMPRESSION 1000000",
	} {
		wantPrefix(t, c, "-OOM", request)
		must(t, c, "MULTI", request)
		wantPrefix(t, c, "*1\r\n-OOM", "EXEC")
	}
	if reply := c.Do(words("BF.MADD b item{2100}")...); !strings.HasPrefix(reply, "*2100\r\n:1\r\n") || !strings.Contains(reply, "-OOM") {
		t.Errorf("growing past the limit: %.50q", reply)
	}
	wantPrefix(t, c, "-OOM", "BF.ADD b another")
	c.Want(":2000\r\n", "BF.CARD", "b")
	c.Want(":2\r\n", "DBSIZE")

	// What fits under the limit evicts other keys.
	must(t, c, "CMS.INITBYDIM first 750000 1", "CMS.INITBYDIM second 750000 1")
	c.Want(":0\r\n", "EXISTS", "first")
	if usage, _ := strconv.Atoi(strings.Trim(c.Do("MEMORY", "USAGE", "second"), ":\r\n")); usage < 3_000_000 || usage > 3_010_000 {
		t.Errorf("MEMORY USAGE reports %d bytes", usage)
	}
}

func TestGrowthKeepsTheTTL(t *testing.T) {
	c := typetest.New(t)
	must(t, c, "BF.RESERVE b 0.01 1", "CF.RESERVE c 4", "TOPK.RESERVE k 50", "EXPIRE b 9", "EXPIRE c 9", "EXPIRE k 9",
		"BF.MADD b item{50}", "CF.INSERT c ITEMS item{50}", "TOPK.ADD k item{50}")
	for _, key := range []string{"b", "c", "k"} {
		c.Want(":9\r\n", "TTL", key)
	}
}

func TestChunksRecreateFilters(t *testing.T) {
	c := typetest.New(t)
	must(t, c, "BF.INSERT BF CAPACITY 9 ITEMS item{50}", "CF.RESERVE CF 8 EXPANSION 2", "CF.INSERT CF ITEMS item{50}")
	for _, key := range []string{"BF", "CF"} {
		for iterator := "0"; ; {
			reply := strings.SplitN(c.Do(key+".SCANDUMP", key, iterator), "\r\n", 4)
			if iterator = reply[1][1:]; iterator == "0" {
				break
			}
			c.Want("+OK\r\n", key+".LOADCHUNK", key+"2", iterator, strings.TrimSuffix(reply[3], "\r\n"))
		}
		c.Want(c.Do("DUMP", key), "DUMP", key+"2")
	}
}

func TestValkeyFilters(t *testing.T) {
	c := typetest.New(t)
	must(t, c, "BF.INSERT seeded CAPACITY 10 ERROR 0.5 TIGHTENING 0.25 SEED 0123456789abcdefghijklmnopqrstuv NONSCALING",
		"CONFIG SET bf-format valkey", "BF.ADD default a")
	c.Want("+bloomfltr\r\n", "TYPE", "seeded")
	c.Want("+bloomfltr\r\n", "TYPE", "default")
	c.Want("*1\r\n$3\r\n0.5\r\n", "BF.INFO", "seeded", "ERROR")
	c.Want("*1\r\n$4\r\n0.25\r\n", "BF.INFO", "seeded", "TIGHTENING")
	c.Want("*1\r\n:10\r\n", "BF.INFO", "seeded", "MAXSCALEDCAPACITY")
	wantPrefix(t, c, "-ERR invalid seed", "BF.INSERT other SEED short")
	wantPrefix(t, c, "-ERR a filter in Valkey's format", "BF.SCANDUMP seeded 0")
	wantPrefix(t, c, "-BUSYKEY", "BF.LOAD seeded data")
	wantPrefix(t, c, "-ERR bloom object decoding failed", "BF.LOAD other data")
}

func TestCategoriesAndModule(t *testing.T) {
	c := typetest.New(t)
	for category, request := range map[string]string{
		"bloom": "BF.ADD k a", "cuckoo": "CF.ADD k a", "cms": "CMS.INFO k", "topk": "TOPK.LIST k", "tdigest": "TDIGEST.MIN k",
	} {
		must(t, c, "ACL SETUSER u reset ~* +@"+category)
		wantPrefix(t, c, "+OK", "ACL DRYRUN u "+request)
		must(t, c, "ACL SETUSER u +@all -@"+category)
		wantPrefix(t, c, "$", "ACL DRYRUN u "+request)
	}
	if info := c.Do("INFO", "modules"); strings.Count(info, "module:name=bf,ver=80800") != 1 {
		t.Errorf("INFO modules: %q", info)
	}
}
