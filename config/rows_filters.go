// Defaults for new Bloom and Cuckoo filters.

package config

import (
	"errors"
	"strconv"
)

func filterRows() []Row {
	return []Row{
		works("bf-error-rate", fractionKind{}, "0.01", "False positive rate of a Bloom filter that is created without one."),
		works("bf-initial-size", Int(1, 1<<30), "100", "Capacity of a Bloom filter that is created without one."),
		works("bf-expansion-factor", Int(0, 32768), "2", "Factor by which a full Bloom filter grows, unless it was created with another. With 0, it does not grow."),
		works("bf-format", Enum("redis", "valkey"), "redis", "Server whose hash functions and snapshot format new Bloom filters use. Neither server loads the other's filters."),
		works("cf-initial-size", Int(4, 1<<30), "1024", "Capacity of a Cuckoo filter that is created without one."),
		works("cf-bucket-size", Int(1, 255), "2", "Items per bucket of a Cuckoo filter that is created without `BUCKETSIZE`."),
		works("cf-max-iterations", Int(1, 65535), "20", "Items that an insertion may move before a Cuckoo filter counts as full, unless it was created with `MAXITERATIONS`."),
		works("cf-expansion-factor", Int(0, 32768), "1", "Factor by which a full Cuckoo filter grows, unless it was created with another. With 0, it does not grow."),
		works("cf-max-expansions", Int(1, 65536), "32", "Number of sub-filters at which a Cuckoo filter refuses further items."),
	}
}

// fractionKind is a number between 0 and 1, both excluded.
type fractionKind struct{ floatKind }

func (k fractionKind) parse(text string) (string, int64, error) {
	canonical, _, err := k.floatKind.parse(text)
	if f, _ := strconv.ParseFloat(canonical, 64); err == nil && f >= 1 {
		return "", 0, errors.New("argument must be less than 1")
	}
	return canonical, 0, err
}

func (fractionKind) describe() string { return "number above 0 and below 1" }
