// Reading the definitions in the snapshots of Redis, versions 2.6 to 8.8 of its search module.

package ft

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

const redisModule = "ft_index0"

// Versions of the record.
const (
	oldestRecord   = 21
	indexAllRecord = 24 // adds a flag to the rule
	epsilonRecord  = 25 // vector fields lose their capacities, and HNSW gains epsilon
	newestRecord   = 26
)

// Bits of an index's flags.
const (
	hasOffsets     = 1 << 0
	hasFieldFlags  = 1 << 1
	hasStopWords   = 1 << 3
	hasFrequencies = 1 << 4
	hasByteOffsets = 1 << 6
	hasWideSchema  = 1 << 7
	hasSynonyms    = 1 << 8
	isTemporary    = 1 << 9
)

// recordReader never fails the rdb.Reader: an index that cannot be read must not keep the keys from loading.
type recordReader struct {
	f       *rdb.Reader
	lost    error // the position in the record is unknown
	refused error // the current index has a feature that does not exist here
}

var errLayout = errors.New("unknown layout")

func (r *recordReader) at(tag rdb.Tag) bool {
	if got := r.f.Peek(); r.lost == nil && got != tag && (got != rdb.TagSigned || tag != rdb.TagUint) {
		r.lost = errLayout
	}
	return r.lost == nil
}

func (r *recordReader) uint() uint64 {
	if !r.at(rdb.TagUint) {
		return 0
	}
	return r.f.Uint()
}

func (r *recordReader) int() int { return int(min(r.uint(), math.MaxInt32)) }

func (r *recordReader) double() float64 {
	if !r.at(rdb.TagDouble) {
		return 0
	}
	return r.f.Double()
}

func (r *recordReader) text() string {
	if !r.at(rdb.TagText) {
		return ""
	}
	return strings.TrimSuffix(string(r.f.Bytes()), "\x00")
}

func (r *recordReader) optionalText() string {
	if r.uint() == 0 {
		return ""
	}
	return r.text()
}

func (r *recordReader) list() []string {
	list := []string{}
	for n := r.uint(); n > 0 && r.lost == nil; n-- {
		list = append(list, r.text())
	}
	return list
}

func (r *recordReader) skipRest() {
	for r.f.Err() == nil {
		switch r.f.Peek() {
		case rdb.TagUint, rdb.TagSigned:
			r.f.Uint()
		case rdb.TagFloat:
			r.f.Float()
		case rdb.TagDouble:
			r.f.Double()
		case rdb.TagText:
			r.f.Text()
		default:
			return
		}
	}
}

func loadRedisRecord(server *command.Server, f *rdb.Reader) (install func(*core.Tx), err error) {
	if f.Module.Version < oldestRecord || f.Module.Version > newestRecord {
		return nil, rdb.ErrUnsupported
	}
	r := &recordReader{f: f}
	var list []*saved
	var skipped []string
	if !f.AfterKeys {
		for n := r.uint(); n > 0 && r.lost == nil; n-- {
			r.refused = nil
			def, aliases := r.definition()
			one, err := parseSaved(definitionWords(def), aliases)
			switch {
			case r.lost != nil:
				skipped = append(skipped, fmt.Sprintf("%.128q and %d after it: %v", def.Name, n-1, r.lost))
			case r.refused != nil || err != nil:
				skipped = append(skipped, fmt.Sprintf("%.128q: %v", def.Name, errors.Join(r.refused, err)))
			default:
				one.schema.def.Synonyms = def.Synonyms
				list = append(list, one)
			}
		}
	}
	r.skipRest()
	return func(tx *core.Tx) {
		for _, what := range skipped {
			server.Log.Warn("Skipping an index of the snapshot; its keys are loaded", "index", what)
		}
		command.StateOf[*state](server).install(tx, list)
	}, nil
}

