// Feature: what a replica must have to understand a command.

package command

import (
	"bytes"
	"strings"
)

// Feature is a set of features of the replication stream that Redis 7.0 does not support. Redis, Valkey and earlier
// releases silently skip a command that they do not know, so a primary disconnects them before it sends one.
type Feature uint32

const (
	FeaturePayload11 Feature = 1 << iota
	FeatureFieldExpiry
	FeaturePayload12
	FeatureHashEx
	FeatureRedis8
	FeatureProducers
	FeatureNack
	FeatureValkey9
	FeatureSearch // needed only in a transaction
	FeatureTimeSeries
	FeatureJSON
	FeatureVectorSets
	FeatureArrays
	FeatureBloom // adding to a filter of either format
	FeatureRedisBloom
	FeatureValkeyBloom
	FeatureSketches // Redis has them in the same module as Bloom filters; Valkey has none
	FeatureSuggestions
	FeatureWordLists // synonyms and spelling dictionaries; Redis and Valkey need it only in a transaction

	AllFeatures = FeatureWordLists<<1 - 1
)

// ModuleFeature returns the feature of a command that has no row, such as a newer one from a Redis primary: that of the
// family whose commands have the same prefix before a dot, or 0.
func (t *Table) ModuleFeature(name []byte) Feature {
	dot := bytes.IndexByte(name, '.')
	if dot < 0 {
		return 0
	}
	prefix := strings.ToLower(string(name[:dot+1]))
	for _, f := range t.Families {
		if f.Needs != 0 && strings.HasPrefix(f.Commands[0].Name, prefix) {
			return f.Needs
		}
	}
	return 0
}
