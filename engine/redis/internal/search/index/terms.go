// Listing the words and tags of an index.

package index

import "github.com/cachesrv/cachesrv/engine/redis/internal/search/query"

// Words stands for all text fields in Terms.
const Words = -1

// Term is a word or tag, with the number of visible documents that have it.
type Term struct {
	Text      string
	Documents int
}

// Terms returns the tags of a field, or the Words, that start with a prefix and that keep accepts, in order. keep is
// called with the index locked; nil accepts all. Of the request, only the first four fields matter.
func (x *Index) Terms(field int, prefix string, keep func(string) bool, request Request) ([]Term, error) {
	def := x.Definition()
	terms, exact, err := x.Match(&Plan{def: def, root: nothing()}, request).terms(field, prefix, keep)
	if err != nil || exact {
		return terms, err
	}
	visible := terms[:0]
	for _, t := range terms {
		root := &node{Node: &query.Node{Kind: query.Word, Weight: 1}, field: field, mask: def.indexedText, text: t.Text}
		if field != Words {
			root = &node{Node: &query.Node{Kind: query.Tags, Weight: 1}, field: field, children: []*node{root}}
		}
		m := x.Match(&Plan{def: def, root: root}, request)
		t.Documents, err = m.Count()
		if m.Close(); err == nil && m.isLate() {
			err = ErrTimeout
		}
		if err != nil {
			return nil, err
		}
		if t.Documents > 0 {
			visible = append(visible, t)
		}
	}
	return visible, nil
}

// terms lists a dictionary. exact reports that all documents are visible.
func (m *Matches) terms(field int, prefix string, keep func(string) bool) (terms []Term, exact bool, err error) {
	defer m.unlock()
	if !m.lock() {
		return nil, false, m.err
	}
	d := m.x.words
	if field != Words {
		d = m.x.fields[field].tags
	}
	m.eachTerm(d, prefix, func(t *term) bool {
		if (field != Words || !isDerived(t.text)) && (keep == nil || keep(t.text)) {
			terms = append(terms, Term{t.text, int(t.documents)})
		}
		return true
	})
	m.reserve(int64(sizeOf[Term](cap(terms))))
	return terms, m.Visible == nil && m.x.timedKeys == 0 && m.x.timedFields == 0, m.err
}
