// Type: the descriptor of a data type, and the types of an engine.

package command

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// Type is everything that generic code needs to know about a data type.
//
// A value lives in the arena in one of two ways. A flat value is the bytes of its item, changed with Tx.Patch and
// Tx.Resize. A body spans several blocks whose root is in the item, and is changed with Tx.Edit. Either way the store
// accounts for, copies, frees, evicts and compacts it.
//
// Save, Digest and Pieces may read their item and nothing else. A snapshot calls them for large items without the
// shard's lock, while writers of that key wait.
type Type struct {
	ID        core.Type      // stored in item headers and memory files, so it never changes
	Name      string         // the reply of TYPE
	Encodings [4]string      // the reply of OBJECT ENCODING, by core.Enc
	Body      core.Structure // frees, copies and compacts bodies; zero if values are flat, and for built-in types

	// The serialized values that Load reads. A built-in type sets Stored, any other Modules or Kinds.
	Stored  rdb.Type
	Modules []string   // module type names
	Kinds   []rdb.Kind // kinds without a module ID

	// Save serializes the value, beginning with its kind. It must write the same bytes for the same item.
	Save func(c *Context, w *rdb.Writer, it core.Item)
	// Check validates an untrusted value of Modules or Kinds, on any goroutine and before anything is changed. It
	// returns an upper bound of the bytes that Load will store. Package rdb validates the built-in types.
	Check func(f *rdb.Reader) (size int64, err error)
	// Load creates key k of c.DB, which is locked and absent, from the validated value in d. The caller sets the TTL,
	// and deletes the key after an error. Strings have no Load.
	Load func(c *Context, d *rdb.Decoder, k core.Key) error

	// The rest is optional.

	// Resident keeps the values in memory under data tiering. A type needs it if reads or snapshots write to the value:
	// they would write to a temporary copy.
	Resident bool

	// NameOf overrides Name for a type whose values come from several modules. It returns one of Modules.
	NameOf func(it core.Item) string
	// Packed reports whether a value that arrives in packed form, n bytes long, can be stored as it is.
	Packed func(lim *value.Limits, d *rdb.Decoder, n int) (enc core.Enc, ok bool)
	// Digest mixes the value into d, after Number, which is Redis's number for the type. The default mixes what Save
	// writes, so it is not enough if equal values can be serialized differently.
	Digest func(c *Context, d *Digest, it core.Item)
	Number uint32
	// Size is the memory that the value holds outside its item and body, for MEMORY USAGE.
	Size func(c *Context, it core.Item) int64
	// Pieces writes a large value as several commands, so that the target of a slot migration is never busy with one
	// for long. By default the value travels in one RESTORE, as it does in an AOF rewrite.
	Pieces func(c *Context, p *Pieces, it core.Item)
	// Pending returns the state of a flat value that Save cannot express but later writes depend on, or nil. Snapshots
	// keep it beside the value, and pass it to SetPending after Load. That must ignore a state that does not match.
	Pending    func(it core.Item) []byte
	SetPending func(value, state []byte)
	// Copied is called after COPY has created key k.
	Copied func(c *Context, db int, k core.Key)
	// Links appends the other keys of c.DB that the value at k refers to, with names that do not alias the arena.
	Links func(c *Context, k core.Key, it core.Item, keys []core.Key) []core.Key
	// Renamed is called after RENAME has moved a value, with its Links locked.
	Renamed func(c *Context, from, to core.Key)
}

func (t *Type) builtIn() bool { return int(t.ID) < core.Types }

// problem says why a descriptor cannot work, or "".
func (t *Type) problem() string {
	switch {
	case t.ID >= core.TypeLimit:
		return "its number does not fit into an item header"
	case t.Name == "" || t.Save == nil || t.ID != core.String && (t.Load == nil || t.Encodings[0] == ""):
		return "it needs Name, Encodings, Save and Load"
	case t.builtIn() != (t.Stored != rdb.None) || t.Stored >= rdb.Module:
		return "Stored is for the built-in types, and their numbers are taken"
	case !t.builtIn() && (t.Check == nil || len(t.Modules)+len(t.Kinds) == 0):
		return "it needs Check, and Modules or Kinds"
	case slices.ContainsFunc(t.Modules, func(name string) bool { return !rdb.ModuleType{Name: name}.Valid() }):
		return "a module type name is invalid"
	case slices.ContainsFunc(t.Kinds, func(k rdb.Kind) bool { return k.Type() != rdb.Module || k <= rdb.KindModule2 }):
		return "package rdb does not pass one of its kinds on"
	}
	return ""
}

