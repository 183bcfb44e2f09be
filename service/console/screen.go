// Screen: the description of a page, which pages/screen.html renders.

package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// screen is a page.
type screen struct {
	Title, About string
	Heading      *page.Heading // replaces the title on the page of one resource
	Button       page.Tab      // the main link, next to the title
	OtherButton  page.Tab      // a second one
	Search       bool          // a search box filters the rows of all tables
	Sections     []section
	Creation     *creation // shown instead of sections

	Find string   // the search; set by complete
	Keep []option // the other parameters of the query; set by complete
}

// section is a part of a page. Its members are shown in this order, and all are optional.
type section struct {
	Title    string
	Choices  []page.Tab // next to the title
	About    string
	Alert    page.Tab // a warning, with an optional link
	Facts    []fact
	Table    *table
	Charts   []page.Chart
	Snippets []snippet
	Forms    []form

	ID   string // needed for Live
	Live int    // the seconds between refreshes; not for sections with Forms, whose input would be lost
	From string // a cheaper address to refresh from than the page's
}

// fact is a labeled value. It is omitted if it has no text.
type fact struct {
	Name string
	cell
}

// snippet is text to copy.
type snippet struct{ Title, Text string }

type table struct {
	Columns []string // a name that starts with # marks numbers
	Rows    []row
	Empty   string // shown instead of a table without rows
	Limit   int    // of the rows that are shown, after searching; 0 for all
	Left    int    // the rows beyond Limit; set by complete
}

type row struct {
	Cells   []cell
	Links   []page.Tab
	Actions []form // shown as buttons; they have no fields
}

type cell struct {
	Text, Link string
	Note       string // a second, smaller line
	Class      string
	Tone       string // shows the text as a status: good, busy, bad or soft
}

// text is a cell that never wraps, and prose one for text of any length. code is prose in a fixed-width font.
func text(s string) cell  { return cell{Text: s, Class: "short"} }
func prose(s string) cell { return cell{Text: s, Class: "any"} }
func code(s string) cell  { return cell{Text: s, Class: "mono any"} }

func number(s string) cell { return cell{Text: s, Class: "n"} }

func linked(s, url string) cell { return cell{Text: s, Link: url, Class: "any"} }

func listed(list []string) cell { return prose(strings.Join(list, ", ")) }

// status is a cell for the status of a resource. An unknown status is taken for an operation in progress.
func status(s string) cell {
	c := cell{Text: s, Tone: "busy"}
	switch s {
	case available, "active", "ok", "leading", "complete", "Successful", "primary-only", "associated", "connected":
		c.Tone = "good"
	case "alarm", "failed", "Failed", "create-failed", "incompatible-network", "rebooting", "silent", "unreachable", "error":
		c.Tone = "bad"
	case "no data", "retired", "expired", "stopped":
		c.Tone = "soft"
	}
	return c
}

func (c cell) noted(note string) cell {
	c.Note = note
	return c
}

// add appends a row, which is valid until the next one is added.
func (t *table) add(cells ...cell) *row {
	t.Rows = append(t.Rows, row{Cells: cells})
	return &t.Rows[len(t.Rows)-1]
}

// Label returns the name of a column.
func (t *table) Label(i int) string { return strings.TrimPrefix(t.Columns[i], "#") }

// Numeric reports whether a column has numbers.
func (t *table) Numeric(i int) bool { return strings.HasPrefix(t.Columns[i], "#") }

// Acts reports whether the table needs a column for buttons.
func (t *table) Acts() bool {
	return slices.ContainsFunc(t.Rows, func(r row) bool { return len(r.Actions)+len(r.Links) > 0 })
}

// search keeps the rows that contain all words, in any case.
func (t *table) search(find string) {
	words := strings.Fields(strings.ToLower(find))
	if len(words) == 0 || len(t.Rows) == 0 {
		return
	}
	t.Empty = fmt.Sprintf("Nothing matches “%s”.", find)
	t.Rows = slices.DeleteFunc(t.Rows, func(r row) bool {
		var all strings.Builder
		for _, c := range r.Cells {
			all.WriteString(strings.ToLower(c.Text + "\n" + c.Note + "\n"))
		}
		return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(all.String(), word) })
	})
}

// complete applies the request to a screen: its search, and the input of a form that was refused.
func (v *visit) complete(s *screen) {
	if v.api.ReadOnly(v.by) {
		s.removeForms()
	}
	if s.Search {
		s.Find = strings.TrimSpace(v.query.Get("find"))
		for _, name := range slices.Sorted(maps.Keys(v.query)) {
			if name != "find" {
				s.Keep = append(s.Keep, option{v.query.Get(name), name})
			}
		}
	}
	for i := range s.Sections {
		part := &s.Sections[i]
		part.ID = cmp.Or(part.ID, fmt.Sprint("section-", i))
		if t := part.Table; t != nil {
			if t.search(s.Find); t.Limit > 0 && len(t.Rows) > t.Limit {
				t.Rows, t.Left = t.Rows[:t.Limit], len(t.Rows)-t.Limit
			}
		}
		for j := range part.Forms {
			if f := &part.Forms[j]; v.problem != "" && v.r.PostForm.Get("_form") == f.Title {
				f.restore(v.r.PostForm)
			}
		}
	}
}

// removeForms leaves out the changes, which the API would refuse.
func (s *screen) removeForms() {
	s.Button, s.OtherButton, s.About = page.Tab{}, page.Tab{}, strings.TrimSpace(s.About+" Your access key is read-only.")
	for i := range s.Sections {
		part := &s.Sections[i]
		part.Forms = nil
		for j := range orZero(part.Table).Rows {
			part.Table.Rows[j].Actions, part.Table.Rows[j].Links = nil, nil
		}
	}
}

// detail returns the screen of one resource of a list.
func detail(name, list, path string, sections ...section) *screen {
	return &screen{Title: name, Heading: &page.Heading{Name: name, Parent: page.Tab{Name: list, URL: link(path)}}, Sections: sections}
}

func forms(list ...form) section { return section{Forms: list} }

func ago(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	words := strings.Fields(page.Span(time.Since(t)))
	return strings.Join(words[:min(len(words), 2)], " ") + " ago"
}

// timestamp is a cell for a column whose name says UTC.
func timestamp(t time.Time) cell {
	return cell{Text: t.UTC().Format("Jan 2 15:04:05"), Class: "short soft"}
}
