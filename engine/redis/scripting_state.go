// Function libraries and cached scripts as registered state.

package redis

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
)

const functionsState = "functions"

func scriptingStates() []*command.Aux {
	const cache = "it is a cache, as in Redis: clients load a script again after NOSCRIPT"
	return []*command.Aux{{
		Name: functionsState, Scope: command.EveryShard, Entries: libraryEntries,
		Record:   &command.Record{Libraries: true, Clear: clearLibraries},
		Journal:  []string{"function|load", "function|delete", "function|flush", "function|restore"},
		NewShard: command.Adopted, FromOldShard: oldLibraries,
		Copy: command.BeforeKeys, Probe: []string{"FUNCTION", "LIST"},
		Digest: command.DigestOfCreate,
	}, {
		Name: "scripts", Scope: command.EveryShard, Entries: scriptEntries,
		NotSaved:      cache,
		NotReplicated: cache,
		NewShard:      command.Warmed, Warm: warmScript,
		Copy:        command.BeforeKeys,
		NotCompared: "each server evicts scripts on its own",
	}}
}

func scriptingOf(s *command.Server) *scripting { return s.Engine.(host).scripts }

func libraryEntries(s *command.Server) (list []command.Entry) {
	for _, lib := range scriptingOf(s).functions.Load().Libs {
		list = append(list, libraryEntry(lib.Name, lib.Source))
	}
	return list
}

func libraryEntry(name, source string) command.Entry {
	return command.Entry{Name: name, Create: command.Words("FUNCTION", "LOAD", "REPLACE", source), Remove: command.Words("FUNCTION", "DELETE", name)}
}

func oldLibraries(sh command.OldShard) (list []command.Entry, err error) {
	reply, err := sh.Request("FUNCTION", "LIST", "WITHCODE")
	for _, lib := range reply.List {
		fields := map[string]string{}
		for rest := lib.List; len(rest) >= 2; rest = rest[2:] {
			fields[rest[0].Text] = rest[1].Text
		}
		list = append(list, libraryEntry(fields["library_name"], fields["library_code"]))
	}
	return list, err
}

func clearLibraries(s *command.Server, _ *core.Tx) {
	_ = scriptingOf(s).functions.Change(func(*scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) { return scriptstore.NoLibraries, nil })
}

// scriptEntries gives a script that came with EVAL that command as its record, so that it stays evictable on another shard.
func scriptEntries(s *command.Server) (list []command.Entry) {
	scriptingOf(s).cache.Each(func(sc *scriptstore.Entry, pinned bool) {
		e := command.Entry{Name: sc.SHA, Create: command.Words("SCRIPT", "LOAD", sc.Source)}
		if !pinned {
			e.CreateRecord = [][]byte{[]byte("EVAL"), e.Create[2]}
		}
		list = append(list, e)
	})
	return list
}

func warmScript(s *command.Server, e command.Entry) error {
	words := e.Creation()
	_, err := scriptingOf(s).cache.Text(words[len(words)-1], command.EqualFold(words[0], "script"))
	return err
}
