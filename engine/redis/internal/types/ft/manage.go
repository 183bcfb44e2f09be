// The commands that create, change and drop indexes and aliases.

package ft

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
)

// Limits of the catalog. Snapshots and primaries may exceed them.
const (
	maxIndexes = 1024
	maxAliases = 4096
)

// modify runs f with the store held exclusively.
func (r *request) modify(f func(c *catalog) error) (err error) {
	if r.DB != 0 && !r.Tx.Replays() {
		return errOtherDatabase
	}
	if r.coordinates() && r.Tx.Alone() {
		return errInTransaction
	}
	if held := r.client().Exclusive(func() { err = f(r.catalog.Load()) }); held != nil {
		return held
	}
	return err
}

// record counts a change and journals it, while the store is still held.
func (r *request) record(words ...string) {
	r.Changed(1)
	if r.Tell(); r.Tx.Journalling() {
		r.Tell(command.Words(words...)...)
	}
}

// finish replies to a change that is made here, and first has the other shards run words.
func (r *request) finish(err error, words ...string) error {
	if err == nil && r.coordinates() {
		_, err = r.broadcast(command.Words(words...))
	}
	if err == nil {
		r.OK()
	}
	return err
}

// skipInReplay turns the failure of a replicated definition into a warning. A Redis primary may have features that this
// server lacks, and its keys matter more than the index.
func (r *request) skipInReplay(err error) error {
	if !r.Tx.Replays() {
		return err
	}
	r.Server.Log.Warn("Skipping a replicated change of an index", "index", command.CString(r.Args[1], 128), "error", err)
	r.OK()
	return nil
}

// FT.CREATE index [ON HASH|JSON] [PREFIX count prefix …] [option …] SCHEMA field type [option …] …
func cmdCREATE(r *request) error { return r.create(false) }

// FT._CREATEIFNX index …
func cmdCREATEIFNX(r *request) error { return r.create(true) }

func (r *request) create(ifMissing bool) error {
	if r.DB != 0 && !r.Tx.Replays() {
		return errDatabase
	}
	def, skipScan, err := parseDefinition(newArguments(r.Args[1:]))
	var sch *schema
	if err == nil {
		sch, err = newSavableSchema(def)
	}
	if err == nil {
		err = r.permit(def.Prefixes)
	}
	if err == nil && !def.Language.HasStemmer() && !ifMissing && !r.Tx.Replays() { // indexes that exist elsewhere do without
		err = unsupported("the language `" + def.Language.Name + "`")
	}
	if err == nil && def.Temporary > 0 && r.Server.Cluster {
		err = unsupported("TEMPORARY in cluster mode")
	}
	if err == nil && def.Temporary > 0 && !r.Tx.Replays() && !r.client().MayDropDocuments(def.Prefixes) {
		err = errNoTemporary // its expiry deletes the documents with all rights
	}
	if err != nil {
		return r.skipInReplay(err)
	}
	if _, err := r.find(r.Args[1], nil); err != nil { // another shard may have it
		return err
	}
	words, mode := sch.words, initialScan
	if skipScan {
		words, mode = slices.Insert(slices.Clone(words), 1, "SKIPINITIALSCAN"), noScan
	} else if ifMissing {
		mode = rebuildScan
	}
	err = r.modify(func(c *catalog) error {
		switch old := c.entries[def.Name]; {
		case old != nil && r.Internal:
			return r.catchUp(old, sch)
		case old != nil && (ifMissing || r.Tx.Replays()):
			return nil
		case c.find(def.Name) != nil && !r.Tx.Replays():
			return errExists
		case len(c.entries) >= maxIndexes && !r.Tx.Replays():
			return fmt.Errorf("a server is limited to %d indexes", maxIndexes)
		}
		e, err := r.newEntry(sch, mode)
		if err == nil {
			r.change(r.Tx, func(c *catalog) { c.entries[def.Name] = e })
			r.noteDropped(def.Name, false)
			r.record(append([]string{"FT._CREATEIFNX"}, words...)...)
		}
		return err
	})
	return r.finish(err, append([]string{"FT.CREATE"}, words...)...)
}

