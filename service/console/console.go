// Console: authentication, and the handling that all pages share.

package console

import (
	"cmp"
	"crypto/subtle"
	"embed"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/hashicorp/go-hclog"

	server "github.com/cachesrv/cachesrv/engine/console"
	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// Base is the path prefix of the console.
const Base = "/console"

//go:embed pages
var pages embed.FS

// Console is an http.Handler for everything below Base.
type Console struct {
	api      *api.Server
	latest   func() map[string]metrics.Glance
	nodes    Nodes
	keys     map[string]string
	menu     []page.Link
	frame    *page.Frame
	logins   *page.Sessions[string] // the access key
	throttle *page.Throttle
	embedded *server.Embedded
	handler  http.Handler
}

// New returns the console. latest returns the recent metrics of each cache by its CloudWatch name. keys are the API's
// secrets by access key; without any, only local clients are admitted.
func New(of *api.Server, latest func() map[string]metrics.Glance, keys map[string]string, log hclog.Logger) *Console {
	log = log.Named("console")
	c := &Console{api: of, latest: latest, keys: keys, menu: menuOf(routes()), frame: page.NewFrame(Base, pages, nil, log), throttle: page.NewThrottle(log)}
	c.logins = &page.Sessions[string]{Cookie: "console-service", Path: Base, Now: time.Now}
	c.embedded = server.NewEmbedded(Base, log)
	mux := http.NewServeMux()
	c.frame.Static(mux)
	handle := func(pattern string, serve func(*visit) error) {
		mux.HandleFunc("GET "+Base+"/"+pattern, c.visited(serve))
		mux.HandleFunc("POST "+Base+"/"+pattern, c.visited(serve))
	}
	for _, r := range routes() {
		handle(cmp.Or(r.path, "{$}"), func(v *visit) error { return v.serve(r) })
	}
	handle(dataPattern, (*visit).data)
	handle("", func(*visit) error { return errNoPage })
	mux.HandleFunc("GET "+Base+"/login", func(w http.ResponseWriter, r *http.Request) { c.askLogin(w, http.StatusOK, "") })
	mux.HandleFunc("POST "+Base+"/login", c.logIn)
	mux.HandleFunc("POST "+Base+"/logout", func(w http.ResponseWriter, r *http.Request) {
		c.logins.End(w, r)
		c.embedded.LogOut(w, r)
		http.Redirect(w, r, Base+"/", http.StatusSeeOther)
	})
	c.handler = page.Guard(mux)
	return c
}

func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.handler.ServeHTTP(w, r) }

// visit is one request for a page.
type visit struct {
	*Console
	w             http.ResponseWriter
	r             *http.Request
	query         url.Values
	by            string
	url           string // the address that the browser shows after a POST
	done, problem string
	generated     string // the password of the cache that this request has created
}

var errNoPage = errors.New("Page not found.") //nolint:staticcheck // it is shown as it is

// visited wraps a page's handler with the API's authentication.
func (c *Console) visited(serve func(*visit) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		by, in := c.logins.Find(r)
		if !in && (len(c.keys) > 0 || !page.FromHere(r)) {
			c.askLogin(w, http.StatusUnauthorized, "")
			return
		}
		r = r.WithContext(c.api.WithCaller(r.Context(), r, by))
		v := &visit{Console: c, w: w, r: r, query: r.URL.Query(), by: by}
		if err := serve(v); err != nil {
			v.problem = errorMessage(err)
			v.show("problem", page.View{Title: "Request failed", Status: http.StatusNotFound})
		}
	}
}

// serve performs the actions of a form, if one was sent, and shows the page.
func (v *visit) serve(r route) error {
	show := r.show
	if v.r.Method == http.MethodPost {
		v.url = v.r.URL.RequestURI()
		next, err := v.submit()
		if err != nil {
			v.problem = errorMessage(err)
		} else if next != nil {
			show, r.menu = next, "Caches"
		}
	}
	s, err := show(v)
	if err != nil {
		return err
	}
	v.complete(s)
	v.show("screen", page.View{Title: s.Title, Here: r.menu, Heading: s.Heading, Data: s})
	return nil
}

// moveTo makes the rest of the visit one of another page, whose address the browser will show.
func (v *visit) moveTo(path string, query ...string) {
	v.url, v.query = link(path, query...), valuesOf(query)
}

// link returns the address of a page. query has alternating names and values.
func link(path string, query ...string) string {
	if len(query) == 0 {
		return Base + "/" + path
	}
	return Base + "/" + path + "?" + valuesOf(query).Encode()
}

func valuesOf(pairs []string) url.Values {
	values := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
	}
	return values
}

func (c *Console) askLogin(w http.ResponseWriter, status int, problem string) {
	c.frame.Show(w, "login", page.View{Title: "Log in", Of: "cachesrv", Status: status, Problem: problem, Data: len(c.keys) > 0})
}

func (c *Console) logIn(w http.ResponseWriter, r *http.Request) {
	key := r.PostFormValue("key")
	secret, known := c.keys[key]
	failure := ""
	if same := subtle.ConstantTimeCompare([]byte(secret), []byte(r.PostFormValue("secret"))); same == 0 || !known || secret == "" {
		failure = "wrong access key or secret"
	}
	if !c.throttle.Admit(r, failure) {
		c.askLogin(w, http.StatusTooManyRequests, page.TooManyLogins)
		return
	}
	if failure != "" {
		c.askLogin(w, http.StatusUnauthorized, "Wrong access key or secret.")
		return
	}
	c.logins.Begin(w, r, key)
	http.Redirect(w, r, Base+"/", http.StatusSeeOther)
}

func (v *visit) show(name string, view page.View) {
	view.Of, view.User, view.Menu, view.URL, view.Done, view.Problem = "cachesrv", v.by, v.menu, v.url, v.done, v.problem
	view.Warning = api.CallerOf(v.r.Context()).Warning()
	if view.Status == 0 && v.problem != "" {
		view.Status = http.StatusBadRequest
	}
	v.frame.Show(v.w, name, view)
}
