// Reports: what was learnt, as lines for people and programs and as samples for monitoring.

package insight

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// Section is a part of the report on keys.
type Section uint8

const (
	NoSection Section = iota
	Prefixes
	BigKeys
	HotKeys
	Types
	sections
)

// Sections are their names, in the order in which they are shown.
var Sections = [sections]string{"", "prefixes", "bigkeys", "hotkeys", "types"}

// Names tells how the engine calls things. Databases: it has several.
type Names struct {
	Databases bool
	Type      func(core.Type) string // nil: all values are of one type
}

// shownGroup and its kin are a thing with what its rows need besides.
type (
	shownGroup struct {
		tally
		db         int
		name       string
		share, off float64
	}
	shownKey struct {
		*largeKey
		kind string
	}
	shownHot struct {
		*hotKey
		seconds, share, off float64
	}
)

var groupRows = []stat.Row[shownGroup]{
	stat.Gauge("bytes", "Bytes used by keys and their values, by key prefix.", "prefix_bytes", func(g shownGroup) any { return g.Bytes }),
	stat.Gauge("keys", "Keys, by key prefix.", "prefix_keys", func(g shownGroup) any { return g.Keys }),
	stat.Text("share", func(g shownGroup) any { return percent(g.share) }),
	stat.Text("error", func(g shownGroup) any { return percent(g.off) }),
}

var typeRows = []stat.Row[shownGroup]{
	stat.Gauge("bytes", "Bytes of keys and their values, by type.", "type_bytes", func(g shownGroup) any { return g.Bytes }),
	stat.Gauge("keys", "Keys, by type.", "type_keys", func(g shownGroup) any { return g.Keys }),
	stat.Text("share", func(g shownGroup) any { return percent(g.share) }),
	stat.Text("error", func(g shownGroup) any { return percent(g.off) }),
}

var bigRows = []stat.Row[shownKey]{
	stat.Gauge("bytes", "Bytes of the largest key with its value.", "largest_key_bytes", func(k shownKey) any { return k.Bytes }),
	stat.Text("type", func(k shownKey) any {
		if k.kind == "" {
			return nil
		}
		return k.kind
	}),
}

var hotRows = []stat.Row[shownHot]{
	stat.Text("reads/s", func(k shownHot) any { return rate(k.reads / k.seconds) }),
	stat.Text("writes/s", func(k shownHot) any { return rate(k.writes / k.seconds) }),
	stat.Gauge("share", "Share of recent key accesses that went to the hottest key.", "hottest_key_ratio", func(k shownHot) any {
		return stat.Shown{Text: percent(k.share), Value: k.share}
	}),
	stat.Text("error", func(k shownHot) any { return percent(k.off) }),
}

// Line is one of a report: figures as name=value, the last of them without its value, which is Name: that may hold anything. A section's first line says in words
// what the section is made from.
type Line struct {
	Section Section
	About   bool // the first one
	Figures string
	Name    string
}

// Top gives some sections of the report, with so many things at most in each. tx is in the store and has nothing locked; nil: it cannot be entered now.
func (in *Insight) Top(tx *core.Tx, wanted []Section, count int, names Names) []Line {
	in.mu.Lock()
	defer in.mu.Unlock()
	now := time.Now()
	in.collect(now)
	c := in.census(tx, now)
	var lines []Line
	for _, s := range wanted {
		lines = append(lines, Line{Section: s, About: true, Figures: in.basis(s, c, now)})
		switch s {
		case Prefixes:
			shown := c.shownGroups()
			for _, g := range shown[:min(count, len(shown))] {
				lines = append(lines, Line{s, false, figures(groupRows, g) + names.db(g.db) + "prefix=", g.name})
			}
		case Types:
			shown := c.shownTypes(names)
			for _, g := range shown[:min(count, len(shown))] {
				lines = append(lines, Line{s, false, figures(typeRows, g) + "type=", g.name})
			}
		case BigKeys:
			for i := range c.large[:min(count, len(c.large))] {
				k := &c.large[i]
				lines = append(lines, Line{s, false, figures(bigRows, names.shownKey(k)) + names.db(k.DB) + "key=", k.Name + cut(k.Long)})
			}
		case HotKeys:
			for _, k := range in.hot.hottest(count) {
				lines = append(lines, Line{s, false, figures(hotRows, in.hot.shown(k)) + names.db(k.DB) + "key=", k.Name})
			}
		}
	}
	return lines
}