// catchUp gives an index the fields that another shard's definition has in addition.
func (r *request) catchUp(old *entry, other *schema) error {
	n := min(len(old.words), len(other.words))
	switch {
	case !slices.Equal(old.words[:n], other.words[:n]), len(old.def.Fields) == len(other.def.Fields) && old.fingerprint != other.fingerprint:
		return errDiffers
	case len(old.def.Fields) >= len(other.def.Fields):
		return nil
	}
	return r.extend(old, other.def.Fields[len(old.def.Fields):], rebuildScan)
}

// FT.ALTER index [SKIPINITIALSCAN] SCHEMA ADD field type [option …] …
func cmdALTER(r *request) error { return r.alter(false) }

// FT._ALTERIFNX index …
func cmdALTERIFNX(r *request) error { return r.alter(true) }

func (r *request) alter(ifMissing bool) error {
	if _, err := r.find(r.Args[1], errUnknownIndex); err != nil {
		return r.skipInReplay(err)
	}
	var words []string
	var invalid error
	err := r.modify(func(*catalog) error {
		old, err := r.lookup(string(r.Args[1]), errUnknownIndex)
		if err != nil {
			return err
		}
		a, mode := newArguments(r.Args[2:]), initialScan
		if a.take("SKIPINITIALSCAN") {
			mode = noScan
		}
		if !a.take("SCHEMA") || !a.take("ADD") {
			return errors.New("ALTER must be followed by SCHEMA ADD")
		}
		fields := parseFields(a, old.def.JSON)
		if ifMissing {
			fields = slices.DeleteFunc(fields, func(f index.Field) bool { return old.def.Find(f.Name) >= 0 })
		}
		if invalid = a.err; invalid == nil && !ifMissing {
			invalid = checkWidth(old.def, fields)
		}
		if invalid == nil && len(fields) > 0 {
			invalid = r.extend(old, fields, mode)
		}
		words = append([]string{"FT._ALTERIFNX", old.def.Name}, toStrings(r.Args[2:])...)
		return nil
	})
	if invalid != nil {
		return r.skipInReplay(invalid)
	}
	return r.finish(err, words...)
}

func checkWidth(def *index.Definition, added []index.Field) error {
	n := def.TextFields()
	if n > narrowTextFields || slices.Contains(def.Options, "MAXTEXTFIELDS") {
		return nil
	}
	for _, f := range added {
		n += command.FlagOf(f.Type == index.Text)
	}
	if n > narrowTextFields {
		return fmt.Errorf("an index needs MAXTEXTFIELDS to grow beyond %d TEXT fields", narrowTextFields)
	}
	return nil
}

// extend adds fields to an index. The store is held exclusively.
func (r *request) extend(old *entry, fields []index.Field, mode scanMode) error {
	def, err := old.def.With(fields)
	if err != nil {
		return err
	}
	sch, err := newSavableSchema(def)
	if err != nil {
		return err
	}
	r.Tx.EndChanges()
	if err := old.index.Extend(def); err != nil {
		return err
	}
	words := []string{"FT._ALTERIFNX", def.Name}
	if mode == noScan {
		words = append(words, "SKIPINITIALSCAN")
	}
	if old.scan.running() {
		mode = max(mode, old.scan.mode)
	}
	e := &entry{schema: sch, index: old.index, usage: old.usage, scan: newScan(mode), retired: make(chan struct{})}
	r.change(r.Tx, func(c *catalog) { c.entries[def.Name] = e })
	r.record(appendFields(append(words, "SCHEMA", "ADD"), def, fields)...)
	return nil
}

// Arguments of the commands that drop an index, beside DD and KEEPDOCS.
const (
	forceKeep = "_FORCEKEEPDOCS" // in the replication stream, where the deletions come separately
	ifIdle    = "_IFIDLE"        // only if it is a temporary index that has expired; implies DD
)

