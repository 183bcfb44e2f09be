// Synonyms: FT.SYNUPDATE and FT.SYNDUMP, and the groups of an index as registered state.

package ft

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

const (
	synonymsState = "synonyms"
	synonymsField = rdb.StateAux + "synonyms:" // and the name of the index, whose definition precedes it

	skipScanOption = "SKIPINITIALSCAN"
	maxGroups      = 4096 // of one word
)

// FT.SYNUPDATE index group [SKIPINITIALSCAN] word [word …]
func cmdSYNUPDATE(r *request) error {
	group, words, mode := string(r.Args[2]), toStrings(r.Args[3:]), initialScan
	head := []string{"FT.SYNUPDATE", "", group}
	if upper(words[0]) == skipScanOption {
		head, words, mode = append(head, skipScanOption), words[1:], noScan
	}
	for i, word := range words {
		words[i] = text.Fold(word)
	}
	return r.changeSynonyms(head, words, mode, func(old index.Synonyms) (index.Synonyms, error) {
		for _, word := range words {
			switch groups := old.Groups(word); {
			case r.Tx.Replays():
			case max(len(word), len(group)) > maxName:
				return old, errLongName
			case len(groups) >= maxGroups && !slices.Contains(groups, group):
				return old, fmt.Errorf("a word is limited to %d groups of synonyms", maxGroups)
			}
		}
		return old.With(group, words, true), nil
	})
}

// FT._SYNDEL index group
func cmdSYNDEL(r *request) error {
	group := string(r.Args[2])
	return r.changeSynonyms([]string{"FT._SYNDEL", "", group}, nil, initialScan, func(old index.Synonyms) (index.Synonyms, error) {
		r.Server.NoteDropped(r.Tx, synonymsState, 0, groupName(string(r.Args[1]), group))
		return old.With(group, old.ByGroup()[group], false), nil
	})
}

// changeSynonyms runs a command on all shards. It consists of head, where the index's name is filled in, and words.
func (r *request) changeSynonyms(head, words []string, mode scanMode, edit func(index.Synonyms) (index.Synonyms, error)) error {
	if _, err := r.find(r.Args[1], errUnknownIndex); err != nil {
		return r.skipInReplay(err)
	}
	err := r.modify(func(*catalog) error {
		old, err := r.lookup(string(r.Args[1]), errUnknownIndex)
		if err != nil {
			return err
		}
		def, sch := *old.def, *old.schema
		if def.Synonyms, err = edit(def.Synonyms); err != nil {
			return err
		}
		r.Tx.EndChanges()
		if err := old.index.Extend(&def); err != nil {
			return err
		}
		if mode != noScan {
			old.index.Outdate()
		}
		if old.scan.running() {
			mode = max(mode, old.scan.mode)
		}
		sch.def, head[1] = &def, def.Name
		e := &entry{schema: &sch, index: old.index, usage: old.usage, scan: newScan(mode), retired: make(chan struct{})}
		r.change(r.Tx, func(c *catalog) { c.entries[def.Name] = e })
		r.record(slices.Concat(head, words)...)
		return nil
	})
	if err == nil {
		err = r.broadcastWords(head, words)
	}
	if err == nil {
		r.OK()
	}
	return err
}

// inPieces returns commands that each have a head and some of the words, and are short enough for a call to a shard.
func inPieces(head, words []string) (commands [][][]byte) {
	const pieceBytes = 256 << 10
	for len(commands) == 0 || len(words) > 0 {
		n := 0
		for size := 0; n < len(words) && size < pieceBytes; n++ {
			size += len(words[n]) + 16
		}
		commands, words = append(commands, command.Words(slices.Concat(head, words[:n])...)), words[n:]
	}
	return commands
}

// broadcastWords repeats the change of a list of words on the other shards, if there are any.
func (r *request) broadcastWords(head, words []string) error {
	if !r.coordinates() {
		return nil
	}
	for _, piece := range inPieces(head, words) {
		if _, err := r.broadcast(piece); err != nil {
			return err
		}
	}
	return nil
}

// FT.SYNDUMP index
func cmdSYNDUMP(r *request) error {
	e, err := r.find(r.Args[1], errUnknownIndex)
	if err != nil {
		return err
	}
	synonyms := e.def.Synonyms
	if err := r.ReserveReply(synonyms.Bytes()); err != nil {
		return err
	}
	if r.Internal {
		return r.answer(synonyms.ByGroup())
	}
	n := 0
	for range synonyms.All {
		n++
	}
	r.Mapping(n)
	for word, groups := range synonyms.All {
		r.BulkString(word)
		r.BulkStrings(groups)
	}
	return nil
}

// reconcileSynonyms gives all shards the groups that any has in an index, which they all have by now.
func (r *request) reconcileSynonyms(name string) error {
	onAll := func(words [][]byte) (replies [][]byte, err error) {
		gather := r.Server.Shards.Scatter(command.ShardCall{Words: words, Self: true, Deadline: time.Now().Add(shardPatience)})
		r.outside(func() { replies, err = gather() })
		return replies, err
	}
	replies, err := onAll(command.Words("FT.SYNDUMP", name))
	if err != nil {
		return err
	}
	shards, err := decodeAll[map[string][]string](replies)
	all := map[string][]string{}
	for _, groups := range shards {
		for group, words := range groups {
			all[group] = union([][]string{all[group], words})
		}
	}
	for group, words := range all {
		if !slices.ContainsFunc(shards, func(groups map[string][]string) bool { return len(groups[group]) < len(words) }) {
			continue
		}
		for _, piece := range inPieces(updateHead(name, group, words), words) {
			if _, err := onAll(piece); err != nil {
				return err
			}
		}
	}
	return err
}

// updateHead begins the command that creates a group. A first word that is spelled like the option needs the option.
func updateHead(indexName, group string, words []string) []string {
	if upper(words[0]) == skipScanOption {
		return []string{"FT.SYNUPDATE", indexName, group, skipScanOption}
	}
	return []string{"FT.SYNUPDATE", indexName, group}
}

func groupName(indexName, group string) string { return strconv.Quote(indexName) + " " + group }

// synonymEntries has an entry for each group.
func synonymEntries(server *command.Server) (list []command.Entry) {
	for _, e := range command.StateOf[*state](server).catalog.Load().list {
		groups := e.def.Synonyms.ByGroup()
		for _, group := range slices.Sorted(maps.Keys(groups)) {
			list = append(list, command.Entry{Name: groupName(e.def.Name, group),
				Create: command.Words(append(updateHead(e.def.Name, group, groups[group]), groups[group]...)...),
				Remove: command.Words("FT._SYNDEL", e.def.Name, group)})
		}
	}
	return list
}

// encodeSynonyms returns a list for each group: its name, and its words.
func encodeSynonyms(synonyms index.Synonyms) (b []byte) {
	groups := synonyms.ByGroup()
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		b = appendStrings(b, append([]string{group}, groups[group]...))
	}
	return b
}

func decodeSynonyms(b []byte) (synonyms index.Synonyms, err error) {
	for len(b) > 0 {
		list, rest, ok := cutStrings(b)
		if b = rest; !ok || len(list) == 0 {
			return synonyms, errors.New("the synonyms of an index have an invalid encoding")
		}
		synonyms = synonyms.With(list[0], list[1:], true)
	}
	return synonyms, nil
}
