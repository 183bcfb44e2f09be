// Spelling: the words of an index that resemble those of a query.

package index

import (
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// Spelling is what an index has for one word of a query.
type Spelling struct {
	Word    string
	Known   bool   // a document has it, in any field
	Similar []Term // otherwise, the words within the distance that occur in the fields which it is searched in
}

// Spellings returns one for each word of a plan that is neither a pattern nor a tag, in order.
func (x *Index) Spellings(p *Plan, distance int, request Request) (list []Spelling, err error) {
	for _, n := range p.root.appendWords(nil) {
		same, err := x.Terms(Words, n.text, func(s string) bool { return s == n.text }, request)
		if err != nil {
			return nil, err
		}
		one := Spelling{Word: n.text, Known: len(same) > 0}
		if !one.Known && len(n.text) <= query.MaxPattern {
			if one.Similar, err = x.similar(p, n, distance, request); err != nil {
				return nil, err
			}
		}
		list = append(list, one)
	}
	return list, nil
}

func (n *node) appendWords(list []*node) []*node {
	if n.Kind == query.Word && n.field < 0 && n.text != "" {
		return append(list, n)
	}
	for _, child := range n.children {
		list = child.appendWords(list)
	}
	return list
}

func (x *Index) similar(p *Plan, n *node, distance int, request Request) (list []Term, err error) {
	terms, err := x.Terms(Words, "", text.NewFuzzy(n.text, distance).Match, request)
	for _, t := range terms {
		occurs := t.Text != ""
		if occurs && n.mask != p.allText {
			m := x.Match(&Plan{def: p.def, root: &node{Node: n.Node, field: Words, mask: n.mask, text: t.Text}}, request)
			hits, err := m.Next(1)
			if m.Close(); err != nil {
				return nil, err
			}
			occurs = len(hits) > 0
		}
		if occurs {
			list = append(list, t)
		}
	}
	return list, err
}
