// Request: a command in progress, and the steps that all queries share.

package ft

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
)

// Client is the engine's side of a connection that sends search commands.
type Client interface {
	// Exclusive runs f with the store held exclusively. After an error, which the handler must return, f has not run.
	Exclusive(f func()) error
	// KeyRights returns a test of whether the user may read, or write, a key of database 0 with the current command. It
	// returns nil and no name for a user who may use all keys.
	KeyRights(write bool) (user string, allowed func(key string) bool)
	// MayAccess reports whether the user has an access to the keys with some prefixes, with the current command.
	MayAccess(prefixes []string, need Access) bool
	// MayDropDocuments reports whether the user may delete every key with one of the prefixes through FT.DROPINDEX.
	MayDropDocuments(prefixes []string) bool
	// MayConfigure reports whether the user may run CONFIG SET.
	MayConfigure() bool
}

type request struct {
	*command.Context
	*state
	awaitsShards bool // see Reserve
}

// handler adapts a command to the command table.
func handler(run func(*request) error) func(*command.Context) error {
	return func(c *command.Context) error {
		return replyError(run(&request{Context: c, state: command.StateOf[*state](c.Server)}))
	}
}

func (r *request) client() Client { return r.Host.(Client) }

// outside runs f outside of the store, so that it delays no command that needs the store exclusively.
func (r *request) outside(f func()) {
	if !r.Tx.Outside(f) {
		f()
	}
}

// visibility returns the test of whether the user may see a key, and this node answers for it; nil for all keys.
func (r *request) visibility() func(key string) bool {
	_, allowed := r.client().KeyRights(false)
	if r.Server.Shards == nil {
		return allowed
	}
	slots := r.Server.Shards.Served()
	return func(key string) bool { return slots.Has(core.Slot([]byte(key))) && (allowed == nil || allowed(key)) }
}

// queryArguments are those that FT.SEARCH and FT.AGGREGATE share.
type queryArguments struct {
	words     [][]byte // after the index
	text      string
	params    map[string]string
	options   index.Options
	scorer    index.Scorer
	scored    bool // the reply has the scores
	explained bool // and how they were computed
	payload   []byte
	timeout   time.Duration
	filters   []*query.Node // FILTER and GEOFILTER of FT.SEARCH

	start, deadline time.Time
	parsing         time.Duration
	plan            *index.Plan
	run             *index.Matches // on this node, once it has started

	unscoredTags bool // see unscoredTagsOption
}

// beginQuery reads the query's text, and sets the defaults of its options.
func (r *request) beginQuery(a *arguments, words [][]byte) queryArguments {
	return queryArguments{words: words, text: a.text(), start: time.Now(), timeout: time.Duration(capped(r.timeout)) * time.Millisecond,
		scorer: index.Scorer(slices.Index(index.Scorers, upper(r.scorer.Text()))),
		options: index.Options{Dialect: int(r.dialect.Int()), Slop: -1, MinPrefix: capped(r.minPrefix),
			MaxExpansions: capped(r.maxExpansions)}}
}

func capped(setting *config.Value) int { return int(min(setting.Int(), math.MaxInt32)) }

// parseOption reads the value of a shared option, and fails for any other.
func (q *queryArguments) parseOption(a *arguments, option string) {
	switch option {
	case "DIALECT":
		if q.options.Dialect = a.integer(1); q.options.Dialect > 4 {
			a.invalid("a dialect from 1 to 4")
		}
	case "PARAMS":
		q.parseParams(a)
	case "TIMEOUT":
		q.timeout = time.Duration(a.integer(0)) * time.Millisecond
	case "SCORER":
		q.scorer = index.Scorer(a.choice(index.Scorers...))
	case "VERBATIM":
		q.options.Verbatim = true
	case "NOSTOPWORDS":
		q.options.NoStopWords = true
	case "LANGUAGE":
		q.options.Language = parseLanguage(a)
	case "SLOP":
		q.options.Slop = a.integer(-1)
	case "INORDER":
		q.options.InOrder = true
	case "INFIELDS":
		q.options.Fields = a.list()
	case "INKEYS":
		q.options.Keys = a.list()
	case "PAYLOAD":
		q.payload = []byte(a.text())
	case "FORMAT":
		a.choice("STRING")
	case "WITHCOUNT", "WITHOUTCOUNT", "ALLSHARDS", "CONSISTENT": // FT.SEARCH always counts, on all shards
	case "EXPANDER": // both stand for the only expansion: by stems, sounds and synonyms
		a.choice("DEFAULT", "SYNONYM")
	case "SOMESHARDS":
		a.fail(unsupported(option))
	default:
		a.fail(errArgument(option))
	}
}

func (q *queryArguments) parseParams(a *arguments) {
	list := a.list()
	if len(list)%2 != 0 {
		a.invalid("pairs of a name and a value")
		return
	}
	if q.params == nil {
		q.params = make(map[string]string, len(list)/2)
	}
	for i := 0; i < len(list); i += 2 {
		if _, twice := q.params[list[i]]; twice {
			a.fail(fmt.Errorf("duplicate parameter `%.64s`", list[i]))
		}
		q.params[list[i]] = list[i+1]
	}
}

