// Scoring functions.

package index

import (
	"math"
	"math/bits"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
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

func (r *Result) score(doc *Document) float64 {
	switch r.Scorer {
	case DocScore:
		return doc.Score
	case Hamming:
		return hamming(doc.Payload(), r.Payload)
	}
	sum := r.sum(r.plan.root, doc)
	switch r.Scorer {
	case DisMax:
		return sum
	case BM25Std, BM25StdNorm:
		return sum * doc.Score
	case BM25StdTanh:
		return math.Tanh(sum * doc.Score / tanhFactor)
	case TFIDF:
		sum /= max(float64(doc.maxFrequency), 1)
	case TFIDFDocNorm:
		sum /= max(float64(doc.length), 1)
	}
	return sum * doc.Score / r.spread(r.plan.root, doc)
}

// sum adds up the scores of the clauses that a document matches. It matches n.
func (r *Result) sum(n *node, doc *Document) (sum float64) {
	switch n.Kind {
	case query.And, query.Or, query.Optional:
		for _, child := range n.children {
			if n.Kind != query.And && !r.match(child, doc) {
				continue
			}
			if one := r.sum(child, doc); r.Scorer == DisMax && n.Kind == query.Or {
				sum = max(sum, one)
			} else {
				sum += one
			}
		}
	case query.Not:
	case query.Tags:
		for _, v := range doc.valuesOf(n.field, r.Now) {
			if t := n.findTag(v.text); t != nil && v.indexed {
				sum += r.termScore(1, r.idf(t.documents), doc)
			}
		}
	case query.All, query.Range, query.Radius, query.Missing, query.VectorRange:
		sum = r.termScore(1, 1, doc)
	default:
		sum = r.textScore(n, doc)
	}
	return sum * n.Weight
}

func (r *Result) textScore(n *node, doc *Document) (sum float64) {
	term, frequency := 0, 0.0
	add := func() {
		if frequency == 0 {
			return
		}
		if one := r.termScore(frequency, r.idf(n.terms[term].documents), doc); r.Scorer == DisMax {
			sum = max(sum, one)
		} else {
			sum += one
		}
	}
	for i, t := range r.tokens(n, doc) {
		if i != term {
			add()
			term, frequency = i, 0
		}
		frequency += r.plan.def.weights[t.textID()]
	}
	add()
	return sum
}

// idf is the inverse document frequency of a term that so many documents have.
func (r *Result) idf(documents int) float64 {
	n, all := float64(max(documents, 1)), float64(max(r.documents, documents))
	if r.Scorer < BM25 {
		return math.Log(1 + (all-n+0.5)/(n+0.5))
	}
	return math.Logb(1 + (all+1)/n)
}

func (r *Result) termScore(frequency, idf float64, doc *Document) float64 {
	switch r.Scorer {
	case DisMax:
		return frequency
	case TFIDF, TFIDFDocNorm:
		return frequency * idf
	case BM25:
		return idf * frequency / (frequency + k1*(0.5+0.5*r.averageLength))
	}
	relativeLength := 1.0
	if r.averageLength > 0 {
		relativeLength = float64(doc.length) / r.averageLength
	}
	return idf * frequency * (k1 + 1) / (frequency + k1*(1-lengthBias+lengthBias*relativeLength))
}

// spread is the penalty for words that are far apart: the norm of the smallest distances between successive clauses.
func (r *Result) spread(n *node, doc *Document) float64 {
	if n.Kind != query.And && n.Kind != query.Or {
		return 1
	}
	defer func(start int) { r.positions = r.positions[:start] }(len(r.positions))
	lists, squares := r.childPositions(n, doc), 0.0
	for i := 1; i < len(lists); i++ {
		least := int32(math.MaxInt32)
		for a, b := lists[i-1], lists[i]; len(a) > 0 && len(b) > 0; a = a[1:] {
			if a[0] > b[0] {
				a, b = b, a
			}
			least = min(least, b[0]-a[0])
		}
		squares += float64(least) * float64(least)
	}
	return max(math.Floor(math.Sqrt(squares)), 1)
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
