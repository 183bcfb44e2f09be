// Server: the path of an HTTP request.

package api

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

// maxRequest is far above what callers send: five hundred shards, each with its slots and zones, take 200 KB.
const maxRequest = 1 << 20

// requestTimeout limits the time to read a request. Responses have no limit.
const requestTimeout = 30 * time.Second

// Options configure a Server.
type Options struct {
	Keys map[string]string // secrets by access key; without any, only local clients are admitted
	Log  hclog.Logger      // may be nil

	ReadOnlyKeys map[string]string // like Keys, for callers that may change nothing
	// Audit is called before and after each change, from any goroutine. It may be nil.
	Audit func(AuditEntry)
	// Unreachable returns a warning if some of the endpoints for a remote caller work only locally. It may be nil.
	Unreachable func([]Endpoint) string
}

// Server serves ElastiCache's API, and the APIs that are added, over HTTP.
type Server struct {
	apis     []served // ElastiCache is the first
	options  Options
	throttle *page.Throttle
}

type served struct {
	model *Model
	table Table
}

// NewServer returns a server for table, which must not be modified afterwards. It panics if a handler does not match
// its action.
func NewServer(table Table, options Options) *Server {
	if options.Log == nil {
		options.Log = hclog.NewNullLogger()
	}
	return (&Server{options: options, throttle: page.NewThrottle(options.Log)}).Add(ElastiCache, table)
}

// Add adds another API. It must be called before the first request.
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
		// JSON and CBOR use names, but older programs expect the codes
		header.Set("X-Amzn-Query-Error", told.Code+";"+told.blame())
		s.options.Log.Debug("an API request was refused", "id", id, "from", r.RemoteAddr, "error", told)
	}
	header.Set("Content-Type", form.kind)
	header.Set("Content-Length", strconv.Itoa(len(answer)))
	header.Set("X-Amzn-RequestId", id)
	if form.kind == kindCBOR {
		header.Set("Smithy-Protocol", protocolCBOR)
	}
	w.WriteHeader(status)
	_, _ = w.Write(answer) // the client may have disconnected
}

// answer executes a request and returns the encoded result. It sets the model to that of the requested API.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, form *wire, model **Model, id string) ([]byte, error) {
	// Any site can make a browser send a GET, without a header that reveals its origin.
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		return nil, wrongMethod.New("This is an ElastiCache API endpoint for clients such as aws --endpoint-url. It accepts POST requests.")
	}
	deadlines := http.NewResponseController(w) // test recorders do not support deadlines
	_ = deadlines.SetReadDeadline(time.Now().Add(requestTimeout))
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
	_ = deadlines.SetReadDeadline(time.Time{})
	if err != nil {
		var long *http.MaxBytesError
		if errors.As(err, &long) {
			return nil, requestTooLarge.New("A request can have at most %d bytes.", maxRequest)
		}
		return nil, malformedQuery.New("The request body is incomplete: %v", err)
	}
	key, err := s.admit(r, body)
	if err != nil {
		return nil, err
	}
	ctx := s.withCaller(r.Context(), r, key, "api")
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
		return nil, asked.model.translate(err)
	}
	out, err := s.call(ctx, asked, a, in)
	if err != nil {
		return nil, err
	}
	if text := CallerOf(ctx).Warning(); text != "" {
		w.Header().Set(WarningHeader, text)
	}
	if a.paging != nil {
		if err := a.paging.cut(in, out); err != nil {
			return nil, asked.model.translate(err)
		}
	}
	return form.answer(asked.model, a, out, id)
}

// find returns the API for a version or a target. A form without a version is for ElastiCache.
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

// call performs an action. Every request passes here, whether it arrives over HTTP or in process.
func (s *Server) call(ctx context.Context, of served, a *Action, in any) (out any, err error) {
	run := func() (err error) {
		out, err = s.runHandler(ctx, of, a, in)
		return err
	}
	if isChange(a.Name) {
		parameters := auditParameters{}
		parameters.add("", Member{}, reflect.ValueOf(in))
		err = s.change(ctx, a.Name, parameters, run)
	} else {
		err = run()
	}
	if err == nil {
		s.checkEndpoints(CallerOf(ctx), out)
	}
	return out, err
}

// runHandler turns a panic into the failure of this request.
func (s *Server) runHandler(ctx context.Context, of served, a *Action, in any) (out any, err error) {
	defer func() {
		if r := recover(); r != nil {
			s.options.Log.Error("internal error in an API request", "action", a.Name, "panic", r, "stack", string(debug.Stack()))
			out, err = nil, internalFailure.New("%s failed with an internal error: see the service log.", a.Name)
		}
	}()
	if h, ok := of.table[a.Name]; ok {
		if h.untyped() {
			in = &struct{}{}
		}
		return h.call(ctx, in)
	}
	return unanswered(of.model, a, in)
}

// NewID returns a unique ID in the format that AWS uses.
func NewID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
