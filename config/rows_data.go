// Parameters of redis that say when a collection is packed and when it is spread out.

package config

import "math"

// works is a live parameter that does what it says.
func works(name string, kind Kind, def, doc string) Row {
	return Row{Name: name, Kind: kind, Default: def, Engines: Redis, State: Works, Live: true, Doc: doc}
}

func dataRows() []Row {
	const i32, i64 = math.MaxInt32, math.MaxInt64
	return []Row{
		works("hash-max-listpack-entries", Int(0, i64), "512", "Maximum number of fields in a hash with the compact encoding.").with("hash-max-ziplist-entries"),
		works("hash-max-listpack-value", Mem(0, i64), "64", "Maximum length of a field or value in a hash with the compact encoding.").with("hash-max-ziplist-value"),
		works("list-max-listpack-size", Int(math.MinInt32, i32), "-2", "Maximum size of a list node.").with("list-max-ziplist-size"),
		works("list-compress-depth", Int(0, i32), "0", "Number of nodes at each end of a list that are not compressed."),
		works("set-max-intset-entries", Int(0, i64), "512", "Maximum number of members in a set with the intset encoding."),
		works("set-max-listpack-entries", Int(0, i64), "128", "Maximum number of members in a set with the compact encoding."),
		works("set-max-listpack-value", Mem(0, i64), "64", "Maximum length of a member in a set with the compact encoding."),
		works("zset-max-listpack-entries", Int(0, i64), "128", "Maximum number of members in a sorted set with the compact encoding.").with("zset-max-ziplist-entries"),
		works("zset-max-listpack-value", Mem(0, i64), "64", "Maximum length of a member in a sorted set with the compact encoding.").with("zset-max-ziplist-value"),
		works("hll-sparse-max-bytes", Mem(0, i64), "3000", "Maximum size in bytes of a HyperLogLog with the sparse encoding."),
		works("stream-node-max-bytes", Mem(0, i64), "4096", "Maximum size of a stream node in bytes."),
		works("stream-node-max-entries", Int(0, i64), "100", "Maximum number of entries in a stream node."),
		works("stream-idmp-duration", Int(1, 86_400), "100", "Seconds for which a stream keeps the idempotency IDs of `XADD IDMP`. `XCFGSET` overrides it per stream."),
		works("stream-idmp-maxsize", Int(1, 10_000), "100", "Maximum number of idempotency IDs that a stream keeps per producer. `XCFGSET` overrides it per stream."),
	}
}
