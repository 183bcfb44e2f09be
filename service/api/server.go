// The server: from a request to its answer.

package api

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// maxRequest is far above what callers send: five hundred shards, each with its slots and zones, take 200 KB.
const maxRequest = 1 << 20

// requestPatience is how long a caller may take to send one. The answer may take any time.
const requestPatience = 30 * time.Second

// Options are what a server can be told.
type Options struct {
	Keys map[string]string // secrets by access key; without any, only this machine may call
	Log  hclog.Logger      // nil: none
}

// Server answers the actions of ElastiCache, and of other APIs that were added, over HTTP.
type Server struct {
	apis     []served // ElastiCache is the first
	options  Options
	throttle *page.Throttle
}

type served struct {
	model *Model
	table Table
}

// NewServer makes a server of the functions in table, which must not change any more. It panics if one of them does not fit its action.
func NewServer(table Table, options Options) *Server {
	if options.Log == nil {
		options.Log = hclog.NewNullLogger()
	}
	return (&Server{options: options, throttle: page.NewThrottle(options.Log)}).Add(ElastiCache, table)
}

// Add has the server answer another API too, before it serves its first request.
func (s *Server) Add(m *Model, table Table) *Server {
	table.check(m)
	s.apis = append(s.apis, served{m, table})
	return s
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id, form := NewID(), wireOf(r)
	header := w.Header()
	status, model := http.StatusOK, ElastiCache
	answer, err := s.answer(w, r, form, &model, id)
	if err != nil {
		var told *Error
		if !errors.As(err, &told) {
			told = internalFailure.New("%v", err)
		}
		status, answer = cmp.Or(told.Status, http.StatusBadRequest), form.refuse(model, told, id)
		header.Set("X-Amzn-Query-Error", told.Code+";"+told.blame()) // JSON and CBOR have names, old programs know the codes
		s.options.Log.Debug("an API request was refused", "id", id, "from", r.RemoteAddr, "error", told)
	}
	header.Set("Content-Type", form.kind)
	header.Set("Content-Length", strconv.Itoa(len(answer)))
	header.Set("X-Amzn-RequestId", id)
	if form.kind == kindCBOR {
		header.Set("Smithy-Protocol", protocolCBOR)
	}
	w.WriteHeader(status)
	_, _ = w.Write(answer) // a caller who has left misses nothing
}

// answer gives an action's result as its caller wants it written. The model becomes that of the API that was asked.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, form *wire, model **Model, id string) ([]byte, error) {
	// Pages of other sites can make a browser GET anything, without a word about where the request is from.
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		return nil, wrongMethod.New("This is an ElastiCache API endpoint for clients such as aws --endpoint-url. It accepts POST requests.")
	}
	patience := http.NewResponseController(w) // what it does not support, tests do not need
	_ = patience.SetReadDeadline(time.Now().Add(requestPatience))
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
	_ = patience.SetReadDeadline(time.Time{})
	if err != nil {
		var long *http.MaxBytesError
		if errors.As(err, &long) {
			return nil, requestTooLarge.New("A request can have at most %d bytes.", maxRequest)
		}
		return nil, malformedQuery.New("The request body is incomplete: %v", err)
	}
	if err := s.admit(r, body); err != nil {
		return nil, err
	}
	of, name, input, err := form.read(r, body)
	if err != nil {
		return nil, err
	}
	asked, err := s.find(of, name)
	if err != nil {
		return nil, err
	}
	*model = asked.model
	a := asked.model.Find(name)
	if a == nil {
		return nil, invalidAction.New("%s does not support the action %q.", asked.model.Name, name)
	}
	in, err := a.read(input)
	if err != nil {
		return nil, asked.model.inItsWords(err)
	}
	out, err := s.call(r.Context(), asked, a, in)
	if err != nil {
		return nil, err
	}
	if a.paging != nil {
		if err := a.paging.cut(in, out); err != nil {
			return nil, asked.model.inItsWords(err)
		}
	}
	return form.answer(asked.model, a, out, id)
}

// find gives the API of a version or a target. A form without a version is for ElastiCache.
func (s *Server) find(of, action string) (served, error) {
	if action == "" {
		return served{}, missingAction.New("The request has no Action.")
	}
	for _, one := range s.apis {
		if of == one.model.Version || of == one.model.Target {
			return one, nil
		}
	}
	return served{}, invalidAction.New("Unknown API %q. This service implements ElastiCache API version %s.", of, ElastiCache.Version)
}

// call has the action's function answer. One that panics costs only its own caller an answer.
func (s *Server) call(ctx context.Context, of served, a *Action, in any) (out any, err error) {
	defer func() {
		if r := recover(); r != nil {
			s.options.Log.Error("internal error in an API request", "action", a.Name, "panic", r, "stack", string(debug.Stack()))
			out, err = nil, internalFailure.New("%s failed with an internal error: see the service log.", a.Name)
		}
	}()
	if h, ok := of.table[a.Name]; ok {
		return h.call(ctx, in)
	}
	return unanswered(of.model, a, in)
}

// NewID makes a name that nothing else has, in the form that callers know.
func NewID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
