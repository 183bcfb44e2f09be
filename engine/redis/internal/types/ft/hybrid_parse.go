// The syntax of FT.HYBRID.

package ft

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Defaults of FT.HYBRID.
const (
	defaultNeighbors = 10
	defaultWindow    = 20
	defaultConstant  = 60
	defaultAlpha     = 0.3
	defaultBeta      = 0.7
	hybridScorer     = "BM25STD"
)

// hybrid is a parsed FT.HYBRID.
type hybrid struct {
	queryArguments // the text query, the parameters and the timeout
	scorerName     string

	field, vector, filter string
	neighbors             int      // 0: the query is by radius
	radius                float64  // of a query without neighbors
	attributes            []string // of the vector clause

	window      int // results of each query that are combined
	linear      bool
	constant    float64
	alpha, beta float64

	textAs, vectorAs, combinedAs string // the names under which the scores are returned, or ""

	loads    []output
	loadAll  bool
	steps    []step
	unsorted bool
}

func (r *request) parseHybrid() (*hybrid, error) {
	a := newArguments(r.Args[2:])
	if a.take("2"); !a.take("SEARCH") { // newer clients send the number of queries
		return nil, errors.New("the index must be followed by SEARCH and a query")
	}
	h := &hybrid{queryArguments: r.beginQuery(a, nil), scorerName: hybridScorer, filter: "*", neighbors: defaultNeighbors,
		window: defaultWindow, constant: defaultConstant, alpha: defaultAlpha, beta: defaultBeta}
	h.options.Dialect = max(h.options.Dialect, 2)
	for a.more() && !a.take("VSIM") {
		switch option := a.option(); option {
		case "SCORER":
			h.scorerName = a.text()
		case "YIELD_SCORE_AS":
			h.textAs = a.text()
		default:
			a.fail(errArgument(option))
		}
	}
	if !a.more() {
		a.fail(errors.New("the text query must be followed by VSIM, a field and a vector"))
	}
	h.parseVectorQuery(a)
	for parts := 0; a.more(); {
		if parts += h.parseTail(a, a.option()); parts > maxProperties {
			a.fail(errManyProperties)
		}
	}
	return h, a.err
}

func (h *hybrid) parseVectorQuery(a *arguments) {
	var marked bool
	if h.field, marked = strings.CutPrefix(a.text(), "@"); !marked {
		a.invalid("the name of a vector field with @")
	}
	h.vector = a.text()
	if byRadius := a.take("RANGE"); byRadius || a.take("KNN") {
		h.neighbors, h.radius = 0, -1
		a.nested(func(a *arguments) {
			for a.more() {
				h.parseVectorOption(a, a.option(), byRadius)
			}
		})
		if h.neighbors == 0 && h.radius < 0 {
			a.fail(errors.New("KNN needs K, and RANGE needs RADIUS"))
		}
	}
	for filtered := false; ; {
		switch {
		case !filtered && a.take("FILTER"): // a second one filters the combined rows
			h.parseVectorFilter(a)
			filtered = true
		case a.take("YIELD_SCORE_AS"):
			h.vectorAs = a.text()
		default:
			return
		}
	}
}

func (h *hybrid) parseVectorOption(a *arguments, option string, byRadius bool) {
	switch {
	case option == "K" && !byRadius:
		h.neighbors = a.integer(1)
	case option == "EF_RUNTIME" && !byRadius:
		h.attributes = append(h.attributes, "$ef_runtime:"+strconv.Itoa(a.integer(1)))
	case option == "SHARD_K_RATIO" && !byRadius: // every shard returns K
		a.float(0, 1)
	case option == "RADIUS" && byRadius:
		h.radius = a.float(0, math.MaxFloat64)
	case option == "EPSILON" && byRadius:
		h.attributes = append(h.attributes, "$epsilon:"+formatFloat(a.float(math.SmallestNonzeroFloat32, 1e9)))
	case option == "YIELD_SCORE_AS":
		h.vectorAs = a.text()
	default:
		a.fail(errArgument(option))
	}
}

// parseVectorFilter reads a query, or a count with a query and its options.
func (h *hybrid) parseVectorFilter(a *arguments) {
	if a.more() && strings.Trim(a.rest[0], "0123456789") != "" {
		h.filter = a.text()
		return
	}
	a.nested(func(a *arguments) {
		for h.filter = a.text(); a.more(); {
			switch option := a.option(); option {
			case "POLICY":
				if a.choice("BATCHES", "ADHOC", "ADHOC_BF") > 0 && h.neighbors > 0 {
					h.attributes = append(h.attributes, "$hybrid_policy:adhoc_bf")
				}
			case "BATCH_SIZE":
				a.integer(1)
			default:
				a.fail(errArgument(option))
			}
		}
	})
}

// parseTail reads an option that follows the queries, and returns how many steps and properties it has added.
func (h *hybrid) parseTail(a *arguments, option string) (parts int) {
	switch option {
	case "COMBINE":
		h.parseCombine(a)
	case "NOSORT":
		h.unsorted = true
	case "PARAMS", "TIMEOUT", "FORMAT":
		h.parseOption(a, option)
	case "WITHCURSOR", "EXPLAINSCORE", "WITHSCORES", "DIALECT":
		a.fail(unsupported(option + " in FT.HYBRID"))
	case "LOAD", "APPLY", "FILTER", "GROUPBY", "SORTBY", "LIMIT":
		s := parseStep(a, option)
		h.addStep(s)
		return 1 + len(s.loads) + len(s.properties) + len(s.reducers)
	default:
		a.fail(errArgument(option))
	}
	return 0
}

func (h *hybrid) addStep(s step) {
	switch {
	case s.name == "LOAD":
		h.loadAll = h.loadAll || s.loads == nil
		for _, o := range s.loads {
			o.source, o.name = property(o.source), property(o.name)
			if o.source == "*" {
				h.loadAll = true
			} else if !slices.ContainsFunc(h.loads, func(other output) bool { return other.name == o.name }) {
				h.loads = append(h.loads, o)
			}
		}
	case s.name == "SORTBY" && len(s.properties) == 0:
		h.unsorted = true
	default:
		h.steps = append(h.steps, s)
	}
}

func (h *hybrid) parseCombine(a *arguments) {
	h.linear = a.choice("RRF", "LINEAR") == 1
	weights := map[string]bool{}
	if a.more() && strings.Trim(a.rest[0], "0123456789") == "" { // clients omit the count of no options
		a.nested(func(a *arguments) {
			for a.more() {
				switch option := a.option(); {
				case option == "WINDOW":
					h.window = a.integer(1)
				case option == "CONSTANT" && !h.linear:
					h.constant = a.float(0, 1e9)
				case option == "ALPHA" && h.linear:
					h.alpha, weights[option] = a.float(-1e9, 1e9), true
				case option == "BETA" && h.linear:
					h.beta, weights[option] = a.float(-1e9, 1e9), true
				case option == "YIELD_SCORE_AS":
					h.combinedAs = a.text()
				default:
					a.fail(errArgument(option))
				}
			}
		})
	}
	if len(weights) == 1 {
		a.fail(errors.New("LINEAR needs both ALPHA and BETA, or neither"))
	}
	if a.take("YIELD_SCORE_AS") {
		h.combinedAs = a.text()
	}
}
