// --output table: nested tables.

package awscli

import (
	"bytes"
	"maps"
	"math"
	"slices"
	"strings"

	"golang.org/x/text/width"
)

// tableWidth is the width above which single-row tables are transposed.
const tableWidth = 80

// section is a table with a title, column names and rows.
type section struct {
	title  string
	indent int // its nesting depth
	header []string
	rows   [][]string
}

type table struct{ sections []*section }

func writeTable(b *bytes.Buffer, title string, a *answer) {
	t := &table{}
	t.add(title, a.value, 0)
	if len(t.sections) == 0 {
		return
	}
	if t.width() > tableWidth {
		for _, s := range t.sections {
			s.turn()
		}
	}
	width := t.width()
	b.WriteString(strings.Repeat("-", width) + "\n")
	for _, s := range t.sections {
		s.write(b, width-2*s.indent)
	}
}

func (t *table) begin(title string, indent int) *section {
	s := &section{title: title, indent: indent}
	t.sections = append(t.sections, s)
	return s
}

// add appends the sections for a value. Empty values have none.
func (t *table) add(title string, value any, indent int) {
	switch value := value.(type) {
	case map[string]any:
		if len(value) > 0 {
			t.addMap(t.begin(title, indent), value, indent)
		}
	case []any:
		if len(value) > 0 {
			t.addList(t.begin(title, indent), value, indent)
		}
	case nil:
	default:
		if text := scalar(value); text != "" && text != "False" && text != "0" {
			t.begin(title, indent)
		}
	}
}

func (t *table) addMap(s *section, object map[string]any, indent int) {
	columns, below := split(object)
	if len(columns) == 1 {
		s.rows = append(s.rows, []string{columns[0], scalar(object[columns[0]])})
	} else if len(columns) > 1 {
		s.header = columns
		s.rows = append(s.rows, cells(object, columns))
	}
	for _, name := range below {
		t.add(name, object[name], indent+1)
	}
}

func (t *table) addList(s *section, list []any, indent int) {
	if _, structures := list[0].(map[string]any); !structures {
		for _, element := range list {
			row, _ := element.([]any)
			switch {
			case isScalar(element):
				s.rows = append(s.rows, []string{scalar(element)})
			case !slices.ContainsFunc(row, func(v any) bool { return !isScalar(v) }):
				line := make([]string, len(row))
				for i, v := range row {
					line[i] = scalar(v)
				}
				s.rows = append(s.rows, line)
			default:
				for _, v := range row {
					t.add("", v, 0)
				}
			}
		}
		return
	}
	all, inner := map[string]bool{}, map[string]bool{}
	for _, element := range list {
		columns, below := split(element.(map[string]any))
		for _, name := range columns {
			all[name] = true
		}
		for _, name := range below {
			inner[name] = true
		}
	}
	header, below := slices.Sorted(maps.Keys(all)), slices.Sorted(maps.Keys(inner))
	for i, element := range list {
		if i > 0 && len(below) > 0 {
			s = t.begin(s.title, indent)
		}
		object := element.(map[string]any)
		s.header = header
		s.rows = append(s.rows, cells(object, header))
		for _, name := range below {
			t.add(name, object[name], indent+1)
		}
	}
}

// split separates a structure's scalars from its nested values.
func split(object map[string]any) (columns, below []string) {
	for _, name := range slices.Sorted(maps.Keys(object)) {
		if isScalar(object[name]) {
			columns = append(columns, name)
		} else {
			below = append(below, name)
		}
	}
	return columns, below
}

func cells(object map[string]any, columns []string) []string {
	row := make([]string, len(columns))
	for i, name := range columns {
		if value, ok := object[name]; ok {
			row[i] = scalar(value)
		}
	}
	return row
}

func (t *table) width() int {
	width := 0
	for _, s := range t.sections {
		columns := 0
		for _, w := range s.columns() {
			columns += w
		}
		width = max(width, cellsOf(s.title)+2+2*s.indent, columns+2+2*s.indent)
	}
	return width
}

// columns returns the column widths, including padding.
func (s *section) columns() []int {
	var widths []int
	for _, row := range append([][]string{s.header}, s.rows...) {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 4)
			}
			widths[i] = max(widths[i], cellsOf(cell)+4)
		}
	}
	return widths
}

// turn transposes a single row.
func (s *section) turn() {
	if len(s.rows) != 1 || len(s.header) == 0 {
		return
	}
	row := s.rows[0]
	s.rows = nil
	for i, name := range s.header {
		s.rows = append(s.rows, []string{name, row[i]})
	}
	s.header = nil
}

func (s *section) write(b *bytes.Buffer, width int) {
	edge := strings.Repeat("|", s.indent)
	line := func(text string) { b.WriteString(edge + text + edge + "\n") }
	if s.title != "" {
		line("|" + centred(s.title, width-2, 2) + "|")
		if len(s.rows) == 0 {
			line("+" + strings.Repeat("-", width-2) + "+")
		}
	}
	if len(s.rows) == 0 {
		return
	}
	widths := stretched(s.columns(), width)
	rule := "+"
	for i, w := range widths {
		if i == 0 {
			w--
		}
		rule += strings.Repeat("-", w-1) + "+"
	}
	write := func(row []string, place func(text string, width, edges int) string) {
		text := "|"
		for i, w := range widths {
			cell := ""
			if i < len(row) {
				cell = row[i]
			}
			edges := 1
			if i == 0 {
				edges = 2
			}
			text += place(cell, w-edges, edges) + "|"
		}
		line(text)
	}
	if len(s.header) > 0 {
		line(rule)
		write(s.header, centred)
	}
	line(rule)
	for _, row := range s.rows {
		write(row, leftAligned)
	}
	line(rule)
}

// stretched shares the whole width between the columns.
func stretched(columns []int, width int) []int {
	sum := 0
	for _, w := range columns {
		sum += w
	}
	scale := float64(width) / float64(sum)
	off := -width
	for i, w := range columns {
		columns[i] = int(math.RoundToEven(scale * float64(w)))
		off += columns[i]
	}
	for i := 0; off > 0; i++ {
		columns[i%len(columns)]--
		off--
	}
	for i := 1; off < 0; i++ {
		columns[len(columns)-1-(i-1)%len(columns)]++
		off++
	}
	return columns
}

// centred centers text like the AWS CLI, which includes the cell's borders in the width.
func centred(text string, width, edges int) string {
	n := cellsOf(text)
	before := max((width+edges)/2-n/2-1, 0)
	return strings.Repeat(" ", before) + text + strings.Repeat(" ", max(width-before-n, 0))
}

func leftAligned(text string, width, _ int) string {
	n := cellsOf(text)
	before := min(2, max(width-n, 0))
	if n+2 > width {
		before = 0
	}
	return strings.Repeat(" ", before) + text + strings.Repeat(" ", max(width-before-n, 0))
}

// cellsOf returns the display width of a text.
func cellsOf(text string) int {
	n := 0
	for _, r := range text {
		n++
		if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			n++
		}
	}
	return n
}