// FT.DROPINDEX index [DD]
func cmdDROPINDEX(r *request) error { return r.drop(false, errUnknownDrop) }

// FT.DROP index [KEEPDOCS]
func cmdDROP(r *request) error { return r.drop(true, errUnknownDrop) }

// FT._DROPINDEXIFX index [DD]
func cmdDROPINDEXIFX(r *request) error { return r.drop(false, nil) }

// FT._DROPIFX index [KEEPDOCS]
func cmdDROPIFX(r *request) error { return r.drop(true, nil) }

func (r *request) drop(deletes bool, missing error) error {
	option := ""
	if len(r.Args) > 2 {
		option = upper(string(r.Args[2]))
	}
	switch {
	case len(r.Args) > 3:
		return command.ErrArity(r.Cmd)
	case option == "DD" || option == ifIdle:
		deletes = true
	case option == "KEEPDOCS" || option == forceKeep:
		deletes = false
	case option != "":
		return errArgument(option)
	}
	name, found := string(r.Args[1]), false
	err := r.modify(func(*catalog) error {
		e, err := r.lookup(name, nil)
		if err != nil {
			return err
		}
		if found = e != nil && (option != ifIdle || e.def.Temporary > 0 && e.timeLeft() <= 0); !found {
			return nil
		}
		name = e.def.Name
		return r.dropEntry(e, deletes || e.def.Temporary > 0 && option == "")
	})
	if err == nil && r.Internal {
		r.Flag(found)
		return nil
	}
	if err == nil && r.coordinates() { // also if this shard lacks it, so that a failed drop can be repeated
		words := command.Words("FT._DROPINDEXIFX", name)
		if deletes {
			words = append(words, []byte("DD"))
		}
		var replies [][]byte
		replies, err = r.broadcast(words)
		found = found || slices.ContainsFunc(replies, func(reply []byte) bool { return string(reply) == ":1\r\n" })
	}
	if err == nil && !found {
		err = missing
	}
	if err == nil {
		r.OK()
	}
	return err
}

// dropEntry drops an index, and optionally its keys. The store is held exclusively.
func (r *request) dropEntry(e *entry, deletes bool) error {
	var keys []string
	if deletes {
		var err error
		if keys, err = r.keysOf(e); err != nil {
			return err
		}
	}
	r.noteRemoved(r.Tx, e)
	r.change(r.Tx, func(c *catalog) { delete(c.entries, e.def.Name) })
	r.noteDropped(e.def.Name, true)
	for _, key := range keys {
		if k := r.Server.Store.Key([]byte(key)); r.Tx.Delete(0, k) {
			r.EventIn(0, command.ClassGeneric, "del", k)
			r.record("DEL", key)
			r.Tx.EndChanges()
		}
	}
	r.record("FT._DROPINDEXIFX", e.def.Name, forceKeep)
	return nil
}

// keysOf returns the keys that FT.DROPINDEX DD deletes, including those that a scan has not reached yet.
func (r *request) keysOf(e *entry) (keys []string, err error) {
	keys = e.index.Keys()
	if e.scan.running() {
		r.Tx.Each(0, func(it core.Item) bool {
			if e.def.Covers(it.Name()) && e.accepts(it) && !e.index.Has(it.Name()) {
				src := openSource(r.Tx, r.Server.Limits, r.Server.Store.Key(it.Name()), it)
				if in, _ := e.extract(src); in != nil {
					keys = append(keys, in.Key)
				}
				src.close()
			}
			return true
		})
	}
	if shards := r.Server.Shards; shards != nil && !r.Tx.Replays() {
		if shards.Migrating() { // the target would keep its copies of the keys
			return nil, command.ErrSlotsMoved
		}
		slots := shards.Served()
		keys = slices.DeleteFunc(keys, func(key string) bool { return !slots.Has(core.Slot([]byte(key))) })
	}
	return keys, nil
}

// FT.ALIASADD alias index
func cmdALIASADD(r *request) error { return r.setAlias(false, errAliasExists) }

