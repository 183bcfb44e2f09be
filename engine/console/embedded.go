// Embedded: the key browser, slow log and command line as part of another console.

package console

import (
	"cmp"
	"errors"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/console/page"
)

// Embedded serves the pages of other servers' data. The embedding console authenticates its users and guards against
// cross-site requests. Its users then log in to each server like any client, so that server's ACLs apply.
type Embedded struct {
	root     string
	frame    *page.Frame
	throttle *page.Throttle
	logins   *page.Sessions[map[string]account] // by Remote.Realm; a map is never modified once it is stored
}

// Remote is the server of one request.
type Remote struct {
	Engine      string // "redis" or "memcached"
	Base        string // the path below which its pages are
	Realm       string // servers of the same realm share a login
	HasPassword bool   // whether clients have to authenticate
	Cluster     bool   // whether it is in cluster mode
	Commands    func() []engine.Usage
	Dial        func() (net.Conn, error)
	// Frame adds the embedding console's menu and heading to a page. Here is "Keys", "Slow log" or "Command line".
	Frame func(view *page.View)
	// Change calls run if the user may make changes. commands has the names of those that were typed, if any.
	Change func(name string, commands []string, run func() error) error
}

// NewEmbedded returns the pages for a console at the path root.
func NewEmbedded(root string, log hclog.Logger) *Embedded {
	return &Embedded{root, newFrame(log), page.NewThrottle(log), &page.Sessions[map[string]account]{Cookie: "console-caches", Path: root, Now: time.Now}}
}

// LogOut ends the browser's logins to all servers.
func (e *Embedded) LogOut(w http.ResponseWriter, r *http.Request) { e.logins.End(w, r) }

// embeddedPages are by name. post is nil for a page without a form.
var embeddedPages = map[string]struct {
	tab       string
	get, post func(*visit) (shown, error)
}{
	"keys":     {"Keys", with((*visit).keys), nil},
	"key":      {"Keys", with((*visit).key), with((*visit).changeKey)},
	"slow":     {"Slow log", with((*visit).noted), with((*visit).forgetNoted)},
	"line":     {"Command line", (*visit).line, (*visit).runLine},
	"commands": {"Command line", (*visit).commands, nil},
}

// Serve responds with the page of a name.
func (e *Embedded) Serve(w http.ResponseWriter, r *http.Request, name string, of *Remote) {
	accounts, _ := e.logins.Find(r)
	v := &visit{Console: &Console{of: Subject{Engine: of.Engine, Commands: of.Commands}, remote: of}, w: w, r: r}
	if of.HasPassword {
		v.by = accounts[of.Realm]
	}
	defer v.close()
	var s shown
	var err error
	p, known := embeddedPages[name]
	switch do := r.PostFormValue("session"); {
	case !known || r.Method == http.MethodPost && do == "" && p.post == nil:
		err = problem{http.StatusNotFound, "Page not found."}
	case do != "":
		if err = e.changeLogin(v, accounts, do == "begin"); err == nil {
			http.Redirect(w, r, r.URL.RequestURI(), http.StatusSeeOther)
			return
		}
		s = shows("connect", "Log in", r.PostFormValue("name"))
	case of.HasPassword && v.by.name == "":
		err = errLogin
	case r.Method == http.MethodPost:
		s, err = v.guarded(name, p.post)
	default:
		s, err = p.get(v)
	}
	switch {
	case errors.Is(err, errLogin):
		s, v.by = shows("connect", "Log in", ""), account{}
	case err != nil && s.page == "connect":
		failed := failure(err)
		s.view.Problem, s.view.Status = failed.view.Problem, failed.view.Status
	case err != nil:
		s = failure(err)
	}
	s.view.Root, s.view.Base, s.view.Here, s.view.Done = e.root, of.Base, p.tab, v.done
	if of.Frame(&s.view); s.view.Heading != nil {
		s.view.Heading.User = v.by.name
	}
	e.frame.Show(w, s.page, s.view)
}

// changeLogin logs in to the server of a visit, or out. accounts are the browser's logins so far.
func (e *Embedded) changeLogin(v *visit, accounts map[string]account, in bool) error {
	changed := map[string]account{}
	maps.Copy(changed, accounts)
	delete(changed, v.remote.Realm)
	if in {
		by, reason := account{cmp.Or(v.r.PostFormValue("name"), "default"), v.r.PostFormValue("password")}, ""
		at, err := v.connect(v.r, by)
		if err == nil {
			at.close()
		} else if errors.Is(err, errLogin) {
			reason, err = "wrong user name or password for a cache", problem{http.StatusUnauthorized, "Wrong user name or password."}
		}
		if !e.throttle.Admit(v.r, reason) {
			return problem{http.StatusTooManyRequests, page.TooManyLogins}
		}
		if err != nil {
			return err
		}
		changed[v.remote.Realm] = by
	}
	e.logins.Begin(v.w, v.r, changed)
	return nil
}

// guarded handles a form as a change of the embedding console.
func (v *visit) guarded(name string, post func(*visit) (shown, error)) (s shown, err error) {
	change, commands := "ExpireKey", []string(nil)
	switch {
	case name == "slow":
		change = "ResetCommandLog"
	case name == "line":
		change, commands = "RunCommands", v.commandNames(v.r.PostFormValue("line"))
	case v.r.PostFormValue("do") == "remove":
		change = "DeleteKey"
	}
	err = v.remote.Change(change, commands, func() (err error) {
		s, err = post(v)
		return err
	})
	return s, err
}

// commandNames returns the distinct commands that lines start with. Other words may be data or secrets.
func (v *visit) commandNames(lines string) (names []string) {
	known := map[string]string{}
	for _, c := range v.of.Commands() {
		name, _, _ := strings.Cut(c.Name, " ")
		known[strings.ToLower(name)] = name
	}
	for line := range strings.Lines(lines) {
		if words := strings.Fields(line); len(words) > 0 {
			name := cmp.Or(known[strings.ToLower(strings.Trim(words[0], `"'`))], "(other)")
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}