// basis says what a section is made from, and so how exact it is.
func (in *Insight) basis(s Section, c *census, now time.Time) string {
	if s == HotKeys {
		return fmt.Sprintf("accesses in the last minute, about %s per second; counts are sampled, with the error shown", rate(in.hot.all/max(in.hot.seconds, 1)))
	}
	if c.ended.IsZero() {
		return fmt.Sprintf("estimated from %d of %d keys scanned so far", c.seen, max(c.items, c.seen))
	}
	return fmt.Sprintf("all %d keys, scanned %s ago", c.seen, now.Sub(c.ended).Round(time.Second))
}

func figures[F any](rows []stat.Row[F], of F) string {
	var b []byte
	for i := range rows {
		if v := rows[i].Read(of); v != nil {
			b = append(stat.Append(append(append(b, rows[i].Name...), '='), v), ' ')
		}
	}
	return string(b)
}

func (c *census) shownGroups() []shownGroup {
	list := c.groups()
	var all int64
	for _, g := range list {
		all += g.Bytes
	}
	shown := make([]shownGroup, len(list))
	for i, g := range list {
		shown[i] = shownGroup{g.tally, g.DB, g.Pattern, float64(g.Bytes) / float64(max(all, 1)), c.inexact(g.tally)}
	}
	return shown
}

func (c *census) shownTypes(names Names) (shown []shownGroup) {
	if names.Type == nil {
		return nil
	}
	var all int64
	for i := range c.types {
		all += c.types[i].Bytes
	}
	for i, t := range c.types {
		if t.Keys > 0 {
			shown = append(shown, shownGroup{c.whole(t), 0, names.Type(core.Type(i)), float64(t.Bytes) / float64(max(all, 1)), c.inexact(c.whole(t))})
		}
	}
	slices.SortFunc(shown, func(a, b shownGroup) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return shown
}

func (n Names) shownKey(k *largeKey) shownKey {
	if n.Type == nil {
		return shownKey{largeKey: k}
	}
	return shownKey{k, n.Type(k.Type)}
}

func (h *hotKeys) shown(k *hotKey) shownHot {
	return shownHot{k, max(h.seconds, 1), (k.reads + k.writes) / max(h.all, 1), h.inexact(k)}
}

// inexact is by how much a key's uses may be wrong, in 19 of 20 cases.
func (h *hotKeys) inexact(k *hotKey) float64 {
	if k.reads+k.writes < 1.5*k.drawn { // each was noted
		return 0
	}
	return min(2/math.Sqrt(k.drawn), 1)
}

func (n Names) db(db int) string {
	if !n.Databases {
		return ""
	}
	return "db=" + strconv.Itoa(db) + " "
}

// cut stands for bytes that were left out of a long name.
func cut(bytes int) string {
	if bytes == 0 {
		return ""
	}
	return fmt.Sprintf("... (%d more bytes)", bytes)
}

func percent(share float64) string { return strconv.FormatFloat(100*share, 'f', 1, 64) + "%" }

func rate(perSecond float64) string {
	if perSecond >= 10 {
		return strconv.FormatFloat(perSecond, 'f', 0, 64)
	}
	return strconv.FormatFloat(perSecond, 'f', 1, 64)
}

// Samples gives the same to monitoring: the largest groups, so many at most, and the others together as "other". Names of single keys are not among them.
func (in *Insight) Samples(tx *core.Tx, most int, names Names, give func(stat.Sample)) {
	in.mu.Lock()
	defer in.mu.Unlock()
	now := time.Now()
	c := in.census(tx, now)
	if most > 0 {
		shown := c.shownGroups()
		var other tally
		for i, g := range shown {
			if i >= most {
				other.merge(g.tally)
				continue
			}
			labels := []stat.Label{{Name: "prefix", Value: legible(g.name)}}
			if names.Databases {
				labels = append(labels, stat.Label{Name: "db", Value: "db" + strconv.Itoa(g.db)})
			}
			stat.Samples(groupRows, g, give, labels...)
		}
		if other.Keys > 0 {
			labels := []stat.Label{{Name: "prefix", Value: "other"}}
			if names.Databases {
				labels = append(labels, stat.Label{Name: "db", Value: "all"})
			}
			stat.Samples(groupRows, shownGroup{tally: other}, give, labels...)
		}
	}
	for _, t := range c.shownTypes(names) {
		stat.Samples(typeRows, t, give, stat.Label{Name: "type", Value: t.name})
	}
	if len(c.large) > 0 {
		stat.Samples(bigRows, names.shownKey(&c.large[0]), give)
	}
	in.advisor.samples(give)
	for _, k := range in.hot.hottest(1) {
		stat.Samples(hotRows, in.hot.shown(k), give)
	}
}

// legible is a pattern as a label: whatever it holds stays readable text, and two patterns never become one.
func legible(pattern string) string {
	quoted := strconv.Quote(pattern)
	return strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`)
}
