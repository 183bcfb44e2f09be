// The syntax of FT.CREATE, in both directions.

package ft

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Defaults of HNSW fields.
const (
	defaultM              = 16
	defaultEFConstruction = 200
	defaultEFRuntime      = 10
	defaultEpsilon        = 0.01
)

// Limits of a definition, beside those of package index.
const (
	maxName           = 4096 // bytes of the name of an index, alias or field
	maxPrefixes       = 1024
	maxStopWords      = 1024
	maxEFConstruction = 4096
	narrowTextFields  = 32 // the TEXT fields to which FT.ALTER can grow an index without MAXTEXTFIELDS
)

var errLongName = fmt.Errorf("a name is longer than %d bytes", maxName)

var metrics = []string{vector.L2: "L2", vector.InnerProduct: "IP", vector.Cosine: "COSINE"}

// flagNames are in the order of the bits of index.FieldFlags.
var flagNames = []string{"CASESENSITIVE", "SORTABLE", "UNF", "NOSTEM", "NOINDEX", "WITHSUFFIXTRIE", "INDEXEMPTY", "INDEXMISSING"}

// allowedFlags are by field type.
var allowedFlags = []index.FieldFlags{
	index.Text:     ^index.CaseSensitive,
	index.Tag:      ^(index.NoStem | index.Phonetic),
	index.Numeric:  index.Sortable | index.Unnormalized | index.NoIndex | index.IndexMissing,
	index.Geo:      index.Sortable | index.Unnormalized | index.NoIndex | index.IndexMissing,
	index.Vector:   index.Sortable | index.NoIndex | index.IndexMissing,
	index.GeoShape: index.Sortable | index.Unnormalized | index.NoIndex | index.IndexMissing,
}

// parseDefinition reads the arguments of FT.CREATE.
func parseDefinition(a *arguments) (def *index.Definition, skipScan bool, err error) {
	def = &index.Definition{Name: a.text(), Language: text.English, Score: 1}
	for a.more() && !a.take("SCHEMA") {
		if a.take("SKIPINITIALSCAN") {
			skipScan = true
		} else {
			parseIndexOption(a, def)
		}
	}
	if len(def.Prefixes) == 0 {
		def.Prefixes = []string{""}
	}
	fields := parseFields(a, def.JSON)
	switch {
	case a.err != nil:
		return nil, false, a.err
	case len(def.Name) > maxName:
		return nil, false, errLongName
	case len(def.Prefixes) > maxPrefixes || len(def.StopWords) > maxStopWords:
		return nil, false, fmt.Errorf("an index is limited to %d prefixes and %d stop words", maxPrefixes, maxStopWords)
	}
	def, err = def.With(fields)
	return def, skipScan, err
}

func parseIndexOption(a *arguments, def *index.Definition) {
	switch option := a.option(); option {
	case "ON":
		def.JSON = a.choice("HASH", "JSON") == 1
	case "PREFIX":
		def.Prefixes = a.list()
	case "FILTER":
		def.Filter = a.text()
	case "LANGUAGE":
		def.Language = parseLanguage(a)
	case "LANGUAGE_FIELD":
		def.LanguageField = a.text()
	case "SCORE":
		def.Score = a.float(0, 1)
	case "SCORE_FIELD":
		def.ScoreField = a.text()
	case "PAYLOAD_FIELD":
		def.PayloadField = a.text()
	case "STOPWORDS":
		def.StopWords = text.NewStopWords(a.list())
	case "TEMPORARY":
		def.Temporary = int64(a.integer(1))
	case "MAXTEXTFIELDS", "NOOFFSETS", "NOHL", "NOFIELDS", "NOFREQS":
		if !slices.Contains(def.Options, option) {
			def.Options = append(def.Options, option)
		}
	case "INDEXALL": // a hint for the speed of *
		a.choice("ENABLE", "DISABLE")
	default:
		a.fail(errArgument(option))
	}
}

func parseLanguage(a *arguments) *text.Language {
	name := a.text()
	language := text.FindLanguage(name)
	if language == nil {
		a.fail(unsupported(fmt.Sprintf("the language `%.32s`", name)))
	}
	return language
}

