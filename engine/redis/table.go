// The command table: how a request's first word finds its row.

package redis

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/syntax"
)

// table finds rows by name: open addressing over a power of two, at most a quarter full.
type table struct {
	slots []*command.Row
	all   []*command.Row          // in the order of families
	rows  []*command.Row          // all and their subcommands, by id
	own   map[string]*command.Row // by their original names; nil until rename-command has changed one

	multi, exec *command.Row

	families []command.Family
	types    *command.Types
	cats     []command.CatName // the built-in ACL categories, then those of the families
	modules  []command.Module
}

// newTable builds the table and panics on a row that contradicts itself: that is a mistake in the source.
func newTable(families []command.Family) *table {
	t := &table{families: families, types: command.NewTypes(families), cats: slices.Clone(command.CatNames)}
	for _, family := range families {
		t.addFamily(family)
	}
	size := 64
	for size < 4*len(t.all) {
		size *= 2
	}
	t.slots = make([]*command.Row, size)
	for _, cmd := range t.all {
		if t.find([]byte(cmd.Name)) != nil {
			panic("redis: command " + cmd.Name + " has two rows")
		}
		t.adopt(cmd, nil)
		t.place(cmd)
	}
	t.multi, t.exec = t.find([]byte("multi")), t.find([]byte("exec"))
	return t
}

// addFamily lists a family's rows, and gives them its category and module.
func (t *table) addFamily(f command.Family) {
	t.all = append(t.all, f.Commands...)
	if f.Module.Name != "" && !slices.ContainsFunc(t.modules, func(m command.Module) bool { return m.Name == f.Module.Name }) {
		t.modules = append(t.modules, f.Module)
	}
	if a := f.Aux; a != nil && (!rdb.ModuleType{Name: a.Module}.Valid() || a.Save == nil || a.Load == nil || a.Clear == nil || a.Commands == nil) {
		panic("redis: incomplete auxiliary record: " + a.Module)
	}
	cat := t.category(f.Category)
	for _, cmd := range f.Commands {
		for _, row := range append([]*command.Row{cmd}, cmd.Subs...) {
			row.Cats |= cat
			row.Module = f.Module.Name
		}
	}
}

// category returns the bit of a category, and assigns the next free one to a new name. It is 0 for no name.
func (t *table) category(name string) command.Category {
	if name == "" {
		return 0
	}
	i := slices.IndexFunc(t.cats, func(c command.CatName) bool { return c.Name == name })
	if i < 0 {
		if i = len(t.cats); i == 64 || name != strings.ToLower(name) {
			panic("redis: too many ACL categories, or one not in lower case: " + name)
		}
		t.cats = append(t.cats, command.CatName{Cat: 1 << i, Name: name})
	}
	return t.cats[i].Cat
}

// place puts a row where find looks for what it is called.
func (t *table) place(cmd *command.Row) {
	mask := uint32(len(t.slots) - 1)
	i := nameHash([]byte(cmd.Called)) & mask
	for t.slots[i] != nil {
		i = (i + 1) & mask
	}
	t.slots[i] = cmd
}

// rename gives a command another name to be called by, or with an empty one none. Users' rules, statistics, documentation and error
// texts go on with its own. A table is renamed before it is used.
func (t *table) rename(name, called string) error {
	cmd := t.find([]byte(name))
	if cmd == nil {
		return errors.New("No such command in rename-command")
	}
	called = strings.ToLower(called)
	if called != "" && t.find([]byte(called)) != nil {
		return errors.New("Target command name already exists")
	}
	cmd.Called = called
	clear(t.slots)
	t.own = map[string]*command.Row{}
	for _, row := range t.all {
		t.own[row.Name] = row
		if row.Called != "" {
			t.place(row)
		}
	}
	return nil
}

// offered are the commands that can be called.
func (t *table) offered() []*command.Row {
	return slices.DeleteFunc(slices.Clone(t.all), func(cmd *command.Row) bool { return cmd.Called == "" })
}

