// Search indexes in snapshots and replication streams that come from, or go to, other servers.

//go:build linux

package redis

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// redisIndexFile returns a snapshot with a record of Redis's search module, and no keys.
func redisIndexFile(version int, fields ...any) []byte {
	var w rdb.FileWriter
	w.Header(rdb.Version)
	w.BeginModuleAux(rdb.ModuleType{Name: "ft_index0", Version: version}, false)
	for _, field := range fields {
		switch v := field.(type) {
		case int:
			w.ModuleInt(int64(v))
		case float64:
			w.ModuleDouble(v)
		case string:
			w.ModuleText([]byte(v + "\x00"))
		}
	}
	w.EndModule()
	w.End()
	return binary.LittleEndian.AppendUint64(w.Out, pack.CRC64(0, w.Out))
}

func TestIndexesOfRedisSnapshots(t *testing.T) {
	const usual = 0x53 // the flags of an index without options
	shapes := func(language int) []any {
		return []any{"shapes", usual | 256, 1, "s", 0, 32, 0, -1, 0, "HASH", 1, "", 0, 0, 0, 0, 1.0, language, 0, 1, "word", 1, "group", 0, 0}
	}
	items := []any{"items", usual | 8, 3,
		"name", 1, "title", 1, 1 | 2, 0, 0, 2.0,
		"kind", 0, 8, 0, -1, 1, ";",
		"v", 0, 16, 0, -1, 4, 2, 1, 0, 0, 1, 2, 0, 8, 100, 20, 0.01,
		"HASH", 1, "item:", 0, 0, 0, 0, 1.0, 0, 0, 1, "stop", -1000, 1, "alias"}
	load := func(version int, fields ...any) *fake {
		r, file := newRig(t, core.Options{}), redisIndexFile(version, fields...)
		if err := r.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
			t.Fatal(err)
		}
		return r.client()
	}
	got, want := load(26, append(append([]any{2}, shapes(99)...), items...)...), newRig(t, core.Options{}).client()
	want.must(strings.Fields("FT.CREATE items PREFIX 1 item: STOPWORDS 1 stop SCHEMA title AS name TEXT WEIGHT 2 NOSTEM SORTABLE " +
		"kind TAG SEPARATOR ; CASESENSITIVE v VECTOR HNSW 12 TYPE FLOAT32 DIM 1 DISTANCE_METRIC COSINE M 8 EF_CONSTRUCTION 100 EF_RUNTIME 20")...)
	got.want(want.must("FT.INFO", "items"), "FT.INFO", "alias")
	got.want("*1\r\n"+bulk("items"), "FT._LIST")

	for number, language := range map[int]string{9: "german", 11: "hindi"} {
		got = load(26, append([]any{1}, shapes(number)...)...)
		got.want("*2\r\n"+bulk("word")+"*1\r\n"+bulk("group"), "FT.SYNDUMP", "shapes")
		if info := got.must("FT.INFO", "shapes"); !strings.Contains(info, language) || !strings.Contains(info, "FLAT") {
			t.Errorf("an index in %s loads as %q", language, info)
		}
	}

	// A record that cannot be understood must not keep the keys from loading.
	for n := range items {
		load(26, append([]any{math.MaxInt32}, items[:n]...)...).want("*0\r\n", "FT._LIST")
	}
	load(99, 1, "future").want("*0\r\n", "FT._LIST")
}

func TestSnapshotsWithIndexesNeedNoModule(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.must(strings.Fields("FT.CREATE i SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2")...)
	c.must("HSET", "k", "v", "abcd")
	var names []string
	summary, err := rdb.Checker{FamilyAux: func(name, _ string) error {
		names = append(names, name)
		return nil
	}}.Check(bytes.NewReader(r.snapshot()))
	if want := "cachesrv-state-index:i cachesrv-derived-graph:i"; err != nil || summary.ModuleRecords > 0 || strings.Join(names, " ") != want {
		t.Errorf("got %v, %d module records, and the fields %q", err, summary.ModuleRecords, names)
	}
}

