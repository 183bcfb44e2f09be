// Dictionaries: the named lists of words that FT.SPELLCHECK can use.

package ft

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/google/btree"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

const (
	dictionariesState = "dictionaries"
	dictionaryField   = rdb.StateAux + "dictionary:" // and its name
	redisDictionaries = "scdtype00"                  // the module record of Redis

	maxDictionaries = 1024
)

// DictionaryFamily returns the commands and the state of spelling dictionaries. Like indexes, they belong to database 0
// and to all shards. A user needs the rights on the keys that start with a dictionary's name.
func DictionaryFamily() command.Family {
	const change, cost = command.Write | command.Callable, "O(M log(N)), M being the number of arguments"
	rows := []*command.Row{
		{Name: "ft.dictadd", Arity: -3, Flags: change | command.DenyOOM, Needs: command.FeatureWordLists, Run: handler(cmdDICTADD),
			Syntax: "dictionary word...", Cost: cost, Sum: "Adds words to a spelling dictionary."},
		{Name: "ft.dictdel", Arity: -3, Flags: change, Needs: command.FeatureWordLists, Run: handler(cmdDICTDEL),
			Syntax: "dictionary word...", Cost: cost, Sum: "Removes words from a spelling dictionary."},
		{Name: "ft.dictdump", Arity: 2, Flags: command.ReadOnly, Run: handler(cmdDICTDUMP),
			Syntax: "dictionary", Cost: "O(N log(N)), N being the number of words", Sum: "Returns the words of a spelling dictionary."},
	}
	for _, row := range rows {
		row.Group, row.Since, row.Runs = "search", "1.4.0", command.Coordinator
	}
	return command.Family{Commands: rows, Category: "search", Module: module, Start: startDictionaries, Flushed: flushDictionaries,
		Aux: []*command.Aux{{
			Name: dictionariesState, Scope: command.EveryShard, Entries: dictionaryEntries,
			Record: &command.Record{Module: redisDictionaries, Load: loadRedisDictionaries, SaveFields: saveDictionaries,
				LoadFields: loadDictionaries, Clear: clearDictionaries},
			Journal:  []string{"ft.dictadd", "ft.dictdel"},
			NewShard: command.Adopted,
			Copy:     command.BeforeKeys,
			Digest:   command.DigestOfCreate,
		}}}
}

// spelled is a word of a dictionary.
type spelled struct{ folded, text string }

// dictionary is immutable, and shares most of its memory with its earlier versions. The zero value is empty.
type dictionary struct {
	words *btree.BTreeG[spelled]
	bytes int64
}

// with returns a version that has some words, or lacks them, and how many that has changed.
func (d dictionary) with(words []string, present bool) (next dictionary, changed int) {
	if d.words == nil {
		d.words = btree.NewG(16, func(a, b spelled) bool {
			return cmp.Or(strings.Compare(a.folded, b.folded), strings.Compare(a.text, b.text)) < 0
		})
	} else {
		d.words = d.words.Clone()
	}
	for _, word := range words {
		w := spelled{text.Fold(word), word}
		if word == "" || d.words.Has(w) == present {
			continue
		}
		size := int64(64 + 2*len(word))
		if changed++; present {
			d.words.ReplaceOrInsert(w)
			d.bytes += size
		} else {
			d.words.Delete(w)
			d.bytes -= size
		}
	}
	return d, changed
}

// has reports whether the dictionary has a word in any case.
func (d dictionary) has(folded string) (found bool) {
	d.words.AscendGreaterOrEqual(spelled{folded: folded}, func(w spelled) bool {
		found = w.folded == folded
		return false
	})
	return found
}

func (d dictionary) list() (words []string) {
	if d.words != nil {
		d.words.Ascend(func(w spelled) bool {
			words = append(words, w.text)
			return true
		})
	}
	return words
}

// dictionaries is the state of the family.
type dictionaries struct {
	server *command.Server
	byName atomic.Pointer[map[string]dictionary] // none is empty; replaced only while the store is held exclusively
	bytes  int64                                 // that are counted; guarded likewise
}

func startDictionaries(server *command.Server) (command.State, error) {
	s := &dictionaries{server: server}
	s.replace(map[string]dictionary{})
	return s, nil
}

// Close has no background work to end.
func (*dictionaries) Close() {}

// dictionariesOf returns a map that must not be changed.
func dictionariesOf(server *command.Server) map[string]dictionary {
	return *command.StateOf[*dictionaries](server).byName.Load()
}

func (s *dictionaries) replace(all map[string]dictionary) {
	var bytes int64
	for name, d := range all {
		if d.bytes == 0 {
			delete(all, name)
		} else {
			bytes += d.bytes + int64(512+len(name))
		}
	}
	s.byName.Store(&all)
	if bytes != s.bytes {
		s.server.CountIndexMemory(bytes-s.bytes, bytes-s.bytes)
		s.bytes = bytes
	}
}

