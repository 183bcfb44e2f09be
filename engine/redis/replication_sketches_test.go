// Replicas of the probabilistic types stay identical where settings, randomness, queries or memory differ.

//go:build linux

package redis

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// withItems splits a request and appends n numbers.
func withItems(request string, n int) []string {
	words := strings.Fields(request)
	for i := range n {
		words = append(words, strconv.Itoa(i*i%997))
	}
	return words
}

func wantSameData(t *testing.T, primary *replNode, replicas ...*replNode) {
	t.Helper()
	for i, replica := range replicas {
		replica.awaitSync(primary)
		conforms(t, "replica "+strconv.Itoa(i), conformance{}.keys(replica.c), conformance{}.keys(primary.c))
	}
}

func TestSketchesDoNotDrift(t *testing.T) {
	primary, early, late := newReplNode(t), newReplNode(t), newReplNode(t)
	early.follow(primary)
	early.awaitSync(primary)
	primary.c.must("TOPK.RESERVE", "top", "5")
	primary.c.must("TDIGEST.CREATE", "digest", "COMPRESSION", "20")
	write := func() {
		primary.c.must(withItems("TOPK.ADD top", 200)...)
		primary.c.must(withItems("TDIGEST.ADD digest", 200)...)
	}
	write()
	late.follow(primary) // the snapshot has no place for the digest's buffer
	late.awaitSync(primary)
	write()
	primary.c.must("TDIGEST.QUANTILE", "digest", "0.5")
	write()
	early.awaitSync(primary)
	early.c.must("TDIGEST.CDF", "digest", "5")
	write()
	wantSameData(t, primary, early, late)
}

// The primary does not learn of a replica's snapshot, so that must keep the buffer of a digest.
func TestDigestDoesNotDriftOnChainedReplicas(t *testing.T) {
	for _, mode := range []string{"disabled", "swapdb"} {
		primary, replica, chained := newReplNode(t), newReplNode(t), newReplNode(t)
		chained.c.must("CONFIG", "SET", "repl-diskless-load", mode)
		allowDebug(replica.set)
		replica.follow(primary)
		replica.awaitSync(primary)
		primary.c.must("TDIGEST.CREATE", "digest", "COMPRESSION", "20")
		primary.c.must(withItems("TDIGEST.ADD digest", 200)...)
		replica.awaitSync(primary)
		chained.follow(replica)
		chained.awaitSync(replica)
		replica.c.must("DEBUG", "RELOAD")
		primary.c.must(withItems("TDIGEST.ADD digest", 200)...)
		wantSameData(t, primary, replica, chained)
	}
}

func TestFiltersReplicateWhatThePrimaryDid(t *testing.T) {
	primary, replica := newReplNode(t), newReplNode(t)
	replica.c.must(strings.Fields("CONFIG SET bf-error-rate 0.1 bf-initial-size 7 bf-expansion-factor 5 bf-format valkey " +
		"cf-initial-size 8 cf-bucket-size 3 cf-max-iterations 2 cf-expansion-factor 4 cf-max-expansions 2")...)
	replica.follow(primary)
	replica.awaitSync(primary)
	for _, request := range []string{
		"BF.ADD a x", "BF.RESERVE b 0.5 10", "BF.RESERVE c 0.01 10 NONSCALING", "BF.INSERT d EXPANSION 3 NONSCALING ITEMS x",
		"CF.ADD e x", "CF.INSERTNX f CAPACITY 4 ITEMS 1 2 3 4 5 6 7 8 9", "CF.ADD f x",
		"BF.RESERVE bloom 0.01 400 EXPANSION 32768", "CF.RESERVE cuckoo 256 EXPANSION 32768",
		"CONFIG SET bf-format valkey", "BF.MADD g x y", "BF.RESERVE h 0.5 10 NONSCALING",
	} {
		primary.c.must(strings.Fields(request)...)
	}
	primary.store.SetMaxMemory(primary.store.Memory().Used + 4<<20)
	for request, refusal := range map[string]string{"BF.MADD bloom": "-OOM", "CF.INSERT cuckoo ITEMS": ":-1"} {
		if reply := primary.c.must(withItems(request, 490)...); !strings.Contains(reply, refusal) {
			t.Errorf("%s: the filter grew past the memory limit", request)
		}
	}
	wantSameData(t, primary, replica)
}

// Redis replicates an addition that a full filter has refused, and compresses the sources of a merge without a record.
func TestSketchesFollowRedisStream(t *testing.T) {
	r := newRig(t, core.Options{})
	var stream string
	for _, line := range []string{
		"BF.INSERT b CAP 1 NONSCALING ITEMS x", "BF.ADD b y", "BF.MADD b y z",
		"TDIGEST.CREATE t", "TDIGEST.ADD t 1 2", "TDIGEST.MERGE u 1 t", "TDIGEST.ADD t 3",
	} {
		stream += request(strings.Fields(line)...)
	}
	applier := r.e.NewApplier(0)
	applier.Strict = true
	if _, err := applier.Feed([]byte(stream), 0); err != nil {
		t.Fatal(err)
	}
	r.client().want(":1\r\n", "BF.CARD", "b")
	if info := r.client().must("TDIGEST.INFO", "t"); !strings.Contains(info, "+Merged nodes\r\n:2\r\n") {
		t.Errorf("the source was not compressed: %q", info)
	}
}