// definition reads one index. The result is not validated.
func (r *recordReader) definition() (def *index.Definition, aliases []string) {
	def = &index.Definition{Name: r.text(), Language: text.English}
	flags := r.uint()
	for n := r.uint(); n > 0 && r.lost == nil; n-- {
		def.Fields = append(def.Fields, r.field())
	}
	def.JSON, def.Prefixes = r.text() == "JSON", r.list()
	def.Filter, def.LanguageField, def.ScoreField, def.PayloadField = r.optionalText(), r.optionalText(), r.optionalText(), r.optionalText()
	def.Score = r.double()
	if number := r.int(); number < len(redisLanguages) {
		def.Language = text.FindLanguage(redisLanguages[number])
	} else {
		r.refused = errors.New("its default language is unknown")
	}
	if r.f.Module.Version >= indexAllRecord {
		r.uint()
	}
	if flags&hasStopWords != 0 {
		def.StopWords = text.NewStopWords(r.list())
	}
	if flags&hasSynonyms != 0 {
		def.Synonyms = r.synonyms()
	}
	if ms := int64(r.uint()); flags&isTemporary != 0 {
		def.Temporary = max(ms/1000, 1)
	}
	flags ^= hasWideSchema
	for _, o := range []struct {
		bit  uint64
		name string
	}{{hasOffsets, "NOOFFSETS"}, {hasFieldFlags, "NOFIELDS"}, {hasFrequencies, "NOFREQS"}, {hasByteOffsets, "NOHL"}, {hasWideSchema, "MAXTEXTFIELDS"}} {
		if flags&o.bit == 0 {
			def.Options = append(def.Options, o.name)
		}
	}
	return def, r.list()
}

// redisLanguages are by their numbers.
var redisLanguages = strings.Fields(`english arabic basque catalan chinese danish dutch finnish french german greek hindi hungarian
	italian indonesian irish lithuanian nepali norwegian portuguese romanian russian spanish swedish tamil turkish armenian serbian yiddish`)

// synonyms reads words, each with its groups.
func (r *recordReader) synonyms() (synonyms index.Synonyms) {
	members := map[string][]string{}
	for n := r.uint(); n > 0 && r.lost == nil; n-- {
		word := text.Fold(r.text())
		for _, group := range r.list() {
			members[group] = append(members[group], word)
		}
	}
	for group, words := range members {
		synonyms = synonyms.With(group, words, true)
	}
	return synonyms
}

// redisFieldFlags are by the bits of a field's options.
var redisFieldFlags = [...]index.FieldFlags{0: index.Sortable, 1: index.NoStem, 2: index.NoIndex, 3: index.Phonetic,
	5: index.Unnormalized, 6: index.SuffixTrie, 8: index.IndexEmpty, 9: index.IndexMissing}

func (r *recordReader) field() (f index.Field) {
	f.Name = r.text()
	if f.Identifier = r.optionalText(); f.Identifier == "" {
		f.Identifier = f.Name
	}
	kind, options := r.uint(), r.uint()
	r.uint() // the position among the sortable fields
	for bit, flag := range redisFieldFlags {
		if options>>bit&1 != 0 {
			f.Flags |= flag
		}
	}
	switch kind {
	case 1:
		r.uint() // the position among the text fields
		f.Type, f.Weight = index.Text, r.double()
	case 2:
		f.Type = index.Numeric
	case 4:
		f.Type = index.Geo
	case 8:
		if f.Type = index.Tag; r.uint()&1 != 0 {
			f.Flags |= index.CaseSensitive
		}
		f.Separator = r.text()
	case 16:
		f.Type = index.Vector
		r.vector(&f)
	case 32:
		f.Type, f.Spherical = index.GeoShape, r.uint() == 1
	default:
		r.lost = errLayout
	}
	f.Flags &= allowedFlags[f.Type]
	return f
}

func (r *recordReader) vector(f *index.Field) {
	const flat, hnsw, tiered = 0, 1, 2
	r.uint() // the size of a blob
	algorithm := r.uint()
	if algorithm == tiered {
		if algorithm = r.uint(); algorithm == hnsw {
			r.uint() // a threshold for background jobs
		}
	}
	if algorithm != flat && algorithm != hnsw {
		r.lost = unsupported("SVS-VAMANA")
	}
	element, dim, metric := r.int(), r.int(), r.int()
	if element >= len(index.Elements) || metric >= len(metrics) {
		r.lost = errLayout
		return
	}
	f.Element, f.Vector.Dim, f.Vector.Metric = index.Elements[element], dim, vector.Metric(metric)
	r.uint() // whether a key may have several vectors
	old := r.f.Module.Version < epsilonRecord
	if old {
		r.uint() // the initial capacity
	}
	switch {
	case algorithm == flat && old:
		r.uint() // the block size
	case algorithm == hnsw:
		f.Vector.M, f.Vector.EFConstruction, f.EFRuntime, f.Epsilon = r.int(), r.int(), r.int(), defaultEpsilon
		if !old {
			f.Epsilon = r.double()
		}
	}
}
