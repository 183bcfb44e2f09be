// INFO: the server's state in Redis's sections and under Redis's names, made from the rows of info_*.go.

package redis

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/internal/tierwait"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// section is one section of INFO: a line for each row, then a line for each thing of a kind.
type section struct {
	name   string
	rare   bool // only with "all", "everything" or its name
	rows   []infoRow
	things things // nil: none
}

// infoRow is one statistic. Read gives nil where there is nothing to show now, and several texts for as many lines with numbered names.
type infoRow = stat.Row[*reading]

// debugSection is only shown by its name, and beyond by none: what is there for monitoring alone.
const (
	debugSection = "Debug"
	beyond       = ""
)

var sections = []section{
	{name: "Server", rows: serverRows},
	{name: "Clients", rows: clientRows},
	{name: "Memory", rows: slices.Concat(memoryRows, budget.Rows(func(r *reading) *budget.Budget { return &r.e.shared.Working }),
		tierwait.Rows(func(r *reading) core.TierStats { return r.e.store.TierStats() }))},
	{name: "Persistence", rows: slices.Concat(persistenceRows, saveRows, appendOnlyRows, backupRows, loadingRows)},
	{name: "Stats", rows: statsRows},
	{name: "Replication", rows: slices.Concat(fromReplication(slices.Concat(replication.ReplicationRows, replication.GroupRows)),
		condition.Rows(func(r *reading) condition.List { return r.conditions() }))},
	{name: "CPU", rows: cpuRows},
	{name: "Modules", things: moduleRows{}},
	{name: "Commandstats", rare: true, things: commandRows},
	{name: "Errorstats", things: errorRows},
	{name: "Latencystats", rare: true, things: latencyRows{}},
	{name: "Cluster", rows: clusterRows},
	{name: "Keyspace", things: databaseRows},
	{name: debugSection, rare: true, rows: debugRows},
	{name: beyond, rows: beyondRows, things: replicaRows},
}

// reading is what one report is made from. Sums over all workers or connections are made once, when the first row asks for them.
type reading struct {
	e  *Engine
	tx *core.Tx // nil while somebody holds the store exclusively

	net     func() engine.Stats
	store   func() core.Stats
	memory  func() core.Memory
	heap    func() *runtime.MemStats
	conns   func() connFigures
	counted func() countFigures
	rates   func() recently
	cpu     func() cpuFigures
	scripts func() scriptFigures
	saves   func() persistence.SaveFigures
	aof     func() persistence.LogFigures
	backups func() persistence.BackupFigures

	repl       *replication.Report
	conditions func() condition.List
}

func (e *Engine) reading(tx *core.Tx) *reading {
	return &reading{
		e: e, tx: tx,
		net:     sync.OnceValue(e.stats),
		store:   sync.OnceValue(e.store.Stats),
		memory:  sync.OnceValue(e.store.Memory),
		heap:    sync.OnceValue(readHeap),
		conns:   sync.OnceValue(e.connFigures),
		counted: sync.OnceValue(e.countFigures),
		rates:   sync.OnceValue(e.perSecond),
		cpu:     sync.OnceValue(readCPU),
		scripts: sync.OnceValue(e.scripts.figures),
		saves:   sync.OnceValue(e.data.SaveFigures),
		aof:     sync.OnceValue(e.data.LogFigures),
		backups: sync.OnceValue(e.data.BackupFigures),

		repl:       e.repl.NewReport(),
		conditions: sync.OnceValue(e.repl.AllConditions),
	}
}

func (e *Engine) stats() engine.Stats {
	if s := e.server.Load(); s != nil {
		return s.Stats()
	}
	return engine.Stats{}
}

// INFO [section …]
func cmdINFO(c *client) error {
	tx := c.Tx
	if !c.entered {
		tx = nil
	}
	c.Verbatim(c.e.info(tx, c.Args[1:]))
	return nil
}

// info gives the text of the sections named; of the usual ones if none is.
func (e *Engine) info(tx *core.Tx, names [][]byte) string {
	usual, all := len(names) == 0, false
	for _, n := range names {
		usual = usual || command.EqualFold(n, "default")
		all = all || command.EqualFold(n, "all") || command.EqualFold(n, "everything")
	}
	r, out := e.reading(tx), infoText(nil)
	for i := range sections {
		s := &sections[i]
		named := slices.ContainsFunc(names, func(n []byte) bool { return command.EqualFold(n, strings.ToLower(s.name)) })
		if s.name == beyond || !named && (!usual || s.rare) && (!all || s.name == debugSection) {
			continue
		}
		if len(out) > 0 {
			out = append(out, "\r\n"...)
		}
		out = fmt.Appendf(out, "# %s\r\n", s.name)
		for j := range s.rows {
			out.add(s.rows[j].Name, s.rows[j].Read(r))
		}
		if s.things != nil {
			s.things.lines(r, &out)
		}
	}
	return string(out)
}

