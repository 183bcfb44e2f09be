// The protocol-independent interface between the pages and a server.

package console

import (
	"errors"
	"strings"
	"time"
)

// backend is a connection to the server. An error reply is returned as an error with its text.
type backend interface {
	login(by account) error // errLogin if the credentials are refused
	close()

	find(q search) (found, error)
	read(db int, key string) (item, error)
	remove(db int, key string) error
	expire(db int, key string, after time.Duration) error // 0: never

	clients() (table, error)
	endClient(id string) error
	noted(log string) ([]logEntry, error) // the latest commands in one of commandLogs
	forget(log string) error

	top() ([]string, error) // lines of the report on keys

	settings() ([][2]string, error) // names and values
	set(name, value string) error

	run(text string) string // runs a command line and formats the replies
}

var errMissing = errors.New("not supported by this server")

// search selects keys by prefix, starting at the cursor of an earlier search.
type search struct {
	db     int
	prefix string
	from   string
}

// found is a page of keys. next is the cursor of the next page, or ""; looked is the number of keys scanned.
type found struct {
	keys   []keyRow
	next   string
	looked int
}

type keyRow struct {
	Name, Type, Size, Expires string
}

// item is one key with the start of its value.
type item struct {
	keyRow
	Facts  [][2]string
	Parts  table
	Text   string // shown instead of Parts, if it is set
	More   bool   // there is more than Parts or Text shows
	Exists bool
}

// table is tabular data for a page. Column names that start with # mark numbers, and those with @ user data.
type table struct {
	Columns []string
	Rows    []row
}

type row struct {
	ID    string // identifies the row in an action; "" if it has none
	Cells []string
}

func (t *table) add(cells ...string) { t.Rows = append(t.Rows, row{Cells: cells}) }

// Acts reports whether the rows have an action.
func (t table) Acts() bool { return len(t.Rows) > 0 && t.Rows[0].ID != "" }

// column is a column's heading and CSS class.
type column struct{ Name, Class string }

// Heads returns the columns.
func (t table) Heads() (list []column) {
	for _, name := range t.Columns {
		list = append(list, headOf(name))
	}
	return list
}

// Class returns the CSS class of a column's cells.
func (t table) Class(i int) string { return headOf(t.Columns[i]).Class }

func headOf(name string) column {
	switch {
	case strings.HasPrefix(name, "#"):
		return column{name[1:], "n"}
	case strings.HasPrefix(name, "@"):
		return column{name[1:], "mono any"}
	}
	return column{name, "short"}
}
