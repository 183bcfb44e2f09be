// Request: the state of one command, and how it reads documents.

package json

import (
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsonpath"
)

// request is a command in progress. Requests are pooled for their buffers, so that common commands do not allocate.
type request struct {
	*command.Context
	parser jsondoc.Parser
	path   jsonpath.Path
	query  jsonpath.Query
	doc    jsondoc.Doc
	scalar [16]byte // backs a computed number, boolean or empty container

	key  core.Key  // that find has looked up last
	item core.Item // its item, until the document is written

	recordsDocuments bool // the command is replicated by its result; see replicate.go

	targets []target
	replies []byte // of the targets, in the order in which they were edited
}

var requests = sync.Pool{New: func() any { return new(request) }}

var legacyRoot = []byte(".")

// handler adapts a command to the command table.
func handler(run func(*request) error) func(*command.Context) error {
	return func(c *command.Context) error {
		r := requests.Get().(*request)
		r.Context, r.parser.Lenient = c, c.Tx.Replays()
		err := run(r)
		r.record()
		r.release()
		if err != nil {
			return replyError(err)
		}
		return nil
	}
}

func (r *request) release() {
	r.parser.Release()
	r.path.Release()
	r.query.Release()
	r.doc.Release()
	if cap(r.targets) > 1024 || cap(r.replies) > 64<<10 {
		r.targets, r.replies = nil, nil
	}
	r.Context, r.key, r.recordsDocuments = nil, core.Key{}, false
	requests.Put(r)
}

// pathAt returns the argument at i, or the default path if there is none.
func (r *request) pathAt(i int) []byte {
	if i < len(r.Args) {
		return r.Args[i]
	}
	return legacyRoot
}

// read looks up the n-th key for reading. It returns the zero Value if the key does not exist.
func (r *request) read(n int) (jsondoc.Value, error) {
	it := r.Read(n)
	switch {
	case !it.Ok():
		return jsondoc.Value{}, nil
	case it.Type() != Type:
		return jsondoc.Value{}, errWrongType
	}
	return jsondoc.Read(r.Tx, it.Value(), it.Owns()), nil
}

// matches evaluates a path. The result is valid until the next evaluation or edit.
func (r *request) matches(top jsondoc.Value, path []byte) ([]jsondoc.Value, error) {
	if err := r.path.Parse(path); err != nil {
		return nil, err
	}
	return r.query.Select(&r.path, top)
}

// inspection is a read that applies to values of one kind. Its errors are for legacy paths; nil means a null reply.
type inspection struct {
	kind      jsondoc.Kind
	noMatch   error
	wrongKind error
	noKey     error // for other paths; a legacy path gets a null reply
}

// inspect replies for the matches of the path in the second argument. A match of another kind gets a null.
func (r *request) inspect(in inspection, reply func(jsondoc.Value)) error {
	path := r.pathAt(2)
	top, err := r.read(0)
	switch {
	case err != nil:
		return err
	case !top.Ok() && jsonpath.IsLegacy(path):
		return r.nullOr(nil)
	case !top.Ok():
		return in.noKey
	}
	return r.inspectIn(top, path, in, reply)
}

func (r *request) inspectIn(top jsondoc.Value, path []byte, in inspection, reply func(jsondoc.Value)) error {
	matches, err := r.matches(top, path)
	switch {
	case err != nil:
		return err
	case !r.path.Legacy():
		return r.replyEach(matches, func(v jsondoc.Value) {
			if v.Kind() == in.kind {
				reply(v)
			} else {
				r.Null()
			}
		})
	case len(matches) == 0:
		return r.nullOr(in.noMatch)
	case matches[0].Kind() != in.kind:
		return in.wrongKind
	}
	reply(matches[0])
	return nil
}

// nullOr returns err if it is not nil, and otherwise replies with a null.
func (r *request) nullOr(err error) error {
	if err == nil {
		r.Null()
	}
	return err
}

// replyEach replies with an array that has one element for each match. The reply limit applies to all but the last,
// so that a single value of any size can be read.
func (r *request) replyEach(matches []jsondoc.Value, reply func(jsondoc.Value)) error {
	limit := len(r.W.Out) + r.Server.MaxReply
	r.Array(len(matches))
	for _, v := range matches {
		if len(r.W.Out) > limit {
			return command.ErrReplyTooLong
		}
		reply(v)
		if err := r.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}
