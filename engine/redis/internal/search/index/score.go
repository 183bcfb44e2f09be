// Scoring functions, and the limits of their results.

package index

import (
	"math"
	"math/bits"
)

// Scorer selects how hits are ranked.
type Scorer uint8

const (
	DocScore Scorer = iota // the document's own score
	BM25Std
	BM25StdTanh
	BM25StdNorm // BM25Std, which the caller divides by the highest score
	BM25        // the older variant, without normalization by the document's length
	TFIDF
	TFIDFDocNorm
	DisMax
	Hamming
)

// Scorers are the names of the scorers.
var Scorers = []string{DocScore: "DOCSCORE", BM25Std: "BM25STD", BM25StdTanh: "BM25STD.TANH", BM25StdNorm: "BM25STD.NORM",
	BM25: "BM25", TFIDF: "TFIDF", TFIDFDocNorm: "TFIDF.DOCNORM", DisMax: "DISMAX", Hamming: "HAMMING"}

// The parameters of BM25. Redis holds k1 as a float32, which shows in the scores.
const (
	k1         = float64(float32(1.2))
	lengthBias = 0.75
	tanhFactor = 4
)

// scoring is the part of a run that scores need.
type scoring struct {
	documents     int // at the start
	averageLength float64
	topScore      float64 // for BM25StdNorm
	frequency     float64 // the highest of the terms that sum has seen
	positions     []int32 // scratch

	rounds     bool    // a weight is a fraction, so a score may exceed its limit in the last digit
	limit      float64 // of the scores up to boundUntil
	boundUntil DocID
}

// score returns that of the current document.
func (m *Matches) score() float64 { return m.scoreAbove(-1) }

// scoreAbove is score, but may return 0 for one that does not exceed a threshold. The postings alone often show that.
func (m *Matches) scoreAbove(threshold float64) float64 {
	switch m.Scorer {
	case DocScore:
		return float64(m.x.docs.at(m.slot()).score)
	case Hamming:
		return hamming(m.x.payload(m.slot()), m.Payload)
	}
	root, ideal := m.root.match(), document{score: m.x.bestScore, length: float32(m.x.limits.length)}
	m.frequency = 1
	sum := m.sum(root, ideal.length)
	if ideal.length, ideal.maxFrequency = float32(m.frequency), float32(m.frequency); m.normalize(sum, &ideal) <= threshold {
		return 0
	}
	doc := m.x.docs.at(m.slot())
	if m.Scorer < BM25 {
		return m.normalize(m.sum(root, doc.length), doc)
	}
	score := m.normalize(sum, doc)
	if m.Scorer == DisMax || score <= threshold {
		return score
	}
	return score / m.spread(root)
}

// normalize turns the sum of a match into a score, except for the distances between words.
func (m *Matches) normalize(sum float64, doc *document) float64 {
	switch norm := m.norm(doc); {
	case m.Scorer == DisMax:
		return sum
	case norm == 0:
		return 0
	default:
		return m.scale(float64(doc.score) * sum / norm)
	}
}

// norm is what the TFIDF scorers divide by. As in Redis, they give 0 to a document without words.
func (m *Matches) norm(doc *document) float64 {
	switch m.Scorer {
	case TFIDF:
		return float64(doc.maxFrequency)
	case TFIDFDocNorm:
		return float64(doc.length)
	}
	return 1
}

// scale is the last step of the variants of BM25Std.
func (m *Matches) scale(score float64) float64 {
	switch m.Scorer {
	case BM25StdTanh:
		return math.Tanh(score / tanhFactor)
	case BM25StdNorm:
		return score / m.topScore
	}
	return score
}

// sum adds up the scores of the parts of a match, in a document of some length.
func (m *Matches) sum(p *match, length float32) (sum float64) {
	switch p.kind {
	case noMatch:
		return 0
	case termMatch:
		frequency := p.reader.frequency()
		m.frequency = max(m.frequency, frequency)
		return m.termScore(p.weight, frequency, p.reader.idf, length)
	case wildcardMatch, numberMatch, rangeMatch:
		return m.termScore(p.weight, 1, m.constantIDF(p.kind), length)
	case patternMatch:
		return p.weight * m.sum(p.parts[0], length)
	}
	for _, part := range p.parts {
		if one := m.sum(part, length); m.Scorer == DisMax && p.kind == orMatch {
			sum = max(sum, one)
		} else {
			sum += one
		}
	}
	return p.weight * sum
}

