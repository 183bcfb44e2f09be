// Schema: a definition that is prepared for reading keys, and the extraction of what is indexed.

package ft

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/shape"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	jsontype "github.com/cachesrv/cachesrv/engine/redis/internal/types/json"
)

// schema is immutable.
type schema struct {
	def         *index.Definition
	words       []string // its definitionWords
	fingerprint uint64

	fields                   []locator
	language, score, payload locator
	filter                   *expr.Expr
	filterColumns            []locator
}

func newSchema(def *index.Definition) (*schema, error) {
	sch := &schema{def: def, words: definitionWords(def), fields: make([]locator, len(def.Fields))}
	sch.fingerprint = fingerprint(sch.words)
	var err error
	for i, f := range def.Fields {
		if sch.fields[i], err = locateIdentifier(def, f.Identifier); err != nil {
			return nil, err
		}
		sch.fields[i].numeric = f.Type == index.Numeric
	}
	sch.language, sch.score, sch.payload = sch.locate(def.LanguageField), sch.locate(def.ScoreField), sch.locate(def.PayloadField)
	if def.Filter != "" {
		sch.filter, err = expr.Parse(def.Filter, nil, func(name string) (int, error) {
			sch.filterColumns = append(sch.filterColumns, sch.locate(name))
			return len(sch.filterColumns) - 1, nil
		})
	}
	return sch, err
}

// locate finds a property: a field of the schema, the key's name, or any hash field or JSON path. An invalid path
// matches nothing.
func (sch *schema) locate(name string) locator {
	if i := sch.def.Find(name); i >= 0 {
		return sch.fields[i]
	}
	if name == keyProperty {
		return locator{key: true}
	}
	l, _ := locateIdentifier(sch.def, name)
	return l
}

// accepts reports whether an item has the type that the index covers.
func (sch *schema) accepts(it core.Item) bool {
	return it.Ok() && (sch.def.JSON && it.Type() == jsontype.Type || !sch.def.JSON && it.Type() == core.Hash)
}

// fieldError is a value that does not fit its field.
type fieldError struct {
	field string
	err   error
}

func (e *fieldError) Error() string { return fmt.Sprintf("field %s: %v", e.field, e.err) }

// extract reads what the index needs of a key. It returns nil if the key does not belong in the index, with an error if
// it is invalid.
func (sch *schema) extract(src *source) (*index.Input, error) {
	if pass, err := sch.passesFilter(src); !pass {
		return nil, err
	}
	def := sch.def
	in := &index.Input{Key: string(src.item.Name()), ExpireAt: src.item.ExpireAt(), Score: def.Score, Language: def.Language,
		Fields: make([]index.FieldInput, len(def.Fields))}
	for i := range def.Fields {
		read := src.readHashField
		if def.JSON {
			read = src.readJSONField
		}
		if err := read(&def.Fields[i], sch.fields[i], &in.Fields[i]); err != nil {
			return nil, &fieldError{def.Fields[i].Name, err}
		}
	}
	if def.LanguageField != "" {
		if language := text.FindLanguage(src.value(sch.language).Str); language != nil {
			in.Language = language
		}
	}
	if def.ScoreField != "" {
		if score, ok := src.value(sch.score).Float(); ok && score >= 0 && score < 1e30 {
			in.Score = score
		}
	}
	if def.PayloadField != "" {
		if payload := src.value(sch.payload); !payload.IsNull() {
			in.Payload = new(payload.Text())
		}
	}
	return in, nil
}

func (sch *schema) passesFilter(src *source) (bool, error) {
	if sch.filter == nil {
		return true, nil
	}
	row := make([]expr.Value, len(sch.filterColumns))
	for i, l := range sch.filterColumns {
		row[i] = src.value(l)
	}
	v, err := sch.filter.Eval(row)
	return err == nil && v.True(), err
}

