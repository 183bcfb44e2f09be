// The page handlers.

package console

import (
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/console/page"
)

// shown is the result of a page function.
type shown struct {
	page string // the template
	view page.View
}

func shows(name, title string, data any) shown {
	return shown{name, page.View{Title: title, Data: data}}
}

// under sets the menu entry of a page that has none of its own.
func (s shown) under(entry string) shown {
	s.view.Here = entry
	return s
}

// with adapts a page function that needs a connection to the server.
func with(run func(v *visit, at backend) (shown, error)) func(*visit) (shown, error) {
	return func(v *visit) (shown, error) {
		at, err := v.server()
		if err != nil {
			return shown{}, err
		}
		return run(v, at)
	}
}

type overviewPage struct {
	Day    bool
	Facts  [][2]string
	Charts []page.Chart
	Save   bool
}

func (v *visit) overview() (shown, error) {
	now, data := v.history.now(), overviewPage{Day: v.r.URL.Query().Get("span") == "day", Save: v.of.Engine == "redis"}
	for _, f := range facts[v.of.Engine] {
		if text := f.read(now); text != "" {
			data.Facts = append(data.Facts, [2]string{f.name, text})
		}
	}
	past, from, to := v.history.past(data.Day)
	for _, p := range charts[v.of.Engine] {
		var lines []page.Series
		for _, f := range p.figures {
			s := page.Series{Name: f.name}
			if past != nil {
				s.Values, past = past[0], past[1:]
			}
			lines = append(lines, s)
		}
		data.Charts = append(data.Charts, page.Draw(p.title, p.unit, p.full, lines...).Over(from, to))
	}
	return shows("overview", "Overview", data), nil
}

type keysPage struct {
	DB       int
	Prefix   string
	Keys     []keyRow
	Prefixes []string
	Next     string // the cursor of the next page
	Shown    string
	Redis    bool
}

// maxLinkedName is the length of the longest key name that gets a link.
const maxLinkedName = 300

// Leads reports whether the key's name is short enough for a URL.
func (k keyRow) Leads() bool { return len(k.Name) <= maxLinkedName }

// delimiters are the customary separators in key names.
const delimiters = ":/.|#"

func (v *visit) keys(at backend) (shown, error) {
	q := v.r.URL.Query()
	data := keysPage{Prefix: q.Get("prefix"), Redis: v.of.Engine == "redis"}
	var err error
	if data.DB, err = database(q); err != nil {
		return shown{}, err
	}
	f, err := at.find(search{data.DB, data.Prefix, q.Get("from")})
	if err != nil {
		return shown{}, err
	}
	data.Keys, data.Shown = f.keys, page.Count(float64(f.looked))
	if f.next != "" {
		data.Next = f.next
	}
	for _, k := range f.keys {
		rest := strings.TrimPrefix(k.Name, data.Prefix)
		if i := strings.IndexAny(rest, delimiters); i >= 0 && i+1 < len(rest) && i < maxLinkedName && len(data.Prefixes) < 20 {
			if p := data.Prefix + rest[:i+1]; !slices.Contains(data.Prefixes, p) {
				data.Prefixes = append(data.Prefixes, p)
			}
		}
	}
	return shows("keys", "Keys", data), nil
}

func database(q url.Values) (int, error) {
	if q.Get("db") == "" {
		return 0, nil
	}
	n, err := strconv.Atoi(q.Get("db"))
	if err != nil || n < 0 {
		return 0, problem{http.StatusBadRequest, "The database must be a non-negative integer."}
	}
	return n, nil
}

type keyPage struct {
	item
	DB    int
	Redis bool
}

func (v *visit) key(at backend) (shown, error) {
	q := v.r.URL.Query()
	db, err := database(q)
	if err != nil {
		return shown{}, err
	}
	it, err := at.read(db, q.Get("key"))
	if err != nil {
		return shown{}, err
	}
	parts := cut(it.Parts)
	it.Parts, it.More = parts.table, it.More || parts.Left > 0
	return shows("key", "Key", keyPage{it, db, v.of.Engine == "redis"}).under("Keys"), nil
}

func (v *visit) changeKey(at backend) (shown, error) {
	q := v.r.URL.Query() // a key name may contain any bytes, which only a URL preserves
	db, err := database(q)
	if err != nil {
		return shown{}, err
	}
	if v.r.PostFormValue("do") == "remove" {
		if err := at.remove(db, q.Get("key")); err != nil {
			return shown{}, err
		}
		v.done = "Key deleted."
		return v.key(at)
	}
	after := time.Duration(0)
	if text := strings.TrimSpace(v.r.PostFormValue("seconds")); text != "" {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n < 1 || n > 1e9 {
			return shown{}, problem{http.StatusBadRequest, "The TTL must be from 1 to 1,000,000,000 seconds, or empty for no expiry."}
		}
		after = time.Duration(n) * time.Second
	}
	if err := at.expire(db, q.Get("key"), after); err != nil {
		return shown{}, err
	}
	v.done = "The key never expires."
	if after > 0 {
		v.done = "The key expires in " + page.Span(after) + "."
	}
	return v.key(at)
}

