// Frame: a console's templates and common layout.

package page

import (
	"bytes"
	"embed"
	"html/template"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
)

//go:embed frame.html style.css script.js
var files embed.FS

// Frame holds the pages below one path.
type Frame struct {
	base  string
	pages map[string]*template.Template
	log   hclog.Logger
}

// Link is one entry of the menu. An entry with the path "#" is the title of those that follow.
type Link struct{ Path, Name string }

// Tab is one of the links below a page's heading.
type Tab struct {
	Name, URL string
	Current   bool
}

// Heading names the resource that several pages are about.
type Heading struct {
	Parent Tab // the list that has the resource
	Name   string
	State  string // "" if the resource has none
	Tone   string // of the state: good, busy or bad
	Tabs   []Tab
	Parts  []Tab  // a second row of links, such as the nodes of a cache
	User   string // the user that is logged in to the resource, or ""
}

// View is what a page shows.
type View struct {
	Base    string // the path of the console, "/console"; set by Show unless there is a Root
	Title   string // of this page
	Of      string // the server or service that it is about
	State   string // why that is not serving; "" if it is
	Menu    []Link
	Here    string // the menu's entry that the page belongs to
	User    string // the logged-in user, or ""
	Login   bool   // logging in is possible, and gives more access
	Done    string // a confirmation of the last action
	Problem string // an error message
	Status  int    // 0 for 200
	Data    any

	Heading *Heading // shown above the page
	Warning string   // a notice that does not depend on the last action
	Root    string   // the path of the menu and the static files, if the page is embedded in another console
	URL     string   // replaces the browser's address after a form has led to another page
}

// NewFrame parses the pages, each of which defines the template "page". It panics on a parse error, which is a bug.
func NewFrame(base string, pages fs.FS, functions template.FuncMap, log hclog.Logger) *Frame {
	f := &Frame{base: base, pages: map[string]*template.Template{}, log: log}
	frame := template.Must(template.New("frame.html").Funcs(functions).Funcs(template.FuncMap{"bytes": Bytes, "count": Count}).ParseFS(files, "frame.html"))
	names, err := fs.Glob(pages, "*/*.html")
	if err != nil || len(names) == 0 {
		panic("page: no pages")
	}
	for _, name := range names {
		short := strings.TrimSuffix(name[strings.LastIndexByte(name, '/')+1:], ".html")
		f.pages[short] = template.Must(template.Must(frame.Clone()).ParseFS(pages, name))
	}
	return f
}

// Show renders a page.
func (f *Frame) Show(w http.ResponseWriter, name string, v View) {
	if v.Root == "" {
		v.Base, v.Root = f.base, f.base
	}
	var b bytes.Buffer
	if err := f.pages[name].Execute(&b, v); err != nil {
		f.log.Error("cannot render a console page", "page", name, "error", err)
		http.Error(w, "Cannot render this page; see the server log.", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(b.Len()))
	if v.Status != 0 {
		w.WriteHeader(v.Status)
	}
	_, _ = b.WriteTo(w) // fails only if the client has disconnected
}

// Static serves the style sheet and the script.
func (f *Frame) Static(routes *http.ServeMux) {
	for name, kind := range map[string]string{"style.css": "text/css", "script.js": "text/javascript"} {
		body, err := files.ReadFile(name)
		if err != nil {
			panic(err)
		}
		routes.HandleFunc("GET "+f.base+"/"+name, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", kind+"; charset=utf-8")
			w.Header().Set("Cache-Control", "max-age=300")
			http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
		})
	}
}

// policy allows only the console's own resources and form targets, and forbids framing.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// maxForm bounds the size of a form.
const maxForm = 1 << 20

// Guard rejects cross-site forms and sets the security headers.
func Guard(next http.Handler) http.Handler {
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin") // no-referrer would hide the origin of a form
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		next.ServeHTTP(w, r)
	}))
}