// Types are the data types of an engine. They do not change once they are collected.
type Types struct {
	byID     [core.TypeLimit]*Type
	byStored [rdb.Module]*Type
	byFormat map[format]*Type
	store    *core.Store
}

// format identifies the serialized values of a type that is not built in.
type format struct {
	kind   rdb.Kind
	module string
}

// NewTypes collects the types of the families. It panics if a descriptor is incomplete or conflicts with another.
func NewTypes(families []Family) *Types {
	ts := &Types{byFormat: map[format]*Type{}}
	for _, f := range families {
		for _, t := range f.Types {
			ts.add(t)
		}
	}
	return ts
}

func (ts *Types) add(t *Type) {
	if problem := t.problem(); problem != "" {
		panic("command: type " + t.Name + ": " + problem)
	}
	claim := func(place *Type, what string) *Type {
		if place != nil {
			panic("command: types " + place.Name + " and " + t.Name + " have the same " + what)
		}
		return t
	}
	ts.byID[t.ID] = claim(ts.byID[t.ID], "number")
	if t.builtIn() {
		ts.byStored[t.Stored] = claim(ts.byStored[t.Stored], "RDB type")
	}
	for _, name := range t.Modules {
		f := format{rdb.KindModule2, name}
		ts.byFormat[f] = claim(ts.byFormat[f], "module type")
	}
	for _, kind := range t.Kinds {
		f := format{kind: kind}
		ts.byFormat[f] = claim(ts.byFormat[f], "RDB kind")
	}
}

// Define makes the types known to a store, before it is used. It fails if the store's memory file has other types.
func (ts *Types) Define(store *core.Store) error {
	ts.store = store
	for _, t := range ts.All() {
		if !t.builtIn() {
			store.DefineType(t.ID, t.Body)
		}
		if t.Resident {
			store.KeepResident(t.ID)
		}
	}
	return store.CheckTypes()
}

// All lists the types by number.
func (ts *Types) All() []*Type {
	return slices.DeleteFunc(slices.Clone(ts.byID[:]), func(t *Type) bool { return t == nil })
}

// Of returns the type with a number.
func (ts *Types) Of(id core.Type) *Type { return ts.byID[id] }

// Name is the reply of TYPE for an item.
func (ts *Types) Name(it core.Item) string {
	t := ts.byID[it.Type()]
	if t.NameOf != nil {
		if whole, err := ts.store.ReadCold(it); err == nil {
			return t.NameOf(whole)
		}
	}
	return t.Name
}

// Named reports whether TYPE can reply name, in any case.
func (ts *Types) Named(name []byte) bool {
	same := func(s string) bool { return SameName(name, s) }
	return slices.ContainsFunc(ts.All(), func(t *Type) bool {
		return same(t.Name) || t.NameOf != nil && slices.ContainsFunc(t.Modules, same)
	})
}

// SameName compares an argument with the name of a type or module. Unlike EqualFold, it allows capitals in name.
func SameName(arg []byte, name string) bool {
	return len(arg) == len(name) && strings.EqualFold(string(arg), name)
}

// Check is the rdb.Extensions that validates the values of these types.
func (ts *Types) Check(f *rdb.Reader) (size int64, err error) {
	t := ts.byFormat[format{f.Kind, f.Module.Name}]
	if t == nil {
		return 0, rdb.ErrUnsupported
	}
	return t.Check(f)
}

// Loads reports whether a type reads the values of a module type.
func (ts *Types) Loads(module string) bool {
	return ts.byFormat[format{rdb.KindModule2, module}] != nil
}

// Reading returns the type that loads the value in d, which was opened with Check.
func (ts *Types) Reading(d *rdb.Decoder) *Type {
	if d.Type() != rdb.Module {
		return ts.byStored[d.Type()]
	}
	return ts.byFormat[format{d.Kind(), d.Fields().Module.Name}]
}