// parseFields reads the rest of the arguments as a schema.
func parseFields(a *arguments, json bool) (fields []index.Field) {
	if !a.more() {
		a.fail(errors.New("the schema has no fields"))
	}
	for a.more() && len(fields) <= index.MaxFields {
		f := index.Field{Identifier: a.text()}
		if f.Name = f.Identifier; a.take("AS") {
			f.Name = a.text()
		}
		if len(f.Identifier) > maxName || len(f.Name) > maxName {
			a.fail(errLongName)
		}
		a.last = "the field " + f.Name
		switch f.Type = index.FieldType(a.choice(index.FieldTypes...)); {
		case f.Type == index.Text:
			f.Weight = 1
		case f.Type == index.Tag && !json:
			f.Separator = ","
		case f.Type == index.Vector:
			parseVector(a, &f)
		case f.Type == index.GeoShape:
			f.Spherical = atAliasedField(a) || a.take("SPHERICAL") || !a.take("FLAT")
		}
		for parseFieldOption(a, &f) {
		}
		if f.Has(index.Sortable) && (json || f.Type == index.Numeric || f.Has(index.CaseSensitive)) {
			f.Flags |= index.Unnormalized
		}
		fields = append(fields, f)
	}
	return fields
}

// atAliasedField reports whether "identifier AS name type" follows. The identifier may be spelled like an option.
func atAliasedField(a *arguments) bool {
	return len(a.rest) >= 4 && upper(a.rest[1]) == "AS" && slices.Contains(index.FieldTypes, upper(a.rest[3]))
}

// parseFieldOption reports whether an option has followed, rather than the next field.
func parseFieldOption(a *arguments, f *index.Field) bool {
	if atAliasedField(a) {
		return false
	}
	for i, name := range flagNames {
		if allowedFlags[f.Type]>>i&1 != 0 && a.take(name) {
			f.Flags |= 1 << i
			return true
		}
	}
	switch {
	case f.Type == index.Text && a.take("WEIGHT"):
		f.Weight = a.float(0, 1e9)
	case f.Type == index.Text && a.take("PHONETIC"):
		a.choice("DM:EN", "DM:FR", "DM:PT", "DM:ES") // the same algorithm, as in Redis
		f.Flags |= index.Phonetic
	case f.Type == index.Tag && a.take("SEPARATOR"):
		if f.Separator = a.text(); len(f.Separator) > 1 {
			a.invalid("a single character")
		}
	default:
		return false
	}
	return true
}

func parseVector(a *arguments, f *index.Field) {
	if a.take("SVS-VAMANA") {
		a.fail(unsupported("SVS-VAMANA"))
	}
	graph := a.choice("FLAT", "HNSW") == 1
	if graph {
		f.Vector.M, f.Vector.EFConstruction, f.EFRuntime, f.Epsilon = defaultM, defaultEFConstruction, defaultEFRuntime, defaultEpsilon
	}
	hasMetric := false
	a.nested(func(a *arguments) {
		for a.more() {
			switch option := a.option(); {
			case option == "TYPE":
				f.Element = index.Elements[a.choice(index.Elements...)]
			case option == "DIM":
				f.Vector.Dim = a.integer(1)
			case option == "DISTANCE_METRIC":
				f.Vector.Metric, hasMetric = vector.Metric(a.choice(metrics...)), true
			case option == "INITIAL_CAP" || option == "BLOCK_SIZE": // memory is allocated as it is needed
				a.integer(0)
			case option == "M" && graph:
				f.Vector.M = a.integer(2)
			case option == "EF_CONSTRUCTION" && graph:
				if f.Vector.EFConstruction = a.integer(1); f.Vector.EFConstruction > maxEFConstruction {
					a.invalid(fmt.Sprintf("at most %d", maxEFConstruction))
				}
			case option == "EF_RUNTIME" && graph:
				f.EFRuntime = a.integer(1)
			case option == "EPSILON" && graph:
				f.Epsilon = a.float(math.SmallestNonzeroFloat32, 1e9)
			default:
				a.fail(errArgument(option))
			}
		}
	})
	if f.Element == "" || f.Vector.Dim == 0 || !hasMetric {
		a.fail(errors.New("a VECTOR field needs TYPE, DIM and DISTANCE_METRIC"))
	}
	if f.Element == "FLOAT16" {
		f.Vector.Type = vector.Float16
	}
}

