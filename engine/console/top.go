// Top keys: the server's report on the keys with the most memory and traffic.

package console

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// topCommand returns the command that produces the report, or "" if the server has none.
func (c *Console) topCommand() string {
	for _, u := range c.of.Commands() {
		if u.Name == "CACHESRV TOP" || u.Name == "stats top" {
			return u.Name
		}
	}
	return ""
}

// topSection is a section of the report.
type topSection struct {
	Title, About string
	Link         string // the query parameter that links its last column; "" for no link
	table
}

var topTitles = map[string]string{"prefixes": "Memory by prefix", "bigkeys": "Largest keys", "hotkeys": "Hot keys", "types": "Memory by type", "quotas": "Quotas"}

var topCounts = []string{"keys", "maxkeys", "hits", "misses", "evictions", "rejections"}

func (v *visit) top(at backend) (shown, error) {
	if v.topCommand() == "" {
		return shown{}, errMissing
	}
	lines, err := at.top()
	return shows("top", "Top keys", sectionsOf(lines)), err
}

// sectionsOf parses the report: a line "# section: description", followed by rows of name=value pairs. The last value
// of a row is its subject, and may contain any bytes.
func sectionsOf(lines []string) (list []topSection) {
	for _, line := range lines {
		if about, is := strings.CutPrefix(line, "# "); is {
			name, about, _ := strings.Cut(about, ": ")
			if title := topTitles[name]; title != "" {
				name = title
			}
			list = append(list, topSection{Title: name, About: about})
			continue
		}
		if len(list) == 0 {
			continue
		}
		s := &list[len(list)-1]
		names, cells := figuresOf(line)
		if len(names) == 0 {
			continue
		}
		last := len(names) - 1 // the subject is shown first
		if s.Columns == nil {
			s.Columns = []string{"@" + strings.ToUpper(names[last][:1]) + names[last][1:]}
			for _, n := range names[:last] {
				s.Columns = append(s.Columns, "#"+strings.ToUpper(n[:1])+n[1:])
			}
		}
		if len(cells) == len(s.Columns) {
			s.add(append([]string{quote(cells[last])}, cells[:last]...)...)
		}
	}
	return list
}

func figuresOf(line string) (names, cells []string) {
	for line != "" {
		name, rest, found := strings.Cut(line, "=")
		if !found || name == "" {
			return names, cells
		}
		value := rest
		if name == "key" || name == "prefix" {
			line = ""
		} else {
			value, line, _ = strings.Cut(rest, " ")
		}
		if n, err := strconv.ParseFloat(value, 64); err == nil && (name == "bytes" || name == "maxmemory") {
			value = page.Bytes(n)
		} else if name == "maxkeys" && value == "0" {
			value = "none"
		} else if err == nil && slices.Contains(topCounts, name) {
			value = page.Count(n)
		}
		names, cells = append(names, name), append(cells, value)
	}
	return names, cells
}
