// What the pages want of a server, whatever protocol it speaks.

package console

import (
	"errors"
	"strings"
	"time"
)

// speaker is a connection to the server. An error of the server comes as its text.
type speaker interface {
	login(by account) error // errLogin: the server does not let him in
	close()

	find(q search) (found, error)
	read(db int, key string) (item, error)
	remove(db int, key string) error
	expire(db int, key string, after time.Duration) error // 0: never

	clients() (table, error)
	endClient(id string) error
	noted(log string) (table, error) // the latest commands in one of commandLogs
	forget(log string) error

	top() ([]string, error) // lines of the report on keys

	settings() ([][2]string, error) // names and values
	set(name, value string) error

	run(text string) string // commands as they are typed, and the replies as people read them
}

var errMissing = errors.New("not supported by this server")

// search asks for keys that begin with a prefix, from a place where an earlier search has stopped.
type search struct {
	db     int
	prefix string
	from   string
}

// found is a part of the keys. next is where the rest begins, "" if there is none; looked is for how many keys were looked at.
type found struct {
	keys   []keyRow
	next   string
	looked int
}

type keyRow struct {
	Name, Type, Size, Expires string
}

// item is one key with the first of its contents.
type item struct {
	keyRow
	Facts  [][2]string
	Parts  table
	More   bool // there is more than Parts shows
	Exists bool
}

// table is what a page shows in rows. Columns whose names begin with # hold numbers, those with @ anything that users wrote.
type table struct {
	Columns []string
	Rows    []row
}

type row struct {
	ID    string // what an action on it needs, "" if there is none
	Cells []string
}

func (t *table) add(cells ...string) { t.Rows = append(t.Rows, row{Cells: cells}) }

// Acts tells whether something can be done with the rows.
func (t table) Acts() bool { return len(t.Rows) > 0 && t.Rows[0].ID != "" }

// column is how one is headed and set.
type column struct{ Name, Class string }

// Heads gives the columns.
func (t table) Heads() (list []column) {
	for _, name := range t.Columns {
		list = append(list, headOf(name))
	}
	return list
}

// Class says how the cell in a column is set.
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