func TestFieldsNamedLikeOptionsSurviveSnapshots(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.must("FT.CREATE", "i", "SCHEMA", "title", "TEXT")
	for _, field := range []string{"weight TEXT", "nostem TEXT", "phonetic TAG", "separator TAG", "sortable NUMERIC", "unf GEO", "noindex TAG SORTABLE"} {
		c.must(strings.Fields("FT.ALTER i SCHEMA ADD " + field)...)
	}
	c.want("-ERR the name of a field can be mistaken for a keyword; choose another\r\n", strings.Fields("FT.ALTER i SCHEMA ADD as AS text TAG")...)
	c.must("HSET", "k", "separator", "x", "sortable", "1")
	loaded, file := newRig(t, core.Options{}), r.snapshot()
	if err := loaded.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
		t.Fatal(err)
	}
	loaded.client().want("*2\r\n:1\r\n"+bulk("k"), "FT.SEARCH", "i", "@separator:{x} @sortable:[1 1]", "NOCONTENT", "TIMEOUT", "0")

	// An invalid definition does not keep the keys from loading.
	var w rdb.FileWriter
	w.Header(rdb.Version)
	w.Aux(rdb.StateAux+"index:bad", "\x01\x03bad\x00")
	w.End()
	loaded, file = newRig(t, core.Options{}), binary.LittleEndian.AppendUint64(w.Out, pack.CRC64(0, w.Out))
	if err := loaded.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
		t.Fatal(err)
	}
	loaded.client().want("*0\r\n", "FT._LIST")
}

func TestCallsObeyTheCommandsOfSelectors(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.must("FT.CREATE", "i", "SCHEMA", "a", "TAG")
	c.must("HSET", "secret", "a", "1")
	words := func(line string) [][]byte { return bytes.Fields([]byte(line)) }
	drop := func() error {
		_, err := host{r.e}.Call("u", words("ft.dropindex i"), words("FT._DROPINDEXIFX i DD"))
		return err
	}
	c.must("ACL", "SETUSER", "u", "on", "~pub:*", "+@search", "(+ttl ~*)")
	if err := drop(); err == nil || !strings.HasPrefix(err.Error(), "NOPERM") {
		t.Errorf("got %v", err)
	}
	c.want(":1\r\n", "EXISTS", "secret")
	c.must("ACL", "SETUSER", "u", "(+ft.dropindex ~*)")
	if err := drop(); err != nil {
		t.Error(err)
	}
	c.want(":0\r\n", "EXISTS", "secret")
}

func TestSearchRepliesAreLimited(t *testing.T) {
	r := newRig(t, core.Options{})
	r.e.shared.MaxReply = 1000
	c, long := r.client(), strings.Repeat("x", 600)
	c.must("CONFIG", "SET", "search-timeout", "0")
	c.must("FT.CREATE", "i", "SCHEMA", "t", "TEXT")
	c.must("HSET", "a", "t", long)
	c.must("HSET", "b", "t", "tea tea tea")
	c.must("FT.AGGREGATE", "i", "tea", "APPLY", "1", "AS", long)
	tooLong := "-" + command.ErrReplyTooLong.Error() + "\r\n"
	c.want(tooLong, "FT.AGGREGATE", "i", "*", "APPLY", "1", "AS", long)
	c.want(tooLong, "FT.PROFILE", "i", "SEARCH", "QUERY", "xx* xx*", "NOCONTENT")
	c.want(tooLong, "FT.SEARCH", "i", "tea", "HIGHLIGHT", "TAGS", long[:200], long[:200])
}

func TestIndexChangesOfARedisPrimary(t *testing.T) {
	r, stream := newRig(t, core.Options{}), ""
	for _, line := range []string{
		"FT._CREATEIFNX i SCHEMA a TAG", "FT._CREATEIFNX i SCHEMA a TAG", "FT._ALTERIFNX i SCHEMA ADD a TAG b TAG",
		"FT._CREATEIFNX shapes SCHEMA s GEOSHAPE", "FT._ALTERIFNX shapes SCHEMA ADD a TAG", "FT._ALIASADDIFNX s shapes",
		"FT._DROPINDEXIFX shapes _FORCEKEEPDOCS", "FT.SYNUPDATE i g a b", "FT._ALIASADDIFNX x i", "FT._ALIASDELIFX y", "HSET k b 1",
	} {
		stream += request(strings.Fields(line)...)
	}
	applier := r.e.NewApplier(0)
	applier.Strict = true
	if _, err := applier.Feed([]byte(stream), 0); err != nil {
		t.Fatal(err)
	}
	r.client().want("*2\r\n:1\r\n"+bulk("k"), "FT.SEARCH", "x", "@b:{1}", "NOCONTENT", "TIMEOUT", "0")
}
