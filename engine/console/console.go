// Console: the routes, and the handling that all pages share.

package console

import (
	"context"
	"embed"
	"errors"
	"html/template"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// Base is the path prefix of all pages.
const Base = "/console"

//go:embed pages
var pages embed.FS

// Subject is the server that the console shows. Its functions may be called from any goroutine.
type Subject struct {
	Engine      string // "redis" or "memcached"
	Title       string // its display name
	Samples     func(give func(stat.Sample))
	Commands    func() []engine.Usage
	HasPassword func() bool   // whether clients have to authenticate
	Waits       func() string // why it is not serving; "" if it is
	Dial        func(peer netip.AddrPort, at net.Addr) (net.Conn, error)
}

// Console is an http.Handler for everything below Base.
type Console struct {
	of       Subject
	frame    *page.Frame
	logins   *page.Sessions[account]
	throttle *page.Throttle
	history  *history
	handler  http.Handler
	remote   *Remote // set in the Console of one embedded page, which has only this and a part of its Subject
}

// New returns a console, which records the history of the server's metrics until Close.
func New(of Subject, log hclog.Logger) *Console {
	log = log.Named("console")
	c := &Console{of: of, logins: &page.Sessions[account]{Cookie: "console-" + of.Engine, Path: Base, Now: time.Now}}
	c.frame = newFrame(log)
	c.throttle = page.NewThrottle(log)
	c.history = newHistory(of.Samples, charts[of.Engine])
	routes := http.NewServeMux()
	c.frame.Static(routes)
	for _, p := range []struct {
		method, path string
		run          func(*visit) (shown, error)
	}{
		{"GET", "/{$}", (*visit).overview},
		{"GET", "/keys", with((*visit).keys)}, {"GET", "/key", with((*visit).key)}, {"POST", "/key", with((*visit).changeKey)},
		{"GET", "/top", with((*visit).top)},
		{"GET", "/clients", with((*visit).clients)}, {"POST", "/clients", with((*visit).endClient)},
		{"GET", "/slow", with((*visit).noted)}, {"POST", "/slow", with((*visit).forgetNoted)},
		{"GET", "/settings", with((*visit).settings)}, {"GET", "/setting", with((*visit).setting)}, {"POST", "/setting", with((*visit).changeSetting)},
		{"GET", "/line", (*visit).line}, {"POST", "/line", (*visit).runLine}, {"GET", "/commands", (*visit).commands},
	} {
		routes.HandleFunc(p.method+" "+Base+p.path, c.visited(p.run))
	}
	routes.HandleFunc("GET "+Base+"/login", func(w http.ResponseWriter, r *http.Request) { c.askLogin(w, r, "") })
	routes.HandleFunc("POST "+Base+"/login", c.logIn)
	routes.HandleFunc("POST "+Base+"/logout", c.logOut)
	routes.HandleFunc(Base+"/", c.visited(func(*visit) (shown, error) { return shown{}, problem{http.StatusNotFound, "Page not found."} }))
	c.handler = page.Guard(routes)
	engine.Go("console", log, c.history.record)
	return c
}

func newFrame(log hclog.Logger) *page.Frame {
	return page.NewFrame(Base, pages, template.FuncMap{"quote": quote, "short": short}, log)
}

func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.handler.ServeHTTP(w, r) }

// Close stops recording. The server's metrics are not read after it returns.
func (c *Console) Close() { c.history.close() }

// visit is one page request.
type visit struct {
	*Console
	w    http.ResponseWriter
	r    *http.Request
	by   account
	at   backend // the user's connection to the server, opened by server
	done string  // a confirmation for the next page
}

// problem is an error with its own HTTP status.
type problem struct {
	status int
	text   string
}

func (p problem) Error() string { return p.text }

// visited wraps a page function with authentication and error handling.
func (c *Console) visited(run func(*visit) (shown, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		by, in := c.accountOf(r)
		if !in {
			c.askLogin(w, r, "")
			return
		}
		v := &visit{Console: c, w: w, r: r, by: by}
		defer v.close()
		s, err := run(v)
		if errors.Is(err, errLogin) {
			c.logins.End(w, r)
			c.askLogin(w, r, "")
			return
		}
		if err != nil {
			s = failure(err)
		}
		v.show(s.page, s.view)
	}
}

func (v *visit) close() {
	if v.at != nil {
		v.at.close()
	}
}

// failure returns the page for an error.
func failure(err error) shown {
	p := problem{http.StatusBadGateway, sentence(err)}
	errors.As(err, &p)
	return shown{"problem", page.View{Title: "Request failed", Problem: p.text, Status: p.status}}
}

// server returns a connection to the server as the user of the page.
func (v *visit) server() (backend, error) {
	if v.at == nil {
		at, err := v.connect(v.r, v.by)
		if err != nil {
			return nil, err
		}
		v.at = at
	}
	return v.at, nil
}

// requestTimeout bounds all commands of one page request.
const requestTimeout = 20 * time.Second

func (c *Console) dial(r *http.Request) (net.Conn, error) {
	if c.remote != nil {
		return c.remote.Dial()
	}
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return nil, err
	}
	at, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if at == nil {
		at = &net.TCPAddr{}
	}
	return c.of.Dial(netip.AddrPortFrom(peer.Addr().Unmap(), peer.Port()), at)
}

func (c *Console) connect(r *http.Request, by account) (backend, error) {
	conn, err := c.dial(r)
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(requestTimeout)) // the first command reports any error
	stop := context.AfterFunc(r.Context(), func() { conn.Close() })
	var s backend
	if c.of.Engine == "memcached" {
		s = newMemcached(conn, stop)
	} else {
		s = newRedis(conn, stop)
	}
	if by.name != "" {
		if err := s.login(by); err != nil {
			s.close()
			return nil, err
		}
	}
	if node, is := s.(*redisServer); is && c.remote != nil && c.remote.Cluster {
		_, _ = node.do("READONLY") // lets a replica serve its keys; a refusal or a failure shows in the next reply
	}
	return s, nil
}

// show renders a page in the console's frame.
func (v *visit) show(name string, view page.View) {
	view.Of, view.State, view.User, view.Login = v.of.Title, v.of.Waits(), v.by.name, v.of.Engine == "redis"
	view.Menu = v.menu()
	if view.Here == "" {
		view.Here = view.Title
	}
	if view.Done == "" {
		view.Done = v.done
	}
	v.frame.Show(v.w, name, view)
}

// menu omits the pages that this server does not support.
func (c *Console) menu() []page.Link {
	menu := []page.Link{{Path: "", Name: "Overview"}, {Path: "keys", Name: "Keys"}}
	if c.topCommand() != "" {
		menu = append(menu, page.Link{Path: "top", Name: "Top keys"})
	}
	menu = append(menu, page.Link{Path: "clients", Name: "Clients"})
	if c.of.Engine == "redis" {
		menu = append(menu, page.Link{Path: "slow", Name: "Slow log"})
	}
	return append(menu, page.Link{Path: "settings", Name: "Settings"}, page.Link{Path: "line", Name: "Command line"})
}