// frequency counts the term's occurrences in all fields of the current document, each with the weight of its field.
func (r *reader) frequency() float64 {
	if r.weights == nil {
		return 1
	}
	var sum float32
	for o := range r.occurrences().all {
		sum += r.weights[o.textID]
	}
	return float64(sum)
}

// idf is the inverse document frequency of a term that so many documents have.
func (m *Matches) idf(documents int) float64 {
	n, all := float64(max(documents, 1)), float64(max(m.documents, documents))
	if m.Scorer < BM25 {
		return math.Log(1 + (all-n+0.5)/(n+0.5))
	}
	return math.Logb(1 + (all+1)/n)
}

// constantIDF is idf for a clause without terms.
func (m *Matches) constantIDF(kind matchKind) float64 {
	if kind == noMatch || kind != wildcardMatch && m.Scorer < BM25 {
		return 0
	}
	return 1
}

func (m *Matches) termScore(weight, frequency, idf float64, length float32) float64 {
	switch m.Scorer {
	case DisMax:
		return weight * frequency
	case TFIDF, TFIDFDocNorm:
		return weight * frequency * idf
	case BM25:
		return weight * idf * frequency / (frequency + k1*(0.5+0.5*m.averageLength))
	}
	relativeLength := 1.0
	if m.averageLength > 0 {
		relativeLength = float64(length) / m.averageLength
	}
	return weight * idf * frequency * (k1 + 1) / (frequency + k1*(1-lengthBias+lengthBias*relativeLength))
}

// scoreLimit returns a score that no document from id to boundUntil exceeds.
func (m *Matches) scoreLimit(id DocID) float64 {
	if id <= m.boundUntil {
		return m.limit
	}
	best := float64(m.x.bestScore)
	switch m.limit, m.boundUntil = m.root.bound(id); m.Scorer {
	case Hamming:
		m.limit = 1
	case DocScore:
		m.limit = best
	case BM25, BM25Std, BM25StdNorm, BM25StdTanh:
		m.limit = m.scale(m.limit * best)
	}
	if m.rounds {
		m.limit *= 1 + 1e-12
	}
	return m.limit
}

// termLimit is termScore for the best posting that some limits allow. For the TFIDF scorers it includes the document's
// score and norm.
func (m *Matches) termLimit(weight, idf float64, l limits) float64 {
	switch {
	case m.Scorer == TFIDF || m.Scorer == TFIDFDocNorm:
		return weight * idf * float64(l.impact)
	case l.frequency == math.MaxUint16:
		return math.Inf(1)
	}
	return m.termScore(weight, float64(l.frequency), idf, float32(l.length))
}

func (c *constant) bound(DocID) (float64, DocID) {
	if c.result.kind == noMatch {
		return 0, noDoc
	}
	return c.m.termLimit(c.result.weight, c.m.constantIDF(c.result.kind), c.m.x.limits), noDoc
}

func (r *reader) bound(id DocID) (float64, DocID) {
	i := r.term.findBlock(max(r.block-1, 0), id)
	if i == len(r.term.blocks) {
		return 0, noDoc
	}
	return r.m.termLimit(r.result.weight, r.idf, r.term.blocks[i].limits), r.term.blocks[i].last
}

func (a *intersection) bound(id DocID) (float64, DocID) {
	return sumOfBounds(a.children, &a.result, id)
}
func (u *union) bound(id DocID) (float64, DocID) { return sumOfBounds(u.children, &u.result, id) }

func sumOfBounds(children []iterator, result *match, id DocID) (sum float64, until DocID) {
	if len(children) > 16 { // the limit would change so often that scoring is cheaper
		return math.Inf(1), noDoc
	}
	until = noDoc
	for _, child := range children {
		limit, end := child.bound(id)
		if until = min(until, end); result.kind == patternMatch {
			sum = max(sum, limit)
		} else {
			sum += limit
		}
	}
	return result.weight * sum, until
}

// hamming is 1/(1+d) for payloads of one length that differ in d bits, and otherwise 0.
func hamming(payload *string, wanted []byte) float64 {
	if payload == nil || len(*payload) != len(wanted) || len(wanted) == 0 {
		return 0
	}
	differing := 0
	for i, c := range wanted {
		differing += bits.OnesCount8(c ^ (*payload)[i])
	}
	return 1 / float64(1+differing)
}