// adopt checks a row and fills in what follows from it.
func (t *table) adopt(cmd, parent *command.Row) {
	cmd.Full, cmd.Called, cmd.Parent = cmd.Name, cmd.Name, parent
	if parent != nil {
		cmd.Full = parent.Name + "|" + cmd.Name
		if cmd.Group == "" {
			cmd.Group = parent.Group
		}
	}
	switch {
	case cmd.Name != strings.ToLower(cmd.Name) || cmd.Name == "":
		panic("redis: command name not in lower case: " + cmd.Full)
	case cmd.Arity == 0 || cmd.Run == nil && len(cmd.Subs) == 0:
		panic("redis: command without arity or function: " + cmd.Full)
	case cmd.Flags&(command.Write|command.ReadOnly) == command.Write|command.ReadOnly || cmd.Flags&command.DenyOOM != 0 && cmd.Flags&command.Write == 0:
		panic("redis: flags contradict each other: " + cmd.Full)
	case cmd.Flags&command.Free != 0 && (cmd.Flags&(command.Write|command.ReadOnly) != 0 || cmd.HasKeys()):
		panic("redis: command without data that has keys: " + cmd.Full)
	case cmd.Since == "" || cmd.Sum == "" || cmd.Group == "":
		panic("redis: command without documentation: " + cmd.Full)
	}
	cmd.ID = len(t.rows)
	t.rows = append(t.rows, cmd)
	if len(cmd.Keys) == 1 && cmd.Roams == nil && cmd.Keys[0].Last == 0 && !cmd.Keys[0].Movable() && cmd.HasKeys() {
		cmd.Single = cmd.Keys[0].First
		if need := max(cmd.Arity, -cmd.Arity); need <= cmd.Single {
			panic(fmt.Sprintf("redis: %s may come without its key", cmd.Full))
		}
	}
	cmd.ArgDoc = syntax.Parse(cmd.Full, cmd.Syntax)
	seen := map[string]bool{}
	for _, sub := range cmd.Subs {
		if seen[sub.Name] {
			panic("redis: subcommand " + sub.Name + " of " + cmd.Name + " has two rows")
		}
		seen[sub.Name] = true
		t.adopt(sub, cmd)
	}
}

// find gives the row of a name in any case, nil if there is none.
func (t *table) find(name []byte) *command.Row {
	mask := uint32(len(t.slots) - 1)
	for i := nameHash(name) & mask; ; i = (i + 1) & mask {
		cmd := t.slots[i]
		if cmd == nil || command.EqualFold(name, cmd.Called) {
			return cmd
		}
	}
}

// recorded finds the row of a command from the append-only file or a primary. These use the original name, whatever rename-command says. The error tells why it cannot be replayed.
func (t *table) recorded(words [][]byte) (*command.Row, error) {
	cmd := t.find(words[0])
	if cmd == nil && t.own != nil {
		cmd = t.own[strings.ToLower(string(words[0]))]
	}
	if cmd == nil {
		return nil, errUnknown(words)
	}
	if len(cmd.Subs) > 0 && len(words) > 1 {
		if sub := cmd.Sub(words[1]); sub != nil {
			cmd = sub
		} else if cmd.Flags&command.OwnSubs == 0 {
			return nil, errUnknownSub(cmd, words[1])
		}
	}
	switch {
	case !cmd.ArityOK(len(words)):
		return nil, command.ErrArity(cmd)
	case cmd.Flags&(command.Admin|command.System|command.Write) == command.Admin:
		return nil, command.Errorf("ERR '%s' is not valid in a log", cmd.Full)
	}
	return cmd, nil
}

// known is nil if a recorded command can be replayed, else the reason why not.
func (t *table) known(words [][]byte) error {
	_, err := t.recorded(words)
	return err
}

// byOwnName puts the original name into the words of a renamed command: replicas and the next start may have other names for it.
func (c *client) byOwnName(words [][]byte) [][]byte {
	row := c.Cmd
	if row != nil && row.Parent != nil {
		row = row.Parent
	}
	if row == nil || row.Called == row.Name || !command.EqualFold(words[0], row.Called) {
		return words
	}
	return append([][]byte{[]byte(row.Name)}, words[1:]...)
}

// findFull finds "get", "config|get"; nil if there is none.
func (t *table) findFull(name []byte) *command.Row {
	for i, c := range name {
		if c == '|' {
			if cmd := t.find(name[:i]); cmd != nil {
				return cmd.Sub(name[i+1:])
			}
			return nil
		}
	}
	return t.find(name)
}

// nameHash is the same for both cases of a letter. Only names of the length of commands are hashed whole.
func nameHash(name []byte) uint32 {
	h := uint32(len(name)) * 0x9e3779b1
	if len(name) > 20 {
		name = name[:20]
	}
	for _, c := range name {
		h = (h ^ uint32(c|0x20)) * 0x01000193
	}
	return h ^ h>>15
}
