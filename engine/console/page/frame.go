// Frame: the templates of a console, and what surrounds each page.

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

// Frame holds the pages that lie below one path.
type Frame struct {
	base  string
	pages map[string]*template.Template
	log   hclog.Logger
}

// Link is one entry of the menu.
type Link struct{ Path, Name string }

// View is what a page shows.
type View struct {
	Base    string // the path of the console, "/console"; set by Show
	Title   string // of this page
	Of      string // the server or service that it is about
	State   string // what that does, "" if it serves
	Menu    []Link
	Here    string // the menu's entry that the page belongs to
	User    string // who is logged in, "" for nobody
	Login   bool   // one may log in, for more than what can be seen without
	Done    string // what has just been done
	Problem string // what went wrong
	Status  int    // 0 for 200
	Data    any
}

// NewFrame reads the pages, each of which defines the template "page". A page that cannot be parsed is a bug and panics.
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

// Show answers with a page.
func (f *Frame) Show(w http.ResponseWriter, name string, v View) {
	v.Base = f.base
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
	_, _ = b.WriteTo(w) // who has gone needs no answer
}

// Static answers with the style sheet and the script.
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

// policy lets pages load nothing but the console's own files, send forms nowhere else, and be framed by nobody.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// maxForm bounds what a form may bring.
const maxForm = 1 << 20

// Guard refuses forms that other sites send, and has browsers keep to what the pages are.
func Guard(next http.Handler) http.Handler {
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin") // not no-referrer: the browser would hide from us whose a form is
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		next.ServeHTTP(w, r)
	}))
}
