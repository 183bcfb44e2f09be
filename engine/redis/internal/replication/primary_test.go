// Tests of the full sync backoff, the stream filter and the replication lag.

package replication

import (
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/arrays"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/bloom"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/ft"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/generic"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/hashes"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/json"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/streams"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/tdigest"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/vsets"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// filterTable has the families that the tests use. The real rows of MULTI and EXEC are in a package that imports this one.
func filterTable() *command.Table {
	row := func(name string, f command.Flags) *command.Row {
		return &command.Row{Name: name, Arity: 1, Flags: f, Run: func(*command.Context) error { return nil }, Group: "transactions", Since: "1.2.0", Sum: name}
	}
	return command.NewTable([]command.Family{
		{Commands: []*command.Row{row("multi", command.OpensMulti), row("exec", command.RunsMulti)}},
		arrays.Family(), bloom.Family(), ft.Family(), generic.Family(), hashes.Family(), json.Family(),
		streams.Family(), strs.Family(), tdigest.Family(), timeseries.Family(), vsets.Family(),
	})
}

func TestStreamFilterFindsWhatAReplicaLacks(t *testing.T) {
	payload := func(kind rdb.Kind) string { return string(rdb.Payload(kind, []byte(strings.Repeat("$*\r\n", 20)))) }
	module := func(name string) string {
		var w rdb.Writer
		w.BeginModule(rdb.ModuleType{Name: name, Version: 3})
		w.ModuleText([]byte("some value"))
		w.EndModule()
		w.Foot()
		return string(w.Out)
	}
	table := filterTable()
	before := request("SET", "XNACK", "*1\r\n$5\r\nXNACK\r\n") + "\n" + request("PING")
	for _, c := range []struct {
		words []string
		want  command.Feature
	}{
		{[]string{"SET", "k", ""}, 0},
		{[]string{"hpexpireat", "k", "1", "FIELDS", "1", "f"}, command.FeatureFieldExpiry},
		{[]string{"HSETEX", "k", "KEEPTTL", "FIELDS", "1", "f", "v"}, command.FeatureHashEx},
		{[]string{"XADD", "IDMP", "1-1", "IDMP", "IDMP"}, 0},
		{[]string{"XADD", "k", "MAXLEN", "=", "5", "1-1", "ACKED", "v"}, 0},
		{[]string{"XADD", "k", "NOMKSTREAM", "IDMP", "p", "m", "1-1", "f", "v"}, command.FeatureProducers},
		{[]string{"xadd", "k", "MAXLEN", "~", "5", "LIMIT", "9", "idmpauto", "p", "1-1", "f", "v"}, command.FeatureProducers},
		{[]string{"XTRIM", "k", "MINID", "=", "1-1", "DELREF"}, command.FeatureRedis8},
		{[]string{"json.numincrby", "k", "$", "1"}, command.FeatureJSON},
		{[]string{"vadd", "k", "VALUES", "1", "1", "a"}, command.FeatureVectorSets},
		{[]string{"bf.add", "k", "a"}, command.FeatureBloom},
		{[]string{"RESTORE", "k", "0", module("trietype0")}, command.FeatureSuggestions},
		{[]string{"TDIGEST.CDF", "k", "0"}, command.FeatureSketches},
		{[]string{"TS.LATER", "k"}, command.FeatureTimeSeries},
		{[]string{"XNACK", "k", "g", "FAIL", "IDS", "1", "1-1"}, command.FeatureNack},
		{[]string{"RESTORE", "k", "0", payload(rdb.KindHash), "REPLACE"}, 0},
		{[]string{"RESTORE", "k", "0", module("ReJSON-RL")}, command.FeatureJSON},
		{[]string{"RESTORE", "k", "0", module("bloomfltr"), "REPLACE"}, command.FeatureValkeyBloom},
		{[]string{"RESTORE", "k", "0", module("MBbloom--")}, command.FeatureRedisBloom},
		{[]string{"BF.RESERVE", "k", "0.1", "10"}, command.FeatureRedisBloom},
		{[]string{"arring", "k", "5", "v"}, command.FeatureArrays},
		{[]string{"RESTORE", "k", "0", payload(rdb.KindArray)}, command.FeatureArrays},
		{[]string{"RESTORE-ASKING", "k", "0", module("TDIS-TYPE")}, command.FeatureSketches},
		{[]string{"RESTORE", "k", "0", payload(rdb.KindHashTTL)}, command.FeaturePayload12},
		{[]string{"restore-asking", "k", "0", payload(rdb.KindHashValkey)}, command.FeatureValkey9},
		{[]string{"RESTORE", "k", "0", payload(rdb.KindStream4)}, command.FeatureProducers},
	} {
		stream := []byte(before + request(c.words...))
		for size := 1; size <= len(stream); size++ {
			s, got := streamFilter{table: table}, command.Feature(0)
			for rest := stream; len(rest) > 0; rest = rest[min(size, len(rest)):] {
				got = s.scan(rest[:min(size, len(rest))])
			}
			if got != c.want {
				t.Fatalf("%q in pieces of %d: %b, want %b", c.words, size, got, c.want)
			}
		}
		if s := (streamFilter{table: table, allowed: c.want}); s.scan(stream) != 0 {
			t.Errorf("%q is refused although it is allowed", c.words)
		}
	}
}

func TestIndexChangesAreFilteredOnlyInTransactions(t *testing.T) {
	s := streamFilter{table: filterTable()}
	create := request("FT._CREATEIFNX", "i", "SCHEMA", "a", "TAG")
	if got := s.scan([]byte(request("MULTI") + request("DEL", "k") + request("EXEC") + create)); got != 0 {
		t.Errorf("outside of a transaction: %b", got)
	}
	if got := s.scan([]byte(request("multi") + create)); got != command.FeatureSearch {
		t.Errorf("in a transaction: %b", got)
	}
}

func TestWordListsAreFilteredForEarlierReleases(t *testing.T) {
	table := command.NewTable([]command.Family{ft.DictionaryFamily()})
	for foreign, want := range map[bool]command.Feature{false: command.FeatureWordLists, true: 0} {
		s := streamFilter{table: table, foreign: foreign, allowed: command.AllFeatures &^ wordFeatures}
		if got := s.scan([]byte(request("FT.DICTADD", "d", "word"))); got != want {
			t.Errorf("foreign %v: got %b, want %b", foreign, got, want)
		}
	}
}

// FuzzStreamFilter checks that the result does not depend on where the stream is cut.
func FuzzStreamFilter(f *testing.F) {
	f.Add([]byte(request("XADD", "k", "IDMP", "p", "m")+request("RESTORE", "k", "0", "0123456789abc")), uint(7))
	table := filterTable()
	f.Fuzz(func(t *testing.T, stream []byte, cut uint) {
		whole, parts := streamFilter{table: table}, streamFilter{table: table}
		cut %= uint(len(stream) + 1)
		parts.scan(stream[:cut])
		if a, b := whole.scan(stream), parts.scan(stream[cut:]); a != b {
			t.Errorf("%b in one piece, %b in two", a, b)
		}
	})
}

func TestReplicationLag(t *testing.T) {
	const ms = time.Millisecond
	var times streamTimes
	times.note(100, 1000*ms)
	times.note(200, 3000*ms)
	for _, c := range []struct {
		what             string
		offset           uint64
		acked, now, want time.Duration
	}{
		{"idle and caught up", 200, 3100 * ms, time.Hour, 0},
		{"written since the last acknowledgement", 100, 2900 * ms, 3800 * ms, 0},
		{"acknowledging, and behind", 50, 4000 * ms, 4500 * ms, 3000 * ms},
		{"stalled", 100, 2900 * ms, 9000 * ms, 6000 * ms},
	} {
		if got := times.lag(c.offset, c.acked, c.now); got != c.want {
			t.Errorf("%s: %v, want %v", c.what, got, c.want)
		}
	}

	times.reset()
	const steps = 100_000
	for i := range uint64(steps) {
		times.note(i+1, time.Duration(i)*lagResolution)
	}
	for behind := uint64(1); behind < steps; behind *= 3 {
		want := time.Duration(behind) * lagResolution
		if got := times.lag(steps-behind, 0, steps*lagResolution); got < want || got > want+want/5 || len(times.samples) > maxLagSamples {
			t.Errorf("%v behind: %v, with %d samples", want, got, len(times.samples))
		}
	}
}

// TestFullSyncBackoff checks that repeated full syncs delay a replica, but never a backup tool such as redis-cli --rdb.
func TestFullSyncBackoff(t *testing.T) {
	r := &Primary{backoffs: map[string]syncBackoff{}}
	for port, waits := range map[int]bool{0: false, 6380: true} {
		l := &ReplicaLink{conn: &engine.Conn{}, Handshake: Handshake{Port: port}}
		r.Mu.Lock()
		for range 10 {
			r.noteSync(l)
		}
		if rest := r.backoffOf(l); rest > 0 != waits {
			t.Errorf("port %d waits for %v", port, rest)
		}
		r.Mu.Unlock()
	}
}

func request(words ...string) string { return string(changelog.AppendText(nil, words...)) }