func formatFloat(f float64) string { return strconv.FormatFloat(f, 'g', -1, 64) }

func appendList(words []string, option string, list []string) []string {
	return append(append(words, option, strconv.Itoa(len(list))), list...)
}

// keyType is what follows ON.
func keyType(def *index.Definition) string {
	if def.JSON {
		return "JSON"
	}
	return "HASH"
}

// definitionWords returns the arguments from which parseDefinition builds the same definition.
func definitionWords(def *index.Definition) []string {
	words := appendList([]string{def.Name, "ON", keyType(def)}, "PREFIX", def.Prefixes)
	words = append(words, "LANGUAGE", def.Language.Name, "SCORE", formatFloat(def.Score))
	for _, o := range [][2]string{{"FILTER", def.Filter}, {"LANGUAGE_FIELD", def.LanguageField}, {"SCORE_FIELD", def.ScoreField},
		{"PAYLOAD_FIELD", def.PayloadField}} {
		if o[1] != "" {
			words = append(words, o[0], o[1])
		}
	}
	if def.StopWords != nil {
		words = appendList(words, "STOPWORDS", def.StopWords)
	}
	if def.Temporary > 0 {
		words = append(words, "TEMPORARY", strconv.FormatInt(def.Temporary, 10))
	}
	return appendFields(append(append(words, def.Options...), "SCHEMA"), def, def.Fields)
}

var errAmbiguous = errors.New("the name of a field can be mistaken for a keyword; choose another")

// newSavableSchema is newSchema for a definition that a command has built. Snapshots, replicas and other shards get it
// as words, so these must parse back to the same definition.
func newSavableSchema(def *index.Definition) (*schema, error) {
	sch, err := newSchema(def)
	if err != nil {
		return nil, err
	}
	if again, _, err := parseDefinition(&arguments{rest: sch.words}); err != nil || !slices.Equal(definitionWords(again), sch.words) {
		return nil, errAmbiguous
	}
	return sch, nil
}

func algorithm(f *index.Field) string {
	if f.Vector.M > 0 {
		return "HNSW"
	}
	return "FLAT"
}

func coordinates(f *index.Field) string {
	if f.Spherical {
		return "SPHERICAL"
	}
	return "FLAT"
}

func flagsOf(flags index.FieldFlags) (names []string) {
	for i, name := range flagNames {
		if flags>>i&1 != 0 {
			names = append(names, name)
		}
	}
	return names
}

func appendFields(words []string, def *index.Definition, fields []index.Field) []string {
	const last = index.Sortable | index.Unnormalized | index.NoIndex // Redis accepts these only after the others
	for i := range fields {
		f := &fields[i]
		words = append(words, f.Identifier, "AS", f.Name, f.Type.String())
		switch {
		case f.Type == index.Text:
			if words = append(words, "WEIGHT", formatFloat(f.Weight)); f.Has(index.Phonetic) {
				words = append(words, "PHONETIC", "dm:en")
			}
		case f.Type == index.Tag && (f.Separator != "" || !def.JSON):
			words = append(words, "SEPARATOR", f.Separator)
		case f.Type == index.GeoShape:
			words = append(words, coordinates(f))
		case f.Type == index.Vector:
			list := []string{"TYPE", f.Element, "DIM", strconv.Itoa(f.Vector.Dim), "DISTANCE_METRIC", metrics[f.Vector.Metric]}
			if f.Vector.M > 0 {
				list = append(list, "M", strconv.Itoa(f.Vector.M), "EF_CONSTRUCTION", strconv.Itoa(f.Vector.EFConstruction),
					"EF_RUNTIME", strconv.Itoa(f.EFRuntime), "EPSILON", formatFloat(f.Epsilon))
			}
			words = appendList(words, algorithm(f), list)
		}
		words = append(append(words, flagsOf(f.Flags&^last)...), flagsOf(f.Flags&last)...)
	}
	return words
}
