// How commands write documents: storing new ones, and editing the matches of a path.

package json

import (
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsonpath"
)

// maxDocument is the size in memory beyond which commands do not grow a document.
const maxDocument = 512 << 20

// find looks up the n-th key for writing, and sets r.key and r.item.
func (r *request) find(n int) error {
	r.key = r.Keys[n]
	if r.item = r.Tx.Read(r.DB, r.key); r.item.Ok() && r.item.Type() != Type {
		return errWrongType
	}
	return nil
}

// findExisting is find for the only key of a command that cannot create it. It also parses the path.
func (r *request) findExisting(path []byte) error {
	if err := r.find(0); err != nil {
		return err
	}
	if !r.item.Ok() {
		return errNoKey
	}
	return r.path.Parse(path)
}

// top returns the document of r.item.
func (r *request) top() jsondoc.Value { return jsondoc.Read(r.Tx, r.item.Value(), r.item.Owns()) }

// checkSize checks that a document may have n bytes. Its size in memory depends on its history, so the limit does not
// apply to commands that a primary has already accepted.
func (r *request) checkSize(n int64) error {
	if n > maxDocument && !r.Tx.Replays() {
		return errTooLarge
	}
	return nil
}

// reserve checks the limits before the document of r.item gains a number of copies of a value.
func (r *request) reserve(copies int, v jsondoc.Value) error {
	n := int64(copies) * v.Bytes()
	if err := r.checkSize(r.item.Owned() + n); err != nil || copies < 2 { // the dispatcher has made room for one copy
		return err
	}
	return r.Room(n)
}

// put stores v as the whole document of r.key. An existing key keeps its TTL, as in Redis.
func (r *request) put(v jsondoc.Value) error {
	value := core.Value{Type: Type}
	if r.item.Ok() {
		value.ExpireAt = r.item.ExpireAt()
	}
	if err := r.doc.Create(r.Tx, v); err != nil {
		return err
	}
	value.Bytes, value.Owns = r.doc.Stored()
	if err := r.Tx.Put(r.DB, r.key, value); err != nil {
		r.doc.Free()
		return command.StoreError(err)
	}
	return nil
}

// partialError wraps the error of an edit that has left the document changed.
type partialError struct{ error }

// edit calls change for steps 0 to n-1, which edit r.doc, and stores the result. Commands validate first, and start
// with the deepest location, so that only the first step is expected to fail. If a later one does, because the arena
// is full or a path matches a value twice, the error can be a partialError.
func (r *request) edit(n int, change func(i int) error) (err error) {
	r.doc.Open(r.Tx, r.item.Value(), r.item.Owns())
	var inPlace core.Edit
	if r.item.Owns() {
		inPlace = r.Tx.Edit(r.DB, r.key, r.item)
	}
	i := 0
	for ; i < n && err == nil; i++ {
		err = change(i)
	}
	stored, owns := r.doc.Stored()
	switch {
	case r.item.Owns():
		if !owns {
			panic("json: the top-level value of a large document was replaced in place") // that is what put is for
		}
		copy(inPlace.Root, stored)
		inPlace.Done()
		if err != nil && (i > 1 || errors.Is(err, jsondoc.ErrNoMemory)) {
			return partialError{err}
		}
		return err
	case err != nil:
	case owns:
		err = storeError(r.Tx.Adopt(r.DB, r.key, stored, core.EncPlain))
	default:
		err = storeError(r.Tx.Repack(r.DB, r.key, stored, core.EncPlain))
	}
	if err != nil {
		r.doc.Free() // a small document is edited as a copy
	}
	return err
}

func storeError(err error) error {
	if err != nil {
		return command.StoreError(err)
	}
	return nil
}

// wrote reports a change of r.key, unless the write that returned err has changed nothing. It returns err.
func (r *request) wrote(event string, err error) error {
	partial, isPartial := errors.AsType[partialError](err)
	if err == nil || isPartial {
		r.Changed(1)
		r.Event(command.ClassModule, event, r.key)
	}
	if isPartial {
		r.recordsDocuments = true
		return partial.error
	}
	return err
}

