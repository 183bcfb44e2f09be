// Definition: which keys an index covers, and its fields.

package index

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Limits of a definition.
const (
	MaxFields     = 1024
	MaxTextFields = 128
	MaxDim        = 32768
)

// FieldType is how a field is indexed.
type FieldType uint8

const (
	Text FieldType = iota
	Tag
	Numeric
	Geo
	Vector
	GeoShape
)

// FieldTypes are the names of the types.
var FieldTypes = []string{Text: "TEXT", Tag: "TAG", Numeric: "NUMERIC", Geo: "GEO", Vector: "VECTOR", GeoShape: "GEOSHAPE"}

func (t FieldType) String() string { return FieldTypes[t] }

// FieldFlags are the options of a field that are either on or off.
type FieldFlags uint16

const (
	CaseSensitive FieldFlags = 1 << iota
	Sortable                 // the document keeps the value
	Unnormalized             // and sorts by it with its case
	NoStem
	NoIndex
	SuffixTrie // has no effect: suffixes are found by scanning the dictionary
	IndexEmpty
	IndexMissing
	Phonetic // words are also indexed by how they sound
)

// Field is one attribute of a schema.
type Field struct {
	Identifier string // the hash field or JSON path
	Name       string // in queries
	Type       FieldType
	Flags      FieldFlags
	Weight     float64 // Text
	Separator  string  // Tag: one byte, or none
	Spherical  bool    // GeoShape: the coordinates are longitudes and latitudes

	Vector    vector.Options
	Element   string // the type of the elements in blobs, which may differ from the stored one
	EFRuntime int
	Epsilon   float64

	textID uint8 // position among the text fields
}

// Has reports whether the field has one of the flags.
func (f *Field) Has(flags FieldFlags) bool { return f.Flags&flags != 0 }

// Definition is immutable once an Index uses it.
type Definition struct {
	Name     string
	JSON     bool // it covers JSON documents instead of hashes
	Prefixes []string
	Filter   string // an expression that keys must pass

	Language  *text.Language
	Score     float64
	StopWords text.StopWords // nil: the default ones

	// The hash fields or JSON paths with a document's own language, score and payload.
	LanguageField, ScoreField, PayloadField string

	Options   []string // flags that are reported, such as NOOFFSETS
	Temporary int64    // seconds without use after which the index is dropped; 0: never

	Synonyms Synonyms

	Fields []Field

	indexedText          fieldMask
	weights, stemWeights []float32 // of one occurrence, by textID
}

// Covers reports whether a key has one of the prefixes.
func (d *Definition) Covers(key []byte) bool {
	for _, prefix := range d.Prefixes {
		if len(key) >= len(prefix) && string(key[:len(prefix)]) == prefix {
			return true
		}
	}
	return false
}

// Find returns the position of a field, or -1.
func (d *Definition) Find(name string) int {
	for i := range d.Fields {
		if d.Fields[i].Name == name {
			return i
		}
	}
	return -1
}

// TextFields is the number of text fields.
func (d *Definition) TextFields() int { return len(d.weights) }

// IsStopWord reports whether a folded word is left out of documents and queries.
func (d *Definition) IsStopWord(word string) bool {
	if d.StopWords == nil {
		return text.DefaultStopWords.Has(word)
	}
	return d.StopWords.Has(word)
}

// With returns a copy that has more fields.
func (d *Definition) With(fields []Field) (*Definition, error) {
	next := *d
	next.Fields, next.weights, next.stemWeights = slices.Clone(d.Fields), slices.Clone(d.weights), slices.Clone(d.stemWeights)
	for _, f := range fields {
		switch {
		case next.Find(f.Name) >= 0:
			return nil, fmt.Errorf("Duplicate field in schema - %.64s", f.Name) //nolint:staticcheck // wire text
		case len(next.Fields) == MaxFields:
			return nil, fmt.Errorf("a schema is limited to %d fields", MaxFields)
		case f.Type == Text && len(next.weights) == MaxTextFields:
			return nil, fmt.Errorf("a schema is limited to %d TEXT fields", MaxTextFields)
		case f.Type == Text:
			f.textID = uint8(len(next.weights))
			next.weights, next.stemWeights = append(next.weights, frequencyOf(f.Weight)), append(next.stemWeights, frequencyOf(f.Weight/5))
		case f.Type == Vector && (f.Vector.Dim < 1 || f.Vector.Dim > MaxDim):
			return nil, fmt.Errorf("DIM must be between 1 and %d", MaxDim)
		case f.Type == Vector && f.Has(Sortable|NoIndex):
			return nil, errors.New("a VECTOR field can be neither SORTABLE nor NOINDEX")
		case f.Type == Vector:
			if err := f.Vector.Validate(); err != nil {
				return nil, err
			}
		}
		next.Fields = append(next.Fields, f)
	}
	next.indexedText = next.textMask(0)
	return &next, nil
}

// frequencyOf returns how often an occurrence of some weight counts. As in Redis, that is a whole number, and at least 1.
func frequencyOf(weight float64) float32 { return float32(min(max(math.Floor(weight), 1), 1<<24)) }

// fieldMask is a set of text fields.
type fieldMask [MaxTextFields / 64]uint64

func (m *fieldMask) add(id uint8)     { m[id/64] |= 1 << (id % 64) }
func (m fieldMask) has(id uint8) bool { return m[id/64]>>(id%64)&1 != 0 }

func (m fieldMask) and(other fieldMask) fieldMask { return fieldMask{m[0] & other[0], m[1] & other[1]} }

func (m fieldMask) without(other fieldMask) fieldMask {
	return fieldMask{m[0] &^ other[0], m[1] &^ other[1]}
}

// textMask returns the indexed text fields that have none of the flags.
func (d *Definition) textMask(without FieldFlags) (m fieldMask) {
	for i := range d.Fields {
		if f := &d.Fields[i]; f.Type == Text && !f.Has(without|NoIndex) {
			m.add(f.textID)
		}
	}
	return m
}
