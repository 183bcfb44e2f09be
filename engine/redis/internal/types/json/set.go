// Commands that set, merge, delete and clear values of any kind.

package json

import (
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsonpath"
)

// assignment is a validated write of a value to r.path. The zero assignment writes nothing.
type assignment struct {
	whole bool               // of the whole document
	locs  []jsondoc.Location // of the values to replace, or of the object to add to
	adds  bool
	name  []byte // of the member to add
}

func (a *assignment) empty() bool { return !a.whole && len(a.locs) == 0 }

// plan finds out where a value is to be written in r.item. Only a static path can add a member.
func (r *request) plan(v jsondoc.Value, nx, xx bool) (a assignment, err error) {
	switch {
	case !r.item.Ok() && xx:
		return a, nil
	case r.path.IsRoot():
		return assignment{whole: !nx || !r.item.Ok()}, r.checkSize(v.Bytes())
	case !r.item.Ok():
		return a, errNotAtRoot
	case nx && !r.path.IsStatic():
		return a, errNotStatic
	}
	_, locs, err := r.locate(&r.path)
	// Valkey adds the member wherever it is missing, and sets nested matches from the outside in.
	if err == nil && r.FromValkey && !r.path.IsStatic() && (r.query.MissedMember() || len(outermost(slices.Clone(locs))) < len(locs)) {
		err = errValkeyDialect
	}
	switch {
	case err != nil || nx && len(locs) > 0:
		return a, err
	case xx || len(locs) > 0:
		return assignment{locs: locs}, nil
	case !r.path.IsStatic():
		return a, errNotStatic
	}
	parent, name, isName := r.path.Split()
	if !isName {
		return a, errNoElement
	}
	objects, locs, err := r.locate(&parent)
	if err != nil || len(objects) == 0 || objects[0].Kind() != jsondoc.Object {
		return a, err
	}
	return assignment{locs: locs, adds: true, name: name}, nil
}

// assign writes a value as planned. Nested matches must have been dropped.
func (r *request) assign(a *assignment, v jsondoc.Value) error {
	if a.whole && r.item.Ok() && r.item.ExpireAt() != 0 {
		if r.FromValkey { // Valkey removes the TTL
			r.item = core.Item{}
		}
		r.unknownToValkey()
	}
	if a.whole {
		return r.put(v)
	}
	return r.edit(len(a.locs), func(i int) error {
		if a.adds {
			return r.doc.Add(a.locs[i], a.name, v)
		}
		return r.doc.Replace(a.locs[i], v)
	})
}

// prepare looks up the n-th key, parses a path and a value, and plans the write.
func (r *request) prepare(n int, path, text []byte, nx, xx bool) (a assignment, v jsondoc.Value, err error) {
	if err = r.find(n); err != nil {
		return a, v, err
	}
	if v, err = r.parser.Parse(text); err != nil {
		return a, v, err
	}
	if err = r.path.Parse(path); err != nil {
		return a, v, err
	}
	a, err = r.plan(v, nx, xx)
	return a, v, err
}

// setOptions parses the options of JSON.SET. JSON.MERGE takes only FORMAT.
func (r *request) setOptions(formatOnly bool) (nx, xx bool, err error) {
	for args := r.Args[4:]; len(args) > 0; args = args[1:] {
		switch isFormat := command.EqualFold(args[0], "format"); {
		case formatOnly && !isFormat:
			return false, false, command.ErrSyntax
		case command.EqualFold(args[0], "nx") && !nx && !xx:
			nx = true
		case command.EqualFold(args[0], "xx") && !nx && !xx:
			xx = true
		case !isFormat && !command.EqualFold(args[0], "fpha"):
			return false, false, command.ErrSyntax
		case len(args) == 1:
			return false, false, command.ErrArity(r.Cmd)
		case isFormat:
			if args = args[1:]; string(args[0]) != "JSON" && string(args[0]) != "STRING" {
				return false, false, errInputFormat
			}
		default:
			args = args[1:]
			if r.parser.Round = roundingTo(args[0]); r.parser.Round == nil {
				return false, false, errFloatWidth
			}
		}
	}
	return nx, xx, nil
}