// locate evaluates a path for a write to r.item.
func (r *request) locate(path *jsonpath.Path) ([]jsondoc.Value, []jsondoc.Location, error) {
	if !path.IsStatic() {
		r.unknownToValkey()
	}
	if path.Extended() { // a replica that runs Redis or an earlier release could not follow the command
		r.recordsDocuments = true
	}
	matches, locs, err := r.query.Locate(path, r.top())
	if err == nil && r.query.Disputed() {
		err = r.differsInValkey()
	}
	return matches, locs, err
}

// outermost drops duplicates, and locations that lie within others. It returns the rest, deepest first.
func outermost(locs []jsondoc.Location) []jsondoc.Location {
	if len(locs) < 2 {
		return locs
	}
	slices.SortFunc(locs, slices.Compare)
	kept := locs[:1]
	for _, loc := range locs[1:] {
		if last := kept[len(kept)-1]; len(loc) < len(last) || !slices.Equal(last, loc[:len(last)]) {
			kept = append(kept, loc)
		}
	}
	slices.SortStableFunc(kept, func(a, b jsondoc.Location) int { return len(b) - len(a) })
	return kept
}

// update is a write that applies to the matches of one kind, and has a result for each.
type update struct {
	event   string
	applies func(jsondoc.Value) bool
	noMatch error                     // for a legacy path without a match that the update applies to
	adds    jsondoc.Value             // what each match grows by, if anything
	check   func(jsondoc.Value) error // optional; validates a match before anything is changed
	apply   func(loc jsondoc.Location, old jsondoc.Value) error
}

// target is a match that an update applies to.
type target struct {
	match      int // its index among all matches
	loc        jsondoc.Location
	start, end int // of its result in request.replies
}

// apply runs an update on the matches of r.path, and returns their number. It leaves r.targets in match order.
func (r *request) apply(u *update) (int, error) {
	matches, locs, err := r.locate(&r.path)
	if err != nil {
		return 0, err
	}
	r.targets, r.replies = r.targets[:0], r.replies[:0]
	for i, v := range matches {
		if !u.applies(v) {
			continue
		}
		if u.check != nil {
			if err := u.check(v); err != nil {
				return 0, err
			}
		}
		r.targets = append(r.targets, target{match: i, loc: locs[i]})
	}
	if len(r.targets) == 0 {
		return len(matches), nil
	}
	if u.adds.Ok() {
		if err := r.reserve(len(r.targets), u.adds); err != nil {
			return 0, err
		}
	}
	slices.SortStableFunc(r.targets, func(a, b target) int { return len(b.loc) - len(a.loc) })
	err = r.edit(len(r.targets), func(i int) error {
		t := &r.targets[i]
		t.start = len(r.replies)
		err := u.apply(t.loc, r.doc.Top().At(t.loc))
		t.end = len(r.replies)
		return err
	})
	slices.SortFunc(r.targets, func(a, b target) int { return a.match - b.match })
	return len(matches), r.wrote(u.event, err)
}

// result returns what an update has appended to r.replies for a target.
func (r *request) result(t target) []byte { return r.replies[t.start:t.end] }

// update runs an update whose results are replies, and sends them.
func (r *request) update(u update) error {
	n, err := r.apply(&u)
	switch {
	case err != nil:
		return err
	case !r.path.Legacy():
		r.replyResults(n)
	case len(r.targets) == 0:
		return u.noMatch
	default:
		r.W.Out = append(r.W.Out, r.result(r.targets[len(r.targets)-1])...)
	}
	return nil
}

// replyResults replies with an array for n matches, with nulls for those that are not targets.
func (r *request) replyResults(n int) {
	r.Array(n)
	for i, targets := 0, r.targets; i < n; i++ {
		if len(targets) > 0 && targets[0].match == i {
			r.W.Out, targets = append(r.W.Out, r.result(targets[0])...), targets[1:]
		} else {
			r.Null()
		}
	}
}
