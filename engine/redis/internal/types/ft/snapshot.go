// Definitions and graphs in snapshots and in the AOF.
//
// They are saved as plain auxiliary fields and not as a module's record, because Redis and Valkey refuse a file with the
// record of a module that they lack, but skip a field that they do not know.

package ft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// The names of the fields are followed by that of the index.
const (
	definitionField = rdb.StateAux + "index:"   // the arguments of FT.CREATE, and the aliases
	graphsField     = rdb.DerivedAux + "graph:" // a piece of what Index.SaveGraphs returns
	graphsPiece     = 1 << 20
)

func appendStrings(b []byte, list []string) []byte {
	b = binary.AppendUvarint(b, uint64(len(list)))
	for _, s := range list {
		b = append(binary.AppendUvarint(b, uint64(len(s))), s...)
	}
	return b
}

// cutStrings undoes appendStrings.
func cutStrings(b []byte) (list []string, rest []byte, ok bool) {
	count, n := binary.Uvarint(b)
	if n <= 0 {
		return nil, nil, false
	}
	for b = b[n:]; count > 0; count-- {
		size, n := binary.Uvarint(b)
		if n <= 0 || size > uint64(len(b)-n) {
			return nil, nil, false
		}
		list, b = append(list, string(b[n:][:size])), b[n:][size:]
	}
	return list, b, true
}

func saveFields(server *command.Server) func(afterKeys bool, put func(name, value string)) {
	c := command.StateOf[*state](server).catalog.Load()
	if len(c.list) == 0 {
		return nil
	}
	return func(afterKeys bool, put func(name, value string)) {
		for _, e := range c.list {
			if !afterKeys {
				put(definitionField+e.def.Name, string(appendStrings(appendStrings(nil, e.words), c.aliasesOf(e))))
				if e.def.Synonyms.Bytes() > 0 {
					put(synonymsField+e.def.Name, string(encodeSynonyms(e.def.Synonyms)))
				}
				continue
			}
			for piece := range slices.Chunk(e.index.SaveGraphs(), graphsPiece) {
				put(graphsField+e.def.Name, string(piece))
			}
		}
	}
}

// saved is an index of a snapshot.
type saved struct {
	schema  *schema
	aliases []string
	graphs  []string // in pieces
}

func parseSaved(words, aliases []string) (*saved, error) {
	def, _, err := parseDefinition(&arguments{rest: words})
	if err != nil {
		return nil, err
	}
	sch, err := newSchema(def)
	return &saved{schema: sch, aliases: aliases}, err
}

func loadFields(server *command.Server) (read func(name, value string) error, install func(*core.Tx)) {
	var list []*saved
	owner := func(field, prefix string) *saved {
		name, ok := strings.CutPrefix(field, prefix)
		if i := slices.IndexFunc(list, func(one *saved) bool { return one.schema.def.Name == name }); ok && i >= 0 {
			return list[i]
		}
		return nil
	}
	read = func(name, value string) (err error) {
		if one := owner(name, graphsField); one != nil && server != nil {
			one.graphs = append(one.graphs, value)
		}
		if one := owner(name, synonymsField); one != nil {
			one.schema.def.Synonyms, err = decodeSynonyms([]byte(value))
			return err
		}
		name, ok := strings.CutPrefix(name, definitionField)
		if !ok {
			return nil
		}
		words, rest, _ := cutStrings([]byte(value))
		aliases, rest, ok := cutStrings(rest)
		one, err := parseSaved(words, aliases)
		if !ok || len(rest) > 0 {
			err = errors.New("invalid encoding")
		}
		if err != nil && ok && len(rest) == 0 && server != nil { // the keys matter more than the index
			server.Log.Error("An index of the snapshot is invalid, and will be missing from the next one", "index", name, "error", err)
			return nil
		}
		if err != nil {
			return fmt.Errorf("the definition of index %.128q: %w", name, err)
		}
		list = append(list, one)
		return nil
	}
	return read, func(tx *core.Tx) { command.StateOf[*state](server).install(tx, list) }
}

// install adds the indexes of a snapshot whose keys have been loaded. The store is held exclusively.
func (s *state) install(tx *core.Tx, list []*saved) {
	log := s.server.Log
	s.change(tx, func(c *catalog) {
		added := map[string]bool{}
		for _, one := range list {
			name := one.schema.def.Name
			if added[name] {
				continue
			}
			e, err := s.newEntry(one.schema, rebuildScan)
			if err != nil {
				log.Error("An index of the snapshot cannot be created, and will be missing from the next one", "index", name, "error", err)
				continue
			}
			if one.graphs != nil {
				if err := e.index.LoadGraphs(joinPieces(one.graphs)); err != nil {
					log.Warn("The saved graphs of an index are unusable, and are built again", "index", name, "error", err)
				}
				one.graphs = nil
			}
			c.entries[name], added[name] = e, true
			for _, alias := range one.aliases {
				c.aliases[alias] = name
			}
		}
	})
	s.listKeys(tx)
}

func joinPieces(pieces []string) []byte {
	size := 0
	for _, piece := range pieces {
		size += len(piece)
	}
	b := make([]byte, 0, size)
	for _, piece := range pieces {
		b = append(b, piece...)
	}
	return b
}