type tablePage struct {
	table
	Left int // rows that are not shown
}

// rowsShown and maxPageBytes bound the size of a page.
const (
	rowsShown    = 200
	maxPageBytes = 100_000
)

func cut(t table) tablePage {
	all, bytes := len(t.Rows), 0
	t.Rows = t.Rows[:min(all, rowsShown)]
	for i, row := range t.Rows {
		for _, cell := range row.Cells {
			bytes += len(template.HTMLEscapeString(cell)) + len(`<td class="mono any"></td>`)
		}
		if bytes > maxPageBytes && i > 0 {
			t.Rows = t.Rows[:i]
			break
		}
	}
	return tablePage{t, all - len(t.Rows)}
}

func (v *visit) clients(at backend) (shown, error) {
	t, err := at.clients()
	return shows("clients", "Clients", cut(t)), err
}

func (v *visit) endClient(at backend) (shown, error) {
	if err := at.endClient(v.r.PostFormValue("id")); err != nil {
		return shown{}, err
	}
	v.done = "Connection closed."
	return v.clients(at)
}

// commandLog is one of the server's logs of slow or large commands.
type commandLog struct {
	ID, Name string
	Amount   string // the name of what it measures
	None     string // the message for an empty log
	Setting  string // the setting with its threshold
}

var commandLogs = []commandLog{
	{"slow", "Slow commands", "Duration", "No slow commands logged.", "slowlog-log-slower-than"},
	{"large-request", "Large requests", "Size", "No large requests logged.", "commandlog-request-larger-than"},
	{"large-reply", "Large replies", "Size", "No large replies logged.", "commandlog-reply-larger-than"},
}

type notedPage struct {
	Entries []logEntry
	Left    int // entries that are not shown
	Log     commandLog
	Logs    []commandLog
}

// log returns the command log that the URL names, or the first.
func (v *visit) log() commandLog {
	i := slices.IndexFunc(commandLogs, func(l commandLog) bool { return l.ID == v.r.URL.Query().Get("log") })
	return commandLogs[max(i, 0)]
}

func (v *visit) noted(at backend) (shown, error) {
	log := v.log()
	entries, err := at.noted(log.ID)
	n := 0
	for bytes := 0; n < len(entries) && bytes < maxPageBytes; n++ {
		const markup, keyCopies = 300, 4 // a key is also in its link, escaped
		bytes += markup + len(template.HTMLEscapeString(entries[n].Command+entries[n].Name)) + keyCopies*len(entries[n].Key)
	}
	return shows("slow", "Slow log", notedPage{entries[:n], len(entries) - n, log, commandLogs}), err
}

func (v *visit) forgetNoted(at backend) (shown, error) {
	if err := at.forget(v.log().ID); err != nil {
		return shown{}, err
	}
	v.done = "The log is empty."
	return v.noted(at)
}

type linePage struct {
	Text, Reply string
	Ran         bool
	About       []engine.Usage
	Redis       bool
}

func (v *visit) line() (shown, error) {
	return shows("line", "Command line", linePage{Redis: v.of.Engine == "redis"}), nil
}

func (v *visit) runLine() (shown, error) {
	data := linePage{Text: v.r.PostFormValue("line"), Redis: v.of.Engine == "redis"}
	if strings.TrimSpace(data.Text) != "" {
		at, err := v.server()
		if err != nil {
			return shown{}, err
		}
		data.Reply, data.Ran = at.run(data.Text), true
		data.About = v.about(data.Text)
	}
	return shows("line", "Command line", data), nil
}

// about returns the usage of the command that a line starts with, or of all its subcommands if the line names no valid
// one.
func (v *visit) about(line string) (list []engine.Usage) {
	words := strings.Fields(strings.ToLower(line) + " ")
	if len(words) == 0 {
		return nil
	}
	for _, c := range v.of.Commands() {
		name := strings.Fields(strings.ToLower(c.Name))
		switch {
		case len(name) > 1 && len(words) > 1 && slices.Equal(name, words[:min(len(words), len(name))]):
			return []engine.Usage{c}
		case name[0] == words[0]:
			list = append(list, c)
		}
	}
	return list
}

func (v *visit) commands() (shown, error) {
	return shows("commands", "Commands", v.of.Commands()).under("Command line"), nil
}