func (src *source) readHashField(f *index.Field, l locator, in *index.FieldInput) error {
	content, expireAt, ok := src.text(l)
	if !ok || len(content) == 0 && (f.Type == index.Numeric || f.Type == index.Geo || f.Type == index.GeoShape) {
		return nil
	}
	in.Present, in.ExpireAt = true, expireAt
	switch f.Type {
	case index.Numeric:
		n, ok := parseNumber(content)
		if !ok {
			return fmt.Errorf("Invalid numeric value: '%.64s'", content) //nolint:staticcheck // wire text
		}
		in.Numbers = []float64{n}
	case index.Vector:
		v, err := f.ParseVector(content)
		in.Vectors = append(in.Vectors, v)
		return err
	default:
		return addString(f, string(content), in)
	}
	return nil
}

func addString(f *index.Field, s string, in *index.FieldInput) error {
	if in.Texts = append(in.Texts, s); f.Type == index.GeoShape {
		return addShape(f, s, in)
	}
	if f.Type == index.Geo {
		p, ok := expr.ParsePoint(s)
		if !ok {
			return fmt.Errorf("invalid geo value '%.64s': expected longitude,latitude", s)
		}
		in.Numbers = append(in.Numbers, p.Score())
	}
	return nil
}

func addShape(f *index.Field, wkt string, in *index.FieldInput) (err error) {
	if in.Shape != nil {
		return errors.New("a GEOSHAPE field takes only one shape")
	}
	if in.Shape, err = shape.Parse(wkt, f.Spherical); err == nil {
		in.Numbers = []float64{in.Shape.West}
	}
	return err
}

// maxExtracted bounds the text of one field, which a path with unions can select many times over.
const maxExtracted = 1 << 30

func (src *source) readJSONField(f *index.Field, l locator, in *index.FieldInput) error {
	matches, err := src.matches(l)
	var size int64
	for _, v := range matches {
		if len(matches) > 1 {
			if size += v.Bytes(); size > maxExtracted {
				return errors.New("the path selects too much data")
			}
		}
		switch {
		case err != nil || v.Kind() == jsondoc.Null:
			continue
		case f.Type == index.Vector:
			err = addVector(f, v, in)
		case v.Kind() == jsondoc.Array:
			for it := v.Iter(); err == nil && it.Next(); {
				err = addScalar(f, it.Value(), in)
			}
		default:
			err = addScalar(f, v, in)
		}
		in.Present = true
	}
	return err
}

func addScalar(f *index.Field, v jsondoc.Value, in *index.FieldInput) error {
	switch {
	case v.Kind() == jsondoc.Null:
	case f.Type == index.Numeric && v.IsNumber():
		in.Numbers = append(in.Numbers, v.Float())
	case f.Type == index.Tag && v.Kind() == jsondoc.Bool:
		in.Texts = append(in.Texts, strconv.FormatBool(v.Bool()))
	case f.Type != index.Numeric && v.Kind() == jsondoc.String:
		return addString(f, string(v.Str()), in)
	default:
		kinds := []string{jsondoc.Bool: "a boolean", jsondoc.Integer: "a number", jsondoc.Float: "a number",
			jsondoc.String: "a string", jsondoc.Array: "a nested array", jsondoc.Object: "an object"}
		return fmt.Errorf("invalid JSON type: %s cannot be indexed as %s", kinds[v.Kind()], strings.ToLower(f.Type.String()))
	}
	return nil
}

func addVector(f *index.Field, v jsondoc.Value, in *index.FieldInput) error {
	if v.Kind() != jsondoc.Array || v.Len() != f.Vector.Dim {
		return fmt.Errorf("expected an array of %d numbers", f.Vector.Dim)
	}
	floats := make([]float32, 0, f.Vector.Dim)
	for it := v.Iter(); it.Next(); {
		if !it.Value().IsNumber() {
			return fmt.Errorf("element %d of the vector is not a number", it.Pos())
		}
		floats = append(floats, float32(it.Value().Float()))
	}
	encoded, err := f.Vector.Encode(nil, floats)
	in.Vectors = append(in.Vectors, encoded)
	return err
}
