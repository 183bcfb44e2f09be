// CACHESRV STATE: the registry of state that is not a key's value, for the tools that copy and compare servers.

package introspect

import (
	"bytes"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// StateRows returns the subcommands of CACHESRV that expose the registry.
func StateRows() []*command.Row {
	return []*command.Row{
		{Name: "state", Arity: -3, Flags: command.Admin | command.NoScript | command.NoMulti | command.Managed | command.HeaderOnly, Run: cmdSTATE, Since: "7.2.0",
			Syntax: `action:<LIST | TYPES | EXPORT> [state] [cursor:int] ["COUNT" count:int]`, Cost: "O(N), N being the number of definitions, or COUNT for the state of keys",
			Tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
			Sum:  "Lists the kinds of state and the data types, or exports one kind as commands."},
		{Name: "key-state", Arity: 3, Flags: command.ReadOnly | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.KeyAt(2, command.RO|command.Reads), Run: cmdKEYSTATE, Since: "7.2.0",
			Syntax: "key:key0", Cost: "O(N), N being the size of the key's state", Sum: "Exports the state of a key other than its value as commands."},
	}
}

// The default and the largest COUNT of EXPORT.
const (
	exportCount    = 1000
	maxExportCount = 100_000
)

var errStateDenied error = command.ReplyError("NOPERM CACHESRV STATE EXPORT needs read permissions for all keys")

// CACHESRV STATE LIST | TYPES | EXPORT state cursor [COUNT count]
func cmdSTATE(c *command.Context) error {
	switch action := c.Args[2]; {
	case command.EqualFold(action, "list") && len(c.Args) == 3:
		listStates(c)
	case command.EqualFold(action, "types") && len(c.Args) == 3:
		replyTexts(c, typeNames(c.Server.Table))
	case command.EqualFold(action, "export") && len(c.Args) >= 5:
		return export(c)
	default:
		return command.ErrSyntax
	}
	return nil
}

func listStates(c *command.Context) {
	states := slices.Collect(c.Server.Table.EachAux)
	c.Array(len(states))
	for _, aux := range states {
		fields := []string{"name", aux.Name, "scope", string(aux.Scope)}
		for _, way := range aux.Ways() {
			answer := "yes"
			if !way.Applies {
				answer = "no: " + way.Reason
			}
			fields = append(fields, way.Name, answer)
		}
		fields = append(fields, "phase", string(aux.Copy), "probe", strings.Join(aux.Probe, " "))
		c.Mapping(len(fields) / 2)
		for _, field := range fields {
			c.BulkString(field)
		}
	}
}

// typeNames returns the possible replies of TYPE.
func typeNames(t *command.Table) (names []string) {
	for _, family := range t.Families {
		for _, typ := range family.Types {
			if typ.NameOf != nil {
				names = append(names, typ.Modules...)
			} else {
				names = append(names, typ.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func export(c *command.Context) error {
	aux := c.Server.Table.AuxNamed(strings.ToLower(string(c.Args[3])))
	cursor, valid := command.ScanCursor(c.Args[4])
	count, s := int64(exportCount), command.Scanner{Args: c.Args[5:]}
	if v, ok := s.Option("count"); ok {
		count = min(s.Integer(v, command.ErrNotInt), maxExportCount)
	}
	switch {
	case s.Err != nil:
		return s.Err
	case s.More() || count < 1:
		return command.ErrSyntax
	case !valid:
		return command.ErrCursor
	case aux == nil:
		return command.Errorf("ERR unknown state '%s'", command.CString(c.Args[3], 128))
	case !c.Host.ReadsAnything():
		return errStateDenied
	}
	var entries []command.Entry
	if aux.Scope == command.PerKey {
		entries, cursor = scanKeys(c, aux, cursor, int(count))
	} else {
		entries, cursor = page(aux.Entries(c.Server), cursor, int(count))
	}
	c.Array(2)
	c.BulkString(strconv.FormatUint(cursor, 10))
	c.Array(len(entries))
	for _, e := range entries {
		c.Array(5)
		c.Integer(int64(e.DB))
		c.BulkString(e.Name)
		replyEntry(c, aux, e)
		replyWords(c, e.Remove)
	}
	return nil
}

// scanKeys returns the entries of about count keys of the selected database.
func scanKeys(c *command.Context, aux *command.Aux, cursor uint64, count int) (entries []command.Entry, next uint64) {
	if !aux.InUse(c.Server, c.DB) {
		return nil, 0
	}
	next = c.Tx.Scan(c.DB, cursor, count, func(it core.Item) {
		if words := aux.OfKey(c.Server, c.DB, c.Server.Store.Key(bytes.Clone(it.Name()))); words != nil {
			entries = append(entries, command.Entry{DB: c.DB, Name: string(it.Name()), Create: words})
		}
	})
	return entries, next
}

// page returns about count entries. The cursor is a hash of their names, so that an entry is returned once even if others
// come and go between the calls.
func page(entries []command.Entry, cursor uint64, count int) (some []command.Entry, next uint64) {
	position := func(e command.Entry) uint64 {
		h := fnv.New64a()
		h.Write([]byte(e.Name))
		return h.Sum64() >> 1 // clients parse cursors as signed numbers
	}
	var left []uint64
	for _, e := range entries {
		if at := position(e); at >= cursor {
			left = append(left, at)
		}
	}
	slices.Sort(left)
	if left = slices.Compact(left); len(left) > count {
		next = left[count]
	}
	return slices.DeleteFunc(entries, func(e command.Entry) bool {
		at := position(e)
		return at < cursor || next != 0 && at >= next
	}), next
}

// CACHESRV KEY-STATE key
func cmdKEYSTATE(c *command.Context) error {
	mark, n, k := c.OpenArray(), 0, c.Keys[0]
	for aux := range c.Server.Table.EachAux {
		if aux.Scope != command.PerKey || !c.Tx.Peek(c.DB, k).Ok() {
			continue
		}
		if words := aux.OfKey(c.Server, c.DB, k); words != nil {
			n++
			c.Array(3)
			c.BulkString(aux.Name)
			replyEntry(c, aux, command.Entry{DB: c.DB, Name: string(k.Name), Create: words})
		}
	}
	c.CloseArray(mark, n)
	return nil
}

// replyEntry writes two elements: the digest, and the command that creates the entry.
func replyEntry(c *command.Context, aux *command.Aux, e command.Entry) {
	digest := ""
	if aux.Digest != nil {
		digest = aux.Digest(e)
	}
	c.BulkString(digest)
	replyWords(c, e.Create)
}

func replyWords(c *command.Context, words [][]byte) {
	c.Array(len(words))
	for _, word := range words {
		c.Bulk(word)
	}
}

func replyTexts(c *command.Context, texts []string) { replyWords(c, command.Words(texts...)) }
