// Package console is the service's web console. It uses only API actions, so the same validation applies. The fields of
// a form are named after the members of an action.
package console

import (
	"context"
	"crypto/subtle"
	"embed"
	"errors"
	"html/template"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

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
	keys     map[string]string
	frame    *page.Frame
	logins   *page.Sessions[string] // the access key
	throttle *page.Throttle
	handler  http.Handler
}

// New returns the console. latest returns the recent metrics of each cache by its CloudWatch name. keys are the API's
// secrets by access key; without any, only local clients are admitted.
func New(of *api.Server, latest func() map[string]metrics.Glance, keys map[string]string, log hclog.Logger) *Console {
	c := &Console{api: of, latest: latest, keys: keys, logins: &page.Sessions[string]{Cookie: "console-service", Path: Base, Now: time.Now}}
	c.frame = page.NewFrame(Base, pages, template.FuncMap{"ago": ago}, log.Named("console"))
	c.throttle = page.NewThrottle(log.Named("console"))
	routes := http.NewServeMux()
	c.frame.Static(routes)
	for path, show := range map[string]func(*visit) error{
		"/{$}": (*visit).caches, "/cache": (*visit).cache, "/create": (*visit).create, "/backups": (*visit).backups, "/alarms": (*visit).alarms, "/events": (*visit).events, "/hosts": (*visit).hosts,
		"/": func(*visit) error { return errNoPage },
	} {
		routes.HandleFunc("GET "+Base+path, c.visited(show))
		routes.HandleFunc("POST "+Base+path, c.visited(func(v *visit) error {
			made, err := v.act()
			if err != nil {
				v.problem = errorMessage(err)
			}
			if made {
				return v.caches()
			}
			return show(v)
		}))
	}
	routes.HandleFunc("GET "+Base+"/login", func(w http.ResponseWriter, r *http.Request) { c.askLogin(w, http.StatusOK, "") })
	routes.HandleFunc("POST "+Base+"/login", c.logIn)
	routes.HandleFunc("POST "+Base+"/logout", func(w http.ResponseWriter, r *http.Request) {
		c.logins.End(w, r)
		http.Redirect(w, r, Base+"/", http.StatusSeeOther)
	})
	c.handler = page.Guard(routes)
	return c
}

func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.handler.ServeHTTP(w, r) }

// visit is one request for a page.
type visit struct {
	*Console
	w             http.ResponseWriter
	r             *http.Request
	by            string
	done, problem string
}

var errNoPage = errors.New("Page not found.") //nolint:staticcheck // it is shown as it is

// visited wraps a page's handler with the API's authentication.
func (c *Console) visited(show func(*visit) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		by, in := c.logins.Find(r)
		if !in && (len(c.keys) > 0 || !page.FromHere(r)) {
			c.askLogin(w, http.StatusUnauthorized, "")
			return
		}
		v := &visit{Console: c, w: w, r: r, by: by}
		if err := show(v); err != nil {
			v.problem = errorMessage(err)
			v.show("problem", page.View{Title: "Request failed", Status: http.StatusNotFound})
		}
	}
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
	view.Of, view.User, view.Done, view.Problem = "cachesrv", v.by, v.done, v.problem
	view.Menu = []page.Link{{Path: "", Name: "Caches"}, {Path: "create", Name: "Create"}, {Path: "backups", Name: "Backups"}, {Path: "alarms", Name: "Alarms"}, {Path: "events", Name: "Events"}, {Path: "hosts", Name: "Hosts"}}
	if view.Here == "" {
		view.Here = view.Title
	}
	if view.Status == 0 && v.problem != "" {
		view.Status = http.StatusBadRequest
	}
	v.frame.Show(v.w, name, view)
}

// errorMessage returns an error's message without its code.
func errorMessage(err error) string {
	var e *api.Error
	if errors.As(err, &e) {
		return e.Message
	}
	return err.Error()
}

// describeTimeout limits how long a page waits for a cache that is being created. The page refreshes soon anyway.
const describeTimeout = 50 * time.Millisecond

// ask performs a read-only action. An empty version selects ElastiCache.
func ask[Out any](v *visit, version, action string, members ...string) (*Out, error) {
	form := url.Values{}
	for i := 0; i+1 < len(members); i += 2 {
		form.Set(members[i], members[i+1])
	}
	ctx, cancel := context.WithTimeout(v.r.Context(), describeTimeout)
	defer cancel()
	return outputOf[Out](v.api.Do(ctx, version, action, form))
}

// call is like ask, with a decoded input.
func call[Out any](v *visit, version, action string, in any) (*Out, error) {
	return outputOf[Out](v.api.Call(v.r.Context(), version, action, in))
}

func outputOf[Out any](out any, err error) (*Out, error) {
	if err != nil {
		return nil, err
	}
	return out.(*Out), nil
}

// act performs the actions of a form, and passes each the non-empty fields that it accepts. made is true if a cache was
// created or deleted, so that the list of caches is to be shown.
func (v *visit) act() (made bool, err error) {
	if err := v.r.ParseForm(); err != nil {
		return false, err
	}
	form := url.Values{}
	for name, values := range v.r.PostForm {
		if value := strings.TrimSpace(values[len(values)-1]); value != "" {
			form.Set(name, value)
		}
	}
	unfold(form)
	version, actions := form.Get("Version"), v.r.PostForm["Action"]
	form.Del("Action")
	form.Del("Version")
	if len(actions) == 0 {
		actions = []string{""} // the API validates it
	}
	for _, action := range actions {
		action, members := resize(action, form), form
		if len(actions) > 1 {
			members = v.api.Members(version, action, form)
		}
		// A change continues if the browser disconnects.
		if _, err := v.api.Do(context.WithoutCancel(v.r.Context()), version, action, members); err != nil {
			return false, err
		}
		if v.done = did[action]; v.done == "" {
			v.done = "Done."
		}
	}
	return strings.HasPrefix(v.done, "The cache is being"), nil
}

// did describes the completed or started action.
var did = map[string]string{
	"CreateReplicationGroup": "The cache is being created.", "CreateCacheCluster": "The cache is being created.",
	"DeleteReplicationGroup": "The cache is being deleted.", "DeleteCacheCluster": "The cache is being deleted.",
	"ModifyReplicationGroup": "Modification started.", "ModifyCacheCluster": "Modification started.",
	"ModifyReplicationGroupShardConfiguration": "Modification started.", "IncreaseReplicaCount": "Modification started.", "DecreaseReplicaCount": "Modification started.",
	"TestFailover": "Failover test started: a replica replaces the primary.", "CreateSnapshot": "Backup started.", "DeleteSnapshot": "Backup deleted.",
	"RestoreReplicationGroupToPointInTime": "Restore started.",
	"PutScalingPolicy":                     "Auto scaling enabled.", "DeregisterScalableTarget": "Auto scaling disabled.",
	"PutMetricAlarm": "Alarm saved. It is evaluated every minute.", "DeleteAlarms": "Alarm deleted.",
	"CreateTopic": "Topic created.", "Subscribe": "Subscription created.", "Unsubscribe": "Subscription removed.", "DeleteTopic": "Topic deleted.",
}
