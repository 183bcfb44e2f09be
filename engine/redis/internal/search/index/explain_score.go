// Describing how a score was computed, for EXPLAINSCORE.

package index

import "fmt"

// Explanation is one step of the computation of a score, with those that it is based on.
type Explanation struct {
	Text  string
	Parts []Explanation
}

// Bytes estimates the memory of an explanation, which may be nil.
func (e *Explanation) Bytes() (n int) {
	if e == nil {
		return 0
	}
	for i := range e.Parts {
		n += e.Parts[i].Bytes()
	}
	return n + sizeOf[Explanation](1) + len(e.Text)
}

// explainScore describes the score of the current document.
func (m *Matches) explainScore() *Explanation {
	doc, root := m.x.docs.at(m.slot()), m.root.match()
	e := &Explanation{Text: fmt.Sprintf("%s %.2f = ", Scorers[m.Scorer], m.score())}
	switch m.Scorer {
	case DocScore:
		e.Text += "the document's score"
		return e
	case Hamming:
		e.Text += "1 / (1 + differing bits of the payloads), or 0 if their lengths differ"
		return e
	}
	e.Parts = []Explanation{m.explainMatch(root, doc)}
	formula := fmt.Sprintf("clauses %.2f", m.sum(root, doc.length))
	if m.Scorer != DisMax {
		formula += fmt.Sprintf(" * document score %.2f", doc.score)
	}
	switch m.Scorer {
	case TFIDF:
		formula += fmt.Sprintf(" / highest frequency %.0f / distance %.0f", m.norm(doc), m.spread(root))
	case TFIDFDocNorm:
		formula += fmt.Sprintf(" / length %.0f / distance %.0f", m.norm(doc), m.spread(root))
	case BM25:
		formula += fmt.Sprintf(" / distance %.0f", m.spread(root))
	case BM25StdTanh:
		formula = fmt.Sprintf("tanh(%s / %d)", formula, tanhFactor)
	case BM25StdNorm:
		formula += fmt.Sprintf(" / highest score %.2f", m.topScore)
	}
	e.Text += formula
	return e
}

func (m *Matches) explainMatch(p *match, doc *document) (e Explanation) {
	score := m.sum(p, doc.length)
	switch parts := p.parts; p.kind {
	case noMatch:
		e.Text = "0.00: the clause does not rank, or does not match"
	case termMatch:
		e.Text = fmt.Sprintf("%.2f for %.64q: %s", score, p.reader.term.text, m.explainTerm(p.weight, p.reader.frequency(), p.reader.idf, doc))
	case wildcardMatch, numberMatch, rangeMatch:
		e.Text = fmt.Sprintf("%.2f for a clause without words: %s", score, m.explainTerm(p.weight, 1, m.constantIDF(p.kind), doc))
	default:
		operation := "sum"
		if p.kind == patternMatch {
			operation, parts = "first term", parts[:1]
		} else if p.kind == orMatch && m.Scorer == DisMax {
			operation = "maximum"
		}
		e.Text = fmt.Sprintf("%.2f = weight %.2f * %s", score, p.weight, operation)
		for _, part := range parts {
			e.Parts = append(e.Parts, m.explainMatch(part, doc))
		}
	}
	m.work += 32
	return e
}

func (m *Matches) explainTerm(weight, frequency, idf float64, doc *document) string {
	inputs := fmt.Sprintf("weight %.2f, frequency %.0f", weight, frequency)
	if m.Scorer != DisMax {
		inputs += fmt.Sprintf(", IDF %.2f", idf)
	}
	if m.Scorer <= BM25 {
		inputs += fmt.Sprintf(", length %.0f, average length %.2f", doc.length, m.averageLength)
	}
	return inputs
}
