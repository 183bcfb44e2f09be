// Package stat holds statistics as rows: each is named once, with the way to read it, and every report is made from the rows. An engine's
// own report shows them under the names that its clients know; monitoring gets them as samples.
package stat

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// Kind says how a statistic moves.
type Kind uint8

const (
	KindText      Kind = iota // words and fixed facts, for an engine's own report alone
	KindGauge                 // goes up and down
	KindCounter               // grows from the start, or from when the statistics were reset
	KindHistogram             // a counter for each range of values; of samples alone
)

// Row is one statistic. F is what it is read from: what was looked up for a whole report, or one of several things of a kind.
type Row[F any] struct {
	Name   string // in the engine's own report
	Kind   Kind
	Help   string
	Metric string // in monitoring, "" for Name; labels may follow: "commands_total command=get status=hit"
	Read   func(from F) any
}

// Text is a row of words and fixed facts.
func Text[F any](name string, read func(from F) any) Row[F] {
	return Row[F]{Name: name, Read: read}
}

// Gauge is a row that goes up and down.
func Gauge[F any](name, help, metric string, read func(from F) any) Row[F] {
	return Row[F]{name, KindGauge, help, metric, read}
}

// Counter is a row that grows.
func Counter[F any](name, help, metric string, read func(from F) any) Row[F] {
	return Row[F]{name, KindCounter, help, metric, read}
}

// Shown is a number that an engine's report writes in its own way: "ok", a ratio with two digits, a unit that monitoring does not use.
type Shown struct {
	Text  string
	Value float64
}

func (s Shown) String() string { return s.Text }

// Sample is one number for monitoring.
type Sample struct {
	Name   string // without the name of its engine
	Kind   Kind
	Help   string
	Labels []Label
	Value  float64

	Histogram *Histogram // of KindHistogram, instead of Value
}

// Histogram counts values by range. Bounds are the upper ends of all ranges but the last, which has none: so there is one more of Counts.
type Histogram struct {
	Bounds []float64
	Counts []uint64
	Sum    float64 // of all values
}

// Count is how many values there were.
func (h *Histogram) Count() (n uint64) {
	for _, c := range h.Counts {
		n += c
	}
	return n
}

// Label tells samples of one name apart.
type Label struct{ Name, Value string }

// Samples gives the numbers of rows, each with these labels. A row that has none now, since it reads nil or words, is left out.
func Samples[F any](rows []Row[F], from F, give func(Sample), labels ...Label) {
	for i := range rows {
		row := &rows[i]
		if row.Kind == KindText {
			continue
		}
		value, is := number(row.Read(from))
		if !is {
			continue
		}
		s := Sample{Name: row.Name, Kind: row.Kind, Help: row.Help, Labels: labels, Value: value}
		if row.Metric != "" {
			words := strings.Fields(row.Metric)
			s.Name = words[0]
			for _, word := range words[1:] {
				name, value, _ := strings.Cut(word, "=")
				s.Labels = append(s.Labels[:len(s.Labels):len(s.Labels)], Label{name, value})
			}
		}
		give(s)
	}
}

// Append writes a value as an engine's own report shows it.
func Append(b []byte, v any) []byte {
	switch v := v.(type) {
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case int64:
		return strconv.AppendInt(b, v, 10)
	case uint64:
		return strconv.AppendUint(b, v, 10)
	case string:
		return append(b, v...)
	case Shown:
		return append(b, v.Text...)
	}
	return fmt.Append(b, v)
}

// number takes numbers of every size: a row of another type would be missing from monitoring without notice.
func number(v any) (float64, bool) {
	if shown, is := v.(Shown); is {
		return shown.Value, true
	}
	switch v := reflect.ValueOf(v); {
	case v.CanInt():
		return float64(v.Int()), true
	case v.CanUint():
		return float64(v.Uint()), true
	case v.CanFloat():
		return v.Float(), true
	}
	return 0, false
}