// JSON.SET key path value [NX | XX] [FPHA BF16 | FP16 | FP32 | FP64]
func cmdSET(r *request) error {
	nx, xx, err := r.setOptions(false)
	if err != nil {
		return err
	}
	if len(r.Args) > 5 { // FORMAT or FPHA
		r.unknownToValkey()
	}
	a, v, err := r.prepare(0, r.Args[2], r.Args[3], nx, xx)
	if err != nil || a.empty() {
		return r.nullOr(err)
	}
	if a.locs = outermost(a.locs); !a.whole {
		if err := r.reserve(len(a.locs), v); err != nil {
			return err
		}
	}
	r.OK()
	return r.wrote("json.set", r.assign(&a, v))
}

// JSON.MSET key path value [key path value ...]
//
// All triplets are validated against the documents as they are before the command. A path that an earlier triplet
// makes invalid is skipped, as in Redis.
func cmdMSET(r *request) error {
	if len(r.Args)%3 != 1 {
		return command.ErrArity(r.Cmd)
	}
	if err := r.validateTriplets(); err != nil {
		return err
	}
	for n := range r.Keys {
		a, v, err := r.prepare(n, r.Args[3*n+2], r.Args[3*n+3], false, false)
		if !r.FromValkey && (errors.Is(err, errNotStatic) || errors.Is(err, errNoElement)) || err == nil && a.empty() {
			continue
		}
		if err == nil {
			a.locs = outermost(a.locs)
			err = r.wrote("json.mset", r.assign(&a, v))
		}
		if err != nil {
			r.recordsDocuments = true
			return err
		}
	}
	r.OK()
	return nil
}

func (r *request) validateTriplets() error {
	var total int64
	for n := range r.Keys {
		a, v, err := r.prepare(n, r.Args[3*n+2], r.Args[3*n+3], false, false)
		if err != nil {
			return err
		}
		if a.locs = outermost(a.locs); len(a.locs) == 0 {
			continue
		}
		depth := len(a.locs[0]) + v.Depth()
		if depth > jsondoc.MaxDepth || a.adds && depth == jsondoc.MaxDepth {
			return jsondoc.ErrTooDeep
		}
		total += int64(len(a.locs)) * v.Bytes()
		if err := r.checkSize(r.item.Owned() + total); err != nil {
			return err
		}
	}
	if total == 0 {
		return nil
	}
	return r.Room(total)
}

// JSON.MERGE key path value
//
// As in Redis, a new document or member is stored as given, including its nulls.
func cmdMERGE(r *request) error {
	if _, _, err := r.setOptions(true); err != nil {
		return err
	}
	r.unknownToValkey()
	a, patch, err := r.prepare(0, r.Args[2], r.Args[3], false, false)
	if err != nil || a.empty() {
		return r.nullOr(err)
	}
	if a.whole && r.item.Ok() && patch.Kind() == jsondoc.Object {
		if r.top().Kind() == jsondoc.Object {
			a = assignment{locs: []jsondoc.Location{nil}}
		} else {
			patch = jsondoc.WithoutNulls(patch)
		}
	}
	if !a.whole {
		if err := r.reserve(len(a.locs), patch); err != nil {
			return err
		}
	}
	r.OK()
	if a.whole || a.adds {
		return r.wrote("json.merge", r.assign(&a, patch))
	}
	return r.wrote("json.merge", r.merge(a.locs, patch))
}

