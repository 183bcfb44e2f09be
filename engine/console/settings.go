// The pages of settings.

package console

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
)

type settingsPage struct {
	Find   string
	Groups []settingGroup
	Redis  bool
}

// settingGroup has the settings of one subject.
type settingGroup struct {
	ID, Title string
	List      []settingRow
}

type settingRow struct {
	Name, Value, Doc string
	Brief            string // the first sentence of Doc
	Mark             string // why it does not work, or ""
	Live, Secret     bool
	Choices          []string
	subject          string
}

// markdown matches the markup in the descriptions of settings: code and links.
var markdown = regexp.MustCompile("`([^`]*)`|\\[([^]]*)\\]\\([^)]*\\)")

var marks = map[config.State]string{config.Moot: "no effect", config.NotYet: "not supported"}

// otherSubject is for the settings that package config does not know.
const otherSubject = "others"

// rowOf adds the description of a setting to its value.
func rowOf(name, value string) settingRow {
	s := settingRow{Name: name, Value: value, subject: otherSubject}
	if r := config.Find(name); r != nil {
		s.describe(r)
		s.Value, s.Live, s.Secret, s.Choices = r.Show(value), r.Changeable(), r.Secret, r.Choices()
		s.Secret = s.Secret || s.Value != value // the form must not send a masked URL back
	}
	return s
}

func (s *settingRow) describe(r *config.Row) {
	s.Doc, s.Mark, s.subject = markdown.ReplaceAllString(r.Doc, "$1$2"), marks[r.State], r.Subject
	s.Brief, _, _ = strings.Cut(strings.TrimSuffix(s.Doc, "."), ". ")
}

// memcachedNames are our names for the fields of Memcached's "stats settings", where they differ by more than hyphens.
var memcachedNames = map[string]string{
	"maxbytes": "maxmemory", "maxconns": "maxclients", "tcpport": "port", "udpport": "udp-port", "inter": "bind", "verbosity": "loglevel",
	"evictions": "maxmemory-policy", "domain_socket": "unixsocket", "umask": "unixsocketperm", "binding_protocol": "protocol",
	"idle_timeout": "timeout", "ssl_enabled": "enable-ssl", "growth_factor": "slab-growth-factor", "chunk_size": "slab-min-size",
	"reqs_per_event": "requests-per-event", "watcher_logbuf_size": "watcher-buffer",
}

// memcachedRowOf is rowOf for a field of "stats settings". It has no description, because units and values differ.
func memcachedRowOf(name, value string) settingRow {
	s := settingRow{Name: name, Value: value, subject: "memcached"}
	if strings.HasPrefix(name, "ssl_") {
		s.subject = "tls"
	}
	for _, ours := range []string{memcachedNames[name], strings.ReplaceAll(name, "_", "-")} {
		if r := config.Find(ours); r != nil && r.Engines&config.Memcached != 0 {
			s.Mark, s.subject = marks[r.State], r.Subject
			break
		}
	}
	return s
}

func (v *visit) settings(at backend) (shown, error) {
	list, err := at.settings()
	if err != nil {
		return shown{}, err
	}
	data := settingsPage{Find: strings.TrimSpace(v.r.URL.Query().Get("find")), Redis: v.of.Engine == "redis"}
	slices.SortFunc(list, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	bySubject, describe := map[string][]settingRow{}, memcachedRowOf
	if data.Redis {
		describe = rowOf
	}
	for _, pair := range list {
		if s := describe(pair[0], pair[1]); strings.Contains(strings.ToLower(s.Name+" "+s.Doc+" "+s.Mark), strings.ToLower(data.Find)) {
			bySubject[s.subject] = append(bySubject[s.subject], s)
		}
	}
	for _, subject := range config.Subjects {
		if rows := bySubject[subject.Name]; len(rows) > 0 {
			slices.SortStableFunc(rows, func(a, b settingRow) int { return strings.Compare(a.Mark, b.Mark) }) // those that work first
			data.Groups = append(data.Groups, settingGroup{subject.Name, subject.Title, rows})
		}
	}
	return shows("settings", "Settings", data), nil
}

func (v *visit) setting(at backend) (shown, error) { return settingOf(at, v.r.URL.Query().Get("name")) }

func settingOf(at backend, name string) (shown, error) {
	list, err := at.settings()
	if err != nil {
		return shown{}, err
	}
	for _, pair := range list {
		if pair[0] == name {
			return shows("setting", "Setting", rowOf(pair[0], pair[1])).under("Settings"), nil
		}
	}
	return shown{}, problem{http.StatusNotFound, "Unknown setting."}
}

func (v *visit) changeSetting(at backend) (shown, error) {
	name := v.r.PostFormValue("name")
	if err := at.set(name, v.r.PostFormValue("value")); err != nil {
		return shown{}, problem{http.StatusBadRequest, sentence(err)}
	}
	v.done = "Setting applied. To keep it after a restart, run CONFIG REWRITE on the command line."
	return settingOf(at, name)
}