// FT._ALIASADDIFNX alias index
func cmdALIASADDIFNX(r *request) error { return r.setAlias(false, nil) }

// FT.ALIASUPDATE alias index
func cmdALIASUPDATE(r *request) error { return r.setAlias(true, nil) }

func (r *request) setAlias(replace bool, exists error) error {
	if _, err := r.find(r.Args[2], errUnknownIndex); err != nil {
		return r.skipInReplay(err)
	}
	if _, err := r.find(r.Args[1], nil); err != nil { // another shard may have the alias
		return err
	}
	alias, target := string(r.Args[1]), string(r.Args[2])
	err := r.modify(func(c *catalog) error {
		if r.hidden(alias) || r.hidden(target) {
			return errNoAccess
		}
		switch old, known := c.aliases[alias]; {
		case known && !replace:
			target = old
			return exists
		case r.Tx.Replays():
		case c.entries[target] == nil:
			return errors.New("Unknown index name (or name is an alias itself)") //nolint:staticcheck // wire text
		case c.entries[alias] != nil:
			return errors.New("the alias is the name of an index")
		case len(alias) > maxName:
			return errLongName
		case !known && len(c.aliases) >= maxAliases:
			return fmt.Errorf("a server is limited to %d aliases", maxAliases)
		}
		r.change(r.Tx, func(c *catalog) { c.aliases[alias] = target })
		r.noteDropped(alias, false)
		r.record("FT.ALIASUPDATE", alias, target)
		return nil
	})
	return r.finish(err, "FT.ALIASUPDATE", alias, target)
}

// FT.ALIASDEL alias
func cmdALIASDEL(r *request) error { return r.deleteAlias(errNoAlias) }

// FT._ALIASDELIFX alias
func cmdALIASDELIFX(r *request) error { return r.deleteAlias(nil) }

func (r *request) deleteAlias(missing error) error {
	if _, err := r.find(r.Args[1], nil); err != nil { // another shard may have it
		return err
	}
	alias := string(r.Args[1])
	err := r.modify(func(c *catalog) error {
		if _, known := c.aliases[alias]; !known {
			return missing
		}
		if r.hidden(alias) {
			return errNoAccess
		}
		r.change(r.Tx, func(c *catalog) { delete(c.aliases, alias) })
		r.noteDropped(alias, true)
		r.Server.NoteDropped(r.Tx, aliasesState, 0, alias)
		r.record("FT._ALIASDELIFX", alias)
		return nil
	})
	return r.finish(err, "FT._ALIASDELIFX", alias)
}

// FT.ALIASLIST index
func cmdALIASLIST(r *request) error {
	e, err := r.find(r.Args[1], errUnknownIndex)
	if err != nil {
		return err
	}
	if e.def.Name != string(r.Args[1]) {
		return errUnknownIndex
	}
	r.replySet(r.catalog.Load().aliasesOf(e))
	return nil
}

// FT._ALIASLIST
func cmdALLALIASES(r *request) error {
	aliases := maps.Clone(r.catalog.Load().aliases)
	maps.DeleteFunc(aliases, func(alias, _ string) bool { return r.hidden(alias) })
	r.Mapping(len(aliases))
	for _, alias := range slices.Sorted(maps.Keys(aliases)) {
		r.BulkString(alias)
		r.BulkString(aliases[alias])
	}
	return nil
}

func (r *request) replySet(list []string) {
	r.Set(len(list))
	for _, s := range list {
		r.BulkString(s)
	}
}

// FT._LIST
func cmdLIST(r *request) error {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.catalog.Load().entries)), r.hidden)
	if r.Internal {
		return r.answer(names)
	}
	if r.coordinates() && !r.Tx.Alone() { // a shard that has just joined has no definitions yet
		others, err := askAll[[]string](r, command.Words("FT._LIST"))
		if err != nil {
			return err
		}
		names = slices.DeleteFunc(union(append(others, names)), r.hidden)
	}
	r.replySet(names)
	return nil
}

func union(lists [][]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}