// merge applies a patch to each location in match order. A merge can move or remove the matches within its target, so
// they are found again by their names.
func (r *request) merge(locs []jsondoc.Location, patch jsondoc.Value) error {
	if len(locs) == 1 {
		return r.edit(1, func(int) error { return r.doc.Merge(locs[0], patch) })
	}
	paths, depth := make([]jsonpath.Path, len(locs)), patch.Depth()
	for i, loc := range locs {
		if len(loc)+depth > jsondoc.MaxDepth {
			return jsondoc.ErrTooDeep
		}
		paths[i] = jsonpath.To(r.top(), loc)
	}
	return r.edit(len(paths), func(i int) error {
		_, found, err := r.query.Locate(&paths[i], r.doc.Top())
		if err != nil || len(found) == 0 {
			return err
		}
		return r.doc.Merge(found[0], patch)
	})
}

// JSON.DEL key [path]
//
// As in Redis, the key is deleted together with the last entry of its top-level container.
func cmdDEL(r *request) error {
	err := r.findExisting(r.pathAt(2))
	switch {
	case errors.Is(err, errNoKey):
		r.Integer(0)
		return nil
	case err != nil:
		return err
	case r.path.IsRoot():
		return r.deleteKey(1)
	}
	_, locs, err := r.locate(&r.path)
	if err != nil {
		return err
	}
	locs = outermost(locs)
	switch {
	case len(locs) == 0:
		r.Integer(0)
		return nil
	case len(locs[0]) == 1 && len(locs) == r.top().Len() && !r.FromValkey:
		return r.deleteKey(len(locs))
	}
	r.Integer(int64(len(locs)))
	siblings := groupSiblings(locs)
	return r.wrote("json.del", r.edit(len(siblings), func(i int) error {
		return r.doc.Remove(siblings[i].parent, siblings[i].positions...)
	}))
}

// deleteKey ends a JSON.DEL that leaves nothing. It is replicated as a deletion of the root, because Valkey would keep
// an empty container.
func (r *request) deleteKey(count int) error {
	r.Tx.Delete(r.DB, r.key)
	if r.recordsDocuments = false; r.Tx.Journalling() {
		r.Record([]byte("JSON.DEL"), r.key.Name, []byte("$"))
	}
	r.Integer(int64(count))
	return r.wrote("json.del", nil)
}

// siblings are entries of one container.
type siblings struct {
	parent    jsondoc.Location
	positions []uint32
}

// groupSiblings groups the result of outermost by container.
func groupSiblings(locs []jsondoc.Location) (groups []siblings) {
	for _, loc := range locs {
		parent, pos := loc[:len(loc)-1], loc[len(loc)-1]
		if len(groups) == 0 || !slices.Equal(groups[len(groups)-1].parent, parent) {
			groups = append(groups, siblings{parent: parent})
		}
		last := &groups[len(groups)-1]
		last.positions = append(last.positions, pos)
	}
	return groups
}

// JSON.CLEAR key [path]
func cmdCLEAR(r *request) error {
	if len(r.Args) > 3 {
		return command.ErrArity(r.Cmd)
	}
	if err := r.findExisting(r.pathAt(2)); err != nil {
		return err
	}
	matches, all, err := r.locate(&r.path)
	if err != nil {
		return err
	}
	locs := all[:0]
	for i, v := range matches {
		if v.IsContainer() && v.Len() > 0 || v.IsNumber() && v.Float() != 0 {
			locs = append(locs, all[i])
		} else if v.Bool() || v.Kind() == jsondoc.String && len(v.Str()) > 0 { // Valkey clears these too
			err = r.differsInValkey()
		}
	}
	if err != nil {
		return err
	}
	locs = outermost(locs)
	r.Integer(int64(len(locs)))
	switch {
	case len(locs) == 0:
		return nil
	case r.path.IsRoot():
		return r.wrote("json.clear", r.put(r.cleared(matches[0])))
	}
	return r.wrote("json.clear", r.edit(len(locs), func(i int) error {
		return r.doc.Replace(locs[i], r.cleared(r.doc.Top().At(locs[i])))
	}))
}

func (r *request) cleared(v jsondoc.Value) jsondoc.Value {
	if v.IsNumber() {
		return jsondoc.NewInt(r.scalar[:], 0)
	}
	return jsondoc.NewEmpty(r.scalar[:], v.Kind())
}
