// VSIM, and how a long search shares the lock of its shard.

package vsets

import (
	"math"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/vsets/filter"
	"github.com/cachesrv/cachesrv/engine/redis/internal/vector"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	defaultCount    = 10
	defaultSearchEF = 100
	effortPerResult = 100 // the default of FILTER-EF, times COUNT
	keepHits        = 4096
)

// A search holds the lock for one slice at a time. The pause is as long as clients sleep between attempts to lock. Only
// tests replace them.
var (
	searchSlice = 5 * time.Millisecond
	searchPause = func() { time.Sleep(time.Millisecond) }
)

// search is one VSIM. It is pooled with its scratch space and callbacks, so that a request allocates nothing.
type search struct {
	input
	hits    []vector.Hit
	matches func(label uint64) bool
	yield   func() (*vector.Graph, time.Time)

	request
}

// request is the part of a search that is not reused.
type request struct {
	c                          *command.Context
	set                        set
	query                      vector.Query
	filter                     *filter.Expression
	epsilon                    float64
	withScores, withAttributes bool
	keepsLock                  bool
}

var searches = sync.Pool{New: func() any {
	s := new(search)
	s.matches, s.yield = s.passesFilter, s.pause
	return s
}}

func (s *search) release() {
	if s.request = (request{}); cap(s.hits) > keepHits {
		s.hits = nil
	}
	searches.Put(s)
}

// VSIM key <ELE element | FP32 blob | VALUES count value...> [WITHSCORES] [WITHATTRIBS] [COUNT n] [EPSILON distance]
// [EF n] [FILTER expression] [FILTER-EF n] [TRUTH] [NOTHREAD]
func cmdVSIM(c *command.Context) error {
	found, ok, err := read(c)
	if err != nil {
		return err
	}
	s := searches.Get().(*search)
	defer s.release()
	// A transaction or script must keep its locks. A search that a change has interrupted starts again and keeps the lock
	// too, so that writers cannot starve it.
	for keepsLock := c.DenyBlocking; ok; keepsLock = true {
		s.request = request{c: c, set: found, keepsLock: keepsLock}
		if done, err := s.run(); done || err != nil {
			return err
		}
		it := c.Tx.Find(c.DB, c.Keys[0])
		switch ok = it.Ok(); {
		case !ok && c.Server.Cluster:
			return errMoved
		case ok && it.Type() != id:
			return command.ErrWrongType
		case ok:
			found = open(c.Tx.Arena(), it.Value())
		}
	}
	c.Array(0)
	return nil
}

// run parses the request, searches and replies. It reports false if the key has changed during a pause.
func (s *search) run() (done bool, err error) {
	v, options, err := s.parseVector(s.c.Args[2:])
	if err == nil {
		err = s.parseOptions(options)
	}
	if err != nil {
		return false, err
	}
	s.query.Deadline, s.query.Yield = time.Now().Add(searchSlice), s.yield
	if s.hits, err = s.set.graph.Search(v, s.query, s.hits[:0]); err == nil {
		s.reply()
	}
	return err == nil, nil
}

// parseVector returns a vector in the search's own memory, since the set may move during a pause.
func (s *search) parseVector(args [][]byte) (v vector.Vector, rest [][]byte, err error) {
	if command.EqualFold(args[0], "ele") {
		e := s.set.find(args[1])
		if e == 0 {
			return v, nil, errNoElement
		}
		v = s.set.graph.Vector(s.set.slot(e))
		s.data = append(s.data[:0], v.Data...)
		v.Data = s.data
		return v, args[2:], nil
	}
	if rest, err = s.parse(args); err != nil {
		return v, nil, err
	}
	switch got, dim, p := len(s.floats), s.set.graph.Options().Dim, s.set.projection; {
	case got != dim && p.matrix == 0:
		return v, nil, errDimension(got, dim)
	case got != dim && got != p.in:
		return v, nil, errInputDimension(got, p.in)
	}
	v, err = s.encode(&s.set)
	return v, rest, err
}

func (s *search) parseOptions(args [][]byte) error {
	options, q := command.Scanner{Args: args}, &s.query
	q.K, q.EF, s.epsilon = defaultCount, defaultSearchEF, 1
	for options.More() {
		if arg, ok := options.Option("count"); ok {
			q.K = bounded(&options, arg, 1, math.MaxInt64, errCount)
		} else if arg, ok := options.Option("ef"); ok {
			q.EF = bounded(&options, arg, 1, maxEF, errEF)
		} else if arg, ok := options.Option("filter-ef"); ok {
			q.Effort = bounded(&options, arg, 1, math.MaxInt64, errFilterEF)
		} else if arg, ok := options.Option("epsilon"); ok {
			if s.epsilon, ok = resp.ParseFloat(arg); !ok || s.epsilon <= 0 {
				return errEpsilon
			}
		} else if arg, ok := options.Option("filter"); ok {
			var err error
			if s.filter, err = filter.Compile(arg); err != nil {
				return command.Errorf("ERR %s", err.Error())
			}
			q.Filter = s.matches
		} else if options.Word("withscores") {
			s.withScores = true
		} else if options.Word("withattribs") {
			s.withAttributes = true
		} else if options.Word("truth") {
			q.Exact = true
		} else if options.Word("nothread") {
			s.keepsLock = true
		} else {
			return errSimSyntax
		}
	}
	if q.Effort == 0 {
		q.Effort = min(q.K, math.MaxInt32/effortPerResult) * effortPerResult
	}
	return options.Err
}

func (s *search) passesFilter(label uint64) bool {
	attributes := s.set.attributes(arena.Ref(label))
	return len(attributes) > 0 && s.filter.Matches(attributes)
}

// pause is the query's Yield. It leaves the shard and the store to other clients for a moment, and continues unless the
// set has had a change other than additions. A search that keeps the lock marks the shard instead, so that other
// clients are suspended and do not block their threads.
func (s *search) pause() (*vector.Graph, time.Time) {
	tx, k := s.c.Tx, s.c.Keys[0]
	if s.keepsLock {
		tx.HoldLong()
		return &s.set.graph, time.Time{}
	}
	tx.Unlock()
	tx.Outside(searchPause)
	tx.Lock1(k)
	it := tx.Find(s.c.DB, k)
	if !it.Ok() || it.Type() != id {
		return nil, time.Time{}
	}
	current := open(tx.Arena(), it.Value())
	if current.epoch != s.set.epoch {
		return nil, time.Time{}
	}
	s.set = current
	return &s.set.graph, time.Now().Add(searchSlice)
}

// score maps a cosine distance to a similarity: 1 for the same direction, 0 for the opposite one.
func score(distance float32) float64 { return 1 - float64(distance)/2 }

func (s *search) reply() {
	c, hits := s.c, s.hits
	for len(hits) > 0 && float64(hits[len(hits)-1].Distance)/2 > s.epsilon {
		hits = hits[:len(hits)-1]
	}
	both := s.withScores && s.withAttributes
	switch {
	case both && !c.V3:
		c.Array(3 * len(hits))
	case s.withScores || s.withAttributes:
		c.Mapping(len(hits))
	default:
		c.Array(len(hits))
	}
	for _, hit := range hits {
		c.Tx.Arena().Prefetch(arena.Ref(hit.Label))
	}
	for _, hit := range hits {
		e := arena.Ref(hit.Label)
		c.Bulk(s.set.name(e))
		if both && c.V3 {
			c.Array(2)
		}
		if s.withScores {
			c.Double(score(hit.Distance))
		}
		if s.withAttributes {
			replyAttributes(c, s.set.attributes(e))
		}
	}
}
