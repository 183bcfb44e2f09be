// Document: what an index keeps of one key, and how that is derived from the key's fields.

package index

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
)

// Input is the content of a key. The index keeps its strings.
type Input struct {
	Key      string
	ExpireAt int64 // Unix ms; 0: never
	Score    float64
	Language *text.Language
	Payload  *string
	Fields   []FieldInput // in the order of the definition
}

// FieldInput holds the values of one field. JSON paths can select several.
type FieldInput struct {
	Present  bool
	ExpireAt int64
	Texts    []string  // Text and Tag; for Geo, the points as they were written
	Numbers  []float64 // Numeric; for Geo, the geohash scores
	Vectors  []vector.Vector
}

// Document is immutable but for its atomic fields. A change of its key replaces it.
type Document struct {
	Key   string
	Score float64

	seq      uint64 // position in the order of writes
	expireAt atomic.Int64
	replaced atomic.Bool
	id       uint32 // stays the same while the key is indexed, and is reused afterwards

	length, maxFrequency float32 // of its words, each counted with the weight of its field
	bytes                int64
	fields               int // of the definition that it was indexed with

	values []value // sorted by field
	tokens []token // sorted
	rare   *rareParts
}

type rareParts struct {
	payload  *string
	expiries map[int]int64 // of hash fields that have a TTL
	first    int64         // the earliest of those
}

// value is one value of a field. Each field that the key has starts with a value that is not indexed, unless it is
// numeric.
type value struct {
	field   uint16
	indexed bool    // it is in the field's dictionary or tree
	number  float64 // a number, a geohash score, or the number of vectors
	text    string  // a tag; if not indexed, the sort key
}

// token is one occurrence of a term: 32 bits of term ID, 24 of position and 8 of text field.
type token uint64

func (t token) term() uint32    { return uint32(t >> 32) }
func (t token) position() int32 { return int32(uint32(t) >> 8) }
func (t token) textID() uint8   { return uint8(t) }

const (
	maxPosition = 1<<24 - 1
	minStemmed  = 4   // characters of a word that is stemmed
	valueGap    = 100 // positions between the values of one JSON field, so that phrases do not span them
)

var errTooManyWords = errors.New("the document has too many words")

// Seq orders documents by the time of their last write.
func (d *Document) Seq() uint64 { return d.seq }

// Payload returns the value of the definition's payload field, or nil.
func (d *Document) Payload() *string {
	if d.rare == nil {
		return nil
	}
	return d.rare.payload
}

func (d *Document) expired(now int64) bool {
	at := d.expireAt.Load()
	return at != 0 && at <= now
}

// hasExpiredField reports whether the index still has a hash field whose TTL has passed.
func (d *Document) hasExpiredField(now int64) bool {
	return d.rare != nil && d.rare.first != 0 && d.rare.first <= now
}

// valuesOf returns the values of a field, none if it is missing or has expired by now.
func (d *Document) valuesOf(field int, now int64) []value {
	if d.hasExpiredField(now) {
		if at := d.rare.expiries[field]; at != 0 && at <= now {
			return nil
		}
	}
	start, _ := slices.BinarySearchFunc(d.values, field, func(v value, field int) int { return int(v.field) - field })
	end := start
	for end < len(d.values) && int(d.values[end].field) == field {
		end++
	}
	return d.values[start:end]
}

// KeepsValue reports whether documents keep the field's value, so that Value can return it.
func (f *Field) KeepsValue() bool { return f.Type == Numeric || f.Has(Sortable) }

// Value returns the first value of a field that KeepsValue.
func (d *Document) Value(def *Definition, field int, now int64) expr.Value {
	values := d.valuesOf(field, now)
	switch {
	case len(values) == 0:
		return expr.Value{}
	case def.Fields[field].Type == Numeric:
		return expr.Num(values[0].number)
	}
	return expr.Str(values[0].text)
}

// occurrences returns the tokens of a term, in the order of their positions.
func (d *Document) occurrences(term uint32) []token {
	start, _ := slices.BinarySearch(d.tokens, token(term)<<32)
	end := start
	for end < len(d.tokens) && d.tokens[end].term() == term {
		end++
	}
	return d.tokens[start:end]
}

// analysis builds a Document without the index's lock. Until it is stored, its tokens refer to positions in terms.
type analysis struct {
	doc      *Document
	terms    []termKey
	byKey    map[termKey]uint32
	stems    map[uint32]uint32 // from a word to its stem, or to itself
	weights  []float64         // of each term's occurrences
	position int
}

type termKey struct {
	text string
	stem bool
}