// compile parses the query and checks it against an index.
func (q *queryArguments) compile(def *index.Definition) error {
	if q.timeout > 0 {
		q.deadline = q.start.Add(q.timeout)
	}
	root, err := query.Parse(q.text, q.options.Dialect, q.params)
	if err != nil {
		return err
	}
	if root != nil && q.unscoredTags {
		unscoreTags(root)
	}
	if root != nil && len(q.filters) > 0 {
		filtered := &root
		if root.Kind == query.Nearest {
			filtered = &root.Children[0]
		}
		if inner := *filtered; inner.Kind == query.And && inner.Slop < 0 && !inner.InOrder { // so that SLOP applies to it
			inner.Children = append(inner.Children, q.filters...)
		} else {
			*filtered = &query.Node{Kind: query.And, Weight: 1, Slop: -1, Children: append([]*query.Node{inner}, q.filters...)}
		}
	}
	q.plan, err = index.NewPlan(def, root, q.options)
	q.parsing = time.Since(q.start)
	return err
}

func (q *queryArguments) overdue() bool { return !q.deadline.IsZero() && time.Now().After(q.deadline) }

// outcome is what a shard reports about a query beside its results.
type outcome struct {
	Total                         int
	TimedOut, Truncated, Indexing bool
}

func (o *outcome) add(other outcome) {
	o.Total += other.Total
	o.TimedOut, o.Truncated, o.Indexing = o.TimedOut || other.TimedOut, o.Truncated || other.Truncated, o.Indexing || other.Indexing
}

func (o *outcome) warnings() (list []string) {
	if o.TimedOut {
		list = append(list, warnTimeout)
	}
	if o.Truncated {
		list = append(list, warnExpansion)
	}
	if o.Indexing {
		list = append(list, warnIndexing)
	}
	return list
}

// checkTimeout applies search-on-timeout. By default, a partial reply is sent only where it can carry a warning.
func (r *request) checkTimeout(o outcome) error {
	if mode := r.onTimeout.Text(); o.TimedOut && (mode == "fail" || mode != "return" && !r.V3) {
		return errTimeout
	}
	return nil
}

// evaluate starts a compiled query on this node's keys. Its hits carry the values of some fields. The caller closes it.
func (r *request) evaluate(e *entry, q *queryArguments, columns []int) (run *index.Matches, o outcome, err error) {
	if err := r.awaitScan(e, q.deadline); err != nil {
		return nil, o, err
	}
	if waited := time.Since(q.start) - q.parsing; q.timeout > 0 && waited > time.Millisecond {
		q.deadline = q.deadline.Add(waited)
	}
	if isClosed(e.retired) {
		return nil, o, index.ErrClosed
	}
	e.touch()
	e.usage.queries.Add(1)
	e.usage.dialects.Or(1 << q.options.Dialect)
	q.run = e.index.Match(q.plan, index.Request{Now: r.Tx.Now(), Deadline: q.deadline, Visible: r.visibility(), Reserve: r.Reserve,
		Columns: columns, Scored: q.scored, Explain: q.explained, Profile: r.Cmd.Flags&command.Profiles != 0, Scorer: q.scorer, Payload: q.payload})
	return q.run, outcome{Indexing: e.scan.running()}, nil
}

// note records how a call of a run has ended, and returns its error unless that is a timeout.
func (o *outcome) note(run *index.Matches, err error) error {
	if o.Truncated = run.Truncated; errors.Is(err, index.ErrTimeout) {
		o.TimedOut = true
		return nil
	}
	return err
}

var errTooLarge = errors.New("the result is too large")

// loader reads the keys of a query's hits.
type loader struct {
	*request
	entry *entry
	query *queryArguments
	run   *index.Matches
	count int
}

// read locks the key of a hit and calls f, unless the key is gone or no longer matches. use counts it as an access for
// eviction.
func (l *loader) read(hit *index.Hit, use bool, f func(*source) error) (found bool, err error) {
	k, tx := l.Server.Store.Key([]byte(hit.Key)), l.Tx
	if l.count++; l.count%64 == 0 {
		tx.Outside(func() {}) // lets in a command that waits for exclusive access
	}
	if !tx.Holds(k) {
		for !tx.TryLock1(k) {
			if l.query.overdue() || isClosed(l.stop) {
				return false, errLockedKey
			}
			l.outside(func() { time.Sleep(time.Millisecond) })
		}
		defer tx.Unlock()
	}
	if isClosed(l.entry.retired) {
		return false, index.ErrClosed
	}
	defer tx.SetAccess(tx.SetAccess(core.Borrowed))
	find := tx.Find
	if use {
		find = tx.Read
	}
	it := find(0, k)
	if !l.entry.accepts(it) {
		return false, nil
	}
	if matches, err := l.run.StillMatches(hit); errors.Is(err, index.ErrTimeout) {
		return false, errTimeout
	} else if !matches {
		return false, err
	}
	src := openSource(tx, l.Server.Limits, k, it)
	defer src.close()
	return true, f(src)
}

// runQuery calls run with the index that a request names, and again if the index or the cluster has changed meanwhile.
func (r *request) runQuery(run func(*entry) error) error {
	const attempts = 8
	reconciled := false
	for attempt := 1; ; attempt++ {
		e, err := r.findForQuery()
		if err == nil {
			err = run(e)
		}
		switch {
		case attempt == attempts:
			return err
		case errors.Is(err, index.ErrClosed):
		case errors.Is(err, command.ErrSlotsMoved):
			r.outside(func() { r.sleep(time.Duration(attempt)*10*time.Millisecond, nil) })
		case errors.Is(err, errDiffers) && r.coordinates() && !reconciled:
			reconciled = true
			if err := r.reconcile(string(r.Args[1])); err != nil {
				return err
			}
		default:
			return err
		}
	}
}

// property is the name of a field in an argument, where the @ is optional.
func property(word string) string { return strings.TrimPrefix(word, "@") }