// Samples gives all numbers to monitoring.
func (e *Engine) Samples(give func(stat.Sample)) {
	tx := e.store.NewTx()
	if tx.TryEnter() {
		defer tx.Leave()
	} else {
		tx = nil
	}
	r := e.reading(tx)
	var facts []stat.Label
	for i := range sections {
		s := &sections[i]
		stat.Samples(s.rows, r, give)
		if s.things != nil {
			s.things.samples(r, give)
		}
		for j := range s.rows {
			if row := &s.rows[j]; slices.Contains(instanceFacts, row.Name) {
				facts = append(facts, stat.Label{Name: row.Name, Value: fmt.Sprint(row.Read(r))})
			}
		}
	}
	exporterSamples(r, give)
	r.conditions().Samples(give)
	e.shared.Quotas.Samples(give)
	e.limits.Samples(give)
	e.insight.Samples(tx, int(e.settings.Int("metrics-prefixes")), r.e.keyNames(), give)
	give(stat.Sample{Name: "instance_info", Kind: stat.KindGauge, Help: "Always 1, with instance information as labels.", Labels: facts, Value: 1})
}

// instanceFacts are the rows that tell one instance from another.
var instanceFacts = []string{"role", "redis_version", "redis_build_id", "redis_mode", "os", "maxmemory_policy", "tcp_port", "run_id", "process_id", "master_replid"}

// infoText is a part of the reply.
type infoText []byte

func (l *infoText) add(name string, value any) {
	switch v := value.(type) {
	case nil:
	case []string:
		for i, text := range v {
			l.add(name+strconv.Itoa(i), text)
		}
	default:
		*l = append(stat.Append(append(append(*l, name...), ':'), v), "\r\n"...)
	}
}

// things are statistics that there are once for each of several things.
type things interface {
	lines(r *reading, out *infoText)
	samples(r *reading, give func(stat.Sample))
}

// each is a line for every thing that visit is called with: its name behind a prefix, and the rows as "name=value,…".
type each[T any] struct {
	prefix string
	label  string // by which monitoring tells them apart
	visit  func(r *reading, one func(name string, of T))
	rows   []stat.Row[T]
}

func (s each[T]) lines(r *reading, out *infoText) {
	s.visit(r, func(name string, of T) {
		line := fmt.Appendf(*out, "%s%s:", s.prefix, name)
		for i := range s.rows {
			if i > 0 {
				line = append(line, ',')
			}
			line = stat.Append(append(append(line, s.rows[i].Name...), '='), s.rows[i].Read(of))
		}
		*out = append(line, "\r\n"...)
	})
}

func (s each[T]) samples(r *reading, give func(stat.Sample)) {
	s.visit(r, func(name string, of T) {
		labels := []stat.Label{{Name: s.label, Value: name}}
		if more, has := any(of).(labelled); has {
			labels = append(labels, more.Labels()...)
		}
		stat.Samples(s.rows, of, give, labels...)
	})
}

// zero reads what exists in the original alone, for those who look for it.
func zero(*reading) any { return 0 }

// human writes bytes with a unit.
func human(n int64) string {
	f := float64(n)
	units := []string{"K", "M", "G", "T", "P"}
	if n < 1024 {
		return strconv.FormatInt(n, 10) + "B"
	}
	for i, u := range units {
		if f /= 1024; f < 1024 || i == len(units)-1 {
			return fmt.Sprintf("%.2f%s", f, u)
		}
	}
	return ""
}

// good is "ok" or "err".
func good(v bool) stat.Shown {
	if v {
		return stat.Shown{Text: "ok", Value: 1}
	}
	return stat.Shown{Text: "err", Value: 0}
}

// digits is a number with so many digits behind the point.
func digits(f float64, n int) stat.Shown {
	return stat.Shown{Text: strconv.FormatFloat(f, 'f', n, 64), Value: f}
}

func percent(part, whole int64) string { return command.Hundredths(part, whole) + "%" }

func ratio(a, b int64) stat.Shown {
	if b <= 0 {
		return digits(1, 2)
	}
	return digits(float64(a)/float64(b), 2)
}

// wholeSeconds is -1 for what did not happen.
func wholeSeconds(d time.Duration) int64 {
	if d < 0 {
		return -1
	}
	return int64(d / time.Second)
}
