// Type: the descriptor of a data type, and the types of an engine.

package command

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// Type is everything that generic code needs to know about a data type. Functions that get an item may read it, and
// nothing else: a snapshot calls them for large items without the shard's lock, while writers of that key wait.
type Type struct {
	ID        core.Type // stored in item headers and memory files, so it never changes
	Name      string    // the reply of TYPE
	Number    uint32    // Redis's number for the type, which digests include
	Encodings [4]string // the reply of OBJECT ENCODING, by core.Enc
	Stored    rdb.Type  // the serialized values that Load reads

	// Save serializes the value, beginning with its kind.
	Save func(c *Context, w *rdb.Writer, it core.Item)
	// Load creates key k of c.DB, which is locked and absent, from the validated value in d. Strings have none.
	Load func(c *Context, d *rdb.Decoder, k core.Key) error
	// Packed reports whether a value that arrives in packed form, n bytes long, can be stored as it is. It may be nil.
	Packed func(lim *value.Limits, d *rdb.Decoder, n int) (enc core.Enc, ok bool)
	// Digest mixes the value into d.
	Digest func(c *Context, d *Digest, it core.Item)
	// Pieces writes a large value as several commands, so that the target of a slot migration is never busy with one
	// for long. If it is nil, the value travels in one RESTORE.
	Pieces func(c *Context, p *Pieces, it core.Item)
	// Copied is called after COPY has created key k. It may be nil.
	Copied func(c *Context, db int, k core.Key)
}

// Types are the data types of an engine. They do not change once they are collected.
type Types struct {
	byID     [16]*Type // an item header has four bits for the type
	byStored [rdb.Module]*Type
}

// NewTypes collects the types of the families. It panics if a descriptor is incomplete or conflicts with another.
func NewTypes(families []Family) *Types {
	ts := &Types{}
	for _, f := range families {
		for _, t := range f.Types {
			ts.add(t)
		}
	}
	return ts
}

func (ts *Types) add(t *Type) {
	switch {
	case int(t.ID) >= len(ts.byID):
		panic("command: type number out of range: " + t.Name)
	case ts.byID[t.ID] != nil:
		panic("command: types " + ts.byID[t.ID].Name + " and " + t.Name + " have the same number")
	case t.Name == "" || t.Save == nil || t.ID != core.String && (t.Load == nil || t.Encodings[0] == ""):
		panic("command: incomplete type: " + t.Name)
	}
	ts.byID[t.ID], ts.byStored[t.Stored] = t, t
}

// All lists the types by number.
func (ts *Types) All() []*Type {
	return slices.DeleteFunc(slices.Clone(ts.byID[:]), func(t *Type) bool { return t == nil })
}

// Of returns the type with a number.
func (ts *Types) Of(id core.Type) *Type { return ts.byID[id] }

// Name is the reply of TYPE for an item.
func (ts *Types) Name(it core.Item) string { return ts.byID[it.Type()].Name }

// Named reports whether TYPE can reply name, in any case.
func (ts *Types) Named(name []byte) bool {
	return slices.ContainsFunc(ts.All(), func(t *Type) bool { return EqualFold(name, t.Name) })
}

// Reading returns the type that loads the value in d.
func (ts *Types) Reading(d *rdb.Decoder) *Type { return ts.byStored[d.Type()] }