func analyze(def *Definition, in *Input) (*analysis, error) {
	doc := &Document{Key: in.Key, Score: in.Score, fields: len(def.Fields), values: make([]value, 0, len(def.Fields))}
	doc.expireAt.Store(in.ExpireAt)
	if in.Payload != nil {
		doc.rare = &rareParts{payload: in.Payload}
	}
	a := &analysis{doc: doc}
	for i := range def.Fields {
		f, content := &def.Fields[i], &in.Fields[i]
		if !content.Present || f.Type == Numeric && len(content.Numbers) == 0 {
			continue
		}
		doc.addValues(i, f, content)
		doc.addExpiry(i, content.ExpireAt)
		if f.Type == Text && !f.Has(NoIndex) {
			a.addWords(def, f, in.Language, content.Texts)
		}
	}
	if a.position > maxPosition {
		return nil, errTooManyWords
	}
	if len(a.weights) > 0 {
		doc.maxFrequency = float32(slices.Max(a.weights))
	}
	doc.tokens = slices.Clone(doc.tokens) // drops the spare capacity
	return a, nil
}

func (d *Document) addExpiry(field int, at int64) {
	if at == 0 {
		return
	}
	if d.rare == nil {
		d.rare = &rareParts{}
	}
	if d.rare.expiries == nil {
		d.rare.expiries, d.rare.first = map[int]int64{}, at
	}
	d.rare.expiries[field], d.rare.first = at, min(d.rare.first, at)
}

func (d *Document) addValues(field int, f *Field, in *FieldInput) {
	if f.Type != Numeric {
		first := value{field: uint16(field), number: float64(len(in.Vectors))}
		if f.Has(Sortable) && len(in.Texts) > 0 {
			if first.text = in.Texts[0]; !f.Has(Unnormalized) {
				first.text = text.Fold(first.text)
			}
		}
		d.values = append(d.values, first)
	}
	for _, n := range in.Numbers {
		d.values = append(d.values, value{field: uint16(field), indexed: !f.Has(NoIndex), number: n})
	}
	if f.Type != Tag || f.Has(NoIndex) {
		return
	}
	for _, s := range in.Texts {
		for more := true; more; {
			tag := s
			if more = f.Separator != ""; more {
				tag, s, more = strings.Cut(s, f.Separator)
			}
			if tag = f.normalizeTag(strings.Trim(tag, " \t\r\n\v\f")); tag != "" || f.Has(IndexEmpty) {
				d.values = append(d.values, value{field: uint16(field), indexed: true, text: tag})
			}
		}
	}
}

func (f *Field) normalizeTag(tag string) string {
	if f.Has(CaseSensitive) {
		return tag
	}
	return text.Fold(tag)
}

func (a *analysis) addWords(def *Definition, f *Field, language *text.Language, texts []string) {
	if a.byKey == nil {
		a.byKey, a.stems = map[termKey]uint32{}, map[uint32]uint32{}
	}
	for i, s := range texts {
		if i > 0 {
			a.position += valueGap
		}
		if s == "" && f.Has(IndexEmpty) {
			a.addToken(a.intern(termKey{}), f)
		}
		for t := range language.Tokens(s) {
			if def.IsStopWord(t.Word) {
				continue
			}
			if a.position++; a.position > maxPosition {
				return
			}
			a.doc.length += float32(f.Weight)
			word := a.intern(termKey{text: t.Word})
			a.addToken(word, f)
			if !f.Has(NoStem) && utf8.RuneCountInString(t.Word) >= minStemmed {
				if stem := a.stemOf(word, language); stem != word {
					a.addToken(stem, f)
				}
			}
			if f.Has(Phonetic) {
				if sound := soundOf(t.Word); sound != "" {
					a.addToken(a.intern(termKey{sound, true}), f)
				}
			}
		}
	}
}

// soundOf returns the term of a word's phonetic code, or "". It is kept among the stems, none of which has a capital letter.
func soundOf(word string) string {
	if code := text.Phonetic(word); code != "" {
		return "P" + code
	}
	return ""
}

func (a *analysis) intern(key termKey) uint32 {
	n, ok := a.byKey[key]
	if !ok {
		n = uint32(len(a.terms))
		a.byKey[key], a.terms, a.weights = n, append(a.terms, key), append(a.weights, 0)
	}
	return n
}

func (a *analysis) stemOf(word uint32, language *text.Language) uint32 {
	stem, ok := a.stems[word]
	if !ok {
		stem = word
		if s := language.Stem(a.terms[word].text); s != a.terms[word].text {
			stem = a.intern(termKey{s, true})
		}
		a.stems[word] = stem
	}
	return stem
}

func (a *analysis) addToken(term uint32, f *Field) {
	a.weights[term] += f.Weight
	a.doc.tokens = append(a.doc.tokens, token(term)<<32|token(a.position)<<8|token(f.textID))
}
