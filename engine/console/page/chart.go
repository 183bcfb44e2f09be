// Chart: the geometry of a time series chart, which a template renders as SVG.

package page

import (
	"math"
	"strconv"
	"strings"
)

// The size of a chart in SVG units. It is scaled to fit the page.
const (
	width  = 300.0
	height = 64.0
)

// Chart is one chart.
type Chart struct {
	Title string
	Lines []Line
	Top   string // the label of the upper edge
	Sum   string // a text alternative for screen readers

	Middle string // the label of half the height
	Empty  bool   // no series has a value
	Axis   Axis   // set by Over
}

// Line is one series of a chart. Now is its latest value.
type Line struct {
	Name, Now, Path, Area string

	Dots   string // the SVG path of the values between two gaps, which a line cannot show
	Values string // the formatted values, separated by |, which the script shows under the pointer
}

// Series is a time series, with NaN for missing values.
type Series struct {
	Name   string
	Values []float64
}

// Unit is the unit of a chart's values.
type Unit struct {
	Write func(float64) string
	Step  float64 // the factor between prefixes: 1024 or 1000
}

// Draw returns a chart of one or more series of equal length. full is the minimum of the upper edge.
func Draw(title string, unit Unit, full float64, series ...Series) Chart {
	c := Chart{Title: title, Empty: true}
	top := full
	for _, s := range series {
		for _, v := range s.Values {
			if v > top {
				top = v
			}
		}
	}
	if top <= 0 {
		top = 1
	}
	if top > full {
		top = unit.round(top)
	}
	c.Top, c.Middle = unit.Write(top), unit.Write(top/2)
	var words []string
	for i, s := range series {
		now := math.NaN()
		if n := len(s.Values); n > 0 {
			now = s.Values[n-1]
		}
		l := Line{Name: s.Name, Now: "–"}
		if !math.IsNaN(now) {
			l.Now = unit.Write(now)
		}
		l.Path, l.Area = trace(s.Values, top)
		l.Dots, l.Values = dots(s.Values, top), unit.join(s.Values)
		c.Empty = c.Empty && l.Path == ""
		if i > 0 {
			l.Area = "" // overlapping areas would hide each other
		}
		c.Lines = append(c.Lines, l)
		words = append(words, strings.TrimSpace(s.Name+" "+l.Now))
	}
	c.Sum = title + ": " + strings.Join(words, ", ")
	return c
}

// trace returns the SVG paths of the line and of the area below it.
func trace(values []float64, top float64) (path, area string) {
	var line, fill []byte
	step, begun, x := width/float64(max(len(values)-1, 1)), false, 0.0
	end := func() {
		if begun {
			fill = append(appendPoint(append(fill, 'L'), x, height), 'Z')
		}
		begun = false
	}
	for i, v := range values {
		if math.IsNaN(v) {
			end()
			continue
		}
		x = float64(i) * step
		y := heightOf(v, top)
		if begun {
			line, fill = append(line, 'L'), append(fill, 'L')
		} else {
			line, fill = append(line, 'M'), append(appendPoint(append(fill, 'M'), x, height), 'L')
		}
		begun = true
		line, fill = appendPoint(line, x, y), appendPoint(fill, x, y)
	}
	end()
	return string(line), string(fill)
}

// heightOf returns the y coordinate of a value. Half of the line's width stays inside the chart.
func heightOf(v, top float64) float64 { return height - min(max(v/top, 0), 1)*(height-2) - 1 }

// dots returns the SVG path of the values without a neighbor.
func dots(values []float64, top float64) string {
	var path []byte
	missing := func(i int) bool { return i < 0 || i >= len(values) || math.IsNaN(values[i]) }
	for i, v := range values {
		if !missing(i) && missing(i-1) && missing(i+1) {
			x := float64(i) * width / float64(max(len(values)-1, 1))
			path = append(appendPoint(append(path, 'M'), x, heightOf(v, top)), "h0"...)
		}
	}
	return string(path)
}

// join formats all values. A missing one is empty.
func (u Unit) join(values []float64) string {
	texts := make([]string, len(values))
	for i, v := range values {
		if !math.IsNaN(v) {
			texts[i] = u.Write(v)
		}
	}
	return strings.Join(texts, "|")
}

func appendPoint(b []byte, x, y float64) []byte {
	b = strconv.AppendFloat(b, math.Round(10*x)/10, 'f', -1, 64)
	b = append(b, ' ')
	return strconv.AppendFloat(b, math.Round(10*y)/10, 'f', -1, 64)
}

// round rounds up to 1, 1.5, 2, 3, 5, 8 or 10 times a power of ten, in the displayed unit.
func (u Unit) round(n float64) float64 {
	unit := math.Pow(u.Step, math.Floor(math.Log(n)/math.Log(u.Step)))
	ten := unit * math.Pow(10, math.Floor(math.Log10(n/unit)))
	for _, step := range []float64{1, 1.5, 2, 3, 5, 8, 10} {
		if top := step * ten; n <= top && top < 1000*unit {
			return top
		}
	}
	return unit * u.Step
}
