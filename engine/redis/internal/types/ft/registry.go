// Indexes and aliases as registered state.

package ft

import (
	"maps"
	"slices"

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
		NewShard: command.Adopted,
		Copy:     command.BeforeKeys, Probe: []string{"FT._LIST"},
		Digest: command.DigestOfCreate,
	}, {
		Name: aliasesState, Scope: command.EveryShard, Entries: aliasEntries,
		Record:   record,
		Journal:  []string{"ft.aliasupdate", "ft._aliasdelifx"},
		NewShard: command.Adopted,
		Copy:     command.BeforeKeys, Probe: []string{"FT._ALIASLIST"},
		Digest: command.DigestOfCreate,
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
		Create: toWords(append([]string{"FT._CREATEIFNX"}, words...)...), Remove: toWords("FT._DROPINDEXIFX", words[0], forceKeep)}
}

func aliasEntries(server *command.Server) (list []command.Entry) {
	aliases := command.StateOf[*state](server).catalog.Load().aliases
	for _, alias := range slices.Sorted(maps.Keys(aliases)) {
		list = append(list, aliasEntry(alias, aliases[alias]))
	}
	return list
}

func aliasEntry(alias, index string) command.Entry {
	return command.Entry{Name: alias, Create: toWords("FT.ALIASUPDATE", alias, index), Remove: toWords("FT._ALIASDELIFX", alias)}
}
