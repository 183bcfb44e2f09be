// Analysis: deriving the terms of a document from its fields. It needs no lock.

package index

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/shape"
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
	Shape    *shape.Shape // its western bound is in Numbers
}

func (in *FieldInput) exists(f *Field) bool {
	return in.Present && (f.Type != Numeric || len(in.Numbers) > 0)
}

const (
	maxPosition = 1<<24 - 1
	minStemmed  = 4   // characters of a word that is stemmed
	valueGap    = 100 // positions between the values of one JSON field, so that phrases do not span them
)

var errTooManyWords = errors.New("the document has too many words")

// termKind selects a dictionary.
type termKind uint8

const (
	wordTerm     termKind = iota // or a sound or group of synonyms, with its prefix
	stemTerm                     // without its prefix
	presenceTerm                 // the name of a field with IndexMissing that the document has
	tagTerm
)

// analysis is the terms of one document. It is reused.
type analysis struct {
	postings             []posting
	length, maxFrequency float32 // of its words, each counted with the weight of its field

	byText   [stemTerm + 1]map[string]int // positions in postings
	position int
}

// posting is one term of a document. A tag may be repeated.
type posting struct {
	kind        termKind
	field       int // of a tag
	text        string
	frequency   float32
	occurrences occurrences
	last        occurrence
	term        *term // once the index is locked
}

var analyses = sync.Pool{New: func() any { return &analysis{byText: [...]map[string]int{{}, {}}} }}

// release ends the use of an analysis. A large one is not kept.
func (a *analysis) release() {
	const large = 4096
	if len(a.postings) > large || a.position > large {
		return
	}
	for i := range a.postings {
		a.postings[i].text, a.postings[i].term = "", nil
	}
	clear(a.byText[wordTerm])
	clear(a.byText[stemTerm])
	*a = analysis{postings: a.postings[:0], byText: a.byText}
	analyses.Put(a)
}

func (a *analysis) analyze(def *Definition, in *Input) error {
	for i := range def.Fields {
		f, content := &def.Fields[i], &in.Fields[i]
		if !content.exists(f) {
			continue
		}
		if f.Has(IndexMissing) {
			a.add(presenceTerm, i, f.Name)
		}
		switch {
		case f.Has(NoIndex):
		case f.Type == Text:
			a.addWords(def, i, in.Language, content.Texts)
		case f.Type == Tag:
			a.addTags(f, i, content.Texts)
		}
	}
	if a.position > maxPosition {
		return errTooManyWords
	}
	return nil
}

func (a *analysis) add(kind termKind, field int, s string) {
	a.postings = slices.Grow(a.postings, 1)[:len(a.postings)+1]
	p := &a.postings[len(a.postings)-1]
	*p = posting{kind: kind, field: field, text: s, occurrences: p.occurrences[:0]}
}

func (a *analysis) addTags(f *Field, field int, texts []string) {
	for _, s := range texts {
		for more := true; more; {
			tag := s
			if more = f.Separator != ""; more {
				tag, s, more = strings.Cut(s, f.Separator)
			}
			if tag = f.normalizeTag(strings.Trim(tag, " \t\r\n\v\f")); tag != "" || f.Has(IndexEmpty) {
				a.add(tagTerm, field, tag)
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

func (a *analysis) addWords(def *Definition, field int, language *text.Language, texts []string) {
	f := &def.Fields[field]
	weight, stemWeight := def.weights[f.textID], def.stemWeights[f.textID]
	for i, s := range texts {
		if i > 0 {
			a.position += valueGap - 1
		}
		if s == "" && f.Has(IndexEmpty) {
			a.length += weight
			a.addOccurrence(wordTerm, "", f, weight)
		}
		for t := range language.Tokens(s) {
			if def.IsStopWord(t.Word) {
				continue
			}
			if a.position++; a.position > maxPosition {
				return
			}
			a.length += weight
			a.addOccurrence(wordTerm, t.Word, f, weight)
			if !f.Has(NoStem) && utf8.RuneCountInString(t.Word) >= minStemmed {
				if stem := language.Stem(t.Word); stem != t.Word {
					a.addOccurrence(stemTerm, stem, f, stemWeight)
				}
			}
			for _, group := range def.Synonyms.Groups(t.Word) {
				a.addOccurrence(wordTerm, synonymPrefix+group, f, weight)
			}
			if f.Has(Phonetic) {
				if sound := soundOf(t.Word); sound != "" {
					a.addOccurrence(wordTerm, sound, f, weight)
				}
			}
		}
	}
}

// Stems, sounds and groups of synonyms are kept among the words, where patterns find them too, as in Redis.
const (
	stemPrefix    = "+"
	soundPrefix   = "<"
	synonymPrefix = "~"
)

func isDerived(term string) bool {
	return term != "" && strings.Contains(stemPrefix+soundPrefix+synonymPrefix, term[:1])
}

// soundOf returns the term of a word's phonetic code, or "".
func soundOf(word string) string {
	if code := text.Phonetic(word); code != "" {
		return soundPrefix + code
	}
	return ""
}

func (a *analysis) addOccurrence(kind termKind, s string, f *Field, weight float32) {
	i, ok := a.byText[kind][s]
	if !ok {
		i = len(a.postings)
		a.byText[kind][s] = i
		a.add(kind, 0, s)
	}
	p, o := &a.postings[i], occurrence{int32(a.position), f.textID}
	p.occurrences, p.last = o.appendAfter(p.occurrences, p.last), o
	p.frequency += weight
	a.maxFrequency = max(a.maxFrequency, p.frequency)
}