// FT.DICTADD dictionary word [word …]
func cmdDICTADD(r *request) error { return r.changeDictionary("FT.DICTADD", true) }

// FT.DICTDEL dictionary word [word …]
func cmdDICTDEL(r *request) error { return r.changeDictionary("FT.DICTDEL", false) }

func (r *request) changeDictionary(verb string, adds bool) error {
	name, words, changed := string(r.Args[1]), toStrings(r.Args[2:]), 0
	if err := r.permit([]string{name}); err != nil {
		return err
	}
	limited := adds && !r.Tx.Replays()
	if limited && slices.ContainsFunc(r.Args[1:], func(word []byte) bool { return len(word) > maxName }) {
		return errLongName
	}
	head := []string{verb, name}
	err := r.modify(func(*catalog) error {
		all := maps.Clone(dictionariesOf(r.Server))
		if _, exists := all[name]; limited && !exists && len(all) >= maxDictionaries {
			return fmt.Errorf("a server is limited to %d dictionaries", maxDictionaries)
		}
		if all[name], changed = all[name].with(words, adds); changed == 0 {
			return nil
		}
		if all[name].bytes == 0 {
			r.Server.NoteDropped(r.Tx, dictionariesState, 0, name)
		}
		command.StateOf[*dictionaries](r.Server).replace(all)
		r.record(slices.Concat(head, words)...)
		return nil
	})
	if err == nil {
		err = r.broadcastWords(head, words) // also without a change here, so that a failed command can be repeated
	}
	if err == nil {
		r.Integer(int64(changed))
	}
	return err
}

// FT.DICTDUMP dictionary
func cmdDICTDUMP(r *request) error {
	name := string(r.Args[1])
	if err := r.permit([]string{name}); err != nil {
		return err
	}
	d := dictionariesOf(r.Server)[name]
	if err := r.ReserveReply(d.bytes); err != nil {
		return err
	}
	var words []string
	r.outside(func() { words = slices.Sorted(slices.Values(d.list())) })
	r.replySet(words)
	return nil
}

func dictionaryEntries(server *command.Server) (list []command.Entry) {
	all := dictionariesOf(server)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		arguments := command.Words(append([]string{name}, all[name].list()...)...)
		list = append(list, command.Entry{Name: name,
			Create: append(command.Words("FT.DICTADD"), arguments...), Remove: append(command.Words("FT.DICTDEL"), arguments...)})
	}
	return list
}

func clearDictionaries(server *command.Server, _ *core.Tx) {
	command.StateOf[*dictionaries](server).replace(map[string]dictionary{})
}

// flushDictionaries drops the dictionaries along with the indexes, as Redis does.
func flushDictionaries(server *command.Server, tx *core.Tx, db int) {
	if db > 0 {
		return
	}
	for name := range dictionariesOf(server) {
		server.NoteDropped(tx, dictionariesState, 0, name)
	}
	clearDictionaries(server, tx)
}

func saveDictionaries(server *command.Server) func(afterKeys bool, put func(name, value string)) {
	all := dictionariesOf(server)
	if len(all) == 0 {
		return nil
	}
	return func(afterKeys bool, put func(name, value string)) {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if !afterKeys {
				put(dictionaryField+name, string(appendStrings(nil, all[name].list())))
			}
		}
	}
}

// installDictionaries adds those of a snapshot. The store is held exclusively.
func installDictionaries(server *command.Server, loaded map[string][]string) {
	all := maps.Clone(dictionariesOf(server))
	for name, words := range loaded {
		all[name], _ = all[name].with(words, true)
	}
	command.StateOf[*dictionaries](server).replace(all)
}

func loadDictionaries(server *command.Server) (read func(name, value string) error, install func(*core.Tx)) {
	loaded := map[string][]string{}
	read = func(name, value string) error {
		name, ok := strings.CutPrefix(name, dictionaryField)
		if !ok {
			return nil
		}
		words, rest, ok := cutStrings([]byte(value))
		if !ok || len(rest) > 0 {
			return fmt.Errorf("the dictionary %.128q: invalid encoding", name)
		}
		loaded[name] = words
		return nil
	}
	return read, func(*core.Tx) { installDictionaries(server, loaded) }
}

// loadRedisDictionaries reads a record of Redis. The one before the keys is empty.
func loadRedisDictionaries(server *command.Server, f *rdb.Reader) (install func(*core.Tx), err error) {
	if f.Module.Version != 1 {
		return nil, rdb.ErrUnsupported
	}
	r, loaded := &recordReader{f: f}, map[string][]string{}
	if f.Peek() != rdb.TagEnd {
		for n := r.uint(); n > 0 && r.lost == nil; n-- {
			name := r.text()
			for words := r.uint(); words > 0 && r.lost == nil; words-- {
				loaded[name] = append(loaded[name], r.text())
				r.double() // a score
			}
		}
	}
	r.skipRest()
	if r.lost != nil {
		return nil, rdb.ErrUnsupported
	}
	return func(*core.Tx) { installDictionaries(server, loaded) }, nil
}
