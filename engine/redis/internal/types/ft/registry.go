// Indexes, aliases and synonyms as registered state.

package ft

import (
	"errors"
	"maps"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const (
	indexesState = "indexes"
	aliasesState = "aliases"
)

func states() []*command.Aux {
	record := &command.Record{Module: redisModule, Load: loadRedisRecord, SaveFields: saveFields, LoadFields: loadFields, Clear: dropAll}
	return []*command.Aux{{
		Name: indexesState, Scope: command.EveryShard, Entries: indexEntries,
		Record:   record,
		Journal:  []string{"ft._createifnx", "ft._alterifnx", "ft._dropindexifx"},
		NewShard: command.Adopted, FromOldShard: oldIndexes,
		Copy: command.BeforeKeys, Probe: []string{"FT._LIST"},
		Digest: command.DigestOfCreate,
	}, {
		Name: aliasesState, Scope: command.EveryShard, Entries: aliasEntries,
		Record:   record,
		Journal:  []string{"ft.aliasupdate", "ft._aliasdelifx"},
		NewShard: command.Adopted, FromOldShard: oldAliases,
		Copy: command.BeforeKeys, Probe: []string{"FT._ALIASLIST"},
		Digest: command.DigestOfCreate,
	}, {
		Name: synonymsState, Scope: command.EveryShard, Entries: synonymEntries,
		Record:   record,
		Journal:  []string{"ft.synupdate", "ft._syndel"},
		NewShard: command.Adopted,
		Copy:     command.BeforeKeys,
		Digest:   command.DigestOfCreate,
	}}
}

func indexEntries(server *command.Server) (list []command.Entry) {
	for _, e := range command.StateOf[*state](server).catalog.Load().list {
		list = append(list, indexEntry(e.words))
	}
	return list
}

// indexEntry takes the arguments of FT.CREATE.
func indexEntry(words []string) command.Entry {
	return command.Entry{Name: words[0],
		Create: command.Words(append([]string{"FT._CREATEIFNX"}, words...)...), Remove: command.Words("FT._DROPINDEXIFX", words[0], forceKeep)}
}

func aliasEntries(server *command.Server) (list []command.Entry) {
	aliases := command.StateOf[*state](server).catalog.Load().aliases
	for _, alias := range slices.Sorted(maps.Keys(aliases)) {
		list = append(list, aliasEntry(alias, aliases[alias]))
	}
	return list
}

func aliasEntry(alias, index string) command.Entry {
	return command.Entry{Name: alias, Create: command.Words("FT.ALIASUPDATE", alias, index), Remove: command.Words("FT._ALIASDELIFX", alias)}
}

func oldIndexes(sh command.OldShard) (list []command.Entry, err error) {
	reports, err := oldReports(sh)
	for _, one := range reports {
		list = append(list, indexEntry(one.Words))
	}
	return list, err
}

func oldAliases(sh command.OldShard) (list []command.Entry, err error) {
	reports, err := oldReports(sh)
	for _, one := range reports {
		for _, alias := range one.Aliases {
			list = append(list, aliasEntry(alias, one.Words[0]))
		}
	}
	return list, err
}

// oldReports asks a shard about each of its indexes, as a coordinator does.
func oldReports(sh command.OldShard) ([]report, error) {
	reply, err := sh.Call("FT._LIST")
	if errors.Is(err, errors.ErrUnsupported) { // then search does not work in its cluster
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	names, err := decodeAll[[]string]([][]byte{reply})
	if err != nil {
		return nil, err
	}
	replies := make([][]byte, len(names[0]))
	for i, name := range names[0] {
		if replies[i], err = sh.Call("FT.INFO", name); err != nil {
			return nil, err
		}
	}
	reports, err := decodeAll[report](replies)
	return slices.DeleteFunc(reports, func(one report) bool { return one.Words == nil }), err
}

// noteRemoved records that an index, its aliases and its synonyms are being dropped.
func (s *state) noteRemoved(tx *core.Tx, e *entry) {
	for _, alias := range s.catalog.Load().aliasesOf(e) {
		s.server.NoteDropped(tx, aliasesState, 0, alias)
	}
	for group := range e.def.Synonyms.ByGroup() {
		s.server.NoteDropped(tx, synonymsState, 0, groupName(e.def.Name, group))
	}
	s.server.NoteDropped(tx, indexesState, 0, e.def.Name)
}
