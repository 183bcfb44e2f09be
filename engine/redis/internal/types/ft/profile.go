// FT.PROFILE, in the layout of Redis 7.2.

package ft

import (
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// FT.PROFILE index SEARCH|AGGREGATE [LIMITED] QUERY query [option …]
func cmdPROFILE(r *request) error {
	a := newArguments(r.Args[2:5])
	a.last = "FT.PROFILE"
	aggregates, limited := a.choice("SEARCH", "AGGREGATE") == 1, a.take("LIMITED")
	words := r.Args[4+command.FlagOf(limited):]
	if !a.take("QUERY") || len(words) == 0 {
		a.invalid("QUERY and a query")
	}
	if a.err != nil {
		return a.err
	}
	return r.runQuery(func(e *entry) error {
		if aggregates {
			g, err := r.parseAggregation(e, words)
			if err != nil {
				return err
			}
			if g.cursorCount > 0 {
				return unsupported("WITHCURSOR in FT.PROFILE")
			}
			t, err := r.aggregate(g)
			if err != nil {
				return err
			}
			return r.replyProfile(&g.queryArguments, t.outcome, limited, func() { r.replyTable(t, 1) })
		}
		s, err := r.parseSearch(e, words)
		if err != nil {
			return err
		}
		found, err := r.search(e, s)
		if err != nil {
			return err
		}
		return r.replyProfile(&s.queryArguments, found.Outcome, limited, func() { r.replyMatches(s, found, 1) })
	})
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// replyProfile writes the results, and then what this node's part of the query has cost.
func (r *request) replyProfile(q *queryArguments, o outcome, limited bool, results func()) error {
	total, root := time.Since(q.start), q.run.Steps()
	if !limited && termBytes(root) > r.Server.MaxReply {
		return command.ErrReplyTooLong
	}
	entry := func(name string) {
		if !r.V3 {
			r.Array(2)
		}
		r.Status(name)
	}
	if !r.V3 {
		r.Array(2)
	}
	if results(); r.V3 {
		r.Status("profile")
		r.Mapping(5)
	} else {
		r.Array(5)
	}
	entry("Total profile time")
	r.Double(milliseconds(total))
	entry("Parsing time")
	r.Double(milliseconds(q.parsing))
	entry("Result processing time")
	r.Double(milliseconds(total - q.parsing - root.Took))
	entry("Warning")
	r.BulkString(strings.Join(o.warnings(), "; "))
	if entry("Iterators profile"); r.V3 {
		r.Array(1)
	}
	r.replyStep(root, limited)
	return nil
}

// termBytes is the length of the terms of all patterns, each of which can list the same long ones.
func termBytes(root index.Step) (n int) {
	for pending := []index.Step{root}; len(pending) > 0; {
		s := pending[len(pending)-1]
		pending = append(pending[:len(pending)-1], s.Children...)
		for _, term := range s.Terms {
			n += len(term)
		}
	}
	return n
}

func (r *request) replyStep(s index.Step, limited bool) {
	pairs := []pair{{"Type", s.Type}}
	if s.Pattern {
		pairs = []pair{{"Type", "UNION"}, {"Query type", s.Type + " - " + s.Detail}}
	} else if s.Type == "TEXT" {
		pairs = append(pairs, pair{"Term", s.Detail})
	}
	pairs = append(pairs, pair{"Time", milliseconds(s.Took)}, pair{"Counter", int64(s.Candidates)})
	switch {
	case s.Pattern && limited:
		pairs = append(pairs, pair{"Child iterators", fmt.Sprintf("The number of iterators in the union is %d", len(s.Terms))})
	case s.Pattern:
		pairs = append(pairs, pair{"Terms", s.Terms})
	}
	if len(s.Children) == 0 {
		r.replyPairs(pairs)
		return
	}
	if r.V3 {
		r.Mapping(len(pairs) + 1)
	} else { // the children follow their label one by one
		r.Array(2*len(pairs) + 1 + len(s.Children))
	}
	r.replyEntries(pairs)
	if r.Status("Child iterators"); r.V3 {
		r.Array(len(s.Children))
	}
	for _, child := range s.Children {
		r.replyStep(child, limited)
	}
}
