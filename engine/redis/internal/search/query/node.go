// The syntax tree of a query.

// Package query parses the query language of FT.SEARCH and FT.AGGREGATE. It knows neither indexes nor commands: field
// names and stop words are resolved by package index.
package query

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/shape"
)

// Limits of a query.
const (
	MaxDepth   = 128     // nested groups, negations and field selectors
	MaxNodes   = 1 << 16 // words, tags and other clauses
	MaxPattern = 256     // bytes of a fuzzy word or wildcard pattern, which is compared with every word of an index

	// MaxRepeated bounds the bytes that parameters substitute beyond their own length. A plan has a copy for each use.
	MaxRepeated = 16 << 20
)

// Kind is the type of a Node.
type Kind uint8

const (
	All         Kind = iota // *
	And                     // of Children
	Or                      // of Children
	Not                     // of one child
	Optional                // of one child, which only adds to the score
	InFields                // one child, whose words must occur in Fields
	Word                    // Text; empty for ""
	Phrase                  // Text, still escaped: words that must be adjacent
	Prefix                  // Text*
	Suffix                  // *Text
	Infix                   // *Text*
	Wildcard                // w'Text'
	Fuzzy                   // %Text%, within Distance
	Tags                    // Field has one of Children, which are words or patterns
	Range                   // Field is a number from Min to Max
	Radius                  // Field is a point in Circle
	Missing                 // the document lacks Field
	VectorRange             // Field is within Max of Vector
	Nearest                 // the K of one child's documents that are nearest to Vector; only at the root
	Shape                   // Field has the Relation to the shape whose WKT is Text
)

// Node is one clause. Parameters have been substituted.
type Node struct {
	Kind     Kind
	Offset   int // in the query, for errors
	Children []*Node

	Field    string
	Fields   []string
	Text     string
	Distance int
	Min, Max float64 // inclusive
	Circle   Circle
	Vector   *Vector
	Relation shape.Relation

	Weight  float64 // 1 by default
	Slop    int     // words that may stand between the children of And; negative: any number
	InOrder bool
	// Phonetic is the attribute $phonetic, which applies to all words of the clause; nil: as for the enclosing clause.
	Phonetic *bool
}

// Circle is an area on the earth.
type Circle struct{ Lon, Lat, Meters float64 }

// Vector holds the arguments of a vector clause.
type Vector struct {
	Blob    string
	K       int
	EF      int     // 0: the field's
	Epsilon float64 // 0: the field's
	Exact   bool    // HYBRID_POLICY ADHOC_BF
	As      string  // the name under which the distance is returned
}

// SyntaxError reports where a query is invalid.
type SyntaxError struct {
	Offset   int
	Near     string
	Expected string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("Syntax error at offset %d near %s: expected %s", e.Offset, e.Near, e.Expected)
}

// MetersPer returns the length of a unit of distance in lower case, or 0 if there is no such unit.
func MetersPer(unit string) float64 {
	switch unit {
	case "m":
		return 1
	case "km":
		return 1000
	case "mi":
		return 1609.34
	case "ft":
		return 0.3048
	}
	return 0
}
